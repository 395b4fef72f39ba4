import {
  CAS_MISMATCH_KIND,
  MISSING_INDEX,
  READ_KIND,
  type EncodedRegisterOperations,
} from './effects.ts';
import {
  BLIND_WRITES_LIST_ID,
  READ_ONLY_LIST_ID,
  UnplacedOperationLists,
  readListId,
  UNREAD_WRITES_LIST_ID,
  casListId,
} from './pending.ts';
import type { SessionPredecessors } from './session-order.ts';

/** Operations other than reads always stay between their invocation and completion. */
export interface ReadPlacementRules {
  /** Per row: the rank at which a read counts as invoked; ascending. Default: before all events. */
  readonly begins?: Int32Array | undefined;
  /** The operations that must be placed before each read. */
  readonly after?: SessionPredecessors;
  /** A read may return one of this many newest versions. Default: 1. */
  readonly k?: 1 | 2;
}

/** The steps that a search may take. The search subtracts those that it takes. */
export interface StepBudget {
  steps: number;
}

/** The step costs of a model call and of a configuration, relative to visiting a list entry. */
const MODEL_CALL_STEP_COST = 16;
const SEARCH_STATE_STEP_COST = 4;

/**
 * Searches for an order of the operations on one register in which every result is legal. Unlike
 * the linear-time checks, it handles repeated values, an unknown initial value, appends and
 * compare-and-set operations that were not applied.
 *
 * This is the search of Wing and Gong with Lowe's memoization. It branches only on mutations: a
 * read-only operation is placed as soon as it is legal, which never excludes an order.
 *
 * @returns undefined if the budget ran out, or if there are too many possible initial values
 */
export function hasLegalOrder(
  effects: EncodedRegisterOperations,
  rules: ReadPlacementRules,
  budget: StepBudget,
): boolean | undefined {
  const { table, initial, valueCount, dependsOnState } = effects;
  if (budget.steps < table.size || (initial === MISSING_INDEX && dependsOnState)) return undefined;
  budget.steps -= table.size;
  const pending = new UnplacedOperationLists(effects);
  const values = Array.from({ length: valueCount }, (_, value) => value);
  const unwritten = values.filter((value) => pending.isNeededButUnwritable(value));
  // As an initial value, NONE stands for any value that no operation names.
  const initialValues = initial === MISSING_INDEX ? [MISSING_INDEX, ...values] : [initial];
  const search = new LegalOrderSearch(effects, pending, rules, budget);
  for (const value of initialValues) {
    if (unwritten.some((required) => required !== value)) continue;
    const result = search.run(value);
    if (result !== false) return result;
  }
  return false;
}

/** The placed operations as a linked list, newest first. Configurations share a common tail. */
interface PlacedOperationList {
  readonly row: number;
  readonly rest: PlacedOperationList | undefined;
  readonly length: number;
  /** Hash of the set of rows, independent of their order. */
  readonly hash: number;
}

interface SearchState {
  readonly trail: PlacedOperationList | undefined;
  readonly current: number;
  readonly previous: number;
  readonly frontier: number;
  /** Mutations that remain to be tried, the most urgent one last. */
  readonly untried: number[];
}

class LegalOrderSearch {
  readonly #effects: EncodedRegisterOperations;
  readonly #pending: UnplacedOperationLists;
  readonly #rules: ReadPlacementRules;
  readonly #budget: StepBudget;
  /** Configurations that lead to no legal order, by hash. */
  readonly #failed = new Map<number, SearchState[]>();
  #trail: PlacedOperationList | undefined;
  #current = MISSING_INDEX;
  /** The value before the current one if reads may return it; otherwise NONE. */
  #previous = MISSING_INDEX;
  /** Rank of the first completion of a pending operation. Only earlier invocations can be placed. */
  #frontier = 0;

  constructor(
    effects: EncodedRegisterOperations,
    pending: UnplacedOperationLists,
    rules: ReadPlacementRules,
    budget: StepBudget,
  ) {
    this.#effects = effects;
    this.#pending = pending;
    this.#rules = rules;
    this.#budget = budget;
  }

