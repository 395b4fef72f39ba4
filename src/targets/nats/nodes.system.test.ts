import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import {
  expectQueueSemantics,
  expectRegisterSemantics,
  retryUntilPasses,
  ThreeNodeCluster,
} from '../testing/three-nodes.ts';
import { makeNatsTarget } from './index.ts';

describe.runIf(await isTestDependencyAvailable('nats'))('a NATS cluster of three servers', () => {
  const servers = new ThreeNodeCluster(makeNatsTarget());
  beforeAll(() => servers.start());
  afterAll(() => servers[Symbol.asyncDispose]());

  test('a stream delivers each queue element once, oldest first', async () => {
    await expect(expectQueueSemantics(servers, 'leader')).resolves.toBeUndefined();
  });

  test('a bucket key can be written, compared and deleted through any server', async () => {
    await expect(expectRegisterSemantics(servers, 'leader')).resolves.toBeUndefined();
  });

  test('direct get reads a key as absent, and later reads its written value', async () => {
    const { leader, follower } = await servers.waitForLeader();
    const operate = servers.makeOperationRunner(servers.newKey(), 'register', 'direct');
    const read = () => operate(follower, 'read');
    await retryUntilPasses(async () => expect(await read()).toEqual({ type: 'ok', value: null }));
    await retryUntilPasses(async () => expect((await operate(leader, 'write', 1)).type).toBe('ok'));
    await retryUntilPasses(async () => expect(await read()).toEqual({ type: 'ok', value: 1 }));
  });

  test('a partitioned stream leader is replaced in a higher term', async () => {
    const { leader, followers, term } = await servers.waitForLeader();
    await using _cut = await servers.isolate(leader);
    expect((await servers.waitForLeader(followers)).term).toBeGreaterThan(term);
  });
});
