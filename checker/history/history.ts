/** Any JSON value. The inputs and outputs of operations are JSON values. */
export type Json =
  | null
  | boolean
  | number
  | string
  | readonly Json[]
  | { readonly [key: string]: Json };

/** An invocation, or one of the three kinds of completion; see `HistoryEvent.type`. */
export type EventType = 'invoke' | 'ok' | 'fail' | 'info';

/**
 * An invocation or a completion: one line of `history.jsonl`. The order of events is the real-time
 * order; `time` is only for measurements, and the checker never sorts by it.
 */
export interface HistoryEvent {
  /** The 0-based position in the history. */
  readonly index: number;
  /** Monotonic nanoseconds since the start of the run. It does not affect the verdict. */
  readonly time: number;
  /**
   * `ok`: the operation took effect. `fail`: it did not. `info`: it may have, or may later. Nemesis
   * events are always `info`.
   */
  readonly type: EventType;
  /** A single-threaded logical client, never reused after an `info`, or the fault injector. */
  readonly process: number | 'nemesis';
  /** The function, such as `read`, `write` or `cas`. For the nemesis, the kind of fault. */
  readonly f: string;
  /** The object that the operation accesses, if the history has several independent ones. */
  readonly key?: string;
  /**
   * The argument of an `invoke` (null for a read, `[from, to]` for a CAS) or the result of an `ok`.
   * A read result of `null` means that the key was absent, never that the result is unknown.
   */
  readonly value: Json;
  /** The node that the request was sent to. */
  readonly node?: string;
  /** The scheduled start time, if an open-loop client ran late. It does not affect the verdict. */
  readonly intended?: number;
  /** False on the `ok` of a CAS that observed a different value. */
  readonly applied?: boolean;
  /** The cause of a `fail` or an `info`. */
  readonly error?: string;
  /** The node that served the response, if known. It may differ from `node`. */
  readonly servedBy?: string;
  /** True on an `ok` if the client had to send the request to another node than `node`. */
  readonly isRedirected?: boolean;
  readonly term?: number;
  readonly appliedIndex?: number;
}

/**
 * An invocation paired with its completion. Failed operations had no effect and are left out. An
 * invocation without a completion has the outcome `info`.
 */
export interface Operation {
  /** The event index of the invocation, which identifies the operation in reports. */
  readonly id: number;
  readonly process: number;
  readonly f: string;
  readonly key: string | undefined;
  /** The value of the invocation. */
  readonly input: Json;
  /** The value of the completion; null if `outcome` is `info`. */
  readonly output: Json;
  readonly outcome: 'ok' | 'info';
  /** False only for an `ok` CAS that observed a different value. */
  readonly applied: boolean;
  /** The position of the invocation in the event order. */
  readonly invoke: number;
  /** The position of the completion in the event order; Infinity if `outcome` is `info`. */
  readonly return: number;
  /** Nanoseconds since the start of the run. */
  readonly invokeTime: number;
  /** Nanoseconds since the start of the run; Infinity if `outcome` is `info`. */
  readonly returnTime: number;
  readonly node: string | undefined;
  readonly servedBy: string | undefined;
  /** True if the client had to send the request to another node than `node`. */
  readonly isRedirected?: boolean;
}
