import { plural } from '../lib/text.ts';
import { assertNever } from '../lib/assert.ts';
import type {
  KnownViolationResult,
  KnownViolationsReport,
  KnownViolationEntry,
} from '../results/expectations.ts';
import type { NonLinearizableKeyReport } from '../results/verdict.ts';
import type { RunResults } from './record.ts';

/** Returns the entry that excuses a failed key, if all of the key's violations are known. */
export function findMatchingExpectation(
  applied: KnownViolationsReport | null | undefined,
  failure: NonLinearizableKeyReport,
): KnownViolationEntry | undefined {
  if (applied?.excusedKeys?.includes(failure.key) === false) return undefined;
  return applied?.entries.find(({ expectation: { key, f, kinds }, outcome }) => {
    const isOfFunction = f === undefined || kinds !== undefined || f === failure.couldNotPlace.f;
    return outcome === 'seen' && (key === undefined || key === failure.key) && isOfFunction;
  })?.expectation;
}

/** Returns a warning if any entry lacks a list of anomaly kinds. */
export function warnOfEntriesWithoutKinds(
  entries: readonly KnownViolationEntry[],
  file: string,
): readonly string[] {
  const { length } = entries.filter(({ kinds, invariant }) => (kinds ?? invariant) === undefined);
  if (length === 0) return [];
  const subject = length === 1 ? `1 entry of ${file} has` : `${length} entries of ${file} have`;
  return [
    `warning: ${subject} no "kinds". Such an entry also excuses lost writes: ` +
      'only a value that was never written fails the run. Add for example "kinds": ["stale-read"], or the name of an "invariant"',
  ];
}

/** Returns the lines of `describeExpectations` plus the warning about missing kinds. */
export function formatKnownFailureLines({ outcome }: RunResults): readonly string[] {
  const applied = outcome?.expectations;
  if (!applied) return [];
  const entries = applied.entries.map(({ expectation }) => expectation);
  return [...describeExpectations(applied), ...warnOfEntriesWithoutKinds(entries, applied.file)];
}

/** Formats an entry as `linearizable of raft/register: the reason`. */
export function describeKnownFailure({
  check,
  target,
  workload,
  ...rest
}: KnownViolationEntry): string {
  const only = [
    rest.kinds?.join(', '),
    rest.faults && `with the fault ${rest.faults.join(' or ')}`,
    rest.key === undefined ? undefined : `key ${rest.key}`,
    rest.invariant === undefined ? undefined : `invariant "${rest.invariant}"`,
    rest.f === undefined ? undefined : `f ${rest.f}`,
  ].filter((part) => part !== undefined);
  const scope = only.length === 0 ? '' : ` (${only.join(', ')})`;
  return `${check} of ${target}/${workload}${scope}: ${rest.reason}`;
}

/** Returns one line per applicable entry, in file order, and one line that counts the others. */
export function describeExpectations(applied: KnownViolationsReport): readonly string[] {
  const { entries, others, file } = applied;
  const lines = entries.map((entry) => describeExpectationOutcome(entry, file));
  if (others > 0) {
    lines.push(`${others} more entries in ${file} apply to other targets or workloads`);
  }
  return lines;
}

export function describeExpectationOutcome(entry: KnownViolationResult, file: string): string {
  const { expectation, outcome, isExpired, keys } = entry;
  const what = describeKnownFailure(expectation);
  const { expires } = expectation;
  const keyCount = plural(keys, 'key');
  if (entry.isExceeded === true)
    return `some violations lie outside the windows of this entry: ${what}`;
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
      return `expected violation was not seen, but some keys are undecided: ${what}`;
    default:
      return assertNever(outcome);
  }
}
