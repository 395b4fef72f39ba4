import type { ValueNode } from '@humanwhocodes/momoa';
import type { Classification } from '../../analysis/anomalies/classify.ts';
import { covers } from '../../analysis/anomalies/excuses.ts';
import type { Violation } from '../../analysis/anomalies/violation.ts';
import { ANOMALY_KINDS } from '../../contracts/anomaly.ts';
import { onOneLine } from '../../lib/one-line.ts';
import { warnOfMissingKinds } from '../../report/known-failures.ts';
import type {
  AppliedExpectation,
  AppliedExpectations,
  Expectation,
} from '../../results/expectations.ts';
import { readTextFile } from '../../results/text-file.ts';
import { findFaultProblem } from './documented-anomalies.ts';
import { usageError } from '../../lib/failure-message.ts';
import { Misplaced, parseDocument } from '../../results/json-document.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';

/** What `--expect` named. */
export interface ExpectationFile {
  readonly file: string;
  readonly entries: readonly Expectation[];
}

const FIELDS: ReadonlySet<string> = new Set([
  'target',
  'workload',
  'check',
  'kinds',
  'faults',
  'key',
  'f',
  'reason',
  'expires',
]);
const REQUIRED = ['target', 'workload', 'check', 'reason', 'expires'] as const;
const CHECK = 'linearizable' as const;
const EXAMPLE =
  '[{"target":"raft","workload":"register","check":"linearizable","kinds":["stale-read"],"reason":"…","expires":"2026-12-31"}]';

/** A command that does many runs reads the file for each of them, and warns once. */
const warned = new Set<string>();

/**
 * Reads a file of known failures: a JSON array of entries.
 *
 * @throws UserError (`usage`): GONG-E182 it cannot be read, GONG-E183 it is not such a file, with the
 *   line and column
 */
export async function readExpectations(file: string): Promise<ExpectationFile> {
  let text: string;
  try {
    text = readTextFile(file);
  } catch (cause) {
    throw usageError({
      code: 'GONG-E182',
      what: `--expect ${file} cannot be read`,
      why: cause instanceof Error ? cause.message : String(cause),
      fix: 'name a file of known failures, or leave --expect out',
    });
  }
  try {
    return { file, entries: readEntries(text) };
  } catch (error) {
    if (!(error instanceof Misplaced)) throw error;
    const { line, column } = error.position;
    throw usageError({
      code: 'GONG-E183',
      what: `${file}:${line}:${column}: no file of known failures`,
      why: error.message,
      fix: `for example ${EXAMPLE}`,
    });
  }
}

/**
 * What `--expect` names; undefined without it.
 *
 * @throws UserError (`usage`): as `readExpectations`; GONG-E185 with `--stop-on-violation`
 */
export async function expectationsOf(flags: {
  readonly expect?: string;
  readonly stopOnViolation?: boolean;
}): Promise<ExpectationFile | undefined> {
  if (flags.expect === undefined) return undefined;
  if (flags.stopOnViolation === true) {
    throw usageError({
      code: 'GONG-E185',
      what: '--expect does not go with --stop-on-violation',
      why: 'a run that stops at a known violation asks no gates, and would pass having proved nothing',
      fix: 'leave one of them out',
    });
  }
  const expected = await readExpectations(flags.expect);
  if (!warned.has(expected.file)) {
    warned.add(expected.file);
    for (const line of warnOfMissingKinds(expected.entries, expected.file)) {
      process.stderr.write(`${onOneLine(line)}\n`);
    }
  }
  return expected;
}

function readEntries(text: string): readonly Expectation[] {
  const { body } = parseDocument(text, 'json');
  if (body.type !== 'Array') throw new Misplaced(body.loc.start, 'it is no array of entries');
  return body.elements.map(({ value }, i) => readEntry(value, `[${i}]`));
}

