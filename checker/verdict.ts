import type { Json, Operation } from './history/history.ts';

/** The time and memory limits of a check. */
export interface Budget {
  /** A monotonic clock in nanoseconds, such as `() => performance.now() * 1e6`. */
  readonly now: () => number;
  /** The value of `now()` after which the verdict is `unknown`; Infinity for no limit. */
  readonly deadlineNs: number;
  /** The maximum size of the search's cache of visited configurations, in bytes. */
  readonly memoryBytesMax: number;
}

/** The name of a checking algorithm. By default the checker selects one automatically. */
export type EngineName =
  | 'laws'
  | 'zones'
  | 'set'
  | 'queue'
  | 'bag'
  | 'stack'
  | 'lock'
  | 'counter'
  | 'ids'
  | 'list'
  | 'revisions'
  | 'frontier'
  | 'wgl';

/** Why a verdict is `unknown`. `engine`: the forced engine does not support the history. */
export type UnknownReason = 'time' | 'memory' | 'interrupted' | 'engine';

/** An operation that is concurrent with the one that could not be linearized. */
export interface Candidate {
  readonly operation: Operation;
  /** Whether the longest partial linearization contains the operation. */
  readonly isPlaced: boolean;
  /** Why the model rejects the operation after that linearization; undefined if it does not. */
  readonly rejection: string | undefined;
}

/** The maximum number of operations of a partial linearization that the evidence includes. */
export const SHOWN_LINEARIZED_OPS_MAX = 20;

/** The point at which a history stops being linearizable. */
export interface Stuck {
  /**
   * The operation that could not be linearized. If `isExact`, its completion ends the shortest
   * non-linearizable prefix of the history, and `order` linearizes the prefix before it.
   */
  readonly operation: Operation;
  /** False if the budget ran out; `operation` is then the furthest point the search reached. */
  readonly isExact: boolean;
  /** The length of the longest partial linearization found, which excludes `operation`. */
  readonly placed: number;
  /** The ids of the last operations of that linearization, at most `SHOWN_LINEARIZED_OPS_MAX`. */
  readonly order: readonly number[];
  /** The model state after that linearization. */
  readonly state: Json;
  /** Why the model rejects `operation` in `state`; undefined if it does not, or time ran out. */
  readonly rejection: string | undefined;
  /** A few of the states that the other completed operations can lead to, `state` first. */
  readonly states: readonly Json[];
  /** The operations concurrent with `operation`. A crashed operation stays concurrent forever. */
  readonly candidates: readonly Candidate[];
  /** A direct reason why `operation` is impossible, such as a read of an unwritten value. */
  readonly note: string | undefined;
}

/** An operation of a counterexample, both as the proof uses it and as it was recorded. */
export interface CounterexampleOperation {
  /** The operation as the proof uses it. If weakened, it has no outcome and never returns. */
  readonly operation: Operation;
  /** The same operation with its recorded outcome. Reports describe this one. */
  readonly recorded: Operation;
  /** Whether the operation is weakened: it may take effect after its invocation, or never. */
  readonly isWeak: boolean;
  /**
   * Whether the checker synthesized the operation to set up the initial state. Such operations have
   * negative ids, and the last of them may overlap operations that were pending at that point.
   */
  readonly isOwn: boolean;
}

/** One way in which the history before a counterexample can have ended. */
export interface StartCase {
  readonly state: Json;
  /** The ids of the earlier invocations that must still take effect. */
  readonly pending: readonly number[];
  /** The ids of those that may: they crashed, or they also fit earlier without changing the state. */
  readonly optional: readonly number[];
}

/**
 * Where a counterexample starts, if no synthetic operation establishes its state. Every legal order
 * of the history up to `position` leads to one of the cases, or continues one with operations that
 * are pending there. The counterexample has no legal order from any case.
 */
export interface CounterexampleStart {
  /** The position of the last event before the counterexample. */
  readonly position: number;
  /** Several cases may have the same state. */
  readonly cases: readonly StartCase[];
  /** The number of weakened operations that could change a state, but are too many to list. */
  readonly unlisted: number;
}

