import type { Socket } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Json } from '../../../../checker/index.ts';
import { nodeId } from '../../../contracts/names.ts';
import type { Target } from '../../../contracts/target.ts';
import { SECOND } from '../../../lib/duration.ts';
import { isTestDependencyAvailable } from '../../../dev/testing/present.ts';
import { startScriptedRawServer } from '../../testing/raw-server.ts';
import { startCluster, waitUntilServing } from '../testing/cluster.ts';
import { makeRedlockTarget } from './index.ts';

vi.setConfig({ testTimeout: 300_000 });

const [PONG, YES, NO] = ['+PONG\r\n', ':1\r\n', ':0\r\n'];
const HOUR_MS = 3_600_000;
const drop = (socket: Socket) => socket.destroy();
const sendPartialReply = (socket: Socket) => socket.end(':1');

function clientOf(target: Target, url: string) {
  const client = target.connect(url, {
    readMode: 'default',
    model: 'lease-lock',
    inSessions: false,
  });
  onTestFinished(async () => client[Symbol.asyncDispose]());
  return (f: string, value: Json) => client.invoke({ f, key: 'k', value }, 120 * SECOND);
}

async function startScriptedServer(...responses: Parameters<typeof startScriptedRawServer>[0]) {
  const server = await startScriptedRawServer(responses);
  onTestFinished(() => server[Symbol.asyncDispose]());
  return { server, invoke: clientOf(makeRedlockTarget([server.url]), server.url) };
}

test.each([drop, sendPartialReply])(
  'a Redlock acquire without a complete reply is undone and not retried (%#)',
  async (end) => {
    const { server, invoke } = await startScriptedServer(PONG, end, YES);
    expect(await invoke('acquire', null)).toMatchObject({ type: 'fail' });
    expect(server.seen).toHaveLength(3);
    expect(server.seen[2]).not.toBe(server.seen[1]);
  },
);

test.each([drop, sendPartialReply])(
  'a Redlock release without a complete reply has an unknown outcome (%#)',
  async (end) => {
    const { server, invoke } = await startScriptedServer(
      PONG,
      (socket) => socket.end(YES),
      PONG,
      end,
      PONG,
    );
    expect(await invoke('acquire', null)).toEqual({ type: 'ok', value: 1 });
    await server.idle();
    expect(await invoke('release', 1)).toMatchObject({ type: 'info' });
    expect(await invoke('release', 1)).toMatchObject({ type: 'fail' });
    expect(server.seen).toHaveLength(5);
  },
);

test('a denied acquire counts as "lock is held" only while a client holds the lock', async () => {
  const { invoke } = await startScriptedServer(PONG, NO, NO, PONG, YES, PONG, NO, NO);
  expect(await invoke('acquire', null)).toMatchObject({ type: 'fail' });
  await invoke('acquire', null);
  expect(await invoke('acquire', null)).toMatchObject({ type: 'ok', applied: false });
});

test('a client no longer holds a lock that expired, or that it could not extend', async () => {
  const { invoke } = await startScriptedServer(PONG, YES, PONG, YES, PONG, NO, NO, PONG, YES, PONG);
  await invoke('acquire', HOUR_MS);
  expect(await invoke('renew', [1, HOUR_MS])).toEqual({ type: 'ok', value: [1, HOUR_MS] });
  expect(await invoke('renew', [1, HOUR_MS])).toMatchObject({ type: 'ok', applied: false });
  await invoke('acquire', HOUR_MS);
  const later = Date.now() + HOUR_MS;
  using _clock = vi.spyOn(Date, 'now').mockReturnValue(later);
  expect(await invoke('release', 2)).toMatchObject({ type: 'ok', applied: false });
});

test.runIf(await isTestDependencyAvailable('redis')).each([
  ['always', { type: 'ok', value: null, applied: false }],
  ['never', { type: 'ok', value: 2 }],
])(
  'with fsync=%s, a second acquire after a majority has restarted completes as %o',
  async (fsync, second) => {
    const target = makeRedlockTarget();
    await using closing = new AsyncDisposableStack();
    const cluster = await startCluster(closing, target, 3, { 'redlock.fsync': fsync });
    const acquire = (node: string) => clientOf(target, cluster.url(nodeId(node)))('acquire', null);
    expect(await acquire('n1')).toEqual({ type: 'ok', value: 1 });
    for (const node of cluster.nodes.slice(1)) {
      await cluster.processes.kill(node);
      await cluster.processes.start(node);
    }
    await waitUntilServing(target, cluster);
    expect(await acquire('n2')).toEqual(second);
  },
);
