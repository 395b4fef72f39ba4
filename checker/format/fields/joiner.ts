import type { Json } from '../../history/history.ts';
import { isArray, type JsonObject } from '../../history/json.ts';
import { parseBoolean } from '../csv/booleans.ts';
import { isErrorFieldSet, isFieldPopulated } from '../entry-fields.ts';
import { SUCCESS_FLAG_FIELDS, type FieldName } from '../field-names.ts';
import { NULLARY_FUNCTIONS, OVERWRITE_FUNCTIONS } from '../functions.ts';
import type { OperationParseOptions } from '../operations.ts';
import type { TranslatedEntry } from '../translation.ts';
import { guessFieldRole } from './roles.ts';
import { formatFieldName } from './usage.ts';
import { lacksEndTime } from '../timestamps.ts';
import { isNotFoundWord } from '../event-type-aliases.ts';

/** The fields that only a compare-and-set needs. */
export const CAS_ARGUMENT_FIELDS: readonly FieldName[] = ['expected', 'newValue'];
/** Flags that a recorder may omit when they are false, as Go's `omitempty` does. */
const OMISSIBLE_FLAGS: readonly FieldName[] = ['applied', 'found', 'success'];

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
  /** The number of operations for which each note applies. */
  readonly #assumptions = new Map<string, number>();
  #unsuccessful = 0;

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

  /** Whether an operation may change even if its entry has none of the fields to join. */
  concerns(f: string, hasValue: boolean): boolean {
    if (f === 'cas') return this.#hasCasFields;
    if (OVERWRITE_FUNCTIONS.includes(f)) return !hasValue && this.#hasCasFields;
    return this.#hasPresenceFlag && (f === 'delete' || NULLARY_FUNCTIONS.includes(f));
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
    return (this.#sourceOf('found') ?? this.#sourceOf('absent')) !== undefined;
  }

  /** Gong's own `applied` is true unless an entry says otherwise. */
  get #hasAppliedAlias(): boolean {
    return (this.#sourceOf('applied') ?? 'applied') !== 'applied';
  }

  /** @param mayOmitFlags - false for a table, which has a cell for each field */
  learn(entries: readonly JsonObject[], mayOmitFlags: boolean): void {
    const withFlag = (flag: FieldName, value: boolean): readonly JsonObject[] =>
      entries.filter((entry) => parseBoolean(entry[flag] ?? null) === value);
    this.#doDeletesReportPresence = withFlag('found', true).some(({ f }) => f === 'delete');
    for (const flag of mayOmitFlags ? OMISSIBLE_FLAGS : []) {
      if (withFlag(flag, false).length > 0) continue;
      for (const f of new Set(withFlag(flag, true).map((entry) => entry['f']))) {
        if (flag === 'applied' && (f !== 'cas' || !this.#hasAppliedAlias)) continue;
        if (flag === 'found' && f !== 'delete' && !isNullary(f)) continue;
        this.#omitted.set(f, [...(this.#omitted.get(f) ?? []), flag]);
      }
    }
  }

  /**
   * Changes the entry in place. Afterwards, `found` is a boolean only for a read.
   *
   * @returns whether the operation counts as successful
   */
  join(entry: TranslatedEntry): boolean {
    const { fields } = entry;
    if (fields['process'] === 'nemesis') return false;
    this.#joinArguments(entry);
    if (isReadOfAbsentKey(entry)) {
      Object.assign(fields, { type: 'ok', found: false });
      return true;
    }
    const hasReturned = isSuccessful(fields);
    if (hasReturned) this.#joinOutcome(entry);
    if (fields['applied'] !== undefined && !this.#isAppliedMeaningful(fields))
      delete fields['applied'];
    if (!hasReturned || fields['type'] === 'info') return false;
    const { f, applied = null } = fields;
    if (f === 'cas' && applied === null && this.#hasAppliedAlias) {
      const isApplied = !this.#isOmittedIfFalse(f, 'applied');
      if (!isApplied) fields['applied'] = false;
      this.#countMissingField('applied', `counts as ${isApplied}`);
    }
    this.#joinPresence(entry);
    if (this.#options.writeResults === 'previous' && isOverwrite(f)) this.#joinPreviousValue(entry);
    return true;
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
      if (boolean === undefined || (isTypeFinal && !this.#isMapped(flag))) {
        this.#dropField(entry, flag);
      } else if (boolean === denial) {
        this.#unsuccessful++;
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

  /** Recorders also write `swapped: false` for other functions, and for calls that failed. */
  #isAppliedMeaningful({ f, type, outcome }: JsonObject): boolean {
    if (outcome !== undefined && type !== 'ok') return false;
    return f === 'cas' || !/swap|cas/i.test(this.#sourceOf('applied') ?? '');
  }

  #joinPresence(entry: TranslatedEntry): void {
    if (!this.#hasPresenceFlag) return;
    const { fields } = entry;
    const { f } = fields;
    const flag = fields['absent'] === undefined ? 'found' : 'absent';
    const result = fields['output'] ?? fields['value'] ?? null;
    const isPlaceholder = !isFieldPopulated(result) || result === -1 || result === '0';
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

/** Whether a read without a value has the status `not_found`, or returned that error. */
function isReadOfAbsentKey({ fields, isOutcomeStated }: TranslatedEntry): boolean {
  const { f, type, error, output, value } = fields;
  if (type === 'invoke' || !isNullary(f) || f === 'acquire' || isFieldPopulated(output ?? value))
    return false;
  return type === 'ok' ? !isOutcomeStated && isNotFoundWord(error) : isNotFoundWord(type);
}

function isSuccessful({ type, start, end, error }: JsonObject): boolean {
  if (type !== undefined) return type === 'ok';
  return start !== undefined && !isErrorFieldSet(error) && !lacksEndTime(start, end);
}

function isNullary(f: Json | undefined): boolean {
  return typeof f === 'string' && NULLARY_FUNCTIONS.includes(f);
}

function isOverwrite(f: Json | undefined): boolean {
  return typeof f === 'string' && OVERWRITE_FUNCTIONS.includes(f);
}
