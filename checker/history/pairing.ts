import { assertNever } from '../assert.ts';
import {
  historyError,
  lineByPosition,
  type HistoryError,
  type LineOfEvent,
  type PendingInvoke,
} from './history-error.ts';
import { mayChangeState } from './failed.ts';
import { ProcessSet } from './process-set.ts';
import { resolveRequestedSteps } from '../steps.ts';
import type { HistoryEvent, Operation } from './history.ts';

/** A history whose events have been paired into operations. */
export interface PairedHistory {
  /** Ordered by invocation. May be empty; such a history is valid but proves nothing. */
  readonly operations: readonly Operation[];
  /** The number of failed operations. */
  readonly failed: number;
  /** The failed operations other than reads, if any; see `CheckOptions.refused`. */
  readonly refused?: readonly Operation[];
  /** The nemesis events, in order. */
  readonly nemesis: readonly HistoryEvent[];
  /** The number of events read, including nemesis events. */
  readonly events: number;
}

/** The paired history, or the first event that makes it malformed. */
export type PairResult =
  | { readonly ok: true; readonly history: PairedHistory }
  | { readonly ok: false; readonly error: HistoryError };

/**
 * Pairs invocations with their completions, producing the operations that `checkHistory` takes.
 * Returns the first error if the events are not a well-formed history.
 *
 * @throws TypeError if an event has an unknown type
 */
export function pair(events: Iterable<HistoryEvent>): PairResult {
  const pairing = new Pairing();
  for (const event of events) {
    if (event.process !== 'nemesis' && !['invoke', 'ok', 'fail', 'info'].includes(event.type))
      throw new TypeError(
        `event ${event.index}: type is "${event.type}", expected invoke, ok, fail or info`,
      );
    const error = pairing.add(event);
    if (error !== undefined) return { ok: false, error };
  }
  return { ok: true, history: pairing.finish() };
}

/** Receives operations as they start and end. `Handle` identifies a pending operation. */
export interface OperationSink<Handle> {
  /** Called for each invocation. */
  began(invoke: HistoryEvent): Handle;
  /**
   * Called for each completion.
   *
   * @param operation - undefined if the operation failed
   * @param refused - the failed operation, with the outcome `info`; undefined for a read
   */
  ended(handle: Handle, operation: Operation | undefined, refused?: Operation): void;
  nemesis(event: HistoryEvent): void;
}

/**
 * Matches completions with invocations and passes the operations to a sink. It stores only the
 * pending invocations and one bit per retired process.
 */
export class Matching<Handle> {
  readonly #sink: OperationSink<Handle>;
  readonly #pending = new Map<number, { readonly handle: Handle; readonly event: HistoryEvent }>();
  readonly #retired = new ProcessSet();
  #position = 0;

  constructor(sink: OperationSink<Handle>) {
    this.#sink = sink;
  }

  /** The number of events added. */
  get events(): number {
    return this.#position;
  }

  /** Yields the pending operations in invocation order, with the outcome `info`. */
  *pending(): Generator<{ readonly handle: Handle; readonly operation: Operation }> {
    for (const [process, { handle, event }] of this.#pending) {
      yield { handle, operation: buildOperation(process, event) };
    }
  }

  /** Adds the next event; an error is final. `lineOf` locates earlier events for messages. */
  add(event: HistoryEvent, lineOf: LineOfEvent = lineByPosition): HistoryError | undefined {
    const position = this.#position++;
    if (event.index !== position) return historyError('index-mismatch', position, event);
    const { process } = event;
    if (process === 'nemesis') {
      if (event.type !== 'info') return historyError('nemesis-type', position, event);
      this.#sink.nemesis(event);
      return undefined;
    }
    const pending = this.#pending.get(process);
    if (event.type === 'invoke') {
      if (pending !== undefined)
        return historyError('process-busy', position, event, withLineNumber(pending.event, lineOf));
      // An operation that ended with `info` may still be running. Reusing its process would imply
      // that it had finished.
      if (this.#retired.has(process)) return historyError('process-retired', position, event);
      this.#pending.set(process, { handle: this.#sink.began(event), event });
      return undefined;
    }
    if (pending === undefined) return historyError('completion-without-invoke', position, event);
    const { f, key } = pending.event;
    if (f !== event.f)
      return historyError('wrong-function', position, event, withLineNumber(pending.event, lineOf));
    if (event.key !== undefined && event.key !== key) {
      return historyError('wrong-key', position, event, withLineNumber(pending.event, lineOf));
    }
    let invoke = pending.event;
    if (f === 'txn') {
      const value = resolveRequestedSteps(invoke.value, event.value, event.type === 'ok');
      invoke = { ...invoke, value };
    }
    this.#pending.delete(process);
    const { handle } = pending;
    switch (event.type) {
      case 'ok':
        this.#sink.ended(handle, buildOperation(process, invoke, event));
        break;
      case 'fail': {
        const refused = mayChangeState(f) ? buildOperation(process, invoke) : undefined;
        this.#sink.ended(handle, undefined, refused);
        break;
      }
      case 'info':
        this.#retired.add(process);
        this.#sink.ended(handle, buildOperation(process, invoke));
        break;
      default:
        assertNever(event.type);
    }
    return undefined;
  }
}

/** The streaming form of `pair`: it pairs events as they arrive. */
export class Pairing {
  /** The operations in invocation order; undefined for a pending or failed one. */
  readonly #slots: (Operation | undefined)[] = [];
  readonly #nemesis: HistoryEvent[] = [];
  readonly #refused: Operation[] = [];
  #failed = 0;
  readonly #matching = new Matching<number>({
    began: () => this.#slots.push(undefined) - 1,
    ended: (slot, operation, refused) => {
      if (operation === undefined) this.#failed++;
      if (refused !== undefined) this.#refused.push(refused);
      this.#slots[slot] = operation;
    },
    nemesis: (event) => void this.#nemesis.push(event),
  });

  /** Adds the next event. After an error, nothing more may be added. */
  add(event: HistoryEvent): HistoryError | undefined {
    return this.#matching.add(event);
  }

  /** Ends the history. Pending operations become `info`, because they may have taken effect. */
  finish(): PairedHistory {
    for (const { handle, operation } of this.#matching.pending()) this.#slots[handle] = operation;
    return {
      operations: this.#slots.filter((slot) => slot !== undefined),
      failed: this.#failed,
      ...(this.#refused.length === 0
        ? {}
        : { refused: this.#refused.toSorted((a, b) => a.id - b.id) }),
      nemesis: this.#nemesis,
      events: this.#matching.events,
    };
  }
}

function withLineNumber(invoke: HistoryEvent, lineOf: LineOfEvent): PendingInvoke {
  return { ...invoke, line: lineOf(invoke.index) };
}

function buildOperation(process: number, invoke: HistoryEvent, ok?: HistoryEvent): Operation {
  return {
    id: invoke.index,
    process,
    f: invoke.f,
    key: invoke.key,
    input: invoke.value,
    output: ok?.value ?? null,
    outcome: ok === undefined ? 'info' : 'ok',
    applied: ok?.applied ?? true,
    invoke: invoke.index,
    return: ok?.index ?? Infinity,
    invokeTime: invoke.time,
    returnTime: ok?.time ?? Infinity,
    node: invoke.node,
    servedBy: ok?.servedBy,
    ...(ok?.isRedirected === true && { isRedirected: true }),
  };
}
