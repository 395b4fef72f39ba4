import type { Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { startScriptedRawServer } from '../testing/raw-server.ts';
import { makeZooKeeperTarget } from './index.ts';
import { type JuteField, encodePacket } from './jute.ts';

type ScriptedResponse = (socket: Socket) => void;

const target = makeZooKeeperTarget();
const GENEROUS_TIMEOUT_NS = 60 * SECOND;
/** The Stat record of a znode with version 7. */
const STAT = [0n, 0n, 0n, 0n, 7, 0, 0, 0n, 0, 0, 0n];
const WRITTEN = encodePacket([1, 0n, 0, ...STAT]);

const send =
  (...fields: readonly JuteField[]): ScriptedResponse =>
  (socket) =>
    socket.write(encodePacket(fields));
const SESSION = send(0, 30_000, 1n, 'password');
const CHECKED = send(1, 0n, 0, 13, false, 0, -1, true, -1);
const drop: ScriptedResponse = (socket) => socket.destroy();

async function clientOf(responses: readonly ScriptedResponse[], readMode: string = 'sync') {
  const server = await startScriptedRawServer(responses);
  const client = target.connect(server.url, { readMode, model: 'cas-register', inSessions: false });
  onTestFinished(async () => {
    await client[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
  });
  const invoke = (f: string, value: Json = null, deadlineNs: number = GENEROUS_TIMEOUT_NS) =>
    client.invoke({ f, key: 'k', value }, deadlineNs);
  return { server, invoke };
}

test.each<[string, string, ScriptedResponse]>([
  ['info', 'a disconnect before the response', drop],
  ['info', 'a disconnect during the response', (socket) => socket.end(WRITTEN.subarray(0, 30))],
  ['info', 'a response without a body', send(1, 0n, 0)],
  ['info', 'a response to another request', send(9, 0n, 0, ...STAT)],
  ['info', 'SessionExpired', send(1, 0n, -112)],
  ['info', 'an unknown error code', send(1, 0n, -999)],
  ['fail', 'NoAuth', send(1, 0n, -102)],
])('a ZooKeeper write completes as %s after %s, and is not retried', async (type, _, response) => {
  const { server, invoke } = await clientOf([SESSION, response]);
  expect(await invoke('write', 5)).toMatchObject({ type });
  expect([server.seen.length, server.accepted()]).toEqual([2, 1]);
});

test.each<[string, ScriptedResponse, number]>([
  ['drops the connection', drop, GENEROUS_TIMEOUT_NS],
  ['refuses', send(0, 0, 0n, ''), GENEROUS_TIMEOUT_NS],
  ['speaks HTTP', (socket) => socket.write('HTTP/1.1 400\r\n'), GENEROUS_TIMEOUT_NS],
  ['is silent', () => {}, 50 * MILLISECOND],
])(
  'a write is not sent when the server %s instead of granting a session',
  async (_, response, ns) => {
    const { server, invoke } = await clientOf([response]);
    expect(await invoke('write', 5, ns)).toMatchObject({ type: 'fail' });
    expect(server.seen.join()).not.toContain('/gong');
  },
);

test('a disconnect after the response does not change the result, and a new session is opened', async () => {
  const last: ScriptedResponse = (socket) => socket.end(WRITTEN);
  const { server, invoke } = await clientOf([SESSION, last, SESSION, last]);
  expect(await invoke('write', 5)).toEqual({ type: 'ok', value: 5 });
  await server.idle();
  expect(await invoke('write', 6)).toEqual({ type: 'ok', value: 6 });
  expect(server.seen).toHaveLength(4);
});

test.each<[string, number[], ScriptedResponse[]]>([
  ['local', [4], []],
  ['sync', [9, 4], [send(1, 0n, 0, '/')]],
  ['quorum', [14, 4], [CHECKED]],
])('a ZooKeeper read in mode %s sends the operation codes %j', async (mode, codes, barrier) => {
  const data = send(codes.length, 0n, 0, '3', ...STAT);
  const { server, invoke } = await clientOf([SESSION, ...barrier, data], mode);
  expect(await invoke('read')).toEqual({ type: 'ok', value: 3 });
  expect(server.seen.slice(1).map((packet) => packet.codePointAt(11))).toEqual(codes);
});

test('compare-and-set sends the version that it read, and fails on BadVersion', async () => {
  const { server, invoke } = await clientOf([
    SESSION,
    CHECKED,
    send(2, 0n, 0, '3', ...STAT),
    send(3, 0n, -103),
  ]);
  expect(await invoke('cas', [3, 4])).toMatchObject({ type: 'fail' });
  expect(server.seen.at(-1)).toBe(encodePacket([3, 5, '/gong/key-k', '4', 7]).toString());
});

test.each([
  [
    'Zookeeper version: 3.9.3-1, built on x\nZxid: 0xb0000002a\nMode: follower\n',
    { role: 'follower', term: 11, version: '3.9.3' },
  ],
  ['not currently serving requests\n', { failure: 'not currently serving requests' }],
])('the ZooKeeper probe parses the srvr output %j', async (text, status) => {
  await using server = await startScriptedRawServer([(socket) => socket.end(text)]);
  expect(await target.probe(server.url, GENEROUS_TIMEOUT_NS)).toEqual(status);
});

test('zookeeper.tickTime resolves to milliseconds, and invalid settings are rejected', () => {
  const name = 'zookeeper.tickTime';
  expect(target.resolveSettings({ [name]: '2s' })).toEqual({ [name]: '2000ms' });
  expect(() => target.resolveSettings({ [name]: '2s\nx=1' })).toThrow('invalid value');
  expect(() => target.resolveSettings({ tick: '2s' })).toThrow('unknown setting');
});
