import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { Cluster } from '../../contracts/cluster.ts';
import type { ClockControl } from '../../contracts/machine.ts';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import type { FakeStatus } from '../local/testdata/fake-node.ts';
import { launchDockerCluster } from './launch.ts';
import { hasEngine } from '../../dev/testing/local-engine.ts';
import { fakeContainer } from './testing/fake-container.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const [n1, n2] = [nodeId('n1'), nodeId('n2')];
const HOUR_S = 3600;

describe.skipIf(!hasEngine)('clock faults in containers', () => {
  const logDir = mkdtempSync(join(tmpdir(), 'gong-clocks-'));
  let cluster: Cluster;
  let clocks: ClockControl;

  beforeAll(async () => {
    cluster = await launchDockerCluster({
      container: fakeContainer,
      nodes: 2,
      logDir,
      settings: {},
      clusterId: `gong-test-clocks-${process.pid}`,
      uses: new Set(['clocks']),
    });
    clocks = defined(cluster.clocks, 'the cluster was launched with clock faults');
    await Promise.all(cluster.nodes.map((node) => vi.waitFor(() => send(node), 30_000)));
  });
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]();
    rmSync(logDir, { recursive: true, force: true });
  });

  function send(node: NodeId): Promise<Response> {
    return fetch(`${cluster.url(node)}/status`, { signal: AbortSignal.timeout(10_000) });
  }

  /** Returns the node's reported clock offset from this machine, rounded to hours. */
  async function hoursAhead(node: NodeId): Promise<number> {
    const date = defined(
      (await send(node)).headers.get('date') ?? undefined,
      'responses have a Date header',
    );
    return Math.round((Date.parse(date) - Date.now()) / 1000 / HOUR_S) + 0;
  }

  async function upMs(node: NodeId): Promise<number> {
    return ((await (await send(node)).json()) as FakeStatus).upMs;
  }

  test('clock jumps affect only the chosen nodes, add up, heal, and leave monotonic time alone', async () => {
    const startedMs = performance.now();
    const upBefore = await upMs(n1);
    const back = await clocks.shiftClocks([n1], -5 * HOUR_S * SECOND);
    expect([await hoursAhead(n1), await hoursAhead(n2)]).toEqual([-5, 0]);
    const ahead = await clocks.shiftClocks([n1, n2], 48 * HOUR_S * SECOND);
    expect([await hoursAhead(n1), await hoursAhead(n2)]).toEqual([43, 48]);
    await back[Symbol.asyncDispose]();
    expect([await hoursAhead(n1), await hoursAhead(n2)]).toEqual([48, 48]);
    await ahead.probe?.();
    await ahead[Symbol.asyncDispose]();
    expect([await hoursAhead(n1), await hoursAhead(n2)]).toEqual([0, 0]);
    const passedMs = (await upMs(n1)) - upBefore;
    expect(passedMs).toBeGreaterThan(0);
    expect(passedMs).toBeLessThanOrEqual(performance.now() - startedMs);

    const seen = ahead.seen.map((observation) => {
      const aheadNs = observation.type === 'clock' ? observation.aheadNs : null;
      const hours = aheadNs === null ? null : Math.round(aheadNs / SECOND / HOUR_S) + 0;
      return [observation.node, 'moment' in observation && observation.moment, hours];
    });
    expect(seen).toEqual([
      [n1, 'before', -5],
      [n2, 'before', 0],
      [n1, 'in-force', 48],
      [n2, 'in-force', 48],
      [n1, 'healed', 0],
      [n2, 'healed', 0],
    ]);
  });

  test('a clock offset survives a restart and can be changed while the node is down', async () => {
    const processes = defined(cluster.processes, 'the cluster has process control');
    await clocks.shiftClocks([n1], 7 * HOUR_S * SECOND);
    await processes.kill(n1);
    await clocks.shiftClocks([n1], HOUR_S * SECOND);
    await processes.start(n1);
    await vi.waitFor(() => send(n1), 30_000);
    expect(await hoursAhead(n1)).toBe(8);
    await clocks.healAll();
    expect(await hoursAhead(n1)).toBe(0);
  });
});
