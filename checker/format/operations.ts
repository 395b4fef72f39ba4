import type { EventType, HistoryEvent, Json } from '../history/history.ts';
import { canonicalJson, isArray, sameJson, type Fields } from '../history/json.ts';
import { ANONYMOUS } from '../history/process-names.ts';
import { isSteps, requestedSteps } from '../steps.ts';
import type { DateOrder } from './dates.ts';
import { described, nodeOf } from './described.ts';
import { EntryError, shown, type Entry } from './entries.ts';
import { FieldNames, SUCCESS_FLAGS } from './field-names.ts';
import { ANSWERS, CONDITIONAL, READS } from './functions.ts';
import { Instants, type Clock, isUnended, type TimeUnit } from './instants.ts';
import type { Emit, Interpreter, ToldEvent } from './interpreter.ts';
import { Intervals, type IntervalHistory } from './intervals.ts';
import { KeyNames } from './key-names.ts';
import type { Mapping } from './mapping.ts';
import { ProcessNumbers } from './process-numbers.ts';
import { ShapeProbe, tupleOf, type Shape, type ShapeOptions } from './shape.ts';
import { Translation } from './translation.ts';
import { truthOf } from './csv/truth.ts';
import { eventTypeOf } from './type-words.ts';

export interface OperationOptions extends ShapeOptions {
  /**
   * What a read that got nil (or null) has seen: that there is no value; or nothing that is known, which is how
   * Knossos takes it.
   */
  readonly nil: 'absent' | 'unknown';
  /** Whether a completed read without a value field found its key absent. Default: it is an error. */
  readonly isMissingValueNil?: boolean;
  /** What every object held before the first operation; by default nothing. */
  readonly initial?: Json;
  readonly mapping?: Mapping;
  /** What numbers of time count; found by the numbers when absent. */
  readonly timeUnit?: TimeUnit;
  /** Which number of a date is the day, where its signs do not tell. */
  readonly dates?: DateOrder;
}

/** Where entries come from, and where their operations go. */
export interface Source {
  /**
   * - `exact`: fields have Gong's names.
   * - `own`: Gong's format, with additional fields that may have other names.
   * - `fields`: the names of fields and functions must be recognized.
   * - A function: the entry reader has renamed the fields, and returns what it recognized.
   */
  readonly fields: 'exact' | 'own' | 'fields' | (() => FieldNames);
  /** Whether other threads are to see columns without a copy. Default false. */
  readonly isShared?: boolean;
}

/** Who wrote what was there before anybody else did. */
const FIRST_WRITER = -1;

const TYPES: readonly EventType[] = ['invoke', 'ok', 'fail', 'info'];
/** Functions of key-value stores: there a value is put. */
const OF_STORES = ['get', 'put', 'append', 'delete'];

type Named = Fields & { readonly f: string };
type Object_ = { readonly key: string | undefined; readonly value: Json };

/**
 * Makes events out of entries with the fields that Jepsen gave them: `process`, `type`, `f` and `value`, in the
 * order in which they happened; or of operations as a whole, in any order, which have `start` and `end`
 * as well. A failed compare-and-set did not happen, and nothing is known of the value that it found.
 */
export class Operations implements Interpreter {
  readonly #options: OperationOptions;
  /** Absent where the format says what its fields and times are. */
  readonly learn?: (entries: readonly Entry[]) => void;
  readonly #translation: Translation;
  readonly #names: () => FieldNames | undefined;
  readonly processes: ProcessNumbers = new ProcessNumbers();
  readonly keys: KeyNames = new KeyNames();
  readonly instants: Instants;
  /** Objects that have been met. */
  readonly #known = new Set<string | undefined>();
  readonly intervals: Intervals;
  /** Whether any entry was a single event. */
  hasEvents = false;
  #isNewestFirst = false;
  /** Whether any operation tells when it happened. */
  hasTimes = false;
  readonly #probe: ShapeProbe;
  #shape: Shape;
  readonly #isOwn: boolean;
  /** Functions that transactions were invoked with. */
  readonly #invoked = new Set<Json | undefined>(['txn']);
  /** The `index` of the last event. NaN once an event has no index, or none above the previous one. */
  #index = -Infinity;
  /** Completed reads without a value field. */
  #valueless = 0;
  /** Operations with a key, and without. */
  #keyed = 0;
  #keyless = 0;
  /** Operations that have no end, though nobody says how they ended. */
  #unanswered = 0;
  /** Operations that ended with an error, though nobody says whether they happened. */
  #erroneous = 0;
  /** Operations whose success a boolean field denies. */
  #denied = 0;
  /** Reads of nil that say nothing. */
  unknownReads = 0;

