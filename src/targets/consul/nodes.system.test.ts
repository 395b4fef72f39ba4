import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import { launchLocalCluster } from '../../clusters/local/launch.ts';
import type { Completion } from '../../contracts/client.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { Connection } from '../http/connection.ts';
import { makeConsulTarget } from './index.ts';

// The timeouts allow for a busy machine.
vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });
const WAIT = { timeout: 60_000, interval: 100 };

const NODES = ['n1', 'n2', 'n3'].map(nodeId);
const target = makeConsulTarget();

describe.runIf(await isTestDependencyAvailable('consul'))(
  'a Consul cluster of three servers',
  () => {
    const directory = mkdtempSync(join(tmpdir(), 'gong-consul-'));
    const closing = new AsyncDisposableStack();
    let cluster: Cluster;

    beforeAll(async () => {
      cluster = closing.use(
        await launchLocalCluster({
          target,
          nodes: NODES.length,
          dataDir: join(directory, 'data'),
          logDir: join(directory, 'logs'),
          settings: {},
          clusterId: 'test',
        }),
      );
      for (const node of NODES) {
        await vi.waitFor(
          async () => expect(await invoke(node, 'write', 0)).toMatchObject({ type: 'ok' }),
          WAIT,
        );
      }
    });
    afterAll(async () => {
      await closing.disposeAsync();
      rmSync(directory, { recursive: true, force: true });
    });

    async function invoke(
      node: NodeId,
      f: string,
      value: Json = null,
      readMode: string = 'consistent',
    ): Promise<Completion> {
      const options = { readMode, model: 'cas-register', inSessions: false };
      await using client = target.connect(cluster.url(node), options);
      return await client.invoke({ f, key: 'k', value }, 5 * SECOND);
    }

    async function leader(): Promise<NodeId> {
      const statuses = await Promise.all(
        NODES.map((node) => target.probe(cluster.url(node), 5 * SECOND)),
      );
      const at = statuses.findIndex((one) => one && 'role' in one && one.role === 'leader');
      return defined(NODES[at], 'a server is the leader');
    }

    test('a key can be written, compared and deleted through any server', async () => {
      const [n1, n2, n3] = NODES as [NodeId, NodeId, NodeId];
      expect(await invoke(n1, 'write', null)).toMatchObject({ type: 'ok' });
      expect(await invoke(n2, 'read')).toMatchObject({ type: 'ok', value: null });
      expect(await invoke(n3, 'cas', [null, 1])).toEqual({ type: 'ok', value: [null, 1] });
      expect(await invoke(n1, 'cas', [null, 2])).toMatchObject({ applied: false });
      expect(await invoke(n2, 'cas', [1, 3])).toEqual({ type: 'ok', value: [1, 3] });
      expect(await invoke(n3, 'read')).toMatchObject({ value: 3 });
      expect(await invoke(n1, 'cas', [3, null])).toEqual({ type: 'ok', value: [3, null] });
      expect(await invoke(n2, 'read')).toMatchObject({ value: null });
    });

    async function lock(at: number, f: string, value: Json, key = 'a/lock'): Promise<Completion> {
      const options = { readMode: 'default', model: 'lease-lock', inSessions: false };
      await using client = target.connect(cluster.url(defined(NODES[at], 'a node')), options);
      return await client.invoke({ f, key, value }, 30 * SECOND);
    }

    test('a lock has one holder and increasing tokens, and is released when its session expires', async () => {
      expect(await lock(0, 'acquire', null)).toEqual({ type: 'ok', value: 1 });
      expect(await lock(1, 'acquire', null)).toMatchObject({ applied: false });
      expect(await lock(2, 'renew', [1, null])).toEqual({ type: 'ok', value: [1, null] });
      expect(await lock(1, 'release', 1)).toEqual({ type: 'ok', value: 1 });
      expect(await lock(0, 'renew', [1, null])).toMatchObject({ applied: false });
      for (const [time, token] of [
        [1_000, 2],
        [null, 3],
      ] as const) {
        await vi.waitFor(
          async () => expect(await lock(2, 'acquire', time)).toEqual({ type: 'ok', value: token }),
          WAIT,
        );
      }
      expect(await lock(0, 'release', 2)).toMatchObject({ applied: false });
    });

    test('a lock survives when Consul deregisters the server that granted it', async () => {
      let key = '';
      await vi.waitFor(async () => {
        key += 'k';
        expect(await lock(0, 'acquire', null, key)).toEqual({ type: 'ok', value: 1 });
      }, WAIT);
      // The leader also deregisters a server when it leaves or when autopilot removes it.
      await using connection = new Connection(cluster.url(nodeId('n1')));
      const body = '{"Node":"n1"}';
      await vi.waitFor(async () => {
        const request = { method: 'PUT', path: '/v1/catalog/deregister', body } as const;
        expect(await connection.sendAndReadResponse(request, 30 * SECOND)).toMatchObject({
          status: 200,
        });
      }, WAIT);
      const second = await vi.waitFor(async () => {
        const completion = await lock(1, 'acquire', null, key);
        expect(completion.type).toBe('ok');
        return completion;
      }, WAIT);
      expect(second).toMatchObject({ applied: false });
    });

    test('at most one of several clients deletes a value by compare-and-set', async () => {
      for (let value = 10; value < 15; value++) {
        await invoke(nodeId('n1'), 'write', value);
        const all = await Promise.all(NODES.map((node) => invoke(node, 'cas', [value, null])));
        const applied = all.filter((one) => one.type === 'ok' && one.applied !== false);
        expect(applied.length).toBeLessThanOrEqual(1);
      }
    });

    test('a server accepts more than 200 connections from one address, and reports its version', async () => {
      const url = cluster.url(nodeId('n1'));
      await using open = new AsyncDisposableStack();
      for (let i = 0; i < 210; i++) {
        const request = { method: 'GET', path: '/v1/status/leader' } as const;
        const response = await open
          .use(new Connection(url))
          .sendAndReadResponse(request, 30 * SECOND);
        expect(response).toMatchObject({ status: 200 });
      }
      expect(await target.probe(url, 30 * SECOND)).toMatchObject({
        version: expect.stringMatching(/^\d+\.\d+/),
      });
    });

    test('a partitioned leader is replaced and serves only stale reads', async () => {
      const cutOff = await vi.waitFor(leader, WAIT);
      expect(await invoke(cutOff, 'write', 1)).toMatchObject({ type: 'ok' });
      const links = defined(cluster.links, 'the cluster has link proxies');
      const others = NODES.filter((node) => node !== cutOff);
      const both = others.flatMap((other) => [
        { from: cutOff, to: other },
        { from: other, to: cutOff },
      ]);
      {
        await using _cut = await links.cut(both);
        const other = defined(others[0], 'the cluster has three nodes');
        await vi.waitFor(
          async () => expect(await invoke(other, 'write', 2)).toMatchObject({ type: 'ok' }),
          WAIT,
        );
        expect(await invoke(cutOff, 'read', null, 'stale')).toEqual({
          type: 'ok',
          value: 1,
          servedBy: cutOff,
        });
        expect(await invoke(cutOff, 'read')).not.toMatchObject({ type: 'ok' });
      }
      await vi.waitFor(
        async () => expect(await invoke(cutOff, 'read')).toMatchObject({ value: 2 }),
        WAIT,
      );
    });
  },
);
