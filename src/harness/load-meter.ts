import type { LoadGenerationStats } from '../analysis/statistics/load.ts';
import { LatencyHistogram } from '../analysis/statistics/latency.ts';
import type { OperationPacer } from './interpreter/pace.ts';
import type { FinishedOperation } from './recorder.ts';

export interface LoadMeterOptions {
  readonly concurrency: number;
  /** The requested rate of an open loop; undefined for a closed loop. */
  readonly ratePerSecond: number | undefined;
  readonly pace: OperationPacer;
  readonly beganNs: number;
  /** Returns the CPU time that the nodes have used since `beganNs`, or undefined if unknown. */
  readonly nodesCpuNs?: () => number | undefined;
}

type FinalLoadSample = Pick<LoadGenerationStats, 'due' | 'generatorCpuShare' | 'nodesCpuNs'> & {
  readonly ns: number;
};

/**
 * Compares the requested load with the load that the clients achieved. If they fell behind, the
 * user must know, because the latencies then describe a different load.
 */
export class LoadMeter {
  readonly #options: LoadMeterOptions;
  readonly #late = new LatencyHistogram();
  readonly #cpuShare: () => number;
  #busyNs = 0;
  #ended: FinalLoadSample | undefined;

  constructor(options: LoadMeterOptions, cpuShare: () => number = createThreadCpuMeter()) {
    this.#options = options;
    this.#cpuShare = cpuShare;
  }

  recordOperationTiming({ intendedNs, invokedNs, completedNs }: FinishedOperation): void {
    this.#late.record(invokedNs - intendedNs);
    this.#busyNs += completedNs - invokedNs;
  }

  /** Marks the time after which no operation starts. Only the first call counts. */
  markEnd(nowNs: number): FinalLoadSample {
    const { pace, nodesCpuNs } = this.#options;
    this.#ended ??= {
      ns: nowNs,
      due: pace.countDueBy(nowNs) ?? null,
      generatorCpuShare: this.#cpuShare(),
      nodesCpuNs: nodesCpuNs?.() ?? null,
    };
    return this.#ended;
  }

  /** @param nowNs - the time at which the last operation ended */
  computeLoadStats(nowNs: number): LoadGenerationStats {
    const { ns, due, generatorCpuShare, nodesCpuNs = null } = this.markEnd(nowNs);
    const { concurrency, ratePerSecond, beganNs } = this.#options;
    const started = this.#late.count;
    const perNs = (value: number, lengthNs: number): number =>
      lengthNs > 0 ? value / lengthNs : 0;
    return {
      askedPerSecond: ratePerSecond ?? null,
      due,
      started,
      startedPerSecond: 1e9 * perNs(started, ns - beganNs),
      neverStarted: Math.max(0, (due ?? started) - started),
      lateNs: {
        p50: this.#late.quantileNs(0.5),
        p99: this.#late.quantileNs(0.99),
        max: this.#late.quantileNs(1),
      },
      clientsBusyShare: Math.min(1, perNs(this.#busyNs, concurrency * (nowNs - beganNs))),
      concurrency,
      generatorCpuShare,
      nodesCpuNs,
    };
  }
}

/** Measures the share of a core that this thread uses. Checker threads run on other cores. */
function createThreadCpuMeter(): () => number {
  const began = process.threadCpuUsage();
  const beganMs = performance.now();
  return () => {
    const { user, system } = process.threadCpuUsage(began);
    const elapsedMs = performance.now() - beganMs;
    return elapsedMs > 0 ? (user + system) / 1_000 / elapsedMs : 0;
  };
}
