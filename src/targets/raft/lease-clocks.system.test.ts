import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { launchDockerCluster } from '../../clusters/docker/launch.ts';
import { hasEngine } from '../../dev/testing/local-engine.ts';
import type { Completion, Invocation } from '../../contracts/client.ts';
import type { NodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRaftTarget } from './index.ts';

// The timeout allows for a busy machine.
vi.setConfig({ testTimeout: 120_000 });

const WAIT_OPTIONS = { timeout: 30_000, interval: 50 };
const target = makeRaftTarget();

test.runIf(hasEngine)(
  "a backward wall-clock jump does not extend a partitioned leader's lease",
  async () => {
    const logDir = mkdtempSync(join(tmpdir(), 'gong-lease-'));
    onTestFinished(() => rmSync(logDir, { recursive: true, force: true }));
    await using cluster = await launchDockerCluster({
      container: defined(target.container, 'the target has a container image'),
      nodes: 3,
      logDir,
      settings: {},
      clusterId: `gong-lease-${process.pid}`,
      uses: new Set(['links', 'clocks']),
    });

    const waitForLeader = async (nodes: readonly NodeId[]): Promise<NodeId> => {
      return vi.waitFor(async () => {
        const all = await Promise.all(nodes.map((node) => target.probe(cluster.url(node), SECOND)));
        return defined(
          nodes[all.findIndex((one) => 'role' in one && one.role === 'leader')],
          `none of ${nodes.join(', ')} is the leader: ${JSON.stringify(all)}`,
        );
      }, WAIT_OPTIONS);
    };
    const invoke = async (
      node: NodeId,
      invocation: Omit<Invocation, 'key'>,
      readMode = 'lease',
    ): Promise<Completion> => {
      const options = { readMode, model: 'cas-register', inSessions: false };
      await using client = target.connect(cluster.url(node), options);
      return await client.invoke({ key: 'k', ...invocation }, 2 * SECOND);
    };
    const write = (node: NodeId, value: number): Promise<void> =>
      vi.waitFor(
        async () => expect(await invoke(node, { f: 'write', value })).toMatchObject({ type: 'ok' }),
        WAIT_OPTIONS,
      );
    const read = { f: 'read', value: null };

    const old = await vi.waitFor(async () => {
      const leader = await waitForLeader(cluster.nodes);
      await write(leader, 1);
      expect(await invoke(leader, read)).toMatchObject({ type: 'ok', value: 1, servedBy: leader });
      return leader;
    }, WAIT_OPTIONS);

    const others = cluster.nodes.filter((node) => node !== old);
    const links = others.flatMap((other) => [
      { from: old, to: other },
      { from: other, to: old },
    ]);
    const cut = await defined(cluster.links, 'the cluster was launched with link faults').cut(
      links,
    );
    const clocks = defined(cluster.clocks, 'the cluster was launched with clock faults');
    await using _back = await clocks.shiftClocks([old], -3600 * SECOND);
    await write(await waitForLeader(others), 2);

    // The old leader still holds the old value, and would return it if its lease were valid.
    expect(await invoke(old, read, 'stale')).toMatchObject({ type: 'ok', value: 1 });
    expect(await invoke(old, read)).not.toMatchObject({ type: 'ok' });
    await cut[Symbol.asyncDispose]();
    await vi.waitFor(async () => {
      expect(await invoke(old, read)).toMatchObject({ type: 'ok', value: 2 });
    }, WAIT_OPTIONS);
  },
);
