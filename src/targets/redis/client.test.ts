import { expect, onTestFinished, test } from 'vitest';
import type { Completion, Invocation } from '../../contracts/client.ts';
import { SECOND } from '../../lib/duration.ts';
import { type RawServer, startScriptedRawServer } from '../testing/raw-server.ts';
import { makeRedisTarget } from './index.ts';
import { readReply } from './reply.ts';

const WRITE: Invocation = { f: 'write', key: 'k', value: 5 };
const READ: Invocation = { f: 'read', key: 'k', value: null };
/** A generous timeout for requests that are expected to finish. */
const GENEROUS_TIMEOUT_NS = 60 * SECOND;

async function startScriptedServer(
  ...responses: Parameters<typeof startScriptedRawServer>[0]
): Promise<RawServer> {
  const server = await startScriptedRawServer(responses);
  onTestFinished(() => server[Symbol.asyncDispose]());
  return server;
}

async function invoke(
  { url }: { readonly url: string },
  invocation: Invocation,
  readMode: string = 'primary',
): Promise<Completion> {
  const options = { readMode, model: 'cas-register', inSessions: false };
  await using client = makeRedisTarget().connect(url, options);
  return await client.invoke(invocation, GENEROUS_TIMEOUT_NS);
}

test('a Redis write without a complete reply has an unknown outcome and is not retried', async () => {
  const dropped = await startScriptedServer((socket) => socket.destroy());
  expect(await invoke(dropped, WRITE)).toMatchObject({ type: 'info' });
  expect([dropped.seen.length, dropped.accepted()]).toEqual([1, 1]);
  const torn = await startScriptedServer((socket) => socket.end('+O'));
  expect(await invoke(torn, WRITE)).toMatchObject({ type: 'info' });
  expect(torn.seen).toHaveLength(1);
});

test('a Redis write that was never sent fails', async () => {
  const server = await startScriptedServer();
  await server[Symbol.asyncDispose]();
  expect(await invoke(server, WRITE)).toMatchObject({ type: 'fail' });
});

test('a connection that closes after a reply does not affect the next command', async () => {
  const server = await startScriptedServer((socket) => socket.end('+OK\r\n'), '+OK\r\n');
  const options = { readMode: 'primary', model: 'register', inSessions: false };
  await using client = makeRedisTarget().connect(server.url, options);
  expect(await client.invoke(WRITE, GENEROUS_TIMEOUT_NS)).toEqual({ type: 'ok', value: 5 });
  await server.idle();
  expect(await client.invoke(WRITE, GENEROUS_TIMEOUT_NS)).toEqual({ type: 'ok', value: 5 });
  expect(server.seen).toEqual(Array(2).fill('*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\n5\r\n'));
});

test.each([
  ['fail', "READONLY You can't write against a read only replica."],
  ['fail', 'LOADING Redis is loading the dataset in memory'],
  // An unknown error may occur before or after the command was executed.
  ['info', 'ERR what nobody has ever heard of'],
])('a Redis write completes as %s after the error %s', async (type, error) => {
  const server = await startScriptedServer(`-${error}\r\n`);
  expect(await invoke(server, WRITE)).toEqual({ type, error });
  expect(server.seen).toHaveLength(1);
});

test('a primary read uses a command that replicas reject', async () => {
  const server = await startScriptedServer('$1\r\n7\r\n', '$-1\r\n');
  expect(await invoke(server, READ)).toEqual({ type: 'ok', value: 7 });
  expect(server.seen[0]).toContain('GETEX');
  expect(await invoke(server, READ, 'any')).toEqual({ type: 'ok', value: null });
  expect(server.seen[1]).toContain('\r\nGET\r\n');
});

test('a RESP reply is parsed only once it is complete', () => {
  const complete = Buffer.from('$4\r\nä\r\n\r\n');
  for (let bytes = 0; bytes < complete.length; bytes++) {
    expect(readReply(complete.subarray(0, bytes))).toBeUndefined();
  }
  expect(readReply(complete)).toEqual({ reply: 'ä\r\n', bytes: complete.length });
  expect(readReply(Buffer.from(':-12\r\n'))).toEqual({ reply: -12, bytes: 6 });
  expect(readReply(Buffer.from('HTTP/1.1 400\r\n'))).toBe('malformed');
});

test.each([
  ['ok', [':2\r\n']],
  ['info', [':1\r\n']],
  // The write was applied, whatever error the WAIT returns.
  ['info', ['-LOADING\r\n']],
  ['info', []],
])(
  'a write completes as %s when its WAIT for two replicas gets the replies %j',
  async (type, responses) => {
    const server = await startScriptedServer('+OK\r\n', ...responses);
    const options = { readMode: 'primary', model: 'register', inSessions: false };
    await using client = makeRedisTarget('redis', { 'redis.wait': '2' }).connect(
      server.url,
      options,
    );
    expect(await client.invoke(WRITE, GENEROUS_TIMEOUT_NS)).toMatchObject({ type });
    expect(server.seen[1]).toContain('WAIT\r\n$1\r\n2\r\n');
    expect([server.seen.length, server.accepted()]).toEqual([2, 1]);
  },
);

test('a RESP array is parsed only once all of its elements have arrived', () => {
  const complete = Buffer.from('*2\r\n$2\r\nip\r\n:7\r\n');
  expect(readReply(complete.subarray(0, -1))).toBeUndefined();
  expect(readReply(complete)).toEqual({ reply: ['ip', 7], bytes: complete.length });
  expect(readReply(Buffer.from(`${'*1\r\n'.repeat(16)}*0\r\n`))).toBe('malformed');
  expect(readReply(Buffer.from('*-1\r\n'))).toEqual({ reply: null, bytes: 5 });
});
