import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Completion } from '../../contracts/client.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import {
  expectQueueSemantics,
  expectRegisterSemantics,
  retryUntilPasses,
  ThreeNodeCluster,
} from '../testing/three-nodes.ts';
import { makeZooKeeperTarget } from './index.ts';

const LOCK = { model: 'lease-lock', readMode: 'sync' };
const isGranted = (one: Completion): boolean => one.type === 'ok' && one.applied !== false;
const tokenOf = (one?: Completion): number => (one?.type === 'ok' ? Number(one.value) : NaN);

describe.runIf(await isTestDependencyAvailable('zookeeper'))(
  'a ZooKeeper cluster of three servers',
  () => {
    const nodes = new ThreeNodeCluster(makeZooKeeperTarget());
    beforeAll(() => nodes.start());
    afterAll(() => nodes[Symbol.asyncDispose]());

    test('a key can be written, compared and deleted through any server', async () => {
      await expect(expectRegisterSemantics(nodes, 'quorum')).resolves.toBeUndefined();
    });

    test('a queue delivers each element once, oldest first', async () => {
      await expect(expectQueueSemantics(nodes, 'sync')).resolves.toBeUndefined();
    });

    test('exactly one of several clients acquires a lock, and its token is invalid after the release', () =>
      nodes.runOnNewKey(LOCK, async (operate) => {
        const tries = await Promise.all([1, 2, 3].map(() => operate('acquire')));
        expect(tries.filter(isGranted)).toHaveLength(1);
        const token = tokenOf(tries.find(isGranted));
        expect(isGranted(await operate('renew', [token, null]))).toBe(true);
        expect(isGranted(await operate('release', token))).toBe(true);
        expect(tokenOf(await operate('acquire'))).toBeGreaterThan(token);
        expect(isGranted(await operate('release', token))).toBe(false);
      }));

    test('an expired lock goes to the next client with a greater token', () =>
      nodes.runOnNewKey(LOCK, async (operate) => {
        const token = tokenOf(await operate('acquire', 0));
        expect(tokenOf(await operate('acquire'))).toBeGreaterThan(token);
        expect(isGranted(await operate('renew', [token, null]))).toBe(false);
      }));

    test('a partitioned leader is replaced in a higher epoch and catches up after the heal', async () => {
      const { leader, follower, followers, term } = await nodes.waitForLeader();
      const operate = nodes.makeOperationRunner(nodes.newKey(), 'register', 'sync');
      {
        await using _cut = await nodes.isolate(leader);
        expect((await nodes.waitForLeader(followers)).term).toBeGreaterThan(term);
        await retryUntilPasses(async () =>
          expect((await operate(follower, 'write', 2)).type).toBe('ok'),
        );
        expect((await operate(leader, 'read')).type).toBe('fail');
      }
      await retryUntilPasses(async () =>
        expect(await operate(leader, 'read')).toMatchObject({ value: 2 }),
      );
    });
  },
);