  run(initial: number): boolean | undefined {
    const start = {
      trail: undefined,
      current: initial,
      previous: MISSING_INDEX,
      frontier: 0,
      untried: [],
    };
    const stack: SearchState[] = [];
    this.#restoreSearchState(start);
    do {
      this.#placeReadOnly();
      if (this.#frontier === this.#effects.table.events.length) return true;
      this.#budget.steps -= SEARCH_STATE_STEP_COST;
      if (this.#budget.steps < 0) return undefined;
      if (!this.#isKnownDeadEnd()) stack.push(this.#captureSearchState());
    } while (this.#placeNextMutation(stack));
    return false;
  }

  /** Backtracks to the last configuration with an untried mutation. False if there is none. */
  #placeNextMutation(stack: SearchState[]): boolean {
    for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
      this.#restoreSearchState(top);
      const row = top.untried.pop();
      if (row !== undefined) {
        if (this.#tryApplyMutation(row)) return true;
        continue;
      }
      const failed = this.#failed.get(this.#hashSearchState());
      if (failed === undefined) this.#failed.set(this.#hashSearchState(), [top]);
      else failed.push(top);
      stack.pop();
    }
    return false;
  }

  /** False if the mutation is illegal, or destroys a value that a pending operation needs. */
  #tryApplyMutation(row: number): boolean {
    const written = this.#effects.written[row] as number;
    const next = written === MISSING_INDEX ? this.#applyModelStep(this.#current, row) : written;
    if (next === MISSING_INDEX) return false;
    const lost = this.#rules.k === 2 ? this.#previous : this.#current;
    if (this.#rules.k === 2) this.#previous = this.#current;
    this.#current = next;
    this.#placeOperation(row);
    return lost === next || lost === this.#previous || !this.#pending.isNeededButUnwritable(lost);
  }

  /** Places every read-only operation that is legal now, and advances the frontier. */
  #placeReadOnly(): void {
    const { events } = this.#effects.table;
    while (this.#budget.steps >= 0) {
      const trail = this.#trail;
      for (; this.#frontier < events.length; this.#frontier++) {
        const event = events[this.#frontier] as number;
        if ((event & 1) === 1 && this.#pending.isUnplaced(event >>> 1)) break;
        this.#budget.steps--;
      }
      if (this.#current !== MISSING_INDEX) this.#placeLegalOperations(readListId(this.#current));
      if (this.#previous !== MISSING_INDEX) this.#placeLegalOperations(readListId(this.#previous));
      this.#placeLegalOperations(READ_ONLY_LIST_ID);
      if (this.#trail === trail) return;
    }
  }

  #placeLegalOperations(list: number): void {
    const { table, kind } = this.#effects;
    const pending = this.#pending;
    for (
      let row = pending.firstInList(list);
      row !== MISSING_INDEX;
      row = pending.nextInList(row)
    ) {
      this.#budget.steps--;
      const begin = kind[row] === READ_KIND ? this.#rules.begins?.[row] : table.invoke[row];
      if ((begin ?? 0) <= this.#frontier) {
        if (this.#isOperationLegal(row)) this.#placeOperation(row);
      } else if (kind[row] === READ_KIND || !this.#effects.dependsOnState) {
        // All later rows are invoked later, unless reads follow a compare-and-set in the same list.
        return;
      }
    }
  }

  #isOperationLegal(row: number): boolean {
    const { kind, expected } = this.#effects;
    const current = this.#current;
    if (kind[row] === CAS_MISMATCH_KIND) return expected[row] !== current;
    const { after } = this.#rules;
    if (after !== undefined) {
      for (let at = after.starts[row] as number; at < (after.starts[row + 1] as number); at++) {
        if (this.#pending.isUnplaced(after.rows[at] as number)) return false;
      }
    }
    if (expected[row] !== MISSING_INDEX || this.#applyModelStep(current, row) !== MISSING_INDEX)
      return true;
    return (
      this.#previous !== MISSING_INDEX &&
      this.#applyModelStep(this.#previous, row) !== MISSING_INDEX
    );
  }

  #captureSearchState(): SearchState {
    const { table, written } = this.#effects;
    const untried: number[] = [];
    this.#addCandidates(BLIND_WRITES_LIST_ID, untried);
    if (this.#current !== MISSING_INDEX) this.#addCandidates(casListId(this.#current), untried);
    const spare = this.#pending.firstInList(UNREAD_WRITES_LIST_ID);
    if (this.#isInvoked(spare) && this.#isValueNeeded(written[spare] as number))
      untried.push(spare);
    const deadline = (row: number): number => {
      const value = written[row] as number;
      const read =
        value === MISSING_INDEX ? MISSING_INDEX : this.#pending.firstInList(readListId(value));
      const end = table.return[row] as number;
      return read === MISSING_INDEX ? end : Math.min(end, table.return[read] as number);
    };
    if (untried.length > 1) untried.sort((a, b) => deadline(b) - deadline(a) || b - a);
    return {
      trail: this.#trail,
      current: this.#current,
      previous: this.#previous,
      frontier: this.#frontier,
      untried,
    };
  }

  #addCandidates(list: number, candidates: number[]): void {
    const { table, written, dependsOnState } = this.#effects;
    const pending = this.#pending;
    let crashedValues: Set<number> | undefined;
    for (let row = pending.firstInList(list); this.#isInvoked(row); row = pending.nextInList(row)) {
      this.#budget.steps--;
      if (!table.isCompleted(row) && !dependsOnState) {
        // Crashed mutations with the same effect are interchangeable once they are invoked.
        const value = written[row] as number;
        if (!this.#isValueNeeded(value) || crashedValues?.has(value) === true) continue;
        (crashedValues ??= new Set()).add(value);
      }
      candidates.push(row);
    }
  }

  /** Whether writing a value now can make a pending operation legal. */
  #isValueNeeded(value: number): boolean {
    const pending = this.#pending;
    return (
      pending.firstInList(readListId(value)) !== MISSING_INDEX ||
      pending.firstInList(casListId(value)) !== MISSING_INDEX ||
      this.#isInvoked(pending.firstInList(READ_ONLY_LIST_ID))
    );
  }

  #isInvoked(row: number): boolean {
    return row !== MISSING_INDEX && (this.#effects.table.invoke[row] as number) < this.#frontier;
  }

  #applyModelStep(value: number, row: number): number {
    this.#budget.steps -= MODEL_CALL_STEP_COST;
    return this.#effects.step(value, row);
  }

  #placeOperation(row: number): void {
    this.#pending.remove(row);
    const rest = this.#trail;
    const length = (rest?.length ?? 0) + 1;
    this.#trail = { row, rest, length, hash: (rest?.hash ?? 0) ^ hashInteger(row) };
  }

  #restoreSearchState({ trail, current, previous, frontier }: SearchState): void {
    for (; this.#trail !== trail && this.#trail !== undefined; this.#trail = this.#trail.rest) {
      this.#pending.restore(this.#trail.row);
    }
    this.#current = current;
    this.#previous = previous;
    this.#frontier = frontier;
  }

  #hashSearchState(): number {
    return (this.#trail?.hash ?? 0) ^ hashInteger(~this.#current);
  }

  #isKnownDeadEnd(): boolean {
    return (
      this.#failed.get(this.#hashSearchState())?.some((failed) => this.#isAtSearchState(failed)) ??
      false
    );
  }

  /** Compares only the parts of the two trails that differ. */
  #isAtSearchState({ trail, current, previous }: SearchState): boolean {
    if (current !== this.#current || previous !== this.#previous) return false;
    if (trail?.length !== this.#trail?.length) return false;
    let ours = this.#trail;
    for (let theirs = trail; theirs !== ours && theirs !== undefined; theirs = theirs.rest) {
      this.#budget.steps--;
      if (this.#pending.isUnplaced(theirs.row)) return false;
      ours = ours?.rest;
    }
    return true;
  }
}

/** A 30-bit hash of an integer. */
function hashInteger(number: number): number {
  const mixed = Math.imul(number + 1, 0x9e37_79b1);
  return Math.imul(mixed ^ (mixed >>> 15), 0x85eb_ca6b) >>> 2;
}
