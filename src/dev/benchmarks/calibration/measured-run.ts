import { rmSync } from 'node:fs';
import { defined } from '../../../lib/assert.ts';
import { readCpuNs } from '../../../lib/processes/group-cpu.ts';
import { sendPaced } from './paced-load.ts';
import type { Metric } from './recorded-run.ts';
import { startRaftSystem } from '../raft/system.ts';

/** The numbers of writes, and their rate. */
const LOAD = { leadIn: 1000, counted: 300, perSecond: 150 };
/** Elections are short, because every run starts with one. */
const SETTINGS = { 'raft.electionTimeout': '600..1200ms' };

export interface RunOptions {
  /** The data directory, which is removed after the run. */
  readonly directory: string;
  /** The extra share of CPU time that the nodes use, such as 0.1. */
  readonly slowDown: number;
}

/** Starts three nodes, and measures a fixed load of writes. */
export async function measureRun(
  options: RunOptions,
): Promise<Readonly<Record<Metric, number>> & { readonly seconds: number }> {
  const { directory, slowDown } = options;
  const beganMs = performance.now();
  const slower = new URL('./slower.ts', import.meta.url);
  slower.searchParams.set('share', String(slowDown));
  const execArgv = ['--import', slower.href];
  const cpu: number[] = [];
  let latencies: readonly number[];
  try {
    await using nodes = await startRaftSystem({ directory, execArgv, settings: SETTINGS });
    latencies = await sendPaced({
      url: await nodes.leaderUrl(),
      requests: nodes.requestsFor('write'),
      ...LOAD,
      onMeasuring: () => cpu.push(sumOf(nodes.pids.map(readCpuNs)) / 1000),
    });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  const sorted = latencies.toSorted((a, b) => a - b);
  const quantile = (q: number): number => defined(sorted[Math.floor(q * sorted.length)], 'answers');
  const [before, after] = cpu;
  return {
    cpuMicroseconds: (defined(after, 'read') - defined(before, 'read')) / sorted.length,
    p50Ms: quantile(0.5),
    p10Ms: quantile(0.1),
    seconds: (performance.now() - beganMs) / 1000,
  };
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, one) => sum + one, 0);
}
