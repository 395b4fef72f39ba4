import { RegisterConsistencyChecker, type LinearizabilityCheck } from './decider.ts';
import { findSmallestDelta, type ExactValueOrLowerBound } from './delta.ts';
import { shiftInvocations } from './earlier-reads.ts';
import { MISSING_INDEX, READ_KIND, WRITE_KIND } from './effects.ts';
import {
  SESSION_GUARANTEES,
  buildGuaranteeRecord,
  READ_GUARANTEES,
  type Guarantee,
  type GuaranteeResult,
  type UndecidedGuaranteeReason,
} from './guarantees.ts';
import { hasSessionOnlyOrdering, type RegisterAnalysis } from './register.ts';

/** The consistency measures of a history. Each is determined by the worst register. */
export interface ConsistencyMeasures {
  /**
   * The smallest Δ (ns) for which the history is Δ-atomic; undefined if untimed and not
   * linearizable.
   */
  readonly delta: ExactValueOrLowerBound | undefined;
  /** The smallest k for which the history is k-atomic. */
  readonly k: ExactValueOrLowerBound;
  readonly guarantees: Readonly<Record<Guarantee, GuaranteeResult>>;
  readonly possiblyStale: PossiblyStaleReads;
}

/** The unmeasured reads of the registers that are not known to be linearizable. */
export interface PossiblyStaleReads {
  readonly reads: number;
  /** The longest history of these registers, and their largest number of writes. No read is older. */
  readonly spanNsMax: number;
  readonly writesMax: number;
}

/** Up to this many operations, a search costs less than keeping the register for the second pass. */
const FIRST_PASS_SEARCH_OPS_MAX = 32;

/**
 * Decides Δ, k and the session guarantees in two passes. The first pass collects the violations
 * that the linear-time checks prove. The second pass searches only for what is still open.
 */
export function decideConsistency(
  registers: Iterable<RegisterAnalysis>,
  isLinearizable: LinearizabilityCheck,
): ConsistencyMeasures {
  const decider = new RegisterConsistencyChecker(isLinearizable);
  const totals = new ConsistencyAccumulator(decider);
  const open: RegisterAnalysis[] = [];
  for (const register of registers) {
    decider.addStepBudget(register);
    totals.addProvenViolations(register);
    const isSmall = register.effects.table.size <= FIRST_PASS_SEARCH_OPS_MAX;
    if (isSmall || register.isExact || !register.mayHaveOrder)
      totals.searchUndecidedMeasures(register);
    else open.push(register);
  }
  for (const register of open) totals.searchUndecidedMeasures(register);
  return totals.result();
}

const NO_FINITE_BOUND: ExactValueOrLowerBound = { value: null, isExact: true };

/** After a lost write, Δ and k would only measure for how long the run continued. */
export function invalidateAfterLoss(measures: ConsistencyMeasures): ConsistencyMeasures {
  const guarantees = buildGuaranteeRecord((guarantee): GuaranteeResult => {
    const result = measures.guarantees[guarantee];
    return result.tested === 0 || result.broken > 0
      ? result
      : { ...result, undecided: 'no-version-order' };
  });
  return { ...measures, delta: NO_FINITE_BOUND, k: NO_FINITE_BOUND, guarantees };
}

