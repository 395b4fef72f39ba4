import { LatencyHistogram } from './latency.ts';
import {
  addCounts,
  type Outcome,
  type OutcomeCounts,
  OUTCOMES,
  sumOutcomeCounts,
} from './outcome.ts';
import {
  type Phase,
  phaseLengths,
  type DurationNsByPhase,
  PhaseTracker,
  RUN_PHASES,
} from './phase.ts';
import {
  OperationSeriesRecorder,
  chooseIntervalNs,
  type SeriesResolutionLimits,
  DEFAULT_SERIES_RESOLUTION,
  buildSeries,
} from './series.ts';
import {
  type LatencyRow,
  type PhaseLatencyRow,
  type RunStatisticsSnapshot,
  STATISTICS_SCHEMA_VERSION,
} from './snapshot.ts';
import { UnavailabilityTracker } from './unavailability.ts';

export type { Outcome, OutcomeCounts } from './outcome.ts';
export type { Phase, DurationNsByPhase } from './phase.ts';
export type { RunStatisticsSnapshot, ThresholdResult } from './snapshot.ts';

/** The measurement of one operation. Times are nanoseconds since the run began. */
export interface OperationMeasurement {
  readonly f: string;
  readonly outcome: Outcome;
  /** Whether the operation may change the object. Mutation availability is tracked separately. */
  readonly isMutation: boolean;
  /**
   * The scheduled start. In an open loop it may precede the send, which avoids coordinated
   * omission.
   */
  readonly intendedNs: number;
  readonly completedNs: number;
  readonly isTimeout?: boolean;
}

export interface StatisticsOptions {
  /** The time at which the clients started. */
  readonly startNs: number;
  /** Tracks the injected faults. If omitted, the entire run is steady. */
  readonly phases?: PhaseTracker;
  readonly seriesBounds?: SeriesResolutionLimits;
}

/** Counts and times operations, recorded in completion order, in bounded memory. */
export class RunStatistics {
  readonly #startNs: number;
  readonly #phases: PhaseTracker;
  readonly #seriesBounds: SeriesResolutionLimits;
  readonly #functions = new Map<string, OperationTypeStatistics>();
  readonly #all: UnavailabilityTracker;
  readonly #mutations: UnavailabilityTracker;

  constructor({ startNs, phases, seriesBounds = DEFAULT_SERIES_RESOLUTION }: StatisticsOptions) {
    this.#startNs = startNs;
    this.#phases = phases ?? new PhaseTracker();
    this.#seriesBounds = seriesBounds;
    this.#all = new UnavailabilityTracker(startNs);
    this.#mutations = new UnavailabilityTracker(startNs);
  }

  record(measurement: OperationMeasurement): void {
    const { outcome, isMutation, intendedNs, completedNs } = measurement;
    const isOk = outcome === 'ok';
    const one = this.#functions.get(measurement.f) ?? this.#addFunctionStatistics(measurement.f);
    one.record(measurement, this.#phases.classifyOperationPhase(intendedNs));
    this.#all.record(isOk, intendedNs, completedNs);
    if (isMutation) this.#mutations.record(isOk, intendedNs, completedNs);
  }

