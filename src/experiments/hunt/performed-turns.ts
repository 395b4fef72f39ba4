import { classifyRunExit } from '../outcome/run-class.ts';
import { QUICK_ROUND } from './quick-pass.ts';
import { scenarioKey } from './rounds.ts';
import { judgeScenarioRounds, selectEffectiveFaults } from './tested.ts';
import type { Trial, TrialResult } from './trial.ts';
import type { PerformedTurn, TurnKey } from './turns.ts';

/** Returns the turns of the scenarios and of the kinds of fault. */
export function listPlannedTurns(
  { rounds = [], faults }: Pick<Trial, 'rounds' | 'faults'>,
  cluster: { readonly isSingleNode: boolean },
): readonly TurnKey[] {
  const kinds = new Set(faults.map(({ kind }) => kind));
  return [
    ...rounds.flatMap((name) =>
      name === undefined || name === QUICK_ROUND ? [] : [scenarioKey(name, cluster)],
    ),
    ...Array.from(kinds, (kind): TurnKey => ['faults', kind]),
  ];
}

/**
 * Returns the turns of the scenarios and the kinds of fault that a trial has started. The first of
 * each always counts, so that a hunt moves on from a trial that cannot start.
 */
export function listPerformedTurns(
  trial: Trial,
  { record, exit }: TrialResult,
  cluster: { readonly isSingleNode: boolean },
): readonly PerformedTurn[] {
  // A trial may fail before its first fault, so a failure alone tests nothing.
  const hasResult = ['passed', 'failed'].includes(classifyRunExit(exit));
  // An operation that has declined its turn has a reason.
  const started = (record?.faults ?? []).filter(
    (one) => (one.outcome !== 'skipped' || one.reason !== undefined) && !one.isAudit,
  );
  const effective = selectEffectiveFaults(started, record);
  const kinds = new Set([...trial.faults.slice(0, 1), ...started].map(({ kind }) => kind));
  return [
    ...judgeScenarioRounds(trial, record).map(({ name, hasReachedGoal }) => ({
      key: scenarioKey(name, cluster),
      isTested: hasResult && hasReachedGoal,
    })),
    ...Array.from(kinds, (kind): PerformedTurn => ({
      key: ['faults', kind],
      isTested: hasResult && effective.some((one) => one.kind === kind),
    })),
  ];
}
