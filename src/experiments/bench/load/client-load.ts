import { once } from 'node:events';
import { LatencyHistogram } from '../../../analysis/statistics/latency.ts';
import type { Client, Completion, Invocation } from '../../../contracts/client.ts';
import type { Clock } from '../../../contracts/clock.ts';
import type { NodeId } from '../../../contracts/names.ts';
import type { NextOperationRequest, OperationSource } from '../../../contracts/workload.ts';
import { runGeneratorOnClients } from '../../../harness/interpreter/interpreter.ts';
import {
  createClosedLoopPacer,
  createOpenLoopPacer,
  type OperationPacer,
} from '../../../harness/interpreter/pace.ts';
import type { OperationRecorder, StartedOperation } from '../../../harness/interpreter/ports.ts';
import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { type LoadTiming, type MeasuredInterval, runMeasuredInterval } from './load-timing.ts';
import { LoadOutcomeRecorder, type LoadResult, OPERATION_TIMEOUT_NS } from './ledger.ts';
import type { MeasurementListener } from './by-function.ts';

/** Keeps a closed loop from flooding a store that rejects requests. An open loop has its rate. */
const PAUSE_AFTER_FAIL_NS = 20 * MILLISECOND;

interface ClientPoolOptions {
  readonly clock: Clock;
  /** The clients are assigned to these nodes in turn. */
  readonly nodes: readonly NodeId[];
  readonly connect: (node: NodeId) => Client;
  /** The number of clients, each with at most one operation in flight. */
  readonly connections: number;
}

export interface ClientLoadOptions extends ClientPoolOptions, LoadTiming {
  /** Returns undefined to stop the clients. */
  readonly draw: (request: NextOperationRequest) => Invocation | undefined;
  readonly onError?: ((error: string) => void) | undefined;
  readonly onCompletion?: OperationSource['onCompletion'];
  readonly onMeasured?: MeasurementListener | undefined;
  /** The rate of an open loop (latency counts from the due time); undefined for a closed one. */
  readonly ratePerSecond: number | undefined;
}

/**
 * Generates load with the target's own clients. After the measured interval, overdue operations are
 * still sent for one timeout period, and operations in flight are awaited.
 */
export async function generateClientLoad(options: ClientLoadOptions): Promise<LoadResult> {
  const { clock, draw, ratePerSecond, timeoutNs = OPERATION_TIMEOUT_NS } = options;
  const ledger = new LoadOutcomeRecorder(options);
  const startDelay = new LatencyHistogram();
  const schedule =
    ratePerSecond === undefined
      ? undefined
      : new OpenLoopSchedule(
          options,
          ratePerSecond,
          (ns) => ledger.hasStarted && startDelay.record(ns),
        );
  const stop = new AbortController();
  const clients = runClientPool(options, {
    source: {
      next(request) {
        const invocation = draw(request);
        return invocation === undefined ? { type: 'done' } : { type: 'invoke', invocation };
      },
      ...(options.onCompletion && { onCompletion: options.onCompletion }),
    },
    pace: schedule?.pace ?? createClosedLoopPacer(),
    pauseAfterFailNs: schedule === undefined ? PAUSE_AFTER_FAIL_NS : 0,
    timeoutNs,
    signal: stop.signal,
    onSent: () => ledger.recordSent(),
    onCompleted({ invocation, intendedNs, invokedNs }, completion) {
      const ns = clock.now() - (completion.type === 'ok' ? intendedNs : invokedNs);
      if (completion.type === 'ok') ledger.recordSuccess(ns);
      else {
        options.onError?.(completion.error);
        ledger.recordError(completion.error, ns);
      }
      if (options.onMeasured && ledger.hasStarted)
        options.onMeasured(
          invocation.f,
          completion.type === 'ok' ? undefined : completion.error,
          ns,
          completion,
        );
    },
  });
  // A client exception ends the load immediately and is rethrown below.
  const failed = new AbortController();
  clients.catch(() => failed.abort());
  const signal = AbortSignal.any(
    [failed.signal, options.signal].filter((one) => one !== undefined),
  );
  const interval: MeasuredInterval = {
    planInterval: (...plan) => ledger.planInterval(...plan),
    takeProgressSample: () => ledger.takeProgressSample(),
    endInterval(isEarly) {
      ledger.endInterval(isEarly);
      if (schedule === undefined) stop.abort();
      else schedule.stopScheduling();
    },
  };
  try {
    await runMeasuredInterval({ ...options, signal }, interval);
    if (schedule !== undefined) {
      await clock.sleep(timeoutNs, AbortSignal.any([signal, schedule.drainedSignal]));
    }
  } finally {
    stop.abort();
  }
  const stoppedNs = clock.now();
  await clients;
  const backlog = schedule?.findUnsentBacklog(ledger.sentCount);
  if (backlog !== undefined) ledger.recordUnsent(backlog.count, stoppedNs - backlog.firstDueNs);
  return { ...ledger.buildResult(), ...(schedule && { startDelay }) };
}

