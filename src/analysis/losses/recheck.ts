import type { Operation } from '../../../checker/index.ts';
import type { DiagnosedOperation } from '../../results/diagnosis.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import type { ViolationGroup } from '../anomalies/violation.ts';
import type { Weakening } from './weakening.ts';

/** The part of a history that a violation concerns. */
export type Scope = Pick<ViolationGroup, 'key' | 'invariant'>;

export interface RecheckRequest {
  readonly weakening: Weakening;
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
  /** The operations that have a legal order only if a weakened one takes effect after its window. */
  readonly late?: readonly LateObserver[] | undefined;
  readonly undecided?: string | undefined;
}

export interface LateObserver extends Pick<ViolationGroup, 'key' | 'f'> {
  readonly isRead: boolean;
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
