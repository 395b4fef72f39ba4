import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { Cluster, ProcessControl, UnexpectedExit } from '../../contracts/cluster.ts';
import type {
  ObservationFaultPhase,
  ResourceControl,
  ActiveObservedFault,
  ResourceObservation,
} from '../../contracts/machine.ts';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import type { FakeStatus } from '../local/testdata/fake-node.ts';
import { launchDockerCluster } from './launch.ts';
import { hasEngine } from '../../dev/testing/local-engine.ts';
import { fakeContainer } from './testing/fake-container.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const MIB = 2 ** 20;
const n1 = nodeId('n1');

describe.skipIf(!hasEngine)('resource limits in containers', () => {
  const logDir = mkdtempSync(join(tmpdir(), 'gong-resources-'));
  const exits: UnexpectedExit[] = [];
  let cluster: Cluster;
  let resources: ResourceControl;
  let processes: ProcessControl;

  beforeAll(async () => {
    cluster = await launchDockerCluster({
      container: fakeContainer,
      nodes: 1,
      logDir,
      settings: {},
      clusterId: `gong-test-resources-${process.pid}`,
      uses: new Set(['resources']),
    });
    resources = defined(cluster.resources, 'the cluster was launched with resource faults');
    processes = defined(cluster.processes, 'the cluster has process control');
    cluster.onUnexpectedExit((exit) => exits.push(exit));
    await vi.waitFor(() => requestNode('/status'), 30_000);
  });
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]();
    rmSync(logDir, { recursive: true, force: true });
  });

  async function requestNode(path: string): Promise<FakeStatus> {
    const response = await fetch(cluster.url(n1) + path, { signal: AbortSignal.timeout(60_000) });
    return (await response.json()) as FakeStatus;
  }

  function lastObservation(
    fault: ActiveObservedFault,
    moment: ObservationFaultPhase,
    node: NodeId = n1,
  ): ResourceObservation {
    const observation = fault.seen.findLast((one): one is ResourceObservation => {
      return one.type === 'shortage' && one.node === node && one.moment === moment;
    });
    return defined(observation, `the node was probed at moment ${moment}`);
  }

  test('a node limited to 5 % of a core is throttled until the heal', async () => {
    const fault = await resources.limitCpu([n1], 0.05);
    const startedMs = performance.now();
    await requestNode('/work?ms=100');
    // 100 ms of CPU time at 5 % takes 2 s on any machine; assert half of that.
    expect(performance.now() - startedMs).toBeGreaterThan(1_000);
    await fault.probe?.();
    await fault[Symbol.asyncDispose]();
    const throttledNs = lastObservation(fault, 'in-force').throttledNs;
    expect(throttledNs).toBeGreaterThan(lastObservation(fault, 'before').throttledNs + 500_000_000);
    const healedNs = lastObservation(fault, 'healed').throttledNs;
    await requestNode('/work?ms=300');
    const next = await resources.limitCpu([n1], 1);
    expect(lastObservation(next, 'before').throttledNs).toBe(healedNs);
    await resources.healAll();
  });

  test('a node that exceeds its memory limit is killed, and is restarted by the heal', async () => {
    const { starts } = await requestNode('/status');
    const pid = processes.pid(n1);
    const fault = await resources.limitMemory([n1], 8 * MIB);
    expect(lastObservation(fault, 'before')).toMatchObject({
      memoryLeftBytes: null,
      isKilled: false,
    });
    await fault.probe?.();
    // More may be left, because the kernel cannot reclaim everything and the node frees memory.
    expect(lastObservation(fault, 'in-force').memoryLeftBytes).toBeLessThan(16 * MIB);
    await expect(requestNode(`/grow?bytes=${64 * MIB}`)).rejects.toThrow();
    await vi.waitFor(() => expect(processes.pid(n1)).toBeUndefined(), 30_000);
    await fault.probe?.();
    expect(lastObservation(fault, 'in-force').isKilled).toBe(true);
    await fault[Symbol.asyncDispose]();
    expect(processes.pid(n1)).not.toBe(pid);
    const status = await vi.waitFor(() => requestNode(`/grow?bytes=${64 * MIB}`), 30_000);
    expect(status.starts).toBe(starts + 1);
    expect(exits).toEqual([]);
  });

  test('a node that exits on its own during a memory fault is reported as crashed', async () => {
    await using fault = await resources.limitMemory([n1], 64 * MIB);
    await expect(requestNode('/exit')).rejects.toThrow();
    const expectedExit = { node: n1, code: 3, signal: null };
    await vi.waitFor(() => expect(exits).toMatchObject([expectedExit]), 30_000);
    expect(fault.seen).toHaveLength(1);
  });
});