  constructor(options: OperationOptions, { fields, isShared }: Source = { fields: 'exact' }) {
    this.#options = options;
    this.intervals = new Intervals(isShared);
    const { mapping, timeUnit = mapping?.timeUnit, dates } = options;
    const names = fields === 'fields' || fields === 'own' ? new FieldNames(mapping) : undefined;
    this.#names = typeof fields === 'function' ? fields : () => names;
    this.#isOwn = fields === 'own';
    this.#translation = new Translation(
      mapping,
      typeof fields === 'function' ? 'renamed' : fields,
      names,
    );
    this.#probe = new ShapeProbe(options);
    this.#shape = this.#probe.shape;
    this.instants = new Instants({ unit: timeUnit, dates });
    if (fields !== 'exact' || mapping !== undefined) this.learn = (entries) => this.#learn(entries);
  }

  get remarks(): readonly string[] {
    const { unknownReads } = this;
    const remarks: string[] = [...this.instants.remarks];
    if (unknownReads > 0) {
      remarks.push(
        `reads of nil say nothing, as in Knossos, and count as failed (${unknownReads}); where nil means ` +
          'that there was no value: --nil absent',
      );
    }
    if (this.#shape.isIndependent && this.#options.isIndependent === 'auto') {
      remarks.push(
        'values are [key value] pairs, so each key is checked as an independent object; ' +
          '--no-independent treats the pairs as values of one object',
      );
    }
    if (this.#probe.hasUnexplainedPairs) {
      remarks.push(
        'all values are pairs, and they count as values of one object; if they are [key value] pairs: --independent',
      );
    }
    if (this.#valueless > 0) {
      remarks.push(`reads without a value (${this.#valueless}) count as reads of an absent key`);
    }
    if (this.#keyless > 0 && this.#keyed > 0) {
      remarks.push(
        `some operations have no key (${this.#keyless}), though others do: they count as one object`,
      );
    }
    const [likeKey] = this.#keyed > 0 ? [] : (this.#names()?.likeKeys ?? []);
    if (likeKey !== undefined) {
      remarks.push(
        `all operations count as on one object; if ${likeKey} says on which object each is: ` +
          `--mapping FILE with {"fields":{"key":${JSON.stringify(likeKey)}}}`,
      );
    }
    if (this.#unanswered > 0) {
      remarks.push(
        `operations without an end (${this.#unanswered}) count as unanswered: they may have happened or not`,
      );
    }
    if (this.#erroneous > 0) {
      remarks.push(
        `operations with an error (${this.#erroneous}) may have happened or not: nothing says which`,
      );
    }
    if (this.#denied > 0) {
      remarks.push(
        `operations that a boolean field marks as unsuccessful (${this.#denied}) count as info, because they may ` +
          'have taken effect; the type fail marks an operation that certainly had no effect',
      );
    }
    return remarks;
  }

  get clock(): Clock | undefined {
    if (this.intervals.size === 0) return this.hasTimes ? this.instants.clock : undefined;
    const { clock } = this.instants;
    const { whole, rest } = this.intervals.first;
    const since =
      BigInt(whole) * BigInt(clock.nsPerUnit) + BigInt(Math.round(rest * clock.nsPerUnit));
    return { ...clock, zeroNs: clock.zeroNs + since };
  }

  get processNames(): ReadonlyMap<number, string> {
    return this.processes.names;
  }

  get hasSplitClients(): boolean {
    return this.processes.hasSplitClients || this.intervals.hasSplitClients;
  }

  get shape(): Shape {
    return this.#shape;
  }

  /** Whether a fast reader may take the value field of an entry as it is. */
  get hasPlainValues(): boolean {
    const { isIndependent, hasCompletionsOnly } = this.#shape;
    return !isIndependent && !hasCompletionsOnly;
  }

  /** Whether the file has an `input` or `output` field that may not count. */
  get mayIgnoreFields(): boolean {
    return this.#translation.guessed.some((ours) => this.#names()?.has(ours));
  }

  get lastIndex(): number {
    return this.#index;
  }

  /** Registers the `index` of an event. @param index - NaN if the event has none */
  number(index: number): void {
    this.#index = index > this.#index ? index : Number.NaN;
  }

  probe({ value }: Entry): boolean {
    if (!isObject(value)) return true;
    this.#probe.add(this.#translation.of(value));
    this.#shape = this.#probe.shape;
    return this.#probe.isSettled;
  }

  /**
   * A read without a result is an error, because a misspelled field name would otherwise turn every
   * read into one of an absent key. The user can allow it with a flag, or by mapping the field.
   */
  #lacksResult({ f, value, output }: Named): boolean {
    const { nil, isMissingValueNil = false } = this.#options;
    if (value !== undefined || output !== undefined) return false;
    if (!READS.includes(f) || nil !== 'absent') return false;
    if (!isMissingValueNil && this.#translation.resultField === undefined) return true;
    this.#valueless++;
    return false;
  }

  /** What a field of the file means; undefined: nothing. */
  meaningOf(field: string): string | undefined {
    const names = this.#names();
    return names === undefined ? field : names.of(field);
  }

  /** An operation has begun, here or with a reader of its own. */
  count(hasKey: boolean): void {
    if (hasKey) this.#keyed++;
    else this.#keyless++;
  }

  /** Our names of a type and a function, as `take` has them. */
  translated(words: { readonly type?: string; readonly f?: string }): Fields {
    return this.#translation.of(words);
  }

  #learn(entries: readonly Entry[]): void {
    const objects = entries.flatMap(({ value }) => (isObject(value) ? [value] : []));
    this.#translation.learn(objects);
    const names = this.#names();
    if (names === undefined) return;
    const { units } = names;
    const named = objects.map((each) => this.#translation.of(each));
    this.#isNewestFirst = this.#runsBack(named);
    const areWhole =
      named.some(({ start }) => start !== undefined) &&
      named.every(({ type }) => type !== 'invoke');
    const fields = areWhole ? (['start', 'end'] as const) : (['time'] as const);
    const times = named.flatMap((each) => fields.flatMap((field) => each[field] ?? []));
    const told = [...fields, 'time' as const].map((field) => units.get(field)).find(Boolean);
    // Only Gong knows that field: its own times count nanoseconds.
    const isOwn = this.#isOwn || names.has('appliedIndex');
    this.instants.learn(times, told ?? (isOwn ? 'ns' : undefined));
  }

  /** Logs that were exported from a page begin with what happened last: an end, and times that only run back. */
  #runsBack(named: readonly Fields[]): boolean {
    if (named[0]?.['type'] === 'invoke' || named.length < 2) return false;
    const { timeUnit: unit, dates } = this.#options;
    const instants = new Instants({ unit, dates });
    try {
      const times = named.map(({ time }) => instants.of(time));
      return times.every((time, i) => {
        const before = i === 0 ? time : times[i - 1];
        if (time === undefined || before === undefined) return false;
        return i === 0 || (time.whole - before.whole || time.rest - before.rest) < 0;
      });
    } catch (error) {
      if (error instanceof EntryError) return false;
      throw error;
    }
  }

  take(entry: Entry, emit: Emit): string | undefined {
    const { value } = entry;
    if (!isObject(value)) {
      return `${shown(value)} is no operation, expected process, type, f and value`;
    }
    const translated = this.#translation.of(value);
    const fields = this.#shape.isTransactional ? this.#asTransaction(translated) : translated;
    const { f } = fields;
    if (typeof f !== 'string') return `f is ${shown(f)}, expected a name${hintOnFunction(f)}`;
    // Gong's format and logs of transactions allow any additional fields in events.
    const isEvent =
      (this.#isOwn || this.#shape.isTransactional) &&
      (this.hasEvents || fields['type'] === 'invoke');
    const isWhole = !isEvent && fields['start'] !== undefined;
    // In a table of whole operations a cell may be empty.
    if (!isEvent && !isWhole && fields['end'] !== undefined) {
      return `start is ${shown(fields['start'])}, expected a number or a date`;
    }
    if (isWhole ? this.hasEvents : this.intervals.size > 0) {
      return 'operations as a whole (with start and end) stand beside events, expected either';
    }
    const { applied = null } = fields;
    if (applied !== null && typeof applied !== 'boolean') {
      return `applied is ${shown(applied)}, expected true or false`;
    }
    // The type `ok` is Jepsen's own, and leaves no doubt.
    const isDenied = value['type'] !== 'ok' && this.#isDenied(fields);
    const named = isDenied ? { ...fields, f, type: 'info' } : { ...fields, f };
    try {
      if (isWhole) return this.#takeInterval(named, entry);
      if (fields['process'] === 'nemesis') return this.#takeEvent(named, entry, emit);
      this.number(typeof value['index'] === 'number' ? value['index'] : Number.NaN);
      return this.#shape.hasCompletionsOnly
        ? this.#takeCompletion(named, entry, emit)
        : this.#takeEvent(named, entry, emit);
    } catch (error) {
      // Times may be one of several.
      if (error instanceof EntryError) return error.message;
      throw error;
    }
  }

  /** Whether a field such as `success` or `timed_out` denies the success of a completion. */
  #isDenied(fields: Fields): boolean {
    const isTypeFixed = this.#options.mapping?.fields?.['type'] !== undefined;
    if (isTypeFixed || this.#names() === undefined || (fields['type'] ?? 'ok') !== 'ok')
      return false;
    if (fields['type'] === undefined && fields['start'] === undefined) return false;
    const isDenied = SUCCESS_FLAGS.some(
      ([field, denial]) => truthOf(fields[field] ?? null) === denial,
    );
    if (isDenied) this.#denied++;
    return isDenied;
  }

  /**
   * The steps say what a transaction does, so its function and its process may be missing. An `info`
   * with a function that no client invoked is a fault, whatever its process is called.
   */
  #asTransaction(fields: Fields): Fields {
    const { type, f, process = null, start } = fields;
    if (type === 'invoke') this.#invoked.add(f);
    const isOfClient =
      type !== 'info' || start !== undefined || f === undefined || this.#invoked.has(f);
    if (process === 'nemesis' || !(isOfClient || isSteps(valueAt('info', fields)))) {
      return { ...fields, process: 'nemesis', f: typeof f === 'string' ? f : 'fault' };
    }
    const name = process !== null && typeof process === 'object' ? canonicalJson(process) : process;
    return { ...fields, f: 'txn', process: name };
  }

  /** An entry of a history without invocations stands for both events. */
  #takeCompletion(fields: Named, entry: Entry, emit: Emit): string | undefined {
    if (fields['type'] === 'invoke') {
      return 'an invocation follows completions that have none, expected an invocation for each transaction or for none';
    }
    const { output, ...request } = fields;
    const invocation = { ...request, type: 'invoke', input: output ?? null };
    return this.#takeEvent(invocation, entry, emit) ?? this.#takeEvent(fields, entry, emit);
  }

  check(): string | undefined {
    const isGuarded = this.#valueless > 0 && this.#options.isMissingValueNil !== true;
    const missing =
      this.#keyed + this.#keyless === 0 ? undefined : this.#translation.missing(isGuarded);
    if (missing === undefined) return undefined;
    return `no operation has ${missing}, which the mapping names: its objects would be others, or its times`;
  }

  end(emit: Emit): void {
    this.intervals.emit(this.instants.nsPerUnit, (event, place) => {
      if (event.type === 'invoke') this.#first(event, (first) => emit(first, place));
      emit(event, place);
    });
  }

  columns(): IntervalHistory | undefined {
    const hasInitial = (this.#options.initial ?? null) !== null;
    return this.intervals.size === 0 || hasInitial
      ? undefined
      : this.intervals.columns(this.instants.nsPerUnit);
  }

  #takeEvent(fields: Named, entry: Entry, emit: Emit): string | undefined {
    const { f } = fields;
    const told = TYPES.find((one) => one === fields['type']);
    // Jepsen knows no condition that was seen not to hold: whoever writes for it tells both.
    const type = told === 'fail' && fields['applied'] === false ? 'ok' : told;
    if (type === undefined) {
      return `type is ${shown(fields['type'])}, expected invoke, ok, fail or info${this.#hintOf(fields['type'])}`;
    }
    const time = this.#timeOf(fields['time']);
    if (!this.hasEvents && this.#isNewestFirst) {
      return 'the newest line comes first, expected the oldest: turn the lines round (tac FILE)';
    }
    this.hasEvents = true;
    const value = valueAt(type, fields);
    if (fields['process'] === 'nemesis') {
      emit({ time, type: 'info', process: 'nemesis', f, value }, entry);
      return undefined;
    }
    const process = this.#processOf(fields['process']);
    if (process === undefined) {
      return `process is ${shown(fields['process'])}, expected a number or a name`;
    }
    if (type === 'ok' && this.#lacksResult(fields)) return NO_RESULT;
    if (type === 'ok' && isUnclear(fields)) return unclear(fields);
    const needsPair = type === 'invoke' || (type === 'ok' && ANSWERS.includes(f));
    const object = this.#objectOf(fields, value, needsPair);
    if (typeof object === 'string') return object;
    if (type === 'invoke') this.count(object.key !== undefined);
    const event = {
      time,
      ...described(fields, type),
      ...this.#ended(type, f, object.value, (fields['output'] ?? null) !== null),
      process,
      f,
      ...(object.key === undefined ? {} : { key: object.key }),
    };
    if (type === 'invoke') this.#first(event, (first) => emit(first, entry));
    emit(event, entry);
    if (type === 'info') this.processes.retire(process);
    return undefined;
  }

  #takeInterval(fields: Named, { line, column }: Entry): string | undefined {
    const { f, start, end, process = null } = fields;
    const isEndless = isUnended(start, end);
    const isErroneous = isError(fields['error']);
    if (fields['type'] === undefined && isEndless) this.#unanswered++;
    else if (fields['type'] === undefined && isErroneous) this.#erroneous++;
    const type = fields['type'] ?? (isEndless || isErroneous ? 'info' : 'ok');
    const outcome = TYPES.find((one) => one === type);
    if (outcome === undefined || outcome === 'invoke') {
      return `type is ${shown(type)}, expected ok, fail or info: how the operation ended${this.#hintOf(type)}`;
    }
    const from = this.instants.of(start);
    if (from === undefined) return `start is ${shown(start)}, expected a number or a date`;
    // When nobody knows whether it happened, its end says nothing.
    const to = outcome === 'info' ? undefined : this.instants.of(end);
    if (to === undefined && outcome !== 'info') {
      return `end is ${shown(end)}, expected a number or a date (none where type is info)`;
    }
    if (to !== undefined && (to.whole - from.whole || to.rest - from.rest) < 0)
      return `end is ${shown(end)}, before start (${shown(start)})`;
    if (outcome === 'ok' && this.#lacksResult(fields)) return NO_RESULT;
    if (outcome === 'ok' && isUnclear(fields)) return unclear(fields);
    const { value = null, input = null, output = null } = fields;
    const isIdle = outcome !== 'ok' && READS.includes(f);
    const object = this.#objectOf(fields, input ?? value ?? output, !isIdle);
    if (typeof object === 'string') return object;
    this.count(object.key !== undefined);
    this.hasTimes = true;
    const key = this.#shape.isIndependent ? tupleOf(input ?? value ?? output, f)?.key : undefined;
    const withoutKey = (its: Json): Json => {
      const pair = key === undefined ? undefined : tupleOf(its, f);
      return pair !== undefined && sameJson(pair.key, key ?? null) ? pair.value : its;
    };
    const asked = withoutKey(input ?? (ANSWERS.includes(f) ? null : value));
    const answer = this.#ended(outcome, f, withoutKey(output ?? value), output !== null);
    this.intervals.add({
      start: from,
      end: to,
      outcome: answer.type === 'fail' ? 'fail' : outcome,
      process:
        typeof process === 'string' && WHOLE_NUMBER.test(process)
          ? Number.parseInt(process, 10)
          : process,
      input: f === 'txn' ? requestedSteps(asked, answer.value, outcome === 'ok') : asked,
      output: answer.value,
      common: { f, ...(object.key === undefined ? {} : { key: object.key }), ...nodeOf(fields) },
      more: {
        ...described(fields, outcome),
        ...(answer.applied === undefined ? {} : { applied: answer.applied }),
      },
      place: { line, column },
    });
    return undefined;
  }

  /** Words of others mean what these meant by them. */
  #hintOf(type: Json | undefined): string {
    if (typeof type !== 'string' || type === 'invoke' || this.#names() === undefined) return '';
    const types = JSON.stringify({ types: { [type]: 'info' } });
    return `; --mapping FILE with ${types} says that nobody knows whether it happened`;
  }

  /** Time is data: one that cannot be read is none. */
  #timeOf(time: Json | undefined): number | undefined {
    const instant = this.instants.of(time);
    if (instant === undefined) return undefined;
    this.hasTimes = true;
    return this.instants.ns(instant);
  }

  #processOf(process: Json | undefined): number | undefined {
    if (process === null && this.#shape.isTransactional) return this.processes.of(ANONYMOUS);
    if (typeof process === 'string' && process !== '') {
      const isNumber = WHOLE_NUMBER.test(process);
      return this.processes.of(isNumber ? Number.parseInt(process, 10) : process);
    }
    return typeof process === 'number' && Number.isSafeInteger(process)
      ? this.processes.of(process)
      : undefined;
  }

  /**
   * The key and the value of an entry, or the reason why it has none.
   *
   * @param needsPair - false for a completion that may hold an error or a status in the place of
   *   the pair; its key is that of the invocation
   */
  #objectOf({ key = null, f }: Fields, value: Json, needsPair: boolean): Object_ | string {
    if (!this.#shape.isIndependent) {
      return { key: key === null ? undefined : this.keys.of(key), value };
    }
    const tuple = tupleOf(value, f);
    if (tuple !== undefined) return { key: this.keys.of(tuple.key), value: tuple.value };
    if (!needsPair) return { key: undefined, value };
    const expected = f === 'cas' ? '[key [from to]]' : '[key value]';
    const choice =
      this.#options.isIndependent === 'auto'
        ? ', as in earlier operations; --no-independent treats pairs as values of one object'
        : ' of an independent object';
    return `value is ${shown(value)}, expected a pair ${expected}${choice}`;
  }

  #ended(
    type: EventType,
    f: string,
    value: Json,
    isOutput: boolean,
  ): Pick<HistoryEvent, 'type' | 'value'> & { readonly applied?: boolean } {
    const isRead = READS.includes(f);
    if (type === 'invoke') return { type, value: isRead ? null : value };
    if (type === 'ok' && typeof value === 'boolean' && this.#isCondition(f, isOutput)) {
      // A lock that was not to be had was not acquired.
      if (f === 'acquire') return { type: value ? type : 'fail', value: null };
      return { type, value: null, applied: value };
    }
    const isUnknown = isRead && type === 'ok' && value === null && this.#options.nil === 'unknown';
    if (!isUnknown) return { type, value };
    this.unknownReads++;
    return { type: 'fail', value };
  }

  /** Whether true or false as an answer says that it was done or not: other fields may say that better. */
  #isCondition(f: string, isOutput: boolean): boolean {
    const names = this.#names();
    // In Gong's format, the field `value` never says whether a condition held.
    if (this.#isOwn && !isOutput) return false;
    return names !== undefined && CONDITIONAL.includes(f) && !names.has('applied');
  }

  /** An object that is met for the first time has been written before everything else. */
  #first(
    { key, f, time }: Pick<ToldEvent, 'key' | 'f' | 'time'>,
    emit: (event: ToldEvent) => void,
  ): void {
    const { initial = null } = this.#options;
    if (initial === null || this.#known.has(key)) return;
    this.#known.add(key);
    const write = {
      time,
      process: FIRST_WRITER,
      f: OF_STORES.includes(f) ? 'put' : 'write',
      value: initial,
      ...(key === undefined ? {} : { key }),
    };
    emit({ ...write, type: 'invoke' });
    emit({ ...write, type: 'ok' });
  }
}

