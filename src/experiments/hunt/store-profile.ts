import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { LoadedRunDirectory } from '../../report/index.ts';
import type { ClusterEvent } from '../../results/cluster-log.ts';
import type { ReplayOptions } from '../../plan/replay-file.ts';
import { adaptNoise } from './noise-strength.ts';
import { measureFailoverNs } from './states.ts';
import type { Trial, TrialWorkload } from './trial.ts';
import type { StoreMeasurements } from './turn-record.ts';

/** A store may stall for this many failover times, and long enough for reconnection backoffs. */
const PROGRESS_TIMEOUT = { failovers: 15, leastNs: 10 * SECOND };
const FAILOVER_TIMEOUT = { failovers: 10, leastNs: 5 * SECOND, withoutFailoverNs: 2 * SECOND };
/** A client must not time out on a healthy store, even on a busy machine. */
const CLIENT_TIMEOUT = { latencies: 10, leastNs: 400 * MILLISECOND, mostNs: 5 * SECOND };
/** The assumed failover time of a store for which Gong has no measurement. */
const UNKNOWN_FAILOVER_NS = 2 * SECOND;
/** The few elections of a calibration may all be quick, so their time is raised towards the mean election timeout. */
const LUCKY_FAILOVERS = { declaredShare: 0.75, factorMax: 1.3 };

/** What the trials so far have shown about the speed of a store. */
export class StoreProfile {
  /** The measured time from a fault on the leader to the next election. */
  failoverNs: number | undefined;
  /** The peak throughput of a closed loop. */
  #okPerSecond: number | undefined;
  /** The shortest time from the start of the nodes until they served. */
  #startupNs: number | undefined;
  /** The duration of the last audit. */
  #auditNs: number | undefined;
  readonly #declaredFailoverNs: number | undefined;
  readonly #earlier: StoreMeasurements;
  #latencyNs: number | undefined;
  #noiseMax: number | undefined;
  #neverFailsOver = false;

  /** @param declaredFailoverNs - the longest election timeout, if the target declares it */
  constructor(declaredFailoverNs: number | undefined, earlier: StoreMeasurements = {}) {
    this.#declaredFailoverNs = declaredFailoverNs;
    this.#earlier = earlier;
    this.#noiseMax = earlier.noiseMax;
  }

  get measurements(): StoreMeasurements {
    const { failoverNs, okPerSecond, startupNs, auditNs } = this.#earlier;
    return {
      failoverNs: this.failoverNs ?? failoverNs,
      okPerSecond: this.#okPerSecond ?? okPerSecond,
      startupNs: this.#startupNs ?? startupNs,
      auditNs: this.#auditNs ?? auditNs,
      noiseMax: this.#noiseMax,
    };
  }

  /** See `ScenarioMeans.failsOver`. */
  get failsOver(): boolean | undefined {
    if (this.measurements.failoverNs !== undefined) return true;
    return this.#neverFailsOver ? false : undefined;
  }

  /** The failover time by which faults are planned. */
  get expectedFailoverNs(): number | undefined {
    const [measuredNs, declaredNs] = [this.measurements.failoverNs, this.#declaredFailoverNs];
    if (measuredNs === undefined || declaredNs === undefined) return measuredNs ?? declaredNs;
    const { declaredShare, factorMax } = LUCKY_FAILOVERS;
    return Math.max(measuredNs, Math.min(factorMax * measuredNs, declaredShare * declaredNs));
  }

  learn(
    { faults, statistics }: LoadedRunDirectory,
    workloads: readonly TrialWorkload[],
    trial: Pick<Trial, 'options' | 'faults'>,
    events: readonly ClusterEvent[],
  ): void {
    this.failoverNs ??= measureFailoverNs(faults);
    if (statistics !== undefined)
      this.#startupNs = Math.min(this.#startupNs ?? Infinity, statistics.startNs);
    const peak = trial.options.rate === undefined ? measurePeakThroughput(workloads) : 0;
    if (peak > (this.#okPerSecond ?? 0)) this.#okPerSecond = peak;
    this.#auditNs = measureAuditNs(events) ?? this.#auditNs;
    const medians = (statistics?.rows ?? []).flatMap(({ outcome, latency }) =>
      outcome === 'ok' ? latency.p50Ns : [],
    );
    if (medians.length > 0) this.#latencyNs ??= Math.max(...medians);
    this.#neverFailsOver ||=
      this.failoverNs === undefined &&
      faults.some((one) => one.outcome === 'injected' && one.goal?.isRequired === true);
    this.#noiseMax = adaptNoise(this.#noiseMax, trial, faults);
  }

  /**
   * Returns the timeouts of a trial. Those that depend on a measurement are absent until it exists.
   *
   * @param clientFailovers - the client timeout, in failover times
   * @param withoutFailoverNs - the client timeout while no failover has been measured
   */
  chooseTimeouts(clientFailovers: number, withoutFailoverNs?: number): ReplayOptions {
    const { failoverNs } = this.measurements;
    const known = [this.failoverNs, this.#declaredFailoverNs].flatMap((ns) => ns ?? []);
    // SAFETY: the store may have become slower since an earlier hunt, which must not count as a stall.
    const longestNs = Math.max(
      failoverNs ?? 0,
      ...(known.length === 0 ? [UNKNOWN_FAILOVER_NS] : known),
    );
    const scale = ({ failovers, leastNs }: typeof PROGRESS_TIMEOUT): number =>
      Math.max(leastNs, failovers * longestNs);
    const inSeconds = (ns: number): string => `${Math.ceil(ns / SECOND)}s`;
    const progressTimeout = inSeconds(scale(PROGRESS_TIMEOUT));
    if (failoverNs === undefined) {
      const failoverTimeout = inSeconds(FAILOVER_TIMEOUT.withoutFailoverNs);
      return {
        progressTimeout,
        ...(this.#neverFailsOver && { failoverTimeout }),
        ...(withoutFailoverNs !== undefined && { operationTimeout: inSeconds(withoutFailoverNs) }),
      };
    }
    const { latencies, leastNs, mostNs } = CLIENT_TIMEOUT;
    const clientNs = Math.max(
      leastNs,
      latencies * (this.#latencyNs ?? 0),
      Math.min(mostNs, clientFailovers * failoverNs),
    );
    return {
      progressTimeout,
      failoverTimeout: inSeconds(scale(FAILOVER_TIMEOUT)),
      operationTimeout: `${Math.ceil(clientNs / MILLISECOND)}ms`,
    };
  }
}

/** An audit also lengthens the final reads. */
function measureAuditNs(events: readonly ClusterEvent[]): number | undefined {
  const timeOf = (stage: string): number | undefined =>
    events.find((one) => one.type === 'stage' && one.stage === stage)?.time;
  const [startNs, endNs] = [timeOf('audit') && timeOf('final-reads'), timeOf('down')];
  return startNs === undefined || endNs === undefined ? undefined : endNs - startNs;
}

/** Faults block the clients for much of a trial, so its mean throughput says little. */
function measurePeakThroughput(workloads: readonly TrialWorkload[]): number {
  const rates = new Map<number, number>();
  for (const { record } of workloads) {
    const { points = [], intervalNs = SECOND } = record.statistics?.series ?? {};
    for (const { startNs, ok } of points)
      rates.set(startNs, (rates.get(startNs) ?? 0) + (ok * SECOND) / intervalNs);
  }
  return Math.max(0, ...rates.values());
}
