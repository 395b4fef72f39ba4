import { BudgetExceededError, MeteredModel } from '../../engines/metered-model.ts';
import type { Json, Operation } from '../../history/history.ts';
import { sameJson } from '../../history/json.ts';
import type { Table } from '../../history/table.ts';
import { lowerBound } from '../../lower-bound.ts';
import { REJECTED, type Model } from '../../models/model.ts';
import { ModelFault } from '../../models/own-model-contract.ts';
import type { Budget, Stuck } from '../../verdict.ts';
import { asOpen } from '../weakening.ts';
import type { OrderTail, TailStep } from './order-tail.ts';

const UNPLACED_OPS_MAX = 20;
/** A step costs one more unit of work for each so many characters of the state's JSON. */
const STATE_LENGTH_PER_WORK = 256;
/** Thousands of registers can fail in one run, and their other evidence is fast and specific. */
const REGISTER_STEP_WORK = 8;
/** The searches take a few milliseconds, unless the steps of the model are very slow. */
const SEARCH_TIME = { nsMin: 500e6, budgetShare: 0.01 } as const;

export interface RecentStep extends TailStep {
  /** The operation with its recorded result. `operation` is the same, unless that does not fit. */
  readonly recorded: Operation;
  readonly isChange: boolean;
}

export function areOverlapping(a: Operation, b: Operation): boolean {
  return a.id !== b.id && a.invoke < b.return && b.invoke < a.return;
}

/** The end of the longest legal order, and the operations that it lacks. */
export class RecentHistory {
  readonly model: Model;
  /** The operation that cannot be linearized. */
  readonly culprit: Operation;
  readonly steps: readonly RecentStep[];
  /**
   * The index in `steps` at which the culprit takes effect with another result, because a later
   * operation needs that effect. Negative if it does so before `steps`, and Infinity if it does not.
   */
  readonly culpritIndex: number;
  /** The state after `steps`. */
  readonly state: Json;
  /** The last operations that are pending when the culprit completes, and are not in the order. */
  readonly unplaced: readonly Operation[];
  readonly #metered: MeteredModel;
  readonly #workPerStep: number;
  readonly #budget: Budget;
  readonly #searchEndNs: number;
  #isLate = false;

  constructor(table: Table, model: Model, budget: Budget, stuck: Stuck, tail: OrderTail) {
    this.model = model;
    this.culprit = stuck.operation;
    this.state = tail.state;
    this.#metered = new MeteredModel(model, budget);
    this.#budget = budget;
    const now = budget.now();
    const shareNs = SEARCH_TIME.budgetShare * (budget.deadlineNs - now);
    this.#searchEndNs = now + Math.max(SEARCH_TIME.nsMin, shareNs);
    const shown = model.reportState?.(tail.state) ?? tail.state;
    const base = model.overwrite === undefined ? 1 : REGISTER_STEP_WORK;
    this.#workPerStep = base + JSON.stringify(shown).length / STATE_LENGTH_PER_WORK;
    this.steps = tail.steps.map(({ operation, before, after }) => {
      const recorded = table.operation(table.rowOf(operation.id) as number);
      const next = operation.outcome === recorded.outcome ? after : this.step(before, recorded);
      const isFitting = next !== REJECTED && sameJson(next, after);
      const isChange = after !== before && !this.isRead(recorded);
      return { operation: isFitting ? recorded : operation, recorded, before, after, isChange };
    });
    const index = this.steps.findIndex(({ recorded }) => recorded.id === this.culprit.id);
    this.culpritIndex = index >= 0 || tail.isPlacedEarlier(this.culprit.id) ? index : Infinity;
    this.unplaced = this.#findUnplaced(table, stuck);
  }

  /** The cost of all steps so far. It does not depend on the machine. */
  get work(): number {
    return this.#metered.work * this.#workPerStep;
  }

  /** Whether a search that may last until `work` reaches this value must end. */
  isSpent(workEnd: number): boolean {
    return this.#isLate || this.work > workEnd;
  }

  /**
   * Returns the index up to which all steps precede a write that sets the whole state before the
   * culprit begins, or -1. Neither their order nor their loss affects the culprit.
   */
  findLastOverwritten(): number {
    const write = this.steps.findLast(
      ({ recorded }) =>
        recorded.return < this.culprit.invoke &&
        this.model.overwrite?.(recorded)?.produces !== undefined,
    );
    if (write === undefined) return -1;
    return this.steps.findIndex(({ recorded }) => recorded.return > write.recorded.invoke) - 1;
  }

  /** A read of a nondeterministic model narrows the possible states, but is still no change. */
  isRead(operation: Operation): boolean {
    return this.model.isReadOnly(asOpen(operation));
  }

  /** @throws BudgetExceededError */
  step(state: Json, operation: Operation): Json | typeof REJECTED {
    return this.attempt(() => this.#metered.step(state, operation), REJECTED);
  }

  /** Returns the new state; undefined if the operation is rejected or changes nothing. */
  change(state: Json, operation: Operation): Json | undefined {
    const next = this.isRead(operation) ? REJECTED : this.step(state, operation);
    return next === REJECTED || sameJson(next, state) ? undefined : next;
  }

  /**
   * A custom model may be slow, and may throw in a state that the history cannot reach.
   *
   * @throws BudgetExceededError
   */
  attempt<T>(call: () => T, fallback: T): T {
    if (this.model.words !== undefined) return call();
    const now = this.#budget.now();
    if (now >= this.#budget.deadlineNs) throw new BudgetExceededError('time');
    this.#isLate = now >= this.#searchEndNs;
    try {
      return call();
    } catch (error) {
      if (error instanceof ModelFault) return fallback;
      throw error;
    }
  }

  #findUnplaced(table: Table, { operation, candidates }: Stuck): readonly Operation[] {
    const end = table.return[table.rowOf(operation.id) as number] as number;
    const lacking = new Set(candidates.flatMap((one) => (one.isPlaced ? [] : one.operation.id)));
    const found: Operation[] = [];
    let row = lowerBound(table.invoke, (rank) => rank < end);
    while (row-- > 0 && found.length < UNPLACED_OPS_MAX) {
      if ((table.return[row] as number) <= end) continue;
      const pending = table.operation(row);
      // Neither the order nor the candidates contain pending reads.
      const isRead = table.isCompleted(row) && this.model.isReadOnly(pending);
      const isPlaced = this.steps.some(({ recorded }) => recorded.id === pending.id);
      if (!isPlaced && (isRead || lacking.has(pending.id))) found.push(pending);
    }
    return found.reverse();
  }
}
