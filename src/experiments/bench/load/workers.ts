/** Divides a load among workers, and adds their results. */
import { LatencyHistogram } from '../../../analysis/statistics/latency.ts';
import { addSimultaneousSeries } from '../../../analysis/statistics/load-series.ts';
import { sumCounts } from '../../../analysis/statistics/operation-counts.ts';
import { defined } from '../../../lib/assert.ts';
import type { JobResult, LoadJob, LoadWorker } from './generator.ts';
import type { LoadTiming } from './load-timing.ts';
import { sumWorkerProgress } from './progress.ts';
import { sumWrongReads } from './read-verifier.ts';

/** A whole load. Its connections and its rate are the totals of all workers. */
export type TotalLoad = Omit<LoadJob, 'delayMs'>;

export class WorkerPool {
  readonly #workers: readonly LoadWorker[];

  constructor(workers: readonly LoadWorker[]) {
    this.#workers = workers;
  }

  async prepare(load: TotalLoad): Promise<void> {
    await Promise.all(this.#divide(load).map(({ worker, job }) => worker.prepare(job)));
  }

  /** The measured interval begins when every worker has finished its lead-in. */
  async run(load: TotalLoad, time: LoadTiming): Promise<JobResult> {
    const shares = this.#divide(load);
    const begin = createBarrier(shares.length, time.begin);
    const end = createBarrier(shares.length, time.end);
    const report = time.onProgress && sumWorkerProgress(shares.length, time.onProgress);
    const results = shares.map(({ worker, job }, i) =>
      worker.run(job, { ...time, begin, end, onProgress: (sample) => report?.(i, sample) }),
    );
    return sumResults(await Promise.all(results));
  }

  /** A worker's share of the rate is its share of the connections. */
  #divide(load: TotalLoad): readonly { worker: LoadWorker; job: LoadJob }[] {
    const { nodes: all, ratePerSecond: total } = load;
    const used = this.#workers.slice(0, all.length);
    return used.map((worker, index) => {
      const nodes = all.filter((_, connection) => connection % used.length === index);
      const ratePerSecond = total && total * (nodes.length / all.length);
      const delayMs = total === undefined ? 0 : (1000 * index) / total;
      return { worker, job: { ...load, nodes, ratePerSecond, delayMs } };
    });
  }
}

/** Returns a function that resolves after `count` calls, and after `action` has then run once. */
function createBarrier(count: number, action: LoadTiming['begin']): () => Promise<void> {
  const arrived = Promise.withResolvers<void>();
  const passed = arrived.promise.then(action);
  let calls = 0;
  return () => {
    if (++calls === count) arrived.resolve();
    return passed;
  };
}

function sumResults(results: readonly JobResult[]): JobResult {
  const first = defined(results[0], 'a load has no worker');
  if (results.length === 1) return first;
  const sum = (of: (one: JobResult) => number): number =>
    results.reduce((total, one) => total + of(one), 0);
  const merge = (of: (one: JobResult) => LatencyHistogram | undefined): LatencyHistogram => {
    const merged = new LatencyHistogram();
    for (const histogram of results.map(of)) if (histogram !== undefined) merged.merge(histogram);
    return merged;
  };
  const byType = Array.from(first.byType?.keys() ?? [], (f) => {
    const counts = sumCounts(results.flatMap((one) => one.byType?.get(f)?.counts ?? []));
    return [f, { latency: merge((one) => one.byType?.get(f)?.latency), counts }] as const;
  });
  return {
    seconds: Math.max(...results.map(({ seconds }) => seconds)),
    completed: sum(({ completed }) => completed),
    counts: sumCounts(results.map(({ counts }) => counts)),
    leadIn: sumCounts(results.map(({ leadIn }) => leadIn)),
    latency: merge(({ latency }) => latency),
    series: addSimultaneousSeries(results.map(({ series }) => series)),
    // In a closed loop, all workers wait for about the same time.
    slowErrorTimeShare: sum(({ slowErrorTimeShare }) => slowErrorTimeShare) / results.length,
    ...(first.startDelay && { startDelay: merge(({ startDelay }) => startDelay) }),
    ...(first.byType && { byType: new Map(byType) }),
    reads: { total: sum(({ reads }) => reads.total), empty: sum(({ reads }) => reads.empty) },
    misses:
      first.misses &&
      new Map(first.misses.keys().map((f) => [f, sum(({ misses }) => misses?.get(f) ?? 0)])),
    insertedKeys: first.insertedKeys,
    wrongReads: sumWrongReads(results.map(({ wrongReads }) => wrongReads)),
    fullStore: results.find(({ fullStore }) => fullStore !== undefined)?.fullStore,
  };
}
