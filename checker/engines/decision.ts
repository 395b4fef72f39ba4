import type { Json } from '../history/history.ts';
import type { Model } from '../models/model.ts';
import type { Table } from '../history/table.ts';
import type { Budget, CounterUse, EngineName, UnknownReason } from '../verdict.ts';
import type { Slice } from './run.ts';

/**
 * The result of an engine for one object. A *row* is the index of an operation in the table. A
 * *rank* is the index of an event (an invocation or a completion) in the history.
 */
export type Decision =
  /** `order` is a legal order of all completed operations and the crashed ones that they need. */
  | {
      readonly type: 'linearizable';
      readonly order: Int32Array;
      /** Set by a heuristic search, whose order counts only after a replay. */
      readonly needsReplay?: true;
    }
  | NotLinearizable
  | Undecided;

export interface Undecided {
  readonly type: 'unknown';
  readonly reason: UnknownReason;
  /** The operations that completed before this rank are proven to have a legal order. */
  readonly provenRank: number;
  /** That order, if the engine has one. */
  readonly furthest?: FurthestOrder | undefined;
}

/** The legal order with which a search got furthest. */
export interface FurthestOrder {
  readonly rows: () => Int32Array;
  /** The state after the order, if the search has kept it. */
  readonly state?: Json | undefined;
}

/** A legal order, as rows of a table that may hold only a prefix of the history. */
export interface LegalOrder {
  readonly table: Table;
  readonly rows: Int32Array;
}

/** An operation saw the counter at `to`, after the row `earlier` had completed with a higher one. */
export interface CounterFall {
  readonly earlier: number;
  readonly from: number;
  readonly to: number;
}

/** The decision that no legal order exists, with any evidence that the engine found on the way. */
export interface NotLinearizable {
  readonly type: 'not-linearizable';
  /**
   * The rank of a completion such that the prefix that ends with it has no legal order. Engines
   * report an early rank where that is cheap. Undefined if the engine only knows that the whole
   * history is not linearizable.
   */
  readonly byRank: number | undefined;
  /**
   * Completed operations that refute the history on their own: no legal order exists even if every
   * other outcome is treated as unknown. The set is small, but not necessarily minimal.
   */
  readonly conflict: readonly number[] | undefined;
  /**
   * Returns a legal order of the operations that completed before `byRank` and the pending
   * mutations that they need, at about the cost of the decision. Present only if `byRank` ends the
   * shortest non-linearizable prefix.
   */
  readonly orderBefore?: () => Int32Array;
  /** The table of the rows of `orderBefore`, if that is a prefix of the history. */
  readonly orderTable?: Table;
  /** Present if the operation that completes at `byRank` saw a declared counter fall. */
  readonly fall?: CounterFall | undefined;
  /** The prefix up to this rank is proven linearizable, so the first violation comes later. */
  readonly provenRank?: number;
  /** Present if too few mutations explain the observations of a value, the last one at `byRank`. */
  readonly shortage?: readonly SeparatedObservation[] | undefined;
}

/** An operation that observed a value, after its separator had written or observed another value. */
export interface SeparatedObservation {
  readonly row: number;
  /** NONE if the value differs only from the initial one. */
  readonly separator: number;
}

/** A decision, with the name of the engine that made it. */
export type EngineDecision = Decision & {
  readonly engine: EngineName;
  readonly counter?: CounterUse;
};

export interface EngineBudget extends Budget {
  /** Present while evidence is collected. Each call of `now` then counts as a slice of work. */
  readonly evidence?: {
    /** Whether the real deadline has passed. */
    isOverdue(): boolean;
  };
}

/** An algorithm that decides linearizability. Most engines support only some histories. */
export interface Engine {
  readonly name: EngineName;
  /**
   * Checks in one pass whether the engine supports the history, and returns undefined if it does
   * not. If that becomes clear only later, the decision is `unknown` with the reason `engine`.
   */
  prepare(
    table: Table,
    model: Model,
  ): ((budget: EngineBudget) => Generator<Slice, Decision>) | undefined;
}
