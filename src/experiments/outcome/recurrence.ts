import { ANOMALY_KINDS, type AnomalyKind } from '../../contracts/anomaly.ts';
import { CRASH_FINDING, type NamedFailure } from './failure-name.ts';
import { doCausesContradict, inferCause } from './finding-cause.ts';
import type { FailureKind, FindingIdentity } from '../../results/finding.ts';

/** The possible causes of each symptom. One defect can appear as either in different runs. */
export const CAUSES_BY_SYMPTOM: Partial<Record<FailureKind, readonly AnomalyKind[]>> = {
  'lost-update': ['lost-write'],
  'stale-or-lost': ['lost-write', 'lost-update', 'stale-read'],
};

/** Whether a repeat showed its finding again, only a finding of another kind, or neither. */
export type Recurrence = 'recurred' | 'other-finding' | 'absent';

/**
 * Failures are the same finding in any workload, unless their causes contradict each other. Crashes
 * must have the same fatal line.
 */
export function isSameFinding(one: FindingIdentity, other: FindingIdentity): boolean {
  if (one.kind === undefined || other.kind === undefined) return one.finding === other.finding;
  const readCause = ({ finding }: FindingIdentity): string =>
    finding.slice(finding.indexOf(CRASH_FINDING));
  if (one.kind === 'crash' && other.kind === 'crash') return readCause(one) === readCause(other);
  return !doCausesContradict(one.cause ?? inferCause(one), other.cause ?? inferCause(other));
}

/** Returns the kind that the repeats of a failed run must show. */
export function kindToReproduce(failures: readonly NamedFailure[]): FailureKind | undefined {
  return listDistinctFailures(failures)[0]?.kind;
}

/**
 * Decides whether a repeat shows the wanted kind of finding. `other` is a finding of another kind,
 * which the caller must report. A run can have both.
 */
export function judgeRepeat(
  wanted: FailureKind | undefined,
  failures: readonly NamedFailure[],
): { readonly recurrence: Recurrence; readonly other: NamedFailure | undefined } {
  const shown = listDistinctFailures(failures);
  const isWanted = ({ kind }: NamedFailure): boolean =>
    wanted !== undefined && (mayStandFor(kind, wanted) || mayStandFor(wanted, kind));
  // As in a search, the lesser violations of a run are not findings of their own.
  const other = shown.find((one, i) => (i === 0 || one.kind === 'crash') && !isWanted(one));
  if (shown.some(isWanted)) return { recurrence: 'recurred', other };
  return { recurrence: other === undefined ? 'absent' : 'other-finding', other };
}

function mayStandFor(kind: FailureKind, definite: FailureKind): boolean {
  // A violation is unclassified only if stale reads do not explain it.
  const unclassified = ANOMALY_KINDS.filter((one) => one !== 'stale-read');
  const causes = kind === 'other' ? unclassified : (CAUSES_BY_SYMPTOM[kind] ?? []);
  return [kind, ...causes].includes(definite);
}

/** Otherwise a stale read and a lost write would match through the symptom that both cause. */
export function listDistinctFailures(failures: readonly NamedFailure[]): readonly NamedFailure[] {
  const isShown = (cause: AnomalyKind): boolean => failures.some(({ kind }) => kind === cause);
  return failures.filter(({ kind }) => CAUSES_BY_SYMPTOM[kind]?.some(isShown) !== true);
}