class ConsistencyAccumulator {
  readonly #decider: RegisterConsistencyChecker;
  readonly #guarantees = buildGuaranteeRecord(() => ({
    tested: 0,
    broken: 0,
    undecided: null as UndecidedGuaranteeReason | null,
  }));
  /** False once a register has no valid write order, in which case no finite Δ or k exists. */
  #hasOrder = true;
  /** False once a register without times is not linearizable. */
  #hasDelta = true;
  #delta = { value: 0, isExact: true };
  #k = { value: 1, isExact: true };
  readonly #possiblyStale = { reads: 0, spanNsMax: 0, writesMax: 0 };

  constructor(decider: RegisterConsistencyChecker) {
    this.#decider = decider;
  }

  addProvenViolations(register: RegisterAnalysis): void {
    const { effects, times, tested, broken, late, mayBeAtomic, mayHaveOrder } = register;
    for (const guarantee of SESSION_GUARANTEES) {
      this.#guarantees[guarantee].tested += tested[guarantee];
      this.#guarantees[guarantee].broken += broken[guarantee];
    }
    for (const { lateNs, versionsBehind } of late) {
      this.#delta.value = Math.max(this.#delta.value, Math.ceil(lateNs ?? 0));
      // A read that is n versions behind returns none of the n newest versions.
      this.#raiseKLowerBound(versionsBehind + 1);
    }
    if (mayBeAtomic || !mayHaveOrder || times === undefined) return;
    this.#delta.value = findSmallestDelta(times, Math.max(this.#delta.value, 1), (deltaNs) =>
      register.mayBeLinearizable(shiftInvocations(effects.table, times, deltaNs)),
    ).value;
  }

  searchUndecidedMeasures(register: RegisterAnalysis): void {
    const isAtomic = this.#decider.isAtomic(register, this.#k.value > 1);
    if (isAtomic === true && !hasSessionOnlyOrdering(register)) return;
    if (isAtomic !== true) this.#addUnmeasuredReads(register);
    if (isAtomic === false) {
      this.#delta.value = Math.max(this.#delta.value, 1);
      this.#hasDelta &&= register.times !== undefined;
      this.#raiseKLowerBound(2);
    }
    const results = READ_GUARANTEES.filter(
      (guarantee) => this.#guarantees[guarantee].broken === 0 && register.tested[guarantee] > 0,
    ).map((guarantee) => ({
      guarantee,
      holds: this.#decider.satisfiesGuarantee(register, guarantee),
    }));
    const hasOrder =
      isAtomic === true ||
      results.some(({ holds }) => holds === true) ||
      this.#decider.hasWriteOrder(register);
    if (hasOrder === false) {
      this.#hasOrder = false;
      for (const guarantee of SESSION_GUARANTEES)
        this.#leaveUndecided(guarantee, 'no-version-order');
      return;
    }
    if (hasOrder === undefined) {
      for (const guarantee of SESSION_GUARANTEES) this.#leaveUndecided(guarantee, 'search-limit');
    }
    for (const { guarantee, holds } of results) {
      if (holds === undefined) this.#leaveUndecided(guarantee, 'search-limit');
      else if (!holds && hasOrder === true) this.#guarantees[guarantee].broken++;
    }
    if (register.needsRepeatedInitial) {
      this.#leaveUndecided('monotonicReads', 'unknown-initial-value');
    }
    if (!this.#hasOrder || isAtomic === true) return;
    if (!register.isExact) this.#resolveDeltaAtomicity(register, hasOrder);
    this.#resolveKAtomicity(register);
  }

  result(): ConsistencyMeasures {
    const guarantees = buildGuaranteeRecord((guarantee): GuaranteeResult => {
      const { tested, broken, undecided } = this.#guarantees[guarantee];
      return { tested, broken, undecided: tested === 0 || broken > 0 ? null : undecided };
    });
    const common = { guarantees, possiblyStale: this.#possiblyStale };
    if (!this.#hasOrder) return { delta: NO_FINITE_BOUND, k: NO_FINITE_BOUND, ...common };
    return { delta: this.#hasDelta ? this.#delta : undefined, k: this.#k, ...common };
  }

  #addUnmeasuredReads({ effects: { kind }, versions, times }: RegisterAnalysis): void {
    const reads = kind.filter(
      (each, row) => each === READ_KIND && (versions?.of[row] ?? MISSING_INDEX) === MISSING_INDEX,
    ).length;
    if (reads === 0) return;
    const total = this.#possiblyStale;
    const spanNs = (times?.at(-1) ?? Infinity) - (times?.[0] ?? 0);
    total.reads += reads;
    total.spanNsMax = Math.max(total.spanNsMax, spanNs);
    total.writesMax = Math.max(total.writesMax, kind.filter((each) => each === WRITE_KIND).length);
  }

  #resolveDeltaAtomicity(register: RegisterAnalysis, hasOrder: true | undefined): void {
    const { value, isExact } = this.#delta;
    if (!isExact || !this.#hasDelta) return;
    const { times } = register;
    const isDeltaAtomic = (deltaNs: number): boolean | undefined =>
      this.#decider.isDeltaAtomic(register, deltaNs);
    if (times === undefined || value === 0) this.#delta.isExact = false;
    else if (hasOrder === undefined) this.#delta.isExact = isDeltaAtomic(value) === true;
    else this.#delta = findSmallestDelta(times, value, isDeltaAtomic);
  }

  #resolveKAtomicity(register: RegisterAnalysis): void {
    if (!this.#k.isExact) return;
    const isTwoAtomic = this.#k.value === 2 ? this.#decider.isTwoAtomic(register) : undefined;
    if (isTwoAtomic === false) this.#raiseKLowerBound(3);
    if (isTwoAtomic === undefined) this.#k.isExact = false;
  }

  #raiseKLowerBound(least: number): void {
    if (least > this.#k.value) this.#k = { value: least, isExact: this.#k.isExact && least <= 2 };
  }

  #leaveUndecided(guarantee: Guarantee, why: UndecidedGuaranteeReason): void {
    this.#guarantees[guarantee].undecided ??= why;
  }
}
