import path from 'node:path';
import type { BenchJson } from '../../../experiments/bench/document.ts';
import { defined } from '../../../lib/assert.ts';
import { readCpuSeconds } from '../../../lib/processes/usage.ts';
import { gong, startProcess } from '../../acceptance/gong.ts';
import { DEBIAN_GO_BUILD_ENV } from '../../acceptance/own-stores.ts';
import type { BenchmarkedCluster } from '../raft/system.ts';

/** The value of a counter at a wall-clock time. */
type Sample = readonly [atMs: number, total: number];

/** Writes in a closed loop, and returns samples of the number of acknowledged writes. */
export type WriteLoad = (store: BenchmarkedCluster, seconds: number) => Promise<readonly Sample[]>;

export interface WriteLoadOptions {
  /** The directory for the Go program and for Gong's results. */
  readonly directory: string;
  /** The number of writes in flight. */
  readonly connections: number;
}

export interface WriteFigures {
  readonly perSecond: number;
  /** The CPU time of all nodes, per write. */
  readonly serverMicroseconds: number;
}

const PROCESS_TAG = `bench-etcd-${process.pid}`;
const KEY_COUNT = 1000;
const VALUE_BYTES = 100;
const CPU_SAMPLE_INTERVAL_MS = 50;

/** The load of `gong bench`, without its warm-up. */
export function createGongLoad(options: WriteLoadOptions, ...flags: readonly string[]): WriteLoad {
  return async ({ nodes: { target, cluster } }, seconds) => {
    const args = [
      'bench',
      `--target=${target.name}`,
      `--endpoints=${cluster.nodes.map((node) => cluster.url(node)).join(',')}`,
      '--operations=write',
      `--connections=${options.connections}`,
      `--keys=${KEY_COUNT}`,
      `--value-size=${VALUE_BYTES}B`,
      `--duration=${seconds}s`,
      '--warmup=0',
      '--max-error-rate=0%',
      '--no-ceiling',
      `--results-dir=${path.join(options.directory, 'results')}`,
      '--json',
    ];
    const { stdout } = await gong([...args, ...flags], { id: PROCESS_TAG, exit: 0 });
    const { figures }: BenchJson = JSON.parse(stdout);
    const { startMs, steps } = defined(figures[0]?.series, 'the benchmark has no time series');
    let total = 0;
    const samples = steps.map(({ atMs, durationMs, succeeded }): Sample => [
      startMs + atMs + durationMs,
      (total += succeeded),
    ]);
    return [[startMs, 0], ...samples];
  };
}

/** Builds `client.go`, and returns its load. */
export async function createGoLoad({
  directory,
  connections,
}: WriteLoadOptions): Promise<WriteLoad> {
  const command = path.join(directory, 'client');
  const build = ['build', '-o', command, path.join(import.meta.dirname, 'client.go')];
  const options = { id: PROCESS_TAG, cwd: directory, exit: 0 };
  await startProcess(build, { ...options, command: 'go', env: DEBIAN_GO_BUILD_ENV }).ended;
  return async (store, seconds) => {
    const args = [
      `-store=${store.nodes.target.name}`,
      `-url=${await store.leaderUrl()}`,
      `-clients=${connections}`,
      `-keys=${KEY_COUNT}`,
      `-value-bytes=${VALUE_BYTES}`,
      `-seconds=${seconds}`,
    ];
    const { stdout } = await startProcess(args, { ...options, command }).ended;
    return stdout
      .trimEnd()
      .split('\n')
      .map((line): Sample => JSON.parse(line));
  };
}

/**
 * Runs a load until the last boundary, and measures the intervals between the boundaries.
 *
 * @param boundaries - ascending whole seconds since the start of the load
 */
export async function measureIntervals(
  load: WriteLoad,
  store: BenchmarkedCluster,
  boundaries: readonly number[],
): Promise<readonly WriteFigures[]> {
  const cpu: Sample[] = [];
  const sampleCpu = (): void =>
    void cpu.push([Date.now(), store.pids.reduce((sum, pid) => sum + readCpuSeconds(pid), 0)]);
  sampleCpu();
  using _timer = setInterval(sampleCpu, CPU_SAMPLE_INTERVAL_MS);
  const writes = await load(store, Math.max(...boundaries));
  const [startMs] = defined(writes[0], 'the load has no samples');
  return boundaries.slice(1).map((to, i) => {
    const from = boundaries[i] ?? 0;
    const increase = (samples: readonly Sample[]): number =>
      interpolate(samples, startMs + 1000 * to) - interpolate(samples, startMs + 1000 * from);
    return {
      perSecond: increase(writes) / (to - from),
      serverMicroseconds: (1e6 * increase(cpu)) / increase(writes),
    };
  });
}

function interpolate(samples: readonly Sample[], atMs: number): number {
  const index = samples.findLastIndex(([sampledMs]) => sampledMs <= atMs);
  const [beforeMs, before] = defined(samples[index], 'the samples start too late');
  const next = samples[index + 1];
  if (next === undefined) return before;
  const [afterMs, after] = next;
  return before + ((after - before) * (atMs - beforeMs)) / (afterMs - beforeMs);
}
