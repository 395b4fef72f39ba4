/** The words for violations that an excuse covers. They are "excused" only if it was applied. */
import type { Diagnosis } from '../../results/diagnosis.ts';
import { readExcuseDecision } from '../../results/excuses.ts';
import type { RunResults } from '../record.ts';

type Run = Pick<RunResults, 'outcome'>;

/** Names the covered violations of a run, or those of the given kinds. */
export function nameCoveredViolations({ outcome }: Run, counts?: Diagnosis['counts']): string {
  if (readExcuseDecision(outcome).isApplied) return 'excused';
  const sources = (outcome?.anomalies ?? [])
    .filter(({ kind }) => counts?.some((one) => one.kind === kind) ?? true)
    .map(({ excusedBy }) => excusedBy);
  if (!sources.includes('expectation')) return 'documented';
  return sources.includes('promise') ? 'known or documented' : 'known';
}

/** Returns the advice to pass `--allow-documented`, if that would change the exit code. */
export function suggestAllowDocumented({
  outcome,
  findings,
}: Pick<RunResults, 'outcome' | 'findings'>): readonly string[] {
  const { coveredBy, isApplied } = readExcuseDecision(outcome);
  const hasOtherViolation = findings.some(({ severity }) => severity === 'violation');
  return coveredBy === 'promise' && !isApplied && !hasOtherViolation
    ? ['pass --allow-documented to accept the documented violations']
    : [];
}
