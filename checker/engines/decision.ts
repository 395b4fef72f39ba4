import type { Model } from '../models/model.ts';
import type { Table } from '../history/table.ts';
import type { Budget, EngineName, UnknownReason } from '../verdict.ts';
import type { Slice } from './run.ts';

/**
 * An engine's answer about one object. A *row* is an operation of the table, a *rank* the position
 * of an event: an invocation or completion.
 */
export type Decision =
  /** A legal order of all completed operations and of the crashed ones that it needs. */
  | { readonly type: 'linearizable'; readonly order: Int32Array }
  | Refuted
  | {
      readonly type: 'unknown';
      readonly reason: UnknownReason;
      /** The history up to this rank is proven legal: all that completed before it has an order. */
      readonly provenRank: number;
    };

/** No legal order exists. The optional fields are for explaining it, as far as the engine knows. */
export interface Refuted {
  readonly type: 'not-linearizable';
  /**
   * The rank of a completion such that the history up to and including it has no legal order. It is
   * an early one if that costs the engine little, and undefined if the engine only knows that the
   * whole history has none.
   */
  readonly byRank: number | undefined;
  /**
   * Completed operations that refute the history by themselves: no order exists even if the outcome
   * of every other operation counts as unknown. They are few, but not always the fewest possible.
   */
  readonly conflict: readonly number[] | undefined;
  /**
   * Only present if `byRank` is the first completion with which no order exists. Returns a legal
   * order of all operations that completed before it, and of the pending mutations that they need.
   * Calling it costs about as much as the decision did.
   */
  readonly orderBefore?: () => Int32Array;
  /**
   * The history up to this rank is proven legal, so the first completion that refutes comes later.
   */
  readonly provenRank?: number;
}

/** A decision and who made it. */
export type Decided = Decision & { readonly engine: EngineName };

/** A way to decide histories. Most engines can decide only some kinds. */
export interface Engine {
  readonly name: EngineName;
  /**
   * Finds out in one pass whether this engine can decide the history. If that shows only later, the
   * decision is `unknown` for the reason `engine`.
   *
   * @returns undefined if it cannot
   */
  prepare(table: Table, model: Model): ((budget: Budget) => Generator<Slice, Decision>) | undefined;
}
