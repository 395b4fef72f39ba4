/** Finds the operations that explain a broken invariant. */
import type { InvariantViolation } from '../../../workloads/invariants.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { withErrorLocation } from '../../lib/modules/error-location.ts';
import { plural } from '../../lib/text.ts';
import type { DiagnosedOperation } from '../../results/diagnosis.ts';
import type { AnomalyOccurrence, EventualAnomaly } from '../../results/eventual.ts';
import type { PlacedOperation } from './read.ts';
import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../checker/index.ts';

const SHRINK_CALLS_MAX = 500;
/** The time for all keys that break one invariant. */
const SHRINK_MS_MAX = 2_000;
/** A prefix may fail only because it lacks a concurrent operation. This many longer ones must fail too. */
const CONFIRMING_PREFIXES = 32;
/** A fault shortly after the operations may have destroyed their effects. */
const LATE_WORK_MS = 1_000;
const SHOWN_OPERATIONS_MAX = 8;
const LISTED_OPERATIONS_MAX = 500;
/** The number of characters of a value in a summary, and in the list of all operations. */
const VALUE_LENGTH_MAX = { shown: 50, listed: 300, listedFinal: 4_000 };

export interface BrokenInvariant {
  readonly name: string;
  readonly key: string;
  readonly operations: readonly PlacedOperation[];
  readonly final: PlacedOperation | undefined;
  readonly violation: InvariantViolation;
  /** Runs the invariant again on some of the operations, and optionally on another final result. */
  readonly evaluate: (
    some: readonly PlacedOperation[],
    result?: Json,
  ) => InvariantViolation | undefined;
}

/** @param further - the violations of the same invariant on other keys */
export function explainBrokenInvariant(
  first: BrokenInvariant,
  further: readonly BrokenInvariant[],
  file: string,
): EventualAnomaly {
  const { name, operations, final } = first;
  const endMs = performance.now() + SHRINK_MS_MAX;
  const example = explainKey(first, file, endMs);
  return {
    name,
    title: `Invariant "${name}" is broken`,
    kind: 'other',
    ...example,
    count: 1 + further.length,
    typicalCause: null,
    history: [
      ...selectAround(operations, example.operations[0]?.line).map((one) =>
        describe(one, VALUE_LENGTH_MAX.listed, false),
      ),
      ...(final === undefined ? [] : [describe(final, VALUE_LENGTH_MAX.listedFinal, true)]),
    ],
    ...(further.length > 0 && { others: further.map((one) => explainKey(one, file, endMs)) }),
  };
}

function explainKey(broken: BrokenInvariant, file: string, endMs: number): AnomalyOccurrence {
  const { key, operations, final, violation, evaluate } = broken;
  const needed = findNeeded(
    operations,
    (some) => evaluate(some)?.message === violation.message,
    endMs,
  );
  const elements = needed.length === 0 ? findWrongElements(broken, endMs) : [];
  const sources = operations.filter((one) => elements.some((element) => mentions(one, element)));
  const isExplained = needed.length > 0 && needed.length <= SHOWN_OPERATIONS_MAX;
  const isUnknown = ({ operation }: PlacedOperation): boolean => operation.outcome === 'info';
  // The last needed operation has broken the invariant, so it is always shown.
  const candidates = [needed, sources].find(({ length }) => length > 0) ?? operations;
  const suspects =
    isExplained || sources.length > 0 || !operations.some(isUnknown)
      ? candidates
      : operations
          .filter((one) => isUnknown(one) && one !== needed.at(-1))
          .concat(needed.slice(-1));
  const shown = suspects.slice(-SHOWN_OPERATIONS_MAX).toSorted((a, b) => a.line - b.line);
  const finals = final === undefined ? [] : [final];
  const message =
    violation.error === undefined
      ? violation.message
      : withErrorLocation(violation.message, violation.error, file);
  const all = `${plural(operations.length, 'operation')} of key ${key}`;
  const verb = needed.length === 1 ? 'suffices' : 'suffice';
  const part =
    elements.length === 0
      ? ''
      : `the final result contains ${shortenTo(JSON.stringify(elements).slice(1, -1), VALUE_LENGTH_MAX.listed)} `;
  const scope = isExplained
    ? `${needed.length} of the ${all} ${verb} to show this`
    : `${part}after ${all}`;
  const period = (isExplained ? needed : operations).map(({ operation }) => operation);
  const lastMs = period.reduce(
    (ms, { start, end }) => Math.max(ms, end < Infinity ? end : start),
    0,
  );
  return {
    count: 1,
    key,
    sentence: `${message}; ${scope}`,
    operations: [...shown, ...finals].map((one) =>
      describe(one, VALUE_LENGTH_MAX.shown, one === final),
    ),
    line: (isExplained ? needed.at(-1) : (final ?? candidates.at(-1)))?.line ?? null,
    periodNs: [
      (period[0]?.start ?? 0) * MILLISECOND,
      (lastMs + (final === undefined ? 0 : LATE_WORK_MS)) * MILLISECOND,
    ],
  };
}

