import type { Operation } from '../../../checker/index.ts';
import type { DiagnosedOperation } from '../../results/diagnosis.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import type { ViolationGroup } from '../anomalies/violation.ts';
import type { AllowedFlaws, Weakening } from './weakening.ts';

/** The part of a history that a violation concerns. */
export type Scope = Pick<ViolationGroup, 'key' | 'invariant'>;

export interface RecheckRequest {
  readonly weakening: Weakening;
  readonly allowed: AllowedFlaws;
  /** The key null also stands for every key that is not in `namedKeys`. */
  readonly scopes: readonly Scope[];
  readonly namedKeys: ReadonlySet<string | null>;
}

/** The result of a workload's check on a weakened history. */
export interface RecheckResult {
  /** Absent if the ordinary check has found nothing to classify. */
  readonly verdict?: JudgeVerdict | undefined;
  /** The operations that the verdict is about. */
  readonly operations?: readonly Operation[] | undefined;
  /** The first operation of each key that only the search with deadlines and optional steps rejects. */
  readonly late?: readonly LateObserver[] | undefined;
  /** True if some key is legal only because its reads may lag. */
  readonly needsLag?: boolean | undefined;
  readonly undecided?: string | undefined;
}

export interface LateObserver extends Pick<ViolationGroup, 'key' | 'f'> {
  /** True for a read that the search did not allow to lag. */
  readonly isFreshRead: boolean;
  /** True if the key has a legal order as soon as all of its reads may lag. */
  readonly isOnlyStale: boolean;
  readonly operation: DiagnosedOperation;
}

export const BUDGET_ENDED = 'the check reached a limit of --budget';

export function isSameScope(
  scope: Scope,
  found: Scope,
  namedKeys: RecheckRequest['namedKeys'],
): boolean {
  const isOfKey = scope.key === found.key || (scope.key === null && !namedKeys.has(found.key));
  return isOfKey && scope.invariant === found.invariant;
}
