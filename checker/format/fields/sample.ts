// What the first entries of a file reveal about a field whose name has several meanings.
import type { Json } from '../../history/history.ts';
import type { JsonObject } from '../../history/json.ts';
import { isTxnStepList } from '../../steps.ts';
import { isFieldPopulated } from '../entry-fields.ts';
import { eventTypeOf, isFailureWord, statesSuccess } from '../event-type-aliases.ts';

/** A field or column of a file, with one sample value for each of the first entries. */
export interface SampledColumn {
  readonly name: string;
  readonly samples: readonly Json[];
}

export function toSampledColumns(entries: readonly JsonObject[]): readonly SampledColumn[] {
  return Array.from(new Set(entries.flatMap((entry) => Object.keys(entry))), (name) => ({
    name,
    samples: entries.map((entry) => (Object.hasOwn(entry, name) ? (entry[name] ?? null) : null)),
  }));
}

export function isNonEmpty(sample: Json = null): boolean {
  return sample !== null && sample !== '';
}

export function isOutcomeWord(sample: Json = null): boolean {
  return typeof sample === 'string' && (eventTypeOf(sample) !== undefined || isFailureWord(sample));
}

export function isInvocationWord(sample: Json = null): boolean {
  return typeof sample === 'string' && eventTypeOf(sample) === 'invoke';
}

/** Whether a type such as `return` ends an operation without stating its outcome. */
export function isBareCompletion(sample: Json): boolean {
  if (typeof sample === 'object' || sample === '') return false;
  return (eventTypeOf(String(sample)) ?? 'ok') === 'ok' && !statesSuccess(String(sample));
}

/** The cells of a table are still text when they are sampled. */
export function isTransactionSample(sample: Json): boolean {
  return typeof sample === 'string'
    ? /^[[(]\s*[[(]\s*[:"'](?:r|w|append|read|write)\b/.test(sample)
    : isTxnStepList(sample);
}

/** Whether any of the rows has a value other than a zero value. */
export function hasValueInRows(samples: readonly Json[], rows: readonly number[]): boolean {
  return rows.some((row) => isFieldPopulated(samples[row]) && samples[row] !== '0');
}

/** Whether there are samples, and each is a number or a date that is at least the time in its row. */
export function holdsLaterTimes(samples: readonly Json[], times: readonly Json[]): boolean {
  const isLater = (sample: Json, time: Json = null): boolean =>
    typeof sample !== 'object' &&
    typeof sample !== 'boolean' &&
    typeof time !== 'object' &&
    (Number.isNaN(Number(time))
      ? Date.parse(String(sample)) >= Date.parse(String(time))
      : Number(sample) >= Number(time));
  return (
    samples.some(isNonEmpty) &&
    samples.every((sample, row) => !isNonEmpty(sample) || isLater(sample, times[row]))
  );
}

/** Whether each of these clients has at most one pending operation at a time. */
export function areClientsSequential(clients: readonly Json[], types: readonly Json[]): boolean {
  const busy = new Set<Json>();
  return clients.every((client, row) => {
    const wasBusy = busy.delete(client);
    if (isInvocationWord(types[row])) busy.add(client);
    return wasBusy !== busy.has(client);
  });
}

interface ResultContext {
  /** The rows that are reads. */
  readonly reads: readonly number[];
  /** The samples of the other fields that hold arguments or results. */
  readonly values: readonly (readonly Json[])[];
  /** Whether another field says which entries are completions. */
  readonly hasPhase: boolean;
}

/** Whether a field such as `result` holds the outcomes of operations, rather than what they returned. */
export function holdsOutcomes(
  samples: readonly Json[],
  { reads, values, hasPhase }: ResultContext,
): boolean {
  const present = samples.filter(isNonEmpty);
  if (present.length === 0) return false;
  if (values.some((its) => its.some(isTransactionSample))) return present.every(isOutcomeWord);
  // These reads have a different result in another field.
  const answered = reads.filter((row) =>
    values.some((its) => hasValueInRows(its, [row]) && its[row] !== samples[row]),
  );
  const written = new Set(values.flat());
  const isOutcome = (row: number): boolean =>
    isOutcomeWord(samples[row]) && !written.has(samples[row] ?? null);
  if (answered.length > 0)
    return (
      present.every(isOutcomeWord) ||
      answered.some((row) => isOutcome(row) && statesSuccess(samples[row]))
    );
  const isOnlyOfReads =
    reads.length === present.length && reads.every((row) => isNonEmpty(samples[row]));
  if (isOnlyOfReads && reads.length < samples.length && !present.every(isFailureWord)) return false;
  // The functions of a custom model may return words such as `rejected`.
  return (
    (!hasPhase || reads.length > 0) &&
    present.every((sample) => typeof sample === 'string' && eventTypeOf(sample) !== undefined) &&
    reads.every((row) => !isNonEmpty(samples[row]) || isOutcome(row))
  );
}
