import { expect, test, vi } from 'vitest';
import type { NodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { connectTo } from './client.ts';
import { makeRedisTarget } from './index.ts';
import { startCluster, waitUntilServing, WAIT_FOR_OPTIONS } from './testing/cluster.ts';

vi.setConfig({ testTimeout: 300_000 });

test.runIf(await isTestDependencyAvailable('redis'))(
  'a Redis failover loses the writes that a partitioned primary acknowledged',
  async () => {
    // `downAfter` is long enough that a busy machine does not trigger a failover.
    const settings = { 'redis.sentinels': '1', 'redis.downAfter': '5s' };
    const target = makeRedisTarget('redis', settings);
    await using closing = new AsyncDisposableStack();
    const cluster = await startCluster(closing, target, 3, settings);
    const invoke = async (node: NodeId, f: string, value: number | null, wait = 0) => {
      const options = { readMode: 'primary', model: 'register', inSessions: false };
      await using client = connectTo(cluster.url(node), options, wait);
      return await client.invoke({ f, key: 'k', value }, 30 * SECOND);
    };
    const waitForAgreedLeader = (nodes: readonly NodeId[]) =>
      vi.waitFor(async () => {
        const all = await Promise.all(
          nodes.map((one) => target.probe(cluster.url(one), 5 * SECOND)),
        );
        const at = all.findIndex(
          (one) => one !== undefined && 'role' in one && one.role === 'leader',
        );
        const leader = defined(nodes[at], 'a node is the leader');
        const { term } = all[at] as { readonly term: number };
        for (const one of all) expect(one).toMatchObject({ leader, term });
        return { leader, term };
      }, WAIT_FOR_OPTIONS);

    const { leader: old, term } = await waitForAgreedLeader(cluster.nodes);
    const others = cluster.nodes.filter((node) => node !== old);
    expect(await invoke(old, 'write', 1, 1)).toMatchObject({ type: 'ok' });
    {
      await using _cut = await cluster.links.cut(others.map((from) => ({ from, to: old })));
      expect(await invoke(old, 'write', 2)).toMatchObject({ type: 'ok' });
      expect((await waitForAgreedLeader(others)).term).toBeGreaterThan(term);
      expect(await target.probe(cluster.url(old), 30 * SECOND)).toMatchObject({
        role: 'leader',
        term,
      });
    }
    const { leader } = await waitForAgreedLeader(cluster.nodes);
    expect(await invoke(leader, 'read', null)).toEqual({ type: 'ok', value: 1 });

    // After a restart, the old primary remains a replica even without contact to a Sentinel.
    await cluster.processes.kill(old);
    await using _cut = await cluster.links.cut(others.map((from) => ({ from, to: old })));
    await cluster.processes.start(old);
    await waitUntilServing(target, cluster);
    expect(await invoke(old, 'write', 3)).toMatchObject({ type: 'fail' });
  },
);
