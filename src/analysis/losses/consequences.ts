import type { AnomalyKind } from '../../contracts/anomaly.ts';
import type { RunEvidence } from '../anomalies/classify.ts';
import { type Excuse, wasFaultInjected } from '../anomalies/excuses.ts';
import type { ViolationGroup } from '../anomalies/violation.ts';

/** Whether the violation may follow from the loss. Any other violation is judged on the recorded history. */
export function mayFollowFromLoss(
  violation: ViolationGroup,
  loss: Excuse,
  model: string,
  run: Pick<RunEvidence, 'faults'>,
): boolean {
  const { kind, isUnrelatedToLoss = false } = violation;
  const declares = (one: AnomalyKind): boolean => loss.allows?.includes(one) ?? true;
  if (isUnrelatedToLoss || model === 'echo') return false;
  if (kind === 'value-never-written' || kind === 'failed-write-visible') return false;
  if (model === 'unique-ids' && violation.invariant === undefined)
    return declares('duplicate') || declares('other');
  if (kind === 'duplicate' || kind === 'two-holders') return declares(kind);
  return kind !== 'stale-read' || mayHaveTwoPrimaries(loss, run);
}

/** Each of two primaries misses the writes of the other. After a restart, a lost write never returns. */
function mayHaveTwoPrimaries({ needs, faults }: Excuse, run: Pick<RunEvidence, 'faults'>): boolean {
  if (needs !== undefined || faults === undefined) return needs === 'leader-change';
  return wasFaultInjected(
    faults,
    run.faults.filter(({ effects }) => !effects.includes('may-restart-node')),
  );
}

/** Whether a loss makes this model deliver an element, a token or an id again, which `allows` omits. */
export function causesUndeclaredDuplicates(model: string, allows: readonly AnomalyKind[]): boolean {
  const redelivers = ['queue', 'lease-lock', 'unique-ids'].includes(model);
  return redelivers && allows.includes('lost-write') && !allows.includes('duplicate');
}