/**
 * A small set of operations that is not linearizable, regardless of the outcome of all others. All
 * other reads are removed, and all other writes are weakened: they may take effect at any time
 * after their invocation, or never. Weakening only adds linearizations, so a violation in the
 * counterexample proves a violation in the full history.
 */
export interface Counterexample {
  /** Ordered by invocation. Weakened operations that cannot affect the others are omitted. */
  readonly operations: readonly CounterexampleOperation[];
  /**
   * The initial state, if the counterexample starts in the middle of the history. All
   * linearizations of the earlier operations lead to this state. Every earlier operation that is
   * not listed in `operations` has taken effect. For a custom model, it is also present if there are
   * no earlier operations.
   */
  readonly before?: {
    readonly state: Json;
    /** The position of the last event before the counterexample. */
    readonly position?: number;
  };
  /**
   * Present if the counterexample starts in the middle of the history without synthetic operations.
   * Its operations then prove nothing from the model's initial state. `before` is present as well
   * if the state is certain and `operations` lists all pending operations.
   */
  readonly start?: CounterexampleStart;
  /**
   * True if weakening any one completed operation makes the counterexample linearizable. False if
   * the budget ran out before that was established.
   */
  readonly isMinimal: boolean;
}

/**
 * A proof by counting that a register is not linearizable. Each observation needs a write of `value`
 * between the invocation of its separator and the completion of its observer. These intervals are
 * disjoint, and fewer writes overlap them than there are intervals.
 */
export interface WriteShortage {
  readonly value: Json;
  readonly observations: readonly {
    /**
     * An operation that wrote or observed another value, and that completed before the observer was
     * invoked. Undefined if the interval begins with the initial state, which is another value.
     */
    readonly separator: Operation | undefined;
    readonly observer: Operation;
  }[];
  /** All operations that may have written `value` in one of the intervals, ordered by invocation. */
  readonly writes: readonly Operation[];
}

/** A state of the model as text of a bounded length. */
export interface ShownState {
  readonly text: string;
  /**
   * How the state differs from the preceding one, such as `seats.12: null → "ann"`. Present only if the
   * state is too large to compare at a glance; `text` may then be truncated.
   */
  readonly change?: string;
}

/** The end of the longest legal order, with the state after each operation. */
export interface StateTrace<Op = Operation> {
  /** The state before the first operation of `order`. */
  readonly start: ShownState;
  /** At most 64 operations in a verdict. The state before each is the state after its predecessor. */
  readonly order: readonly {
    readonly operation: Op;
    /** Null if the operation leaves the state as it is. */
    readonly after: ShownState | null;
    /** The operation completed after the violation, and its recorded result does not fit here. */
    readonly isResultIgnored?: true;
  }[];
  /**
   * The operation that cannot be linearized, and then at most 20 that overlap it and are not in the
   * order. Each is tried with its recorded result in the last state of `order`. If `order` needs the
   * effect of the first one, it contains that operation too, which is then tried there.
   */
  readonly next: readonly {
    readonly operation: Op;
    /** Why the operation cannot come next; null if it can. */
    readonly rejection: string | null;
    /** Null if the operation is rejected, or leaves the state as it is. */
    readonly after: ShownState | null;
  }[];
}

/** A fact about a few operations that points to the cause. The model has confirmed it. */
export type Clue<Op = Operation> =
  | {
      /** Two overlapping changes are each legal in `state`, but neither is legal after the other. */
      readonly type: 'conflict';
      readonly operations: readonly [Op, Op];
      readonly state: string;
    }
  | {
      /**
       * The impossible result would be legal if the acknowledged change `operation` had no effect.
       * Earlier reads may still have observed that effect.
       */
      readonly type: 'lost';
      readonly operation: Op;
      /** At most three operations that overlap `operation`, preferably changes. */
      readonly overlapping: readonly Op[];
    };

