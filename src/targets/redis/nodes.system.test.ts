import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import type { LocalCluster } from '../../clusters/local/local-cluster.ts';
import type { Completion } from '../../contracts/client.ts';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { connectTo } from './client.ts';
import { makeRedisTarget } from './index.ts';
import { startCluster, waitUntilServing, WAIT_FOR_OPTIONS } from './testing/cluster.ts';

// The timeouts allow for a busy machine.
vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const [primary, replica] = ['n1', 'n2'].map(nodeId) as [NodeId, NodeId];
const flavors = (await isTestDependencyAvailable('valkey'))
  ? (['redis', 'valkey'] as const)
  : (['redis'] as const);

describe.runIf(await isTestDependencyAvailable('redis')).each(flavors)(
  'a %s primary with one replica',
  (flavor) => {
    const target = makeRedisTarget(flavor);
    const closing = new AsyncDisposableStack();
    let cluster: LocalCluster;

    beforeAll(async () => {
      cluster = await startCluster(closing, target, 2);
    });
    afterAll(() => closing.disposeAsync());

    async function invoke(
      node: NodeId,
      [f, value]: readonly [f: string, value: Json],
      model: string = 'cas-register',
      readMode: string = 'primary',
    ): Promise<Completion> {
      const options = { readMode, model, inSessions: false };
      await using client = connectTo(cluster.url(node), options);
      return await client.invoke({ f, key: model, value }, 5 * SECOND);
    }

    test('registers, counters, lists and queues return the expected results', async () => {
      const invokeOk = async (model: string, ...operation: readonly [string, Json]) => {
        const completion = await invoke(primary, operation, model);
        expect(completion).toMatchObject({ type: 'ok' });
        return 'applied' in completion
          ? completion.applied
          : 'value' in completion && completion.value;
      };
      expect(await invokeOk('cas-register', 'cas', [null, 1])).toEqual([null, 1]);
      expect(await invokeOk('cas-register', 'cas', [2, 3])).toBe(false);
      expect(await invokeOk('cas-register', 'cas', [1, null])).toEqual([1, null]);
      expect(await invokeOk('cas-register', 'read', null)).toBeNull();
      expect(await invokeOk('counter', 'incr', 3)).toBe(3);
      expect(await invokeOk('counter', 'read', null)).toBe(3);
      for (const element of [2, 1]) await invokeOk('append-list', 'append', element);
      expect(await invokeOk('append-list', 'read', null)).toEqual([2, 1]);
      for (const element of [2, 1]) await invokeOk('queue', 'enqueue', element);
      expect(await invokeOk('queue', 'dequeue', null)).toBe(2);
    });

    test('a replica rejects writes, compare-and-set and primary reads', async () => {
      const operations = [
        ['write', 1],
        ['read', null],
        ['cas', [7, 8]],
      ] as const;
      for (const operation of operations) {
        const refused = { type: 'fail', error: expect.stringContaining('READONLY') as unknown };
        expect(await invoke(replica, operation), operation[0]).toMatchObject(refused);
      }
    });

    test('a partitioned replica serves stale data and catches up after the heal', async () => {
      const read = () => invoke(replica, ['read', null], 'cas-register', 'any');
      expect(await invoke(primary, ['write', 1])).toMatchObject({ type: 'ok' });
      await vi.waitFor(
        async () => expect(await read()).toMatchObject({ value: 1 }),
        WAIT_FOR_OPTIONS,
      );
      {
        const links = defined(cluster.links, 'the cluster has link proxies');
        await using _cut = await links.cut([
          { from: primary, to: replica },
          { from: replica, to: primary },
        ]);
        expect(await invoke(primary, ['write', 2])).toMatchObject({ type: 'ok' });
        expect(await read()).toMatchObject({ value: 1 });
      }
      await vi.waitFor(
        async () => expect(await read()).toMatchObject({ value: 2 }),
        WAIT_FOR_OPTIONS,
      );
    });

    test('a killed primary retains all acknowledged writes', async () => {
      const processes = defined(cluster.processes, 'the cluster has process control');
      expect(await invoke(primary, ['write', 3])).toMatchObject({ type: 'ok' });
      await processes.kill(primary);
      expect(await invoke(primary, ['read', null])).toMatchObject({ type: 'fail' });
      await processes.start(primary);
      await waitUntilServing(target, cluster);
      expect(await invoke(primary, ['read', null])).toMatchObject({ type: 'ok', value: 3 });
    });
  },
);
