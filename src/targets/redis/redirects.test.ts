import { expect, onTestFinished, test } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import { SECOND } from '../../lib/duration.ts';
import { startScriptedRawServer } from '../testing/raw-server.ts';
import { makeRedisTarget } from './index.ts';
import { encodeCommand } from './reply.ts';

const SET = encodeCommand(['SET', 'k', '5']);
const OK = '+OK\r\n';

async function serve(responses: readonly string[]) {
  const server = await startScriptedRawServer(responses);
  onTestFinished(() => server[Symbol.asyncDispose]());
  return { ...server, address: new URL(server.url).host };
}

/** Writes through the first server. */
async function write(servers: readonly { url: string; address: string }[], settings = {}) {
  const urls = servers.map(({ url }) => url);
  const target = makeRedisTarget('redis', settings, false, urls);
  target.registerAddresses?.(new Map(servers.map((one, i) => [one.address, nodeId(`n${i + 1}`)])));
  await using client = target.connect(urls[0] ?? '', {
    readMode: 'any',
    model: 'register',
    inSessions: false,
  });
  return await client.invoke({ f: 'write', key: 'k', value: 5 }, 60 * SECOND);
}

test('a write follows MOVED and ASK, and waits for the replicas of the server that applied it', async () => {
  const importing = await serve([OK, OK, ':1\r\n']);
  const owner = await serve([`-ASK 7 :${new URL(importing.url).port}\r\n`]);
  const home = await serve([`-MOVED 7 ${owner.address}\r\n`]);
  expect(await write([home, owner, importing], { 'redis.wait': '1' })).toEqual({
    type: 'ok',
    value: 5,
    servedBy: 'n3',
    isRedirected: true,
  });
  expect([home.seen, owner.seen]).toEqual([[SET], [SET]]);
  expect(importing.seen).toEqual([encodeCommand(['ASKING']), SET, expect.stringContaining('WAIT')]);
  await Promise.all([home, owner, importing].map((one) => one.idle()));
});

test.each([
  ['MOVED', 'info'],
  ['ASK', 'fail'],
])('if the server after %s drops the first request, the outcome is %s', async (kind, type) => {
  const other = await serve([]);
  const home = await serve([`-${kind} 7 ${other.address}\r\n`]);
  expect(await write([home, other])).toMatchObject({ type });
  expect(other.seen).toHaveLength(1);
});

test('a redirect to a server outside the run fails without a connection', async () => {
  const other = await serve([OK]);
  const home = await serve([`-MOVED 7 ${other.address}\r\n`]);
  expect(await write([home])).toEqual({ type: 'fail', error: expect.stringContaining('no node') });
  expect(other.accepted()).toBe(0);
});

test('a circle of redirects fails', async () => {
  const responses: string[] = [];
  const home = await serve(responses);
  responses.push(...Array<string>(20).fill(`-MOVED 7 ${home.address}\r\n`));
  expect(await write([home])).toEqual({ type: 'fail', error: expect.stringContaining('too many') });
});
