import type { LoadReport } from '../analysis/statistics/load.ts';
import { LatencyHistogram } from '../analysis/statistics/latency.ts';
import type { Pace } from './interpreter/pace.ts';
import type { FinishedOperation } from './recorder.ts';

export interface LoadMeterOptions {
  readonly concurrency: number;
  /** The requested rate of an open loop; undefined for a closed loop. */
  readonly ratePerSecond: number | undefined;
  readonly pace: Pace;
  readonly beganNs: number;
  /** Returns the CPU time that the nodes have used since `beganNs`, or undefined if unknown. */
  readonly nodesCpuNs?: () => number | undefined;
}

/** Measures the share of a CPU core that the calling thread has used since the meter's creation. */
interface CpuMeter {
  share(): number;
}

/**
 * Compares the requested load with the load that the clients achieved. If they fell behind, the
 * user must know, because the latencies then describe a different load.
 */
export class LoadMeter {
  readonly #options: LoadMeterOptions;
  readonly #late = new LatencyHistogram();
  readonly #cpu: CpuMeter;
  #busyNs = 0;
  #ended:
    | {
        readonly ns: number;
        readonly due: number | null;
        readonly cpu: number;
        readonly nodesCpuNs: number | null;
      }
    | undefined;

  constructor(options: LoadMeterOptions, cpu: CpuMeter = createThreadCpuMeter()) {
    this.#options = options;
    this.#cpu = cpu;
  }

  record({ intendedNs, invokedNs, completedNs }: FinishedOperation): void {
    this.#late.record(invokedNs - intendedNs);
    this.#busyNs += completedNs - invokedNs;
  }

  /** Marks the time after which no operation starts. Only the first call counts. */
  end(nowNs: number): void {
    const { pace, nodesCpuNs } = this.#options;
    this.#ended ??= {
      ns: nowNs,
      due: pace.dueBy(nowNs) ?? null,
      cpu: this.#cpu.share(),
      nodesCpuNs: nodesCpuNs?.() ?? null,
    };
  }

  /** @param nowNs - the time at which the last operation ended */
  report(nowNs: number): LoadReport {
    this.end(nowNs);
    const { ns = nowNs, due = null, cpu = 0, nodesCpuNs = null } = this.#ended ?? {};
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
      generatorCpuShare: cpu,
      nodesCpuNs,
    };
  }
}

/** Measures only this thread, because background checker threads run on other cores. */
function createThreadCpuMeter(): CpuMeter {
  const began = process.threadCpuUsage();
  const beganMs = performance.now();
  return {
    share() {
      const { user, system } = process.threadCpuUsage(began);
      const elapsedMs = performance.now() - beganMs;
      return elapsedMs > 0 ? (user + system) / 1_000 / elapsedMs : 0;
    },
  };
}
