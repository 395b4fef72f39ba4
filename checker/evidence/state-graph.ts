import { NONE } from '../engines/numbering.ts';
import type { Json, Operation } from '../history/history.ts';
import { canonicalJson } from '../history/json.ts';
import { REJECTED, type Model } from '../models/model.ts';
import { Cursor, type Table } from '../history/table.ts';

/** Numbers the states of an object and caches their transitions. State 0 is the initial state. */
export class StateTransitionCache {
  readonly #table: Table;
  readonly #model: Model;
  readonly #cursor: Cursor;
  readonly #states: Json[] = [];
  readonly #numbers = new Map<string, number>();
  readonly #effects = new Map<string, number>();
  readonly #effectOf: Int32Array;
  /** The next state for each effect and state, computed on demand. */
  readonly #next: (number | undefined)[][] = [];
  #isClosed: boolean | undefined;
  #work = 0;

  constructor(table: Table, model: Model) {
    this.#table = table;
    this.#model = model;
    this.#cursor = new Cursor(table.columns);
    this.#effectOf = new Int32Array(table.size).fill(-1);
    this.#internState(model.initial);
  }

  get stateCount(): number {
    return this.#states.length;
  }

  /** Returns the work done since the last call, in the units of `WorkBudget`. */
  takeAccruedCost(): number {
    const work = this.#work;
    this.#work = 0;
    return work;
  }

  stateValue(state: number): Json {
    return this.#states[state] ?? null;
  }

  #internState(state: Json): number {
    const key = canonicalJson(state);
    this.#work += 1 + (key.length >>> 5);
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    this.#numbers.set(key, this.#states.length);
    return this.#states.push(state) - 1;
  }

  /** Returns the number of an operation's effect. Equal numbers mean equal effects. */
  effectId(row: number): number {
    const seen = this.#effectOf[row] as number;
    if (seen >= 0) return seen;
    const key = this.#model.effectKey(this.#cursor.at(row));
    this.#work++;
    const known = this.#effects.get(key) ?? this.#effects.size;
    this.#effects.set(key, known);
    this.#effectOf[row] = known;
    return known;
  }

  isReadOnly(row: number): boolean {
    return this.#model.isReadOnly(this.#cursor.at(row));
  }

  isBlindWrite(row: number): boolean {
    return isBlindWrite(this.#cursor.at(row), this.#model);
  }

  /** Returns the state after an operation, or NONE if the model rejects it. */
  computeNextState(state: number, row: number): number {
    const effect = this.effectId(row);
    let next = this.#next[effect];
    if (next === undefined) this.#next[effect] = next = [];
    this.#work++;
    const known = next[state];
    if (known !== undefined) return known;
    const reached = this.#model.step(this.stateValue(state), this.#cursor.at(row));
    return (next[state] = reached === REJECTED ? NONE : this.#internState(reached));
  }

  /** Enumerates all reachable states. Returns false if there are too many states or effects. */
  enumerateStates(statesMax: number, effectsMax: number): boolean {
    return (this.#isClosed ??= this.#visitReachableStates(statesMax, effectsMax));
  }

  #visitReachableStates(statesMax: number, effectsMax: number): boolean {
    const rows: number[] = [];
    for (let row = 0; row < this.#table.size; row++) {
      const effects = this.#effects.size;
      if (this.effectId(row) < effects) continue;
      rows.push(row);
      if (rows.length > effectsMax) return false;
    }
    for (let state = 0; state < this.stateCount; state++) {
      if (this.stateCount > statesMax) return false;
      for (const row of rows) this.computeNextState(state, row);
    }
    return true;
  }
}

/** Returns true for a write that is legal in every state and always produces the same state. */
export function isBlindWrite(operation: Operation, model: Model): boolean {
  const effect = model.overwrite?.(operation);
  if (effect === undefined || effect.produces === undefined) return false;
  return effect.requires === undefined && effect.forbids === undefined;
}
