import { MODELS } from '../../../checker/index.ts';
import { needsEvent } from '../../contracts/allowance.ts';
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

/** Whether operations that were lost at any time, repeated, or applied despite a failure may cause the violation. */
export function mayFollowFromFlawedWrites(
  violation: ViolationGroup,
  excuse: Excuse,
  model: string,
  run: Pick<RunEvidence, 'allowance' | 'faults'>,
): boolean {
  const { kind, invariant } = violation;
  const { lost, repeated, appliedDespiteFailure } = run.allowance;
  // SAFETY: an invariant such as "exactly once" ignores operations of unknown outcome. If any operation
  // may be lost, it would miss every other flaw too, so the excuse must name the invariant.
  if (invariant !== undefined)
    return (
      repeated.includes(excuse) ||
      appliedDespiteFailure.includes(excuse) ||
      (lost.includes(excuse) && excuse.invariant === invariant)
    );
  if (model === 'echo') return false;
  const isCounter = model.endsWith('counter');
  if (kind === 'value-never-written') return isCounter && repeated.includes(excuse);
  // The classification of a collection removes the elements that it has explained, and checks the rest
  // with the strict model. Only a failed dequeue has an effect that no element shows.
  const structure = MODELS.get(model)?.structure;
  if (structure === 'set' || structure === 'list') return false;
  // A further effect only skips an id, and the search would try every subset of them.
  if (model === 'unique-ids' && !lost.includes(excuse)) return false;
  if (appliedDespiteFailure.includes(excuse) && kind !== 'duplicate') return true;
  if (structure === 'queue') return false;
  if (repeated.includes(excuse)) return true;
  if (!lost.includes(excuse) || needsEvent(excuse)) return false;
  // After a loss, a counter reaches the same sum again, which looks like the return of a write.
  if (isCounter && kind === 'stale-read') return true;
  // A lost grant or id shows only in the next one.
  if (model === 'unique-ids' || model.startsWith('lease-'))
    return violation.isUnrelatedToLoss !== true;
  return mayFollowFromLoss(violation, excuse, model, run);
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