/** Performs each invocation once, and reports its outcome. */
export async function performInvocations(
  options: ClientPoolOptions & {
    readonly signal: AbortSignal;
    readonly onCompleted: (completion: Completion, waitedNs: number, sent: Invocation) => void;
  },
  invocations: Iterator<Invocation, void>,
): Promise<void> {
  const { clock, signal, onCompleted } = options;
  await runClientPool(options, {
    source: {
      next() {
        const next = invocations.next();
        return next.done === true ? { type: 'done' } : { type: 'invoke', invocation: next.value };
      },
    },
    pace: createClosedLoopPacer(),
    pauseAfterFailNs: PAUSE_AFTER_FAIL_NS,
    timeoutNs: OPERATION_TIMEOUT_NS,
    signal,
    onCompleted: ({ invokedNs, invocation }, completion) =>
      onCompleted(completion, clock.now() - invokedNs, invocation),
  });
}

async function runClientPool(
  { clock, nodes, connect, connections }: ClientPoolOptions,
  what: {
    readonly source: OperationSource;
    readonly pace: OperationPacer;
    readonly pauseAfterFailNs: number;
    readonly timeoutNs: number;
    readonly signal: AbortSignal;
    readonly onSent?: () => void;
    readonly onCompleted: (operation: StartedOperation, completion: Completion) => void;
  },
): Promise<void> {
  const generator = { ...what.source, finalReads: () => [], takeFinishedKeys: () => [] };
  // These operations are only measured, so no history is recorded.
  const recorder: OperationRecorder = {
    invoke(operation) {
      what.onSent?.();
      const invokedNs = clock.now();
      return { ...operation, invokedNs, intendedNs: operation.intendedNs ?? invokedNs };
    },
    complete: what.onCompleted,
  };
  await runGeneratorOnClients({
    clock,
    recorder,
    generator,
    connect,
    pace: what.pace,
    nodes,
    concurrency: connections,
    deadlineNs: what.timeoutNs,
    pauseAfterFailNs: what.pauseAfterFailNs,
    signal: what.signal,
  });
}

/** An open loop with an end. Operations that were due before the end still start after it. */
class OpenLoopSchedule {
  readonly pace: OperationPacer;
  readonly #clock: Clock;
  readonly #ratePerSecond: number;
  readonly #beganNs: number;
  /** Wakes the clients that wait for the due time of their next operation. */
  readonly #wake = new AbortController();
  readonly #drained = new AbortController();
  #endNs = Infinity;

  /** @param onTimer - receives the lateness of a timer that has started an operation */
  constructor(
    { clock, connections }: ClientPoolOptions,
    ratePerSecond: number,
    onTimer: (lateNs: number) => unknown,
  ) {
    this.#clock = clock;
    this.#ratePerSecond = ratePerSecond;
    this.#beganNs = clock.now();
    const endless = createOpenLoopPacer(clock, ratePerSecond);
    let isWatching = false;
    let idleClients = 0;
    this.pace = {
      ...endless,
      waitForNextStart: async (stop) => {
        if (!isWatching) stop.addEventListener('abort', () => this.#wake.abort());
        isWatching = true;
        const freeNs = clock.now();
        const dueNs = await endless.waitForNextStart(this.#wake.signal);
        if (dueNs !== undefined && dueNs > freeNs && !this.#wake.signal.aborted)
          onTimer(clock.now() - dueNs);
        if ((dueNs ?? 0) < this.#endNs || stop.aborted) return dueNs;
        if (++idleClients === connections) this.#drained.abort();
        await once(stop, 'abort');
        return dueNs;
      },
    };
  }

  /** Aborts when every operation that was due before the end has completed. */
  get drainedSignal(): AbortSignal {
    return this.#drained.signal;
  }

  /** No operation becomes due from now on. */
  stopScheduling(): void {
    this.#endNs = this.#clock.now();
    this.#wake.abort();
  }

  /**
   * The operations that were due before the end and were not sent; undefined if there are none.
   *
   * @param sent - how many were sent; operations are sent in the order of their due times
   */
  findUnsentBacklog(sent: number): { count: number; firstDueNs: number } | undefined {
    const count = (this.pace.countDueBy(this.#endNs) ?? 0) - sent;
    if (count <= 0 || this.drainedSignal.aborted) return undefined;
    return { count, firstDueNs: this.#beganNs + (sent * SECOND) / this.#ratePerSecond };
  }
}
