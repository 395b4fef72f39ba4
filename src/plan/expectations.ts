import type { MemberNode, ValueNode } from '@humanwhocodes/momoa';
import type { RunViolationsAndFaults } from '../analysis/anomalies/classify.ts';
import { coversByKind, findExcuse, mayCover, toExcuse } from '../analysis/anomalies/excuses.ts';
import { ANOMALY_KINDS } from '../contracts/anomaly.ts';
import type { Target } from '../contracts/target.ts';
import { escapeToOneLine } from '../lib/one-line.ts';
import { warnOfEntriesWithoutKinds } from '../report/known-failures.ts';
import {
  coversWorkload,
  type KnownViolationResult,
  type KnownViolationsReport,
  type KnownViolationEntry,
} from '../results/expectations.ts';
import { readTextFile } from '../results/text-file.ts';
import { findFaultOrEffectProblem } from './documented-anomalies.ts';
import { usageError } from '../lib/failure-message.ts';
import { FileErrorWithPosition, parseJsonWithPositions } from '../results/json-document.ts';
import type { JudgeVerdict } from '../results/verdict.ts';
import { errorMessage } from '../lib/text.ts';
import { findWindowProblem } from '../contracts/anomaly.ts';
import type { ViolationGroup } from '../analysis/anomalies/violation.ts';

export interface KnownViolationsFile {
  readonly file: string;
  readonly entries: readonly KnownViolationEntry[];
}

type NamedTarget = Pick<Target, 'name' | 'faults'>;

const ALLOWED_ENTRY_FIELDS: ReadonlySet<string> = new Set([
  'target',
  'workload',
  'check',
  'kinds',
  'faults',
  'windowNs',
  'key',
  'invariant',
  'f',
  'reason',
  'expires',
]);
const REQUIRED_ENTRY_FIELDS = ['target', 'workload', 'check', 'reason', 'expires'] as const;
const EXCUSABLE_CHECK_NAME = 'linearizable' as const;
const EXAMPLE_FILE_JSON =
  '[{"target":"raft","workload":"register","check":"linearizable","kinds":["stale-read"],"reason":"…","expires":"2026-12-31"}]';

/** Files that were already warned about. A series of runs reads the same file for every run. */
const warned = new Set<string>();

/**
 * Reads a JSON array of known violations.
 *
 * @param target - the entries for this target may name only faults that exist for it
 * @throws UserError (`usage`): GONG-E182 if the file is unreadable, GONG-E183 if it is invalid
 */
export async function readKnownViolationsFile(
  file: string,
  target?: NamedTarget,
): Promise<KnownViolationsFile> {
  let text: string;
  try {
    text = readTextFile(file);
  } catch (cause) {
    throw usageError({
      code: 'GONG-E182',
      what: `cannot read --expect ${file}`,
      why: errorMessage(cause),
      fix: 'pass a JSON file of known violations, or remove --expect',
    });
  }
  try {
    return { file, entries: readEntries(text, target) };
  } catch (error) {
    if (!(error instanceof FileErrorWithPosition)) throw error;
    const { line, column } = error.position;
    throw usageError({
      code: 'GONG-E183',
      what: `${file}:${line}:${column}: invalid file of known violations`,
      why: error.message,
      fix: `for example ${EXAMPLE_FILE_JSON}`,
    });
  }
}

/**
 * Loads the `--expect` file, if the option is present.
 *
 * @throws UserError (`usage`): as `readKnownViolationsFile`; GONG-E185 with `--stop-on-violation`
 */
export async function loadExpectFlagFile(
  flags: {
    readonly expect?: string;
    readonly stopOnViolation?: boolean;
  },
  warn?: (text: string) => void,
): Promise<KnownViolationsFile | undefined> {
  if (flags.expect === undefined) return undefined;
  if (flags.stopOnViolation === true) {
    throw usageError({
      code: 'GONG-E185',
      what: '--expect cannot be used with --stop-on-violation',
      why:
        'a run that stops at a known violation skips the sanity checks, so it would pass ' +
        'without testing anything',
      fix: 'remove --expect or --stop-on-violation; with --defect, pass --no-stop-on-violation',
    });
  }
  const expected = await readKnownViolationsFile(flags.expect);
  if (!warned.has(expected.file)) {
    warned.add(expected.file);
    for (const line of warnOfEntriesWithoutKinds(expected.entries, expected.file)) {
      warn?.(`${escapeToOneLine(line)}\n`);
    }
  }
  return expected;
}

