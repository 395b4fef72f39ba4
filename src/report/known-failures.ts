import { assertNever } from '../lib/assert.ts';
import type {
  AppliedExpectation,
  AppliedExpectations,
  Expectation,
} from '../results/expectations.ts';
import type { ReportedFailure } from '../results/verdict.ts';

/** An entry that excuses the failed key; undefined unless all violations of the key are known. */
export function excuseOf(
  applied: AppliedExpectations | null | undefined,
  failure: ReportedFailure,
): Expectation | undefined {
  if (applied?.excusedKeys?.includes(failure.key) === false) return undefined;
  return applied?.entries.find(({ expectation: { key, f, kinds }, outcome }) => {
    const isOfFunction = f === undefined || kinds !== undefined || f === failure.couldNotPlace.f;
    return outcome === 'seen' && (key === undefined || key === failure.key) && isOfFunction;
  })?.expectation;
}

/** One warning if any entry names no kinds of anomaly. */
export function warnOfMissingKinds(
  entries: readonly Expectation[],
  file: string,
): readonly string[] {
  const { length } = entries.filter(({ kinds }) => kinds === undefined);
  if (length === 0) return [];
  const subject = length === 1 ? `1 entry of ${file} has` : `${length} entries of ${file} have`;
  return [
    `warning: ${subject} no "kinds". Such an entry also excuses lost writes: ` +
      'only a value that was never written fails the run. Add for example "kinds": ["stale-read"]',
  ];
}

/** The lines of `describeExpectations` and the warning, for the reports of a run. */
export function reportExpectations(applied: AppliedExpectations): readonly string[] {
  const entries = applied.entries.map(({ expectation }) => expectation);
  return [...describeExpectations(applied), ...warnOfMissingKinds(entries, applied.file)];
}

/** `linearizable of raft/register: the reason`. */
export function describeExpectation({ check, target, workload, ...rest }: Expectation): string {
  const only = [
    rest.kinds?.join(', '),
    rest.faults && `with the fault ${rest.faults.join(' or ')}`,
    rest.key === undefined ? undefined : `key ${rest.key}`,
    rest.f === undefined ? undefined : `f ${rest.f}`,
  ].filter((part) => part !== undefined);
  const scope = only.length === 0 ? '' : ` (${only.join(', ')})`;
  return `${check} of ${target}/${workload}${scope}: ${rest.reason}`;
}

/** One sentence for each entry, in the order of the file, and one for those of other runs. */
export function describeExpectations(applied: AppliedExpectations): readonly string[] {
  const { entries, others, file } = applied;
  const lines = entries.map((entry) => describeApplied(entry, file));
  if (others > 0) {
    lines.push(`${others} more in ${file} for other targets or workloads, not looked at`);
  }
  return lines;
}

export function describeApplied(entry: AppliedExpectation, file: string): string {
  const { expectation, outcome, isExpired, keys } = entry;
  const what = describeExpectation(expectation);
  const { expires } = expectation;
  const keyCount = `${keys} ${keys === 1 ? 'key' : 'keys'}`;
  switch (outcome) {
    case 'seen':
      return `known until ${expires}: ${what} (${keyCount})`;
    case 'expired':
      return `expired on ${expires} and no longer excused: ${what} (${keyCount})`;
    case 'not-seen':
      return (
        `expected violation was not seen: ${what}${isExpired ? ` (expired on ${expires})` : ''}; ` +
        `remove it from ${file}`
      );
    case 'undecided':
      return `not seen, but not everything was decided: ${what}`;
    default:
      return assertNever(outcome);
  }
}