/** Returns the few elements of a final list that break the invariant by themselves, such as a duplicate. */
function findWrongElements({ final, evaluate }: BrokenInvariant, endMs: number): readonly Json[] {
  const result = final?.operation.output;
  if (!Array.isArray(result)) return [];
  const elements = findNeeded<Json>(result, (some) => evaluate([], some) !== undefined, endMs);
  return elements.length <= SHOWN_OPERATIONS_MAX ? elements : [];
}

function mentions({ operation: { input, output } }: PlacedOperation, element: Json): boolean {
  const parts = [input, output].flatMap((one) =>
    typeof one === 'object' && one !== null ? [one, ...Object.values(one)] : (one ?? []),
  );
  return parts.some((one) => isDeepStrictEqual(one, element));
}

/**
 * Finds the item from which on the invariant fails, and removes the earlier items that the failure
 * does not need. Returns none if the invariant fails without any item.
 */
function findNeeded<T>(
  items: readonly T[],
  fails: (some: readonly T[]) => boolean,
  endMs: number,
): readonly T[] {
  if (performance.now() > endMs) return [];
  let calls = 0;
  const stillFails = (some: readonly T[]): boolean => {
    calls++;
    try {
      return fails(some);
    } catch {
      // An invariant need not cope with a history that lacks operations.
      return false;
    }
  };
  const length = findFailingLength(items.length, (end) => stillFails(items.slice(0, end)));
  let needed = items.slice(0, length);
  for (let size = length - 1; size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let at = 0; at < needed.length - 1;) {
      if (calls >= SHRINK_CALLS_MAX || performance.now() > endMs) return needed;
      const fewer = needed.toSpliced(at, Math.min(size, needed.length - 1 - at));
      // A removal may create a violation of its own, such as a read without its write.
      if (stillFails(fewer) && !stillFails(fewer.slice(0, -1))) needed = fewer;
      else at += size;
    }
  }
  return needed;
}

/** Returns the length of the shortest prefix that fails together with the following ones. */
function findFailingLength(total: number, fails: (length: number) => boolean): number {
  for (let passing = -1; ;) {
    let failing = total;
    while (failing - passing > 1) {
      const middle = Math.floor((passing + failing) / 2);
      if (fails(middle)) failing = middle;
      else passing = middle;
    }
    passing = Math.min(total - 1, failing + CONFIRMING_PREFIXES);
    while (passing > failing && fails(passing)) passing--;
    if (passing <= failing) return failing;
  }
}

function selectAround(all: readonly PlacedOperation[], firstShownLine: number | undefined) {
  const first = all.findIndex(({ line }) => line === firstShownLine);
  const from = Math.max(
    0,
    Math.min(first - LISTED_OPERATIONS_MAX / 2, all.length - LISTED_OPERATIONS_MAX),
  );
  return all.slice(from, from + LISTED_OPERATIONS_MAX);
}

/** Formats a final read with its result, such as `final done → null (line 12)`. */
export function formatFinalRead(final: PlacedOperation): string {
  return `${describe(final, VALUE_LENGTH_MAX.listed, true).description} (line ${final.line})`;
}

function shortenTo(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax - 1).toWellFormed()}…` : text;
}

function describe(
  { line, process, node, error, operation }: PlacedOperation,
  lengthMax: number,
  isFinal: boolean,
): DiagnosedOperation {
  const { f, input, output, outcome, start, end } = operation;
  const shorten = (text: string): string => shortenTo(text, lengthMax);
  const request = input === null ? f : `${f} ${shorten(JSON.stringify(input))}`;
  const failure = error === undefined ? '' : ` (${shorten(error)})`;
  const result = outcome === 'ok' ? ` → ${shorten(JSON.stringify(output))}` : failure;
  return {
    line,
    process,
    description: `${isFinal ? 'final ' : ''}${request}${result}`,
    node,
    outcome,
    invokeTime: Math.round(start * MILLISECOND),
    returnTime: outcome === 'ok' ? Math.round(end * MILLISECOND) : null,
  };
}