function readEntries(
  text: string,
  target: NamedTarget | undefined,
): readonly KnownViolationEntry[] {
  const { body } = parseJsonWithPositions(text, 'json');
  if (body.type !== 'Array')
    throw new FileErrorWithPosition(body.loc.start, 'expected an array of entries');
  return body.elements.map(({ value }, i) => parseKnownViolation(value, `[${i}]`, target));
}

function parseKnownViolation(
  entry: ValueNode,
  location: string,
  target: NamedTarget | undefined,
): KnownViolationEntry {
  if (entry.type !== 'Object')
    throw new FileErrorWithPosition(entry.loc.start, `${location} must be an object`);
  const fields = new Map<string, string | number | readonly string[]>();
  const isOfTarget = entry.members.some(
    ({ name, value }) =>
      nameOf(name) === 'target' && value.type === 'String' && value.value === target?.name,
  );
  const findFaultProblem = (name: string): string | undefined =>
    findFaultOrEffectProblem(name, isOfTarget ? target : undefined);
  for (const { name, value } of entry.members) {
    const field = nameOf(name);
    const at = `${location}.${field}`;
    if (!ALLOWED_ENTRY_FIELDS.has(field)) {
      const why = `${at} is an unknown field; the fields are ${[...ALLOWED_ENTRY_FIELDS].join(', ')}`;
      throw new FileErrorWithPosition(name.loc.start, why);
    }
    if (fields.has(field)) throw new FileErrorWithPosition(name.loc.start, `${at} appears twice`);
    if (field === 'kinds' || field === 'faults') {
      const findProblem = field === 'kinds' ? findAnomalyKindProblem : findFaultProblem;
      fields.set(field, readValidatedNames(value, at, findProblem));
      continue;
    }
    const wrong = findFieldValueProblem(field, value);
    if (wrong !== undefined) throw new FileErrorWithPosition(value.loc.start, `${at} ${wrong}`);
    if (value.type === 'String' || value.type === 'Number') fields.set(field, value.value);
  }
  for (const name of REQUIRED_ENTRY_FIELDS) {
    if (!fields.has(name))
      throw new FileErrorWithPosition(entry.loc.start, `${location} has no "${name}"`);
  }
  const required = Object.fromEntries(fields) as Record<
    (typeof REQUIRED_ENTRY_FIELDS)[number],
    string
  >;
  const known = { ...required, check: EXCUSABLE_CHECK_NAME };
  const problem = findWindowProblem(toExcuse(known));
  if (problem !== undefined)
    throw new FileErrorWithPosition(entry.loc.start, `${location}.${problem}`);
  return known;
}

function nameOf(name: MemberNode['name']): string {
  return name.type === 'String' ? name.value : name.name;
}

function readValidatedNames(
  list: ValueNode,
  location: string,
  findProblem: (name: string) => string | undefined,
): readonly string[] {
  if (list.type !== 'Array' || list.elements.length === 0) {
    throw new FileErrorWithPosition(
      list.loc.start,
      `${location} must be an array of at least one string`,
    );
  }
  return list.elements.map(({ value }, i) => {
    if (value.type !== 'String')
      throw new FileErrorWithPosition(value.loc.start, `${location}[${i}] must be a string`);
    const problem = findProblem(value.value);
    if (problem === undefined) return value.value;
    const shown = JSON.stringify(value.value.slice(0, 60));
    throw new FileErrorWithPosition(
      value.loc.start,
      `${location}[${i}] is ${shown}, but ${problem}`,
    );
  });
}

function findAnomalyKindProblem(name: string): string | undefined {
  if (ANOMALY_KINDS.some((kind) => kind === name)) return undefined;
  return `the anomaly kinds are ${ANOMALY_KINDS.join(', ')}`;
}