/** What led to the result that no order allows, in the same form for every model. */
export interface ExplanationOf<Op> {
  /** The state before `changes`, in the longest legal order. */
  readonly before: string;
  /** The changes of that order since `before`, and then overlapping changes that it lacks. */
  readonly changes: readonly {
    readonly operation: Op;
    /** The number of unlisted changes of the order since the preceding listed one. */
    readonly omittedBefore: number;
    /** The state after the change; null if the order does not contain it with its recorded result. */
    readonly after: ShownState | null;
    /** The ids of the other changes that overlap this one, and of the impossible result if it does. */
    readonly overlaps: readonly number[];
  }[];
  /** A lower bound on the number of unlisted changes since `before`. */
  readonly omittedChanges: number;
  /** Why the result does not fit the longest legal order. */
  readonly rejection: string | null;
  /** Results that the operation has in some legal order. The model may be unable to list any. */
  readonly possibleResults: readonly string[];
  /** Whether the search for results, or their list, was cut short. */
  readonly hasMoreResults: boolean;
  readonly clue: Clue<Op> | null;
}

export type Explanation = ExplanationOf<Operation>;

/** How far a check got before it gave up. */
export interface Progress {
  /** The number of completions in the longest prefix that was proven linearizable. */
  readonly completionsProven: number;
  /** The total number of completions. */
  readonly completions: number;
  /** The operation that completes next, which no order got past. Absent if no search has begun. */
  readonly stoppedAt?: {
    readonly operation: Operation;
    /** Why the model rejects it after the longest order; undefined if it does not, or time ran out. */
    readonly rejection: string | undefined;
  };
}

/** What a model's declared counter (`OwnModel.counter`) means for a verdict. */
export type CounterUse =
  /** The violation is proven only if the declaration holds. It held in every step that was tested. */
  | { readonly type: 'relied-on' }
  /** A step breaks the declaration, so the verdict was reached without it. */
  | { readonly type: 'wrong'; readonly problem: string };

/** The verdict for one key, with a witness if it is valid and evidence if it is not. */
export type KeyVerdict =
  | {
      readonly valid: true;
      readonly key: string | undefined;
      readonly operations: number;
      readonly engine: EngineName;
      /** A linearization: operation ids in an order that satisfies the model and real time. */
      readonly witness: Int32Array;
      readonly counter?: CounterUse;
    }
  | {
      readonly valid: false;
      readonly key: string | undefined;
      readonly operations: number;
      readonly engine: EngineName;
      readonly counter?: CounterUse;
      readonly stuck: Stuck;
      /** Undefined if the budget ran out, or if the counterexample would be too long to read. */
      readonly counterexample: Counterexample | undefined;
      /** Present only if there is no small counterexample, as is usual with many clients. */
      readonly writeShortage?: WriteShortage;
      /** The provably stale reads, ordered by completion. */
      readonly staleReads: readonly StaleRead[];
      /** A human-readable explanation of the violation, derived from the evidence. */
      readonly sentence: string;
      /** Both are absent if the budget ran out before a legal order of the earlier operations was found. */
      readonly explanation?: Explanation;
      readonly trace?: StateTrace;
    }
  | {
      readonly valid: 'unknown';
      readonly key: string | undefined;
      readonly operations: number;
      /** The last engine that was tried, if any. */
      readonly engine: EngineName | undefined;
      readonly reason: UnknownReason;
      readonly progress: Progress;
      readonly counter?: CounterUse;
    };

/** The verdict for a history: false if any key is invalid, else `unknown` if any key is. */
export interface Verdict {
  readonly valid: boolean | 'unknown';
  readonly keys: readonly KeyVerdict[];
}

/** A read that returned a value that was certainly overwritten before the read was invoked. */
export interface StaleRead {
  readonly read: Operation;
  /** The returned value, or null if the read found no value (the initial state). */
  readonly value: Json;
  /** The first acknowledged mutation to complete that proves that the value was overwritten. */
  readonly overwrittenBy: Operation;
  /** The value that `overwrittenBy` wrote and the read missed, or null for a deletion. */
  readonly newerValue: Json;
  /** Nanoseconds from the completion of `overwrittenBy` to the invocation of the read. */
  readonly staleByNs: number;
}

/** Combines verdicts: false outranks `unknown`, which outranks true. No verdicts give true. */
export function combine(keys: Iterable<{ readonly valid: boolean | 'unknown' }>): Verdict['valid'] {
  let valid: Verdict['valid'] = true;
  for (const key of keys) {
    if (key.valid === false) return false;
    if (key.valid === 'unknown') valid = 'unknown';
  }
  return valid;
}