const NO_RESULT =
  'there is no value, expected what was read (null or nil for nothing); ' +
  'if reads of an absent key have no value field: --nil absent';
/** Spreadsheets and data frames make fractions of whole numbers: 1.0. */
export const WHOLE_NUMBER: RegExp = /^-?\d{1,15}(?:\.0*)?$/;

/** Whether a CAS answers with something that may be the value that it found, or say that it was done. */
function isUnclear({ f, output = null, applied }: Named): boolean {
  if (f !== 'cas' || typeof applied === 'boolean') return false;
  return typeof output === 'number' || (typeof output === 'string' && eventTypeOf(output) !== 'ok');
}

function unclear({ output }: Named): string {
  return `output of cas is ${shown(output)}, expected true or false: whether it exchanged the value`;
}

/** What Go, Python and JavaScript leave of an error: a text, or an object that may be empty. */
function isError(error: Json | undefined): boolean {
  if (error === undefined || error === null || error === false || error === 0) return false;
  return typeof error !== 'string' || (error.trim() !== '' && eventTypeOf(error) !== 'ok');
}

function isObject(value: Json): value is Fields {
  return value !== null && typeof value === 'object' && !isArray(value);
}

/** What was given is told at the beginning, what came of it at the end. */
function valueAt(type: EventType, { value = null, input, output }: Fields): Json {
  return (type === 'invoke' ? input : type === 'ok' ? output : undefined) ?? value;
}

function hintOnFunction(f: Json | undefined): string {
  if (f === undefined)
    return '; --mapping FILE with {"fields":{"f":"NAME"}} names the field of the function';
  if (typeof f !== 'number' && typeof f !== 'boolean') return '';
  return `; --mapping FILE with ${JSON.stringify({ functions: { [String(f)]: 'read' } })} gives the code a name`;
}
