import { BudgetExceededError, MeteredModel } from '../../engines/metered-model.ts';
import { NONE } from '../../engines/numbering.ts';
import { StateInterner, TransitionCache } from '../../engines/wgl/states.ts';
import type { Json, Operation } from '../../history/history.ts';
import type { Table } from '../../history/table.ts';
import { REJECTED, type Model } from '../../models/model.ts';
import type { Budget } from '../../verdict.ts';
import { asOpen } from '../weakening.ts';

/** A sweep rarely returns to a state, so a small cache suffices. */
const CACHE_BYTES_MAX = 2 ** 22;
const CACHED_OPERATIONS_MAX = 4_096;
const CONFIGURATION_BYTES = 300;
/** Costs in the units of `WorkBudget`. */
const LOOKUP_COST = 0.125;
const STEP_COST = 1;
const HASHED_BYTES_PER_WORK = 640;

/** Numbers the states that a sweep has met lately, caches their transitions, and counts the work. */
export class RecentStates {
  readonly #table: Table;
  readonly #metered: MeteredModel;
  readonly #bytesMax: number;
  readonly #operations = new Map<number, Operation>();
  #states = new StateInterner();
  #transitions = new TransitionCache();
  /** The work since the last `takeWork`. */
  work = 0;

  constructor(table: Table, model: Model, budget: Budget) {
    this.#table = table;
    this.#metered = new MeteredModel(model, budget);
    this.#bytesMax = budget.memoryBytesMax / 2;
  }

  takeWork(): number {
    const { work } = this;
    this.work = 0;
    return work;
  }

  idOf(state: Json): number {
    const id = this.#states.intern(state);
    this.work += this.#states.estimateStateBytes(id) / HASHED_BYTES_PER_WORK;
    return id;
  }

  stateOf(id: number): Json {
    return this.#states.getStateById(id);
  }

  operation(row: number, isWeak: boolean): Operation {
    const key = 2 * row + Number(isWeak);
    const known = this.#operations.get(key);
    if (known !== undefined) return known;
    if (this.#operations.size === CACHED_OPERATIONS_MAX) this.#operations.clear();
    const recorded = this.#table.operation(row);
    const operation = isWeak ? asOpen(recorded) : recorded;
    this.#operations.set(key, operation);
    return operation;
  }

  /**
   * Returns the state after an operation, or NONE if the model rejects it.
   *
   * @throws BudgetExceededError
   */
  step(id: number, row: number, isWeak: boolean): number {
    const key = 2 * row + Number(isWeak);
    this.work += LOOKUP_COST;
    const known = this.#transitions.get(id, key);
    if (known !== undefined) return known;
    const [state, before] = [this.stateOf(id), this.#metered.work];
    const after = this.#metered.step(state, this.operation(row, isWeak));
    this.work += STEP_COST * (this.#metered.work - before);
    const next = after === REJECTED ? NONE : after === state ? id : this.idOf(after);
    this.#transitions.set(id, key, next);
    return next;
  }

  /** Returns true if it has forgotten all states, whose numbers are then invalid. */
  forgetIfLarge(): boolean {
    if (this.#bytes < Math.min(CACHE_BYTES_MAX, this.#bytesMax / 4)) return false;
    this.#states = new StateInterner();
    this.#transitions = new TransitionCache();
    return true;
  }

  /** @throws BudgetExceededError if the states and so many configurations exceed the memory budget */
  requireMemory(configurations: number): void {
    if (this.#bytes + CONFIGURATION_BYTES * configurations > this.#bytesMax)
      throw new BudgetExceededError('memory');
  }

  get #bytes(): number {
    return this.#states.bytes + this.#transitions.bytes;
  }
}
