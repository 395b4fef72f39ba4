import { OperationCounter } from '../analysis/statistics/operation-counts.ts';
import {
  type OperationMeasurement,
  RunStatistics,
  type RunStatisticsSnapshot,
} from '../analysis/statistics/run-statistics.ts';
import type { Clock } from '../contracts/clock.ts';
import type { Generator, WorkloadOptions } from '../contracts/workload.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import type { ReseedableRandomGenerator } from '../lib/prng.ts';
import { ProcessGroupCpuMeter } from '../lib/processes/group-cpu.ts';
import { unlessAborted } from '../lib/unless-aborted.ts';
import { ExternalPacer } from './interpreter/external-pace.ts';
import { LoadMeter } from './load-meter.ts';
import type { FinishedOperation } from './recorder.ts';

/** The successful operations of a closed loop, and the time that the clients needed for them. */
export interface ClosedLoopSample {
  readonly ok: number;
  readonly busyNs: number;
}

export interface ClosedLoopTurn {
  readonly leadInNs: number;
  readonly durationNs: number;
}

/** The clients of a run, as the controller of a simultaneous comparison sees them. */
export interface LoadControls {
  /** Aborts if the run ends early. The methods then have no effect. */
  readonly signal: AbortSignal;
  /** Runs a closed loop for this time, and then waits for the operations in flight. */
  runSlice(durationNs: number): Promise<ClosedLoopSample>;
  /**
   * Measures the throughput in a continuous closed loop, after an unmeasured lead-in. In a run
   * without a fixed rate, this turn is the measured interval.
   */
  runTurn(turn: ClosedLoopTurn): Promise<void>;
  /** Makes one operation of an open loop due now. */
  scheduleOperation(): void;
  /** Cancels the operations that no client has started, and waits for those in flight. */
  drain(): Promise<void>;
  /** From now on, errors count. */
  endWarmUp(hasSettled: boolean): void;
  /** Starts the interval that the statistics and thresholds of the run describe. */
  beginMeasurement(): void;
}

/** Generates the load of a run. The clients stop when it resolves. */
export type LoadController = (controls: LoadControls) => Promise<void>;

export interface ControlledLoadOptions {
  readonly clock: Clock;
  readonly load: ClientLoadSettings;
  readonly operationTimeoutNs: number;
  /** The process groups of the local nodes. */
  readonly nodePids: readonly number[];
  /** The generator from which the workload draws its operations. */
  readonly random: ReseedableRandomGenerator;
  readonly signal: AbortSignal;
}

/** The counters of the interval that `beginMeasurement` starts. */
export interface MeasuredInterval {
  readonly beganNs: number;
  readonly statistics: RunStatistics;
  readonly meter: LoadMeter;
  readonly tally: OperationCounter;
}

/** The operations that were in flight when the lead-in of a turn ended. */
interface LeadInRemainder {
  readonly endNs: number;
  readonly processes: Set<number>;
  /** The time that the clients spent on these operations after `endNs`, in total. */
  clientNs: number;
  readonly completed: PromiseWithResolvers<void>;
}

/** The load that the clients generate. */
export interface ClientLoadSettings {
  readonly concurrency: number;
  readonly keyOps: number;
  /** Written values are drawn from 0 to `values - 1`. When undefined, they are unique per key. */
  readonly values: number | undefined;
  /** Operations per second of an open loop; undefined for a closed loop. */
  readonly ratePerSecond: number | undefined;
  /** Workload-specific settings. Omitted settings take their defaults. */
  readonly settings?: Readonly<Record<string, number>>;
  readonly polling?: NonNullable<WorkloadOptions['polling']>;
  /**
   * Set if keys stay in use until they have outlived the lag of the reads. With `steady`, the lag
   * under a fault does not count.
   */
  readonly outlivesLag?: 'always' | 'steady';
}

/**
 * Lets a `LoadController` start the operations of a run. The history contains every operation, but
 * only those of the measured interval enter the statistics.
 */
export class ControlledLoad implements LoadControls {
  readonly pace: ExternalPacer;
  readonly signal: AbortSignal;
  readonly #options: ControlledLoadOptions;
  readonly #beganNs: number;
  /** The processes that have an operation in flight. */
  readonly #inFlight = new Set<number>();
  #leadIn: LeadInRemainder | undefined;
  #onIdle: (() => void) | undefined;
  #ok = 0;
  #drawn = 0;
  #warmUp: RunStatisticsSnapshot['warmUp'];
  #turn: (ClosedLoopSample & { readonly endNs: number }) | undefined;
  /** The operations between the warm-up and the measured interval. */
  readonly #unmeasured: OperationCounter;
  #measured: MeasuredInterval | undefined;

  constructor(options: ControlledLoadOptions) {
    const { clock, load, operationTimeoutNs, signal } = options;
    this.#options = options;
    this.signal = signal;
    this.#beganNs = clock.now();
    this.pace = new ExternalPacer(clock, load.concurrency);
    this.#unmeasured = new OperationCounter(operationTimeoutNs);
  }

  /** Undefined before `beginMeasurement`. */
  get measured(): MeasuredInterval | undefined {
    return this.#measured;
  }