/** Returns why the field cannot have this value, or undefined if the value is valid. */
function findFieldValueProblem(field: string, node: ValueNode): string | undefined {
  if (field === 'windowNs')
    return node.type === 'Number' ? undefined : 'must be a number of nanoseconds';
  if (node.type !== 'String' || node.value === '') return 'must be a non-empty string';
  const shown = JSON.stringify(node.value.slice(0, 60));
  if (field === 'check' && node.value !== EXCUSABLE_CHECK_NAME) {
    return `is ${shown}, but only "${EXCUSABLE_CHECK_NAME}" is allowed: gates, thresholds and crashes cannot be excused`;
  }
  return field === 'expires' && !isValidDate(node.value)
    ? `is ${shown}, which is not a date such as 2026-12-31`
    : undefined;
}

function isValidDate(text: string): boolean {
  if (!/^\d{4}-\d{2}-\d{2}$/.test(text)) return false;
  const date = new Date(`${text}T00:00:00Z`);
  return !Number.isNaN(date.getTime()) && date.toISOString().startsWith(text);
}

/**
 * Applies the entries to the violations of a run. The run is excused if every violation is covered
 * by an entry that has not expired.
 *
 * @param run.today - the UTC date to compare expiry dates with, such as `2026-12-31`
 * @param verdict - if undefined, no entry is reported as seen or as no longer seen
 */
export function excuseKnownViolations(
  { file, entries }: KnownViolationsFile,
  run: { readonly target: string; readonly workload: string; readonly today: string },
  verdict: JudgeVerdict | undefined,
  { violations, faults }: RunViolationsAndFaults,
): KnownViolationsReport {
  const { target, workload, today } = run;
  const context = { verdict, faults };
  const isComplete = verdict !== undefined && verdict.keys.unknown === 0;
  const own = entries.filter((each) => each.target === target && coversWorkload(each, workload));
  const current = own.filter(({ expires }) => expires >= today).map(toExcuse);
  const applied = own.map((expectation): KnownViolationResult => {
    const [excuse, isExpired] = [toExcuse(expectation), today > expectation.expires];
    // No history is weakened for an expired entry.
    const covers = isExpired ? mayCover : coversByKind;
    const covered = violations.filter(
      (one) => isExplainedByEntry(one, expectation) || covers(excuse, one, context),
    );
    const isExceeded = violations.some(
      (one) =>
        !isExplainedByEntry(one) &&
        !covers(excuse, one, context) &&
        !current.some((other) => coversByKind(other, one, context)) &&
        mayCover(excuse, one, context),
    );
    const keys = new Set(covered.map(({ key }) => key)).size;
    const seen = isExpired ? 'expired' : 'seen';
    return {
      expectation,
      outcome: keys > 0 ? seen : isComplete ? 'not-seen' : 'undecided',
      isExpired,
      ...(isExceeded && { isExceeded }),
      keys,
    };
  });
  const ofEntries = { ...context, expectations: { entries: applied }, weaknesses: [] };
  const unknown = violations.filter(
    (one) => findExcuse(one, ofEntries).excusedBy !== 'expectation',
  );
  const unexcusedKeys = new Set(unknown.map(({ key }) => key));
  const isClassified = violations.length > 0;
  const failedKeys = isClassified ? (verdict?.failures.map(({ key }) => key) ?? []) : [];
  return {
    file,
    today,
    entries: applied,
    others: entries.length - own.length,
    excuses: isClassified && unknown.length === 0,
    excusedKeys: failedKeys.filter((key) => !unexcusedKeys.has(key)),
  };
}

/** Whether the weakened history has passed with entries alone, including this one. */
function isExplainedByEntry({ explainedBy }: ViolationGroup, entry?: KnownViolationEntry): boolean {
  if (explainedBy?.every((one) => toExcuse(one).source === 'expectation') !== true) return false;
  return entry === undefined || explainedBy.includes(entry);
}

/** Returns the UTC date, such as `2026-12-31`. */
export function formatUtcDate(date: Date): string {
  return date.toISOString().slice(0, 10);
}
