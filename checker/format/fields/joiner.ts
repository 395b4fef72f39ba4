import type { Json } from '../../history/history.ts';
import { isArray, type JsonObject } from '../../history/json.ts';
import { parseBoolean } from '../csv/booleans.ts';
import { isErrorFieldSet, isFieldPopulated, isTransactionEntry } from '../entry-fields.ts';
import { SUCCESS_FLAG_FIELDS, type FieldName } from '../field-names.ts';
import { NULLARY_FUNCTIONS, OVERWRITE_FUNCTIONS, READ_FUNCTIONS } from '../functions.ts';
import type { Mapping } from '../mapping.ts';
import type { OperationParseOptions } from '../parse-options.ts';
import type { TranslatedEntry } from '../translation.ts';
import { guessFieldRole } from './roles.ts';
import { isNonEmpty } from './sample.ts';
import { formatFieldName } from './usage.ts';
import { lacksEndTime } from '../timestamps.ts';
import { isFailureWord, isNotFoundWord } from '../event-type-aliases.ts';

/** The fields that only a compare-and-set needs. */
export const CAS_ARGUMENT_FIELDS: readonly FieldName[] = ['expected', 'newValue'];
/** Flags that a recorder may omit when they are false, as Go's `omitempty` does. */
const OMISSIBLE_FLAGS: readonly FieldName[] = ['applied', 'found', 'success'];
/** The values that recorders give to a read of an absent key. */
export const PLACEHOLDERS: readonly Json[] = [0, '', false, -1, '0'];
const ROLLBACK_PATTERN = /roll(?:ed)?.?back|conflict|deadlock|(?<!de)serializ/i;
/** The abort of one of these ends only the wait for the response. */
const TRANSPORT_PATTERN = /conn|socket|network|stream|AbortError|operation|request|signal/i;

/**
 * Joins what a recorder spreads over several fields: the outcome of an operation, the arguments of a
 * compare-and-set, and the result of a read with its `found` flag.
 */
export class FieldJoiner {
  readonly #options: OperationParseOptions;
  readonly #sourceOf: (ours: FieldName) => string | undefined;
  /** For each function, the flags that the first entries have only when they are true. */
  readonly #omitted = new Map<Json | undefined, FieldName[]>();
  /** Whether `found` is meaningful for a delete, rather than always false. */
  #doDeletesReportPresence = false;
  /** Whether a mapped `applied` is always false for the other functions. */
  #isAppliedOnlyForCas = false;
  /** The functions whose success the first entries record in an optional field. */
  readonly #confirmed = new Set<Json | undefined>();
  /** The number of operations for which each note applies. */
  readonly #assumptions = new Map<string, number>();
  #unsuccessful = 0;
  /** The omissible flags that no entry has had so far. */
  #awaitedFlags: readonly FieldName[] = [];
  #hasUnflaggedPlaceholder = false;
  /** A `found` field that first appears after reads that it would have marked as absent. */
  lateFoundField: string | undefined;

  /** @param sourceOf - returns the file's name for a field, if the file has that field */
  constructor(options: OperationParseOptions, sourceOf: (ours: FieldName) => string | undefined) {
    this.#options = options;
    this.#sourceOf = sourceOf;
  }