function readEntry(entry: ValueNode, place: string): Expectation {
  if (entry.type !== 'Object') throw new Misplaced(entry.loc.start, `${place} is no object`);
  const fields = new Map<string, string | readonly string[]>();
  for (const { name, value } of entry.members) {
    const field = name.type === 'String' ? name.value : name.name;
    const at = `${place}.${field}`;
    if (!FIELDS.has(field)) {
      const why = `${at} is not known: an entry has ${[...FIELDS].join(', ')}`;
      throw new Misplaced(name.loc.start, why);
    }
    if (fields.has(field)) throw new Misplaced(name.loc.start, `${at} stands there twice`);
    if (field === 'kinds' || field === 'faults') {
      fields.set(
        field,
        readNames(value, at, field === 'kinds' ? findKindProblem : findFaultProblem),
      );
      continue;
    }
    const wrong = wrongValue(field, value);
    if (wrong !== undefined) throw new Misplaced(value.loc.start, `${at} ${wrong}`);
    if (value.type === 'String') fields.set(field, value.value);
  }
  for (const name of REQUIRED) {
    if (!fields.has(name)) throw new Misplaced(entry.loc.start, `${place} has no "${name}"`);
  }
  const required = Object.fromEntries(fields) as Record<(typeof REQUIRED)[number], string>;
  return { ...required, check: CHECK };
}

function readNames(
  list: ValueNode,
  place: string,
  findProblem: (name: string) => string | undefined,
): readonly string[] {
  if (list.type !== 'Array' || list.elements.length === 0) {
    throw new Misplaced(list.loc.start, `${place} must be an array of at least one string`);
  }
  return list.elements.map(({ value }, i) => {
    if (value.type !== 'String')
      throw new Misplaced(value.loc.start, `${place}[${i}] is no string`);
    const problem = findProblem(value.value);
    if (problem === undefined) return value.value;
    const shown = JSON.stringify(value.value.slice(0, 60));
    throw new Misplaced(value.loc.start, `${place}[${i}] is ${shown}, but ${problem}`);
  });
}

function findKindProblem(name: string): string | undefined {
  if (ANOMALY_KINDS.some((kind) => kind === name)) return undefined;
  return `the kinds of anomaly are ${ANOMALY_KINDS.join(', ')}`;
}

/** Undefined when the field may have this value. */
function wrongValue(field: string, node: ValueNode): string | undefined {
  if (node.type !== 'String' || node.value === '') return 'is no text';
  const shown = JSON.stringify(node.value.slice(0, 60));
  if (field === 'check' && node.value !== CHECK) {
    return `is ${shown}: only "${CHECK}" can be a known failure, gates and thresholds cannot, nor can crashes`;
  }
  return field === 'expires' && !isDay(node.value)
    ? `is ${shown}, which is no day such as 2026-12-31`
    : undefined;
}

function isDay(text: string): boolean {
  if (!/^\d{4}-\d{2}-\d{2}$/.test(text)) return false;
  const date = new Date(`${text}T00:00:00Z`);
  return !Number.isNaN(date.getTime()) && date.toISOString().startsWith(text);
}

/**
 * Applies the entries to the violations of a run. The run is excused if an entry that has not expired
 * covers each of them.
 *
 * @param run.today - the day (UTC) by which entries expire: `2026-12-31`
 * @param verdict - undefined when there is none: then nothing was seen, and nothing can be said to be gone
 */
export function applyExpectations(
  { file, entries }: ExpectationFile,
  run: { readonly target: string; readonly workload: string; readonly today: string },
  verdict: JudgeVerdict | undefined,
  { violations, faults }: Classification,
): AppliedExpectations {
  const { target, workload, today } = run;
  const isCovered = (entry: Expectation, violation: Violation): boolean =>
    covers(entry, violation, { verdict, faults });
  const isWhole = verdict !== undefined && verdict.keys.unknown === 0;
  const own = entries.filter((each) => each.target === target && each.workload === workload);
  const applied = own.map((expectation): AppliedExpectation => {
    const covered = violations.filter((violation) => isCovered(expectation, violation));
    const keys = new Set(covered.map(({ key }) => key)).size;
    const isExpired = today > expectation.expires;
    const seen = isExpired ? 'expired' : 'seen';
    return {
      expectation,
      outcome: keys > 0 ? seen : isWhole ? 'not-seen' : 'undecided',
      isExpired,
      keys,
    };
  });
  const valid = own.filter(({ expires }) => today <= expires);
  const unknown = violations.filter((each) => !valid.some((entry) => isCovered(entry, each)));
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

/** The day of an instant, UTC: `2026-12-31`. */
export function dayOf(date: Date): string {
  return date.toISOString().slice(0, 10);
}
