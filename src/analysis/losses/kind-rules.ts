// Which excuses by kind the check of a weakened history must confirm.
//
// The others stay rules by kind, because their kinds cover more than any weakening of single operations:
// `lost-write` also covers a write that vanishes after it was read, `failed-write-visible` a value that
// never takes effect, and `duplicate` a repetition at any later time. The remaining kinds describe no
// behaviour of a store from which a weakening follows. None of them hides a violation of another kind,
// because the classification removes what it has named, and decides the rest with the strict model.
import { type Allowance, needsEvent } from '../../contracts/allowance.ts';
import type { AnomalyKind } from '../../contracts/anomaly.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { coversByKind, type Excuse, type ExpectedViolationContext } from '../anomalies/excuses.ts';
import type { ViolationGroup } from '../anomalies/violation.ts';
import { analyzeVerdict } from '../checks/index.ts';
import { isLagPermission } from './extents.ts';

export class KindRules {
  readonly #excuses: readonly Excuse[];
  readonly #withoutWrites: readonly Excuse[];
  readonly #withoutWeakenings: readonly Excuse[];
  readonly #model: string;
  readonly #isOfIsolation: boolean;
  readonly #context: ExpectedViolationContext;

  constructor(
    excuses: readonly Excuse[],
    { lost, repeated, appliedDespiteFailure }: Allowance,
    context: ExpectedViolationContext & { readonly verdict: JudgeVerdict },
  ) {
    const isWeakened = (one: Excuse, kind: AnomalyKind): boolean =>
      (kind === 'lost-write' && lost.includes(one) && !needsEvent(one)) ||
      (kind === 'duplicate' && repeated.includes(one)) ||
      // Beside `dirty-read`, this kind describes reads of values that are never committed.
      (kind === 'failed-write-visible' &&
        appliedDespiteFailure.includes(one) &&
        one.allows?.includes('dirty-read') !== true);
    this.#excuses = excuses;
    this.#withoutWrites = excuses.map((one) => ({
      ...one,
      allows: one.allows?.filter((kind) => !isWeakened(one, kind)),
    }));
    this.#withoutWeakenings = this.#withoutWrites.map((one) => ({
      ...one,
      allows: one.allows?.filter((kind) => kind !== 'stale-read' || !isLagPermission(one)),
    }));
    this.#model = context.verdict.model;
    this.#isOfIsolation = analyzeVerdict(context.verdict).isOfIsolation === true;
    this.#context = context;
  }

  findCover(
    violation: ViolationGroup,
    excuses: readonly Excuse[] = this.#excuses,
  ): Excuse | undefined {
    return excuses.find((one) => coversByKind(one, violation, this.#context));
  }

  /** Whether the violation is excused, but its kind may hide a flaw that nothing allows. */
  needsConfirmation(violation: ViolationGroup): boolean {
    if (!this.findCover(violation) || this.findCover(violation, this.#withoutWrites)) return false;
    const { kind, isUnattributed = false } = violation;
    // One flawed increment shifts all later sums, and a repeated element spoils the order of a list.
    if (this.#model === 'counter') return true;
    // After an aborted read, the check of a level no longer searches for an order of the writes.
    if (this.#isOfIsolation)
      return kind === 'stale-or-lost' || kind === 'duplicate' || kind === 'failed-write-visible';
    return kind === 'stale-or-lost' && isUnattributed;
  }

  /** Whether the violation has an excuse that the weakened history does not reflect, and so may fail its check. */
  isExcusedOnlyByKind(violation: ViolationGroup): boolean {
    // The check of transactions names all its violations, to which the excuses then apply again.
    if (this.#isOfIsolation) return false;
    if (this.findCover(violation, this.#withoutWeakenings)) return true;
    const isOfWrites = this.findCover(violation) && !this.findCover(violation, this.#withoutWrites);
    return isOfWrites === true && !this.needsConfirmation(violation);
  }

  /**
   * Every write that remains in weakened transactions was observed. Unless some of them vanish later,
   * a missed write was not lost.
   */
  resolveMissedWrites(weakened: readonly ViolationGroup[]): readonly ViolationGroup[] {
    const hasRollback = weakened.some(({ kind }) => kind === 'lost-write' || kind === 'dirty-read');
    if (!this.#isOfIsolation || hasRollback) return weakened;
    return weakened.map((one) =>
      one.kind === 'stale-or-lost' && this.needsConfirmation(one)
        ? { ...one, kind: 'stale-read' }
        : one,
    );
  }
}