  /**
   * Draws the nth operation of an open loop from a sequence of its own. Two runs with one seed then
   * get the same mix of operations, although their warm-ups drew different numbers of operations.
   */
  synchronizeDraws(generator: Generator): Generator {
    const { random, load } = this.#options;
    return {
      ...generator,
      next: (request) => {
        if (this.#measured !== undefined && load.ratePerSecond !== undefined)
          random.reseed(String(this.#drawn++));
        return generator.next(request);
      },
    };
  }

  async runSlice(durationNs: number): Promise<ClosedLoopSample> {
    const before = { ok: this.#ok, busyNs: this.pace.sampleBusyNs() };
    this.pace.setClosedLoop(true);
    await this.#options.clock.sleep(durationNs, this.signal);
    this.pace.setClosedLoop(false);
    await this.drain();
    return { ok: this.#ok - before.ok, busyNs: this.pace.sampleBusyNs() - before.busyNs };
  }

  /**
   * The loop does not pause after the lead-in. The store would otherwise empty its queue and refill
   * its rate limiter, and serve the first measured operations faster than it can sustain. The time
   * of each client therefore counts from its first start after the lead-in.
   */
  async runTurn({ leadInNs, durationNs }: ClosedLoopTurn): Promise<void> {
    const { clock, load } = this.#options;
    const { pace, signal } = this;
    pace.setClosedLoop(true);
    await clock.sleep(leadInNs, signal);
    if (load.ratePerSecond === undefined) this.beginMeasurement();
    const before = { ok: this.#ok, busyNs: pace.sampleBusyNs() };
    const processes = new Set(this.#inFlight);
    const completed = Promise.withResolvers<void>();
    const leadIn = (this.#leadIn = { endNs: clock.now(), processes, clientNs: 0, completed });
    await clock.sleep(durationNs, signal);
    // In a slow store, a client may not have started a measured operation yet.
    if (processes.size > 0) {
      await unlessAborted(completed.promise, signal);
      await clock.sleep(MILLISECOND, signal);
    }
    pace.setClosedLoop(false);
    await this.drain();
    const busyNs = pace.sampleBusyNs() - before.busyNs - leadIn.clientNs / load.concurrency;
    this.#turn = { ok: this.#ok - before.ok, busyNs, endNs: clock.now() };
    this.#measured?.meter.markEnd(this.#turn.endNs);
  }

  scheduleOperation(): void {
    if (!this.signal.aborted) this.pace.scheduleOperation();
  }

  async drain(): Promise<void> {
    this.pace.dropBacklog();
    if (this.#inFlight.size > 0)
      await unlessAborted(new Promise<void>((resolve) => (this.#onIdle = resolve)), this.signal);
  }

  endWarmUp(hasSettled: boolean): void {
    this.#warmUp = { durationNs: this.#options.clock.now() - this.#beganNs, hasSettled };
  }

  beginMeasurement(): void {
    if (this.signal.aborted) return;
    const { clock, load, nodePids, operationTimeoutNs } = this.#options;
    const { pace } = this;
    const cpu = new ProcessGroupCpuMeter(nodePids);
    const beganNs = clock.now();
    pace.resetSchedule();
    this.#measured = {
      beganNs,
      statistics: new RunStatistics({ startNs: beganNs }),
      meter: new LoadMeter({ ...load, pace, beganNs, nodesCpuNs: () => cpu.readCpuTimeNs() }),
      tally: new OperationCounter(operationTimeoutNs),
    };
  }

  recordInvocation(process: number): void {
    this.#inFlight.add(process);
  }

  recordFinishedOperation(operation: FinishedOperation, measurement: OperationMeasurement): void {
    const { process, completion, completedNs, invokedNs } = operation;
    const isOfLeadIn = this.#finishLeadInOperation(operation);
    const measured = isOfLeadIn ? undefined : this.#measured;
    measured?.statistics.record(measurement);
    measured?.meter.recordOperationTiming(operation);
    const tally = measured?.tally ?? (this.#warmUp && this.#unmeasured);
    if (completion.type === 'ok') {
      if (!isOfLeadIn) this.#ok += 1;
      tally?.recordSuccess();
    } else tally?.recordError(completion.error, completedNs - invokedNs);
    this.#inFlight.delete(process);
    if (this.#inFlight.size === 0) this.#onIdle?.();
  }

  /** Returns false unless the operation was in flight when the lead-in ended. */
  #finishLeadInOperation({ process, completedNs }: FinishedOperation): boolean {
    const leadIn = this.#leadIn;
    if (leadIn?.processes.delete(process) !== true) return false;
    leadIn.clientNs += completedNs - leadIn.endNs;
    if (leadIn.processes.size === 0) leadIn.completed.resolve();
    return true;
  }

  /** Returns the statistics of the measured interval; undefined if it has not begun. */
  snapshot(endNs: number): RunStatisticsSnapshot | undefined {
    const [measured, warmUp, turn] = [this.#measured, this.#warmUp, this.#turn];
    if (measured === undefined || warmUp === undefined) return undefined;
    if (this.#options.load.ratePerSecond === undefined && turn !== undefined) {
      const idleNs = Math.max(0, Math.round(turn.endNs - measured.beganNs - turn.busyNs));
      return { ...measured.statistics.snapshot(turn.endNs, idleNs), warmUp };
    }
    return {
      ...measured.statistics.snapshot(endNs),
      warmUp,
      ...(turn && {
        closedLoop: { okPerSecond: throughputOf(turn), counts: this.#unmeasured.counts() },
      }),
    };
  }
}

export function addSamples(a: ClosedLoopSample, b: ClosedLoopSample): ClosedLoopSample {
  return { ok: a.ok + b.ok, busyNs: a.busyNs + b.busyNs };
}

/** Returns the successful operations per second. */
export function throughputOf({ ok, busyNs }: ClosedLoopSample): number {
  return busyNs > 0 ? (ok * SECOND) / busyNs : 0;
}