  get remarks(): readonly string[] {
    const notes = Array.from(this.#assumptions, ([note, count]) => `${note} (${count})`);
    if (this.#unsuccessful === 0) return notes;
    return [
      ...notes,
      `operations that a boolean field marks as unsuccessful (${this.#unsuccessful}) count as info, because they may ` +
        'have taken effect; the type fail marks an operation that certainly had no effect',
    ];
  }

  /** Whether `concerns` can be true for the fields that the file has had so far. */
  get isActive(): boolean {
    return this.#hasCasFields || this.#hasPresenceFlag;
  }

  /** Whether the fast reader must leave a read of a placeholder to the general reader. */
  get isWatchingPlaceholders(): boolean {
    return !this.#hasUnflaggedPlaceholder && this.#awaitedFlags.includes('found');
  }

  /** Whether an operation may change even if its entry has none of the fields to join. */
  concerns(f: string, hasValue: boolean): boolean {
    if (f === 'cas') return this.#hasCasFields;
    if (OVERWRITE_FUNCTIONS.includes(f)) return !hasValue && this.#hasCasFields;
    return this.#hasPresenceFlag && (f === 'delete' || NULLARY_FUNCTIONS.includes(f));
  }

  /** Whether an operation of this function gets a note if it states no outcome. */
  expectsOutcome(f: Json | undefined): boolean {
    return this.#confirmed.has(f);
  }

  get #hasCasFields(): boolean {
    return (
      this.#hasAppliedAlias ||
      (this.#sourceOf('expected') ?? this.#sourceOf('newValue')) !== undefined
    );
  }

  /** A field such as `old_value` may also hold the value that a write replaced. */
  get #hasPreviousField(): boolean {
    return (
      this.#options.writeResults === 'previous' &&
      guessFieldRole(this.#sourceOf('expected') ?? '') === 'previous'
    );
  }

  get #hasPresenceFlag(): boolean {
    return (
      (this.#sourceOf('found') ?? this.#sourceOf('absent')) !== undefined || this.#isMapped('found')
    );
  }

  /** Gong's own `applied` is true unless an entry says otherwise. */
  get #hasAppliedAlias(): boolean {
    return (this.#sourceOf('applied') ?? 'applied') !== 'applied';
  }

  /** @param mayOmitFlags - false for a table, which has a cell for each field */
  learn(entries: readonly JsonObject[], mayOmitFlags: boolean): void {
    const withFlag = (flag: FieldName, value: boolean): readonly JsonObject[] =>
      entries.filter((entry) => parseBoolean(entry[flag] ?? null) === value);
    const writes = entries.filter(({ f }) => isOverwrite(f));
    this.#doDeletesReportPresence =
      withFlag('found', true).some(({ f }) => f === 'delete') ||
      (/found/i.test(this.#sourceOf('found') ?? this.#sourceOf('absent') ?? '') &&
        writes.length > 0 &&
        !writes.some(({ found, absent }) => isNonEmpty(found ?? absent)));
    this.#isAppliedOnlyForCas =
      this.#isMapped('applied') &&
      withFlag('applied', true).every(({ f }) => f === 'cas') &&
      withFlag('applied', false).some(({ f }) => isRead(f));
    for (const { f, type, start, outcome, success = null } of entries) {
      if (parseBoolean(success) === true || (type === 'ok' && isNonEmpty(start ?? outcome)))
        this.#confirmed.add(f);
    }
    for (const flag of mayOmitFlags ? OMISSIBLE_FLAGS : []) {
      if (withFlag(flag, false).length > 0) continue;
      const functions = new Set(withFlag(flag, true).map((entry) => entry['f']));
      for (const f of functions) this.#markOmittedIfFalse(f, flag);
      if (functions.size === 0 && flag !== 'success')
        this.#awaitedFlags = [...this.#awaitedFlags, flag];
    }
  }

  #markOmittedIfFalse(f: Json | undefined, flag: FieldName): void {
    if (flag === 'applied' && (f !== 'cas' || !this.#hasAppliedAlias)) return;
    if (flag === 'found' && f !== 'delete' && !isNullary(f)) return;
    this.#omitted.set(f, [...(this.#omitted.get(f) ?? []), flag]);
  }

  /** If the first entries lack a flag, its first value shows whether it may be omitted. */
  #learnLateFlags(fields: JsonObject): void {
    const { f, found, output, value = null } = fields;
    for (const flag of this.#awaitedFlags) {
      const first = parseBoolean(fields[flag] ?? null);
      if (first === undefined || !(flag === 'found' ? isRead(f) : f === 'cas')) continue;
      this.#awaitedFlags = this.#awaitedFlags.filter((other) => other !== flag);
      if (first) this.#markOmittedIfFalse(f, flag);
      if (first && flag === 'found' && this.#hasUnflaggedPlaceholder && !this.#isMapped(flag))
        this.lateFoundField = this.#sourceOf(flag);
    }
    this.#hasUnflaggedPlaceholder ||=
      found === undefined && isRead(f) && PLACEHOLDERS.includes(output ?? value);
  }

  /**
   * Changes the entry in place. Afterwards, `found` is a boolean only for a read.
   *
   * @returns whether the operation counts as successful
   */
  join(entry: TranslatedEntry): boolean {
    const { fields } = entry;
    const isOperation = fields['start'] !== undefined && fields['type'] !== 'info';
    if (fields['process'] === 'nemesis' && !isOperation) return false;
    this.#joinArguments(entry);
    if (reportsAbsentKey(entry)) {
      fields['type'] = 'ok';
      fields[fields['f'] === 'delete' ? 'applied' : 'found'] = false;
      return true;
    }
    this.#joinRollback(entry);
    const hasReturned = isSuccessful(fields);
    if (hasReturned) this.#joinOutcome(entry);
    if (fields['applied'] !== undefined && !this.#isAppliedMeaningful(fields))
      delete fields['applied'];
    if (!hasReturned || fields['type'] === 'info') return false;
    this.#learnLateFlags(fields);
    const { f, applied = null } = fields;
    if (this.expectsOutcome(f) && this.#lacksOutcome(entry))
      this.#countAssumption(
        'operations with an empty outcome count as ok; if their outcome is unknown, record it as info',
      );
    if (f === 'acquire' && applied === false && this.#isMapped('applied')) {
      Object.assign(fields, { type: 'fail', applied: null });
      return false;
    }
    if (f === 'cas' && applied === null && this.#hasAppliedAlias) {
      const isApplied = !this.#isOmittedIfFalse(f, 'applied');
      if (!isApplied) fields['applied'] = false;
      this.#countMissingField('applied', `counts as ${isApplied}`);
    }
    this.#joinPresence(entry);
    if (this.#options.writeResults === 'previous' && isOverwrite(f)) this.#joinPreviousValue(entry);
    return true;
  }

  #joinRollback(entry: TranslatedEntry): void {
    const { fields, isOutcomeStated, isTypeFinal } = entry;
    const { type = 'ok', failed = null, success = null } = fields;
    const isAborted =
      !isOutcomeStated &&
      parseBoolean(failed) === true &&
      ROLLBACK_PATTERN.test(this.#sourceOf('failed') ?? '');
    const isUncommitted =
      parseBoolean(success) === false &&
      type === 'ok' &&
      !isTypeFinal &&
      !this.#isMapped('success') &&
      /commit/i.test(this.#sourceOf('success') ?? '');
    if (!(isAborted || isUncommitted) || !isTransactionEntry(fields) || mayHaveCommitted(entry))
      return;
    fields['type'] = 'fail';
    if (isAborted) return;
    const mapping = JSON.stringify({ fields: { success: this.#sourceOf('success') } });
    this.#countAssumption(
      `uncommitted transactions count as aborted; if their outcome is unknown, pass --mapping FILE with ${mapping}`,
    );
  }

  #lacksOutcome({ fields: { type, start, success }, isOutcomeStated }: TranslatedEntry): boolean {
    return !isOutcomeStated && !isNonEmpty(success) && (start === undefined || type === undefined);
  }

  #joinArguments(entry: TranslatedEntry): void {
    const { fields } = entry;
    const { f, type, start, expected, newValue } = fields;
    const argument = fields['input'] ?? fields['value'] ?? null;
    const isPair = isArray(argument) && argument.length >= 2 && !isArray(expected ?? null);
    if (f === 'cas' && !isPair && this.#sourceOf('expected') !== undefined) {
      if (type !== 'invoke' && start === undefined) return;
      if (expected === undefined)
        this.#countMissingField('expected', 'means that the key must be absent');
      fields['input'] = [expected ?? null, newValue ?? argument];
      // A boolean that is the new value does not say whether the comparison held.
      if (argument === fields['value'] && newValue === undefined) fields['value'] = null;
      return;
    }
    if (expected !== undefined && !(isOverwrite(f) && this.#hasPreviousField))
      this.#dropField(entry, 'expected');
    if (newValue === undefined) return;
    if (isOverwrite(f) && argument === null) fields['input'] = newValue;
    else if (f === 'cas' && !isPair && this.#isMapped('newValue'))
      Object.assign(fields, { input: [argument, newValue], value: null });
    else this.#dropField(entry, 'newValue');
  }

  #joinOutcome(entry: TranslatedEntry): void {
    const { fields, isOutcomeStated, isTypeFinal } = entry;
    if (!isOutcomeStated && this.#isOmittedIfFalse(fields['f'], 'success'))
      fields['success'] ??= false;
    for (const [flag, denial] of SUCCESS_FLAG_FIELDS) {
      const value = fields[flag];
      if (value === undefined) continue;
      const boolean = parseBoolean(value);
      if (boolean === undefined || (boolean === denial && isTypeFinal && !this.#isMapped(flag))) {
        this.#dropField(entry, flag);
      } else if (boolean === denial) {
        this.#unsuccessful++;
        if (flag === 'success') this.#noteOtherMeaning(fields);
        fields['type'] = 'info';
        return;
      }
    }
    if (fields['type'] === undefined || isOutcomeStated || !isErrorFieldSet(fields['error']))
      return;
    fields['type'] = 'info';
    this.#countAssumption(
      'calls that returned an error count as info, because they may have taken effect',
    );
  }

  /** A false flag such as `ok` may be an observation, which `info` discards. */
  #noteOtherMeaning(fields: JsonObject): void {
    const name = this.#sourceOf('success') ?? 'success';
    if (this.#isMapped('success') || isErrorFieldSet(fields['error'])) return;
    const note = (meaning: string, mapping: Mapping): void =>
      this.#countAssumption(
        `if a false ${formatFieldName(name)} means that ${meaning}, pass --mapping FILE with ${JSON.stringify(mapping)}`,
      );
    if (fields['f'] === 'cas') note('the comparison failed', { fields: { applied: name } });
    else if (isRead(fields['f'])) note('the key was absent', { fields: { found: name } });
    else if (isTransactionEntry(fields))
      note('the transaction was aborted', {
        fields: { outcome: name },
        types: { true: 'ok', false: 'fail', 1: 'ok', 0: 'fail' },
      });
  }

  /** Recorders also write `swapped: false` for other functions, and for calls that failed. */
  #isAppliedMeaningful({ f, type, outcome }: JsonObject): boolean {
    if (outcome !== undefined && type !== 'ok') return false;
    return (
      f === 'cas' ||
      !(this.#isAppliedOnlyForCas || /swap|cas/i.test(this.#sourceOf('applied') ?? ''))
    );
  }

  #joinPresence(entry: TranslatedEntry): void {
    if (!this.#hasPresenceFlag) return;
    const { fields } = entry;
    const { f } = fields;
    const flag = fields['absent'] === undefined ? 'found' : 'absent';
    const result = fields['output'] ?? fields['value'] ?? null;
    const isPlaceholder = result === null || PLACEHOLDERS.includes(result);
    const isOmitted =
      fields[flag] === undefined && isPlaceholder && this.#isOmittedIfFalse(f, flag);
    const isAbsent = isOmitted || parseBoolean(fields[flag] ?? null) === (flag === 'absent');
    if (!isNullary(f)) {
      if (f === 'delete' && isAbsent && this.#doDeletesReportPresence) fields['applied'] ??= false;
      if (fields['found'] !== undefined) fields['found'] = null;
    } else if (isAbsent && !isPlaceholder && !this.#isMapped(flag)) {
      this.#dropField(entry, flag);
    } else if (isAbsent) {
      if (isOmitted && result !== null) this.#countMissingField(flag, 'counts as false');
      fields['found'] = false;
    } else if (fields['found'] !== undefined)
      fields['found'] = parseBoolean(fields['found']) ?? null;
  }

  /** Keeps the written value from standing in for an empty result, which means "absent". */
  #joinPreviousValue({ fields }: TranslatedEntry): void {
    if (this.#hasPreviousField) fields['output'] = fields['expected'] ?? null;
    else if (this.#sourceOf('output') === undefined) return;
    fields['input'] ??= fields['value'] ?? null;
    fields['value'] = null;
  }

  #isOmittedIfFalse(f: Json | undefined, flag: FieldName): boolean {
    if (flag === 'found' && isRead(f) && this.#awaitedFlags.includes(flag))
      return this.#isMapped(flag);
    return this.#omitted.get(f)?.includes(flag) === true;
  }

  #isMapped(ours: FieldName): boolean {
    return this.#options.mapping?.fields?.[ours] !== undefined;
  }

  #dropField({ fields, dropped }: TranslatedEntry, ours: FieldName): void {
    dropped.push([this.#sourceOf(ours) ?? ours, fields[ours] ?? null]);
    delete fields[ours];
  }

  #countMissingField(ours: FieldName, meaning: string): void {
    this.#countAssumption(
      `a missing field ${formatFieldName(this.#sourceOf(ours) ?? ours)} ${meaning}`,
    );
  }

  #countAssumption(note: string): void {
    this.#assumptions.set(note, (this.#assumptions.get(note) ?? 0) + 1);
  }
}

/** Whether a read or a delete without a value has the status `not_found`, or returned that error. */
function reportsAbsentKey({ fields, isOutcomeStated }: TranslatedEntry): boolean {
  const { f, type, error, output, value, start, end } = fields;
  if (
    type === 'invoke' ||
    !(isNullary(f) || f === 'delete') ||
    f === 'acquire' ||
    isFieldPopulated(output ?? value)
  )
    return false;
  if (type === undefined) return isNotFoundWord(error) && !lacksEndTime(start, end);
  return type === 'ok' ? !isOutcomeStated && isNotFoundWord(error) : isNotFoundWord(type);
}

/** A client that gave up waiting cannot know whether its transaction committed. */
function mayHaveCommitted({ fields, dropped }: TranslatedEntry): boolean {
  const { timedOut = null, error = null, start, end } = fields;
  if (parseBoolean(timedOut) === true || (start !== undefined && lacksEndTime(start, end)))
    return true;
  const reasons = isErrorFieldSet(error)
    ? [error]
    : dropped
        .filter(([name, its]) => isFailureWord(its) && guessFieldRole(name) !== 'context')
        .map(([, its]) => its);
  const text = JSON.stringify(reasons);
  const isAborted = /abort/i.test(text) && !TRANSPORT_PATTERN.test(text);
  return reasons.length > 0 && !isAborted && !ROLLBACK_PATTERN.test(text);
}

function isSuccessful({ type, start, end, error }: JsonObject): boolean {
  if (type !== undefined) return type === 'ok';
  return start !== undefined && !isErrorFieldSet(error) && !lacksEndTime(start, end);
}

function isNullary(f: Json | undefined): boolean {
  return typeof f === 'string' && NULLARY_FUNCTIONS.includes(f);
}

function isRead(f: Json | undefined): boolean {
  return typeof f === 'string' && READ_FUNCTIONS.includes(f);
}

function isOverwrite(f: Json | undefined): boolean {
  return typeof f === 'string' && OVERWRITE_FUNCTIONS.includes(f);
}
