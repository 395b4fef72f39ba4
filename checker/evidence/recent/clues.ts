import type { Json, Operation } from '../../history/history.ts';
import { REJECTED } from '../../models/model.ts';
import type { Clue } from '../../verdict.ts';
import { areOverlapping, type RecentHistory, type RecentStep } from './recent-history.ts';
import { findLegalForms } from './reorder.ts';

const OVERLAPPING_OPS_MAX = 3;
/** The work for all changes that may be lost, and for each step after one of them. */
const LOSS_WORK = { total: 3_000, perStep: 24 };

/** A clue, with the index of the first step of the order that it concerns. */
export interface LocatedClue {
  readonly clue: Clue;
  readonly from: number;
}

/** Looks for the trace of a race. A clue that involves the impossible result itself is the strongest. */
export function findClue(
  recent: RecentHistory,
  describe: (state: Json) => string,
): LocatedClue | undefined {
  const ignored = recent.steps.filter(({ operation, recorded }) => operation !== recorded);
  const rejected = [
    ...ignored.map(({ recorded }) => recorded),
    ...recent.unplaced.filter(
      (one) => !recent.isRead(one) && recent.step(recent.state, one) === REJECTED,
    ),
  ];
  return (
    findConflict(recent, [recent.culprit], describe) ??
    findLostChange(recent, true) ??
    findConflict(recent, rejected, describe) ??
    findLostChange(recent, false)
  );
}

/** Finds the last change of the order that excludes one of the rejected operations, and is excluded by it. */
function findConflict(
  recent: RecentHistory,
  all: readonly Operation[],
  describe: (state: Json) => string,
): LocatedClue | undefined {
  const rejected = all.filter(({ outcome }) => outcome === 'ok');
  for (const [from, step] of [...recent.steps.entries()].reverse()) {
    const { operation: change, before, after } = step;
    if (!step.isChange || change.outcome !== 'ok' || change.id < 0) continue;
    const rival = rejected.find((one) => {
      if (!areOverlapping(one, change) || recent.step(after, one) !== REJECTED) return false;
      const instead = recent.change(before, one);
      return instead !== undefined && recent.step(instead, change) === REJECTED;
    });
    if (rival === undefined) continue;
    const operations =
      rival.id < change.id ? ([rival, change] as const) : ([change, rival] as const);
    return { clue: { type: 'conflict', operations, state: describe(before) }, from };
  }
  return undefined;
}

/**
 * Finds a change without whose effect the history is legal, preferably one that overlaps another.
 *
 * @param hasReads - false to also find a change that reads had observed before it was overwritten
 */
function findLostChange(recent: RecentHistory, hasReads: boolean): LocatedClue | undefined {
  const { steps, culprit } = recent;
  const workEnd = recent.work + LOSS_WORK.total;
  const pending = recent.unplaced.filter((one) => recent.change(recent.state, one) !== undefined);
  const suspects = steps
    .slice(recent.findLastOverwritten() + 1)
    .filter(({ isChange, recorded }) => isChange && recorded.id >= 0)
    .filter(({ recorded }) => recorded.return < culprit.return)
    .map((step) => ({ step, rivals: listOverlappingChanges(steps, step, pending) }))
    .toReversed()
    .toSorted((a, b) => Number(b.rivals.length > 0) - Number(a.rivals.length > 0));
  for (const { step, rivals } of suspects) {
    if (recent.isSpent(workEnd)) break;
    const { operation } = step;
    const from = steps.findIndex((one) => one === step || areOverlapping(one.recorded, operation));
    const workMax = LOSS_WORK.perStep * (steps.length - from + 1);
    const search = {
      from,
      workMax,
      lost: operation,
      hasReads,
      listForms: () => [culprit],
      formsMax: 1,
    };
    if (findLegalForms(recent, search).forms.length === 0) continue;
    const overlapping = selectOverlapping(recent, operation, rivals);
    return {
      clue: { type: 'lost', operation, overlapping },
      from: steps.findIndex(
        (one) => one === step || (one.isChange && overlapping.includes(one.recorded)),
      ),
    };
  }
  return undefined;
}

/** A slow read that overlapped the lost change and got the same result may have filled a cache. */
function selectOverlapping(
  recent: RecentHistory,
  lost: Operation,
  rivals: readonly Operation[],
): readonly Operation[] {
  const { steps, unplaced, culprit } = recent;
  const all = [...steps.map(({ recorded }) => recorded), ...unplaced, culprit].filter((one) =>
    areOverlapping(one, lost),
  );
  const key = recent.model.effectKey(culprit);
  const alike = all
    .filter((one) => one !== culprit && recent.isRead(one) && recent.model.effectKey(one) === key)
    .toSorted((a, b) => b.return - b.invoke - (a.return - a.invoke));
  const chosen = [...new Set([...rivals.slice(0, 1), ...alike, ...rivals])];
  return (chosen.length > 0 ? chosen : all)
    .slice(0, OVERLAPPING_OPS_MAX)
    .toSorted((a, b) => a.id - b.id);
}

/** The changes that are nearest in the order come first. */
function listOverlappingChanges(
  steps: readonly RecentStep[],
  step: RecentStep,
  pending: readonly Operation[],
): readonly Operation[] {
  const distanceOf = (other: RecentStep): number =>
    Math.abs(steps.indexOf(other) - steps.indexOf(step));
  const isRival = (one: Operation): boolean => one.id >= 0 && areOverlapping(one, step.recorded);
  const placed = steps
    .filter(({ isChange, recorded }) => isChange && isRival(recorded))
    .toSorted((a, b) => distanceOf(a) - distanceOf(b));
  return [...placed.map(({ recorded }) => recorded), ...pending.filter(isRival)];
}