  get counts(): OutcomeCounts {
    let sum: OutcomeCounts = { ok: 0, fail: 0, info: 0 };
    for (const one of this.#functions.values()) sum = addCounts(sum, one.counts);
    return sum;
  }

  /** Counts the operations of function `f` with an outcome, overall or in one phase. */
  count(f: string, outcome: Outcome, phase?: Phase): number {
    const one = this.#functions.get(f);
    if (one === undefined) return 0;
    if (phase === undefined) return one.counts[outcome];
    return one.histogram(outcome, phase)?.count ?? 0;
  }

  /** Returns the time spent in each phase until `endNs`. */
  computePhaseDurations(endNs: number): DurationNsByPhase {
    const { intervals, recoveryNs } = this.#phases;
    return phaseLengths(intervals, { startNs: this.#startNs, endNs, recoveryNs });
  }

  /**
   * @param endNs - the time at which the clients stopped, which ends all rates and intervals
   * @param idleNs - how long the clients were paused in the steady phase; rates exclude this time
   */
  snapshot(endNs: number, idleNs = 0): RunStatisticsSnapshot {
    const { intervals, recoveryNs } = this.#phases;
    const startNs = this.#startNs;
    const phaseNs = this.computePhaseDurations(endNs);
    const span = { startNs, endNs, phaseNs: { ...phaseNs, steady: phaseNs.steady - idleNs } };
    const activeNs = endNs - startNs - idleNs;
    const functions = [...this.#functions.entries()].toSorted(([a], [b]) => (a < b ? -1 : 1));
    const rows = functions.map(([f, one]) => one.buildLatencyRows(f, activeNs, span.phaseNs));
    const intervalNs = chooseIntervalNs(span, this.#seriesBounds);
    const cells = functions.map(([f, one]) => [f, one.series.resampleBuckets(intervalNs)] as const);
    const all = this.#all.snapshot(endNs, intervals);
    const mutations = this.#mutations.hasOperations
      ? this.#mutations.snapshot(endNs, intervals)
      : null;
    const summarize = (operations: OutcomeCounts) => {
      const total = sumOutcomeCounts(operations);
      const okPerSecond = ratePerSecond(operations.ok, activeNs);
      return { operations, okPerSecond, okRatio: total === 0 ? null : operations.ok / total };
    };
    return {
      schema: STATISTICS_SCHEMA_VERSION,
      startNs,
      endNs,
      ...summarize(this.counts),
      functions: functions.map(([f, one]) => ({
        f,
        ...summarize(one.counts),
        unavailability: one.watch.snapshot(endNs, intervals),
      })),
      rows: rows.flatMap((one) => one.rows),
      phases: rows.flatMap((one) => one.phases),
      phaseNs: span.phaseNs,
      faultStretches: [...intervals],
      recoveryNs,
      series: buildSeries(new Map(cells), span, intervalNs),
      unavailability: all.longest,
      mutationUnavailability: mutations?.longest ?? null,
      unavailabilityWindows: { all, mutations },
      thresholds: [],
    };
  }

  #addFunctionStatistics(f: string): OperationTypeStatistics {
    const one = new OperationTypeStatistics(this.#startNs, this.#seriesBounds);
    this.#functions.set(f, one);
    return one;
  }
}

/** The statistics of one operation function, such as `read`. */
class OperationTypeStatistics {
  readonly counts: Record<Outcome, number> = { ok: 0, fail: 0, info: 0 };
  readonly series: OperationSeriesRecorder;
  readonly watch: UnavailabilityTracker;
  readonly #histograms: Record<Outcome, Partial<Record<Phase, LatencyHistogram>>>;
  /** The number of timeouts in each of the histograms. */
  readonly #timeouts = new Map<LatencyHistogram, number>();

  constructor(startNs: number, seriesBounds: SeriesResolutionLimits) {
    this.series = new OperationSeriesRecorder(seriesBounds);
    this.watch = new UnavailabilityTracker(startNs);
    this.#histograms = { ok: {}, fail: {}, info: {} };
  }

  record(
    { outcome, intendedNs, completedNs, isTimeout }: OperationMeasurement,
    phase: Phase,
  ): void {
    const latencyNs = completedNs - intendedNs;
    const of = this.#histograms[outcome];
    const histogram = (of[phase] ??= new LatencyHistogram());
    histogram.record(latencyNs);
    if (isTimeout === true) this.#timeouts.set(histogram, (this.#timeouts.get(histogram) ?? 0) + 1);
    this.counts[outcome]++;
    this.series.record(outcome, completedNs, latencyNs);
    this.watch.record(outcome === 'ok', intendedNs, completedNs);
  }

  histogram(outcome: Outcome, phase: Phase): LatencyHistogram | undefined {
    return this.#histograms[outcome][phase];
  }

  /** Builds one latency row per outcome and one per outcome and phase, skipping empty ones. */
  buildLatencyRows(f: string, runNs: number, phaseNs: DurationNsByPhase) {
    const rows: LatencyRow[] = [];
    const phases: PhaseLatencyRow[] = [];
    for (const outcome of OUTCOMES) {
      const makeRow = (histogram: LatencyHistogram, ns: number, timeouts: number): LatencyRow => {
        const perSecond = ratePerSecond(histogram.count, ns);
        return {
          f,
          outcome,
          perSecond,
          latency: histogram.summary(),
          histogram: histogram.encode(),
          ...(timeouts > 0 && { timeouts }),
        };
      };
      const all = new LatencyHistogram();
      let allTimeouts = 0;
      for (const phase of RUN_PHASES) {
        const histogram = this.histogram(outcome, phase);
        if (histogram === undefined || histogram.count === 0) continue;
        all.merge(histogram);
        const timeouts = this.#timeouts.get(histogram) ?? 0;
        allTimeouts += timeouts;
        phases.push({ phase, ...makeRow(histogram, phaseNs[phase], timeouts) });
      }
      if (all.count > 0) rows.push(makeRow(all, runNs, allTimeouts));
    }
    return { rows, phases };
  }
}

function ratePerSecond(count: number, ns: number): number {
  return ns > 0 ? count / (ns / 1e9) : 0;
}
