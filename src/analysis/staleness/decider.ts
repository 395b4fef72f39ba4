import type { Table } from '../../../checker/index.ts';
import { shiftInvocations, withEarlierReadInvocations } from './earlier-reads.ts';
import type { ReadGuarantee } from './guarantees.ts';
import { isTwoAtomic } from './k-atomic.ts';
import type { RegisterAnalysis } from './register.ts';
import { hasLegalOrder, type ReadPlacementRules } from './search.ts';

/**
 * Checks one register for linearizability. Returns undefined if that takes too long.
 *
 * @param buildTable - takes linear time, so it is called only if the check will run
 */
export type LinearizabilityCheck = (buildTable: () => Table) => boolean | undefined;

/**
 * Limits on the search, in steps, so that a history has the same result on every machine. All
 * searches share one budget that grows with the history, and no single search may use all of it.
 */
const SHARED_BUDGET_BASE_STEPS = 20_000_000;
const SHARED_BUDGET_STEPS_PER_OP = 40;
const SEARCH_LIMIT_BASE_STEPS = 1_000_000;
const SEARCH_LIMIT_STEPS_PER_OPERATION = 25;

/**
 * Answers questions about a register with the cheapest method that can: the linear-time checks,
 * then the search, then the checker. Every method returns undefined if none of them decides.
 */
export class RegisterConsistencyChecker {
  readonly #isLinearizable: LinearizabilityCheck;
  #steps = SHARED_BUDGET_BASE_STEPS;

  constructor(isLinearizable: LinearizabilityCheck) {
    this.#isLinearizable = isLinearizable;
  }

  addStepBudget({ effects }: RegisterAnalysis): void {
    this.#steps += SHARED_BUDGET_STEPS_PER_OP * effects.table.size;
  }

  /**
   * @param isShortcut - limits the effort, because a positive result would only save other searches
   *   and a refutation, which must exhaust all orders, usually costs more than they do
   */
  isAtomic(register: RegisterAnalysis, isShortcut: boolean): boolean | undefined {
    if (register.isExact || !register.mayBeAtomic) return register.mayBeAtomic;
    const { table } = register.effects;
    const rules = { begins: table.invoke };
    if (isShortcut) return this.#searchLegalOrder(register, rules, 0);
    return this.#searchLegalOrder(register, rules) ?? this.#isLinearizable(() => table);
  }

  /** @param deltaNs - must be positive */
  isDeltaAtomic(register: RegisterAnalysis, deltaNs: number): boolean | undefined {
    const { effects, times } = register;
    if (times === undefined) return undefined;
    const begins = shiftInvocations(effects.table, times, deltaNs);
    return (
      this.#searchLegalOrder(register, { begins }) ??
      this.#isLinearizable(() => withEarlierReadInvocations(effects, begins))
    );
  }

  isTwoAtomic(register: RegisterAnalysis): boolean | undefined {
    const { effects, versions, chains, isExact } = register;
    if (versions !== undefined && chains !== undefined) {
      if (!isTwoAtomic(versions, chains)) return false;
      if (isExact) return true;
    }
    return this.#searchLegalOrder(register, { begins: effects.table.invoke, k: 2 });
  }

  /** Whether some order of the writes explains the history, if reads may be arbitrarily stale. */
  hasWriteOrder(register: RegisterAnalysis): boolean | undefined {
    if (register.isExact || !register.mayHaveOrder) return register.mayHaveOrder;
    return this.#searchLegalOrder(register, {});
  }

  /** Whether some write order satisfies a guarantee that the linear-time checks did not refute. */
  satisfiesGuarantee(register: RegisterAnalysis, guarantee: ReadGuarantee): boolean | undefined {
    const after = register.predecessors[guarantee];
    const result = register.isExact
      ? register.mayHaveOrder
      : this.#searchLegalOrder(register, { after });
    return result === true && !after.isComplete ? undefined : result;
  }

  #searchLegalOrder(
    { effects }: RegisterAnalysis,
    rules: ReadPlacementRules,
    steps = SEARCH_LIMIT_BASE_STEPS,
  ): boolean | undefined {
    const limit = steps + SEARCH_LIMIT_STEPS_PER_OPERATION * effects.table.size;
    const granted = Math.min(this.#steps, limit);
    const budget = { steps: granted };
    const result = hasLegalOrder(effects, rules, budget);
    this.#steps -= granted - budget.steps;
    return result;
  }
}
