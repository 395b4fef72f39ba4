import type { Client, Completion, Invocation } from '../../../contracts/client.ts';
import type { Clock } from '../../../contracts/clock.ts';
import { nodeId } from '../../../contracts/names.ts';
import type { Generator, Source } from '../../../contracts/workload.ts';
import { interpret } from '../../../harness/interpreter/interpreter.ts';
import { closedLoop, type Pace } from '../../../harness/interpreter/pace.ts';
import type { OperationRecorder, StartedOperation } from '../../../harness/interpreter/ports.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import { type CountedTime, passTime } from './counted-time.ts';
import type { Tally } from '../../../analysis/statistics/operation-counts.ts';
import { Ledger, type LoadSeen, TIMEOUT_NS } from './ledger.ts';
import { Schedule } from './schedule.ts';

/** Keeps a closed loop from flooding a store that refuses. In an open loop the rate does that. */
const PAUSE_AFTER_FAIL_NS = 20 * MILLISECOND;
/** Where everything goes: clients are told no other node. */
const NODE = nodeId('n1');

interface Clients {
  readonly clock: Clock;
  readonly connect: () => Client;
  /** Each has one operation under way at most. */
  readonly connections: number;
}

export interface ClientLoad extends Clients, CountedTime {
  readonly draw: () => Invocation;
  /**
   * Operations per second of an open loop, in which latency counts from the intended start. Undefined for a
   * closed one.
   */
  readonly ratePerSecond: number | undefined;
}

/**
 * Load by the clients of a target. After the measured interval, operations that are due are still sent
 * for the length of one timeout, and operations in flight are waited for, up to their timeout.
 */
export async function loadByClients(options: ClientLoad): Promise<LoadSeen> {
  const { clock, draw, ratePerSecond, connections, timeoutNs = TIMEOUT_NS } = options;
  const ledger = new Ledger(timeoutNs);
  const schedule =
    ratePerSecond === undefined ? undefined : new Schedule({ clock, ratePerSecond, connections });
  const stop = new AbortController();
  const clients = perform(options, {
    source: { next: () => ({ type: 'invoke', invocation: draw() }) },
    pace: schedule?.pace ?? closedLoop(),
    pauseAfterFailNs: schedule === undefined ? PAUSE_AFTER_FAIL_NS : 0,
    timeoutNs,
    signal: stop.signal,
    onSent: () => ledger.recordSent(),
    onCompleted({ intendedNs, invokedNs }, completion) {
      if (completion.type === 'ok') ledger.recordSuccess(clock.now() - intendedNs);
      else ledger.recordError(completion.error, clock.now() - invokedNs);
    },
  });
  // An error of a client ends the load at once; it is thrown below.
  const failed = new AbortController();
  clients.catch(() => failed.abort());
  const signal = AbortSignal.any([
    failed.signal,
    ...(options.signal === undefined ? [] : [options.signal]),
  ]);
  const interval = {
    beginInterval: () => ledger.beginInterval(),
    endInterval() {
      ledger.endInterval();
      if (schedule === undefined) stop.abort();
      else schedule.end();
    },
  };
  let seconds: number;
  try {
    seconds = await passTime({ ...options, signal }, interval);
    if (schedule !== undefined) {
      await clock.sleep(timeoutNs, AbortSignal.any([signal, schedule.drained]));
    }
  } finally {
    stop.abort();
  }
  const stoppedNs = clock.now();
  await clients;
  const backlog = schedule?.backlog(ledger.sent);
  if (backlog !== undefined) ledger.recordUnsent(backlog.count, stoppedNs - backlog.firstDueNs);
  return ledger.close(seconds);
}

/** Performs each invocation once, and counts its outcome in `tally`. */
export async function performAll(
  options: Clients & { readonly signal: AbortSignal; readonly tally: Tally },
  invocations: readonly Invocation[],
): Promise<void> {
  const { clock, signal, tally } = options;
  let position = 0;
  await perform(options, {
    source: {
      next() {
        const invocation = invocations[position++];
        return invocation === undefined ? { type: 'done' } : { type: 'invoke', invocation };
      },
    },
    pace: closedLoop(),
    pauseAfterFailNs: PAUSE_AFTER_FAIL_NS,
    timeoutNs: TIMEOUT_NS,
    signal,
    onCompleted({ invokedNs }, completion) {
      if (completion.type === 'ok') tally.recordSuccess();
      else tally.recordError(completion.error, clock.now() - invokedNs);
    },
  });
}

async function perform(
  { clock, connect, connections }: Clients,
  what: {
    readonly source: Source;
    readonly pace: Pace;
    readonly pauseAfterFailNs: number;
    readonly timeoutNs: number;
    readonly signal: AbortSignal;
    readonly onSent?: () => void;
    readonly onCompleted: (operation: StartedOperation, completion: Completion) => void;
  },
): Promise<void> {
  const generator: Generator = {
    ...what.source,
    finalReads: () => [],
    takeFinishedKeys: () => [],
  };
  // These operations are measured, not judged: nothing is written.
  const recorder: OperationRecorder = {
    invoke(operation) {
      what.onSent?.();
      const invokedNs = clock.now();
      return { ...operation, invokedNs, intendedNs: operation.intendedNs ?? invokedNs };
    },
    complete: what.onCompleted,
  };
  await interpret({
    clock,
    recorder,
    generator,
    connect,
    pace: what.pace,
    nodes: [NODE],
    concurrency: connections,
    deadlineNs: what.timeoutNs,
    pauseAfterFailNs: what.pauseAfterFailNs,
    signal: what.signal,
  });
}
