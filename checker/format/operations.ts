import type { EventType, HistoryEvent, Json } from '../history/history.ts';
import { canonicalJson, sameJson, type JsonObject } from '../history/json.ts';
import { ANONYMOUS_PROCESS_NAME } from '../history/process-names.ts';
import { isTxnStepList, resolveRequestedSteps } from '../steps.ts';
import { ParseAssumptionCounter } from './entry-counts.ts';
import {
  checkCasOutputAmbiguity,
  extractMetadata,
  extractNodeField,
  isErrorFieldSet,
  isNewestFirst,
  isObject,
  parseProcessName,
  suggestFunctionMapping,
  suggestFieldMapping,
  valueForEventType,
} from './entry-fields.ts';
import { EntryError, formatValue, type ParsedFileRecord } from './entries.ts';
import { DurationReader, type OperationBounds } from './durations.ts';
import { suggestSkipping } from './skipped-entries.ts';
import { isAcknowledgement } from './event-type-aliases.ts';
import { FieldNameResolver, type FieldName } from './field-names.ts';
import { isQuery, NULLARY_FUNCTIONS, CONDITIONAL_FUNCTIONS, READ_FUNCTIONS } from './functions.ts';
import { compareTimestamps, lacksEndTime, TimestampParser, withTimeUnit } from './timestamps.ts';
import type { TimeOriginAndUnit } from './timestamps.ts';
import type {
  ParsedEventCallback,
  EntryInterpreter,
  ParsedEvent,
  ColumnHistoryWithLines,
} from './interpreter.ts';
import { TimedOperationStore } from './intervals.ts';
import { KeyNameAssigner } from './key-names.ts';
import { ProcessNumberAllocator } from './process-numbers.ts';
import { ValueShapeDetector, parseKeyValueTuple, type HistoryValueShape } from './shape.ts';
import { EntryNameTranslator, isTupleWithNullValue, type TranslatedEntry } from './translation.ts';
import { FieldJoiner } from './fields/joiner.ts';
import { FieldLedger, type SuccessfulEntry } from './fields/ledger.ts';
import { formatFieldName, type FieldReport } from './fields/usage.ts';
import { isKeyLikeName } from './fields/aliases.ts';
import { hasSetRead } from './edn/set-reads.ts';
import { changesResults, ResultDecoder } from './outputs/decoder.ts';
import type { OperationParseOptions } from './parse-options.ts';

/** Describes how the entries name their fields and where the columns are allocated. */
export interface InterpreterOptions {
  /**
   * - `exact`: fields have Gong's names.
   * - `own`: Gong's format, with additional fields that may have other names.
   * - `fields`: the names of fields and functions must be recognized.
   * - A function: the entry reader has renamed the fields, and returns what it recognized.
   */
  readonly fields: 'exact' | 'own' | 'fields' | (() => FieldNameResolver);
  /** Allocates the columns in shared memory, for use by other threads. Defaults to false. */
  readonly isShared?: boolean;
}

/** The process number of the synthetic writes that set initial values. */
const INITIAL_WRITE_PROCESS = -1;

const EVENT_TYPE_NAMES: readonly EventType[] = ['invoke', 'ok', 'fail', 'info'];
/** The functions of key-value stores, whose initial value is set with `put` instead of `write`. */
const KEY_VALUE_FUNCTIONS = ['get', 'put', 'append', 'delete'];

type OperationFields = JsonObject & { readonly f: string };
type KeyedValue = { readonly key: string | undefined; readonly value: Json };

/**
 * Converts entries with Jepsen's fields (`process`, `type`, `f`, `value`) to events. Entries are
 * either events in real-time order, or operations with `start` and `end` in any order. A failed
 * compare-and-set had no effect and reveals nothing about the current value.
 */
export class OperationInterpreter implements EntryInterpreter {
  readonly #options: OperationParseOptions;
  /** Undefined if the format fixes the field names and the time unit. */
  readonly learn?: (entries: readonly ParsedFileRecord[]) => void;
  readonly #translation: EntryNameTranslator;
  readonly #names: () => FieldNameResolver | undefined;
  readonly processes: ProcessNumberAllocator = new ProcessNumberAllocator();
  readonly keys: KeyNameAssigner = new KeyNameAssigner();
  readonly instants: TimestampParser;
  /** The keys whose initial value has been written. */
  readonly #known = new Set<string | undefined>();
  readonly intervals: TimedOperationStore;
  /** Whether any entry was a single event. */
  hasEvents = false;
  #isNewestFirst = false;
  /** Whether any operation has a timestamp. */
  hasTimes = false;
  readonly #probe: ValueShapeDetector;
  #shape: HistoryValueShape;
  readonly #isNativeFormat: boolean;
  readonly #isTable: boolean;
  /** Functions that transactions were invoked with. */
  readonly #invoked = new Set<Json | undefined>(['txn']);
  /** The `index` of the last event. NaN once an event has no index, or none above the previous one. */
  #index = -Infinity;
  readonly counts: ParseAssumptionCounter = new ParseAssumptionCounter();
  readonly ledger: FieldLedger;
  readonly joiner: FieldJoiner;
  #results: ResultDecoder | undefined;
  #durations: DurationReader | undefined;
  #mappingConflict: string | undefined;
  /** Caches `joiner.isActive` for the fast readers. */
  hasFieldsToJoin = false;
  /** Gong's names of the fields that `#recordUsedFields` has passed to the ledger. */
  readonly #used = new Set<string>();
  /** Whether the names of `start` and `end` give different units. */
  hasMixedUnits = false;

  constructor(options: OperationParseOptions, { fields, isShared }: InterpreterOptions) {
    this.#options = options;
    this.intervals = new TimedOperationStore(isShared);
    const { mapping, timeUnit = mapping?.timeUnit, dates } = options;
    const names =
      fields === 'fields' || fields === 'own' ? new FieldNameResolver(mapping) : undefined;
    this.#names = typeof fields === 'function' ? fields : () => names;
    this.#isNativeFormat = fields === 'own';
    const source = typeof fields === 'function' ? 'renamed' : fields;
    this.#translation = new EntryNameTranslator(options, source, this.#names);
    this.ledger = new FieldLedger(mapping);
    this.joiner = new FieldJoiner(options, (ours) => this.#translation.sourceOf(ours));
    if (mapping !== undefined && changesResults(mapping))
      this.#results = new ResultDecoder(mapping, () => this.#shape.isIndependent);
    this.#isTable = source === 'renamed';
    this.#probe = new ValueShapeDetector(options);
    this.#shape = this.#probe.shape;
    this.instants = new TimestampParser({ unit: timeUnit, dates });
    if (fields !== 'exact' || mapping !== undefined)
      this.learn = (entries) => this.#inferFromSample(entries);
  }

  get remarks(): readonly string[] {
    const isDetected = this.#shape.isIndependent && this.#options.isIndependent === 'auto';
    const keyField = this.#shape.isTransactional
      ? undefined
      : this.ledger.unexpectedNames.find(isKeyLikeName);
    const { hasAmbiguousPairs } = this.#probe;
    const findings = { hasDetectedPairs: isDetected, hasAmbiguousPairs, keyField };
    return [
      ...(this.#names()?.remarks ?? []),
      ...this.instants.remarks,
      ...(this.#durations?.remarks ?? []),
      ...this.counts.describeAssumptions(findings),
      ...this.joiner.remarks,
      ...(this.#results?.remarks ?? []),
    ];
  }

  get fields(): FieldReport {
    // Events with the field names of Gong and Jepsen count nanoseconds.
    const isStandard =
      this.hasEvents &&
      this.instants.nsPerUnit === 1 &&
      (['process', 'type', 'f', 'time'] as const).every(
        (ours) => this.#translation.sourceOf(ours) === ours,
      );
    return {
      ...this.ledger.report,
      writesWithOutput: this.counts.writesWithOutput,
      isTimeUnitAssumed: this.hasTimes && !this.instants.clock.isTold && !isStandard,
      ...(this.#durations && { durations: this.#durations.usage }),
    };
  }

  get failureResults(): readonly string[] {
    return this.#translation.failureResults;
  }

  get clock(): TimeOriginAndUnit | undefined {
    if (this.intervals.size === 0) return this.hasTimes ? this.instants.clock : undefined;
    const { clock } = this.instants;
    const { whole, rest } = this.intervals.earliestStart;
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

  get shape(): HistoryValueShape {
    return this.#shape;
  }

  /** Whether a fast reader may take the value and the times of an entry as they are. */
  get hasUnwrappedValues(): boolean {
    const { isIndependent, hasCompletionsOnly } = this.#shape;
    const { hasTaggedOperations, hasObjectSteps } = this.#translation;
    const isRewritten = this.#durations !== undefined || hasTaggedOperations || hasObjectSteps;
    return !isIndependent && !hasCompletionsOnly && !isRewritten;
  }

  /** Whether the file has an `input` or `output` field that may have to be ignored. */
  get hasShadowedValueFields(): boolean {
    return this.#translation.unmappedValueFields.some((ours) =>
      this.#names()?.isFieldAssigned(ours),
    );
  }

  get lastIndex(): number {
    return this.#index;
  }

  /** @param index - NaN if the event has none */
  trackEventIndex(index: number): void {
    this.#index = index > this.#index ? index : Number.NaN;
  }

  probe({ value }: ParsedFileRecord): boolean {
    if (!isObject(value)) return true;
    this.#probe.observeEntry(this.#translation.toCanonicalEntry(value));
    this.#shape = this.#probe.shape;
    return this.#probe.isFinal;
  }

  /**
   * A read without a result is an error, because a misspelled field name would otherwise turn every
   * read into one of an absent key. The user can allow it with a flag, or by mapping the field.
   */
  #checkResult(fields: OperationFields): string | undefined {
    const { f, value, output, found } = fields;
    if (found === false) return undefined;
    if (found === true && (output ?? value ?? null) === null)
      return 'the read found its key but has no value, expected its result';
    const { nil, isMissingValueNil = false } = this.#options;
    if (value !== undefined || output !== undefined) return checkCasOutputAmbiguity(fields);
    if (!READ_FUNCTIONS.includes(f) || nil !== 'absent') return undefined;
    if (isMissingValueNil || this.#translation.resultField !== undefined) {
      this.counts.readsWithoutValue++;
      return undefined;
    }
    return (
      'the read has no value, expected its result (null or nil for an absent key); if such reads ' +
      `omit the value field, pass --nil absent${suggestFieldMapping('output')}`
    );
  }

  /** Returns the canonical name of a field, or undefined if it is ignored. */
  canonicalFieldName(field: string): string | undefined {
    const names = this.#names();
    return names === undefined ? field : names.canonicalName(field);
  }

  /** Translates a type and a function name in the same way as `take`. */
  translateNames(names: { readonly type?: string; readonly f?: string }): JsonObject {
    return this.#translation.toCanonicalEntry(names);
  }

  #inferFromSample(entries: readonly ParsedFileRecord[]): void {
    const objects = entries.flatMap(({ value }) => (isObject(value) ? [value] : []));
    this.#translation.inferFields(objects);
    const names = this.#names();
    const { durationAnchor: anchor } = this.#translation;
    if (anchor !== undefined) {
      const timeName = this.#translation.sourceOf(anchor) ?? anchor;
      const durationName = this.#translation.sourceOf('duration') ?? 'duration';
      const fields = { anchor, timeName, durationName, units: names?.units };
      this.#durations = new DurationReader(fields, this.#options, this.instants);
    }
    if (names === undefined) return;
    this.#mappingConflict = names.mappingConflict;
    const { mapping } = this.#options;
    // Programs that tag their operations also tag their results.
    if (this.#translation.hasTaggedOperations && mapping?.taggedResults === undefined) {
      const tagged = { ...mapping, taggedResults: true };
      this.#results = new ResultDecoder(tagged, () => this.#shape.isIndependent);
    }
    const { units } = names;
    const { timeUnit: unit, dates } = this.#options;
    const named = objects.map((each) => this.#translation.toCanonicalEntry(each));
    this.joiner.learn(named, !this.#isTable);
    this.#results?.learn(named);
    this.hasMixedUnits =
      units.has('start') && units.has('end') && units.get('start') !== units.get('end');
    this.#isNewestFirst = isNewestFirst(named, new TimestampParser({ unit, dates }));
    const areIntervals =
      named.some(({ start }) => start !== undefined) &&
      named.every(({ type }) => type !== 'invoke');
    const fields = areIntervals ? (['start', 'end'] as const) : (['time'] as const);
    const times = named.flatMap((each) => fields.flatMap((field) => each[field] ?? []));
    const declared = [...fields, 'time' as const].map((field) => units.get(field)).find(Boolean);
    // Only Gong writes `appliedIndex`, and Gong's times are in nanoseconds.
    const isOwn = this.#isNativeFormat || names.isFieldAssigned('appliedIndex');
    this.instants.inferFormat(times, declared ?? (isOwn ? 'ns' : undefined));
  }

  take(entry: ParsedFileRecord, emit: ParsedEventCallback): string | undefined {
    const { value } = entry;
    if (!isObject(value)) {
      return `${formatValue(value)} is not an operation, expected process, type, f and value`;
    }
    const unwrapped = this.#mappingConflict ?? this.#translation.unwrap(value);
    if (typeof unwrapped === 'string') return unwrapped;
    const translated = this.#translation.translate(unwrapped);
    const problem = this.#interpretEntry(translated, value, entry, emit);
    return problem === undefined
      ? undefined
      : problem + this.#suggestSkipping(translated.fields, problem);
  }

  /** An invalid entry without a known function may be no operation at all. */
  #suggestSkipping({ f }: JsonObject, problem: string): string {
    const field = this.#translation.sourceOf('f');
    const isUnknown =
      f === undefined || (typeof f === 'string' && !this.#translation.isKnownFunction(f));
    // If the first entry needs a mapping, all entries probably do.
    const isFirst = this.counts.withKey + this.counts.withoutKey === 0;
    const needsNames = isFirst && f !== undefined && problem.includes('--mapping');
    if (field === undefined || !isUnknown || needsNames) return '';
    return suggestSkipping(field, f);
  }

  #interpretEntry(
    translated: TranslatedEntry,
    value: JsonObject,
    entry: ParsedFileRecord,
    emit: ParsedEventCallback,
  ): string | undefined {
    for (const field of entry.ignored ?? []) translated.dropped.push(field);
    const hasReturned = this.joiner.join(translated);
    const translate = translated.fields;
    const contradiction = this.#results?.decodeRequest(translate);
    if (contradiction !== undefined) return contradiction;
    const isSuccessful = hasReturned && (this.#results?.decodeResult(translate) ?? true);
    const fields = this.#shape.isTransactional ? this.#normalizeTxnEntry(translate) : translate;
    const { f } = fields;
    // Jepsen's `f-map` gives a nemesis functions such as [:partition :start].
    if (fields['process'] === 'nemesis' && Array.isArray(f))
      return this.#interpretEvent({ ...fields, f: f.join('-') }, entry, emit);
    if (typeof f !== 'string')
      return `f is ${formatValue(f)}, expected a name${suggestFunctionMapping(f, value)}`;
    if (this.#shape.setReadLine === undefined && hasSetRead(fields, this.#shape.isIndependent))
      this.#shape = { ...this.#shape, setReadLine: entry.line };
    // Gong's format and logs of transactions allow any additional fields in events.
    const isEvent =
      (this.#isNativeFormat || this.#shape.isTransactional) &&
      (this.hasEvents || fields['type'] === 'invoke');
    const isInterval = !isEvent && fields['start'] !== undefined;
    // In a CSV file with start and end columns, the start cell may be empty.
    if (!isEvent && !isInterval && fields['end'] !== undefined) {
      return `start is ${formatValue(fields['start'])}, expected a number or a date${suggestFieldMapping('start')}`;
    }
    if (isInterval ? this.hasEvents : this.intervals.size > 0) {
      return 'the file mixes events with operations that have a start and an end';
    }
    const { applied = null } = fields;
    if (applied !== null && typeof applied !== 'boolean') {
      return `applied is ${formatValue(applied)}, expected true or false`;
    }
    const named = fields as OperationFields;
    // A row with a start and an end is an operation, whatever its process is called.
    if (isInterval || fields['process'] !== 'nemesis') {
      this.#recordUsedFields(translated, isInterval);
      const success = isSuccessful
        ? this.#describeSuccess(named, translated, entry.line)
        : undefined;
      for (const [name, its] of translated.dropped) this.ledger.markIgnored(name, its, success);
      if (isSuccessful && (fields['output'] ?? null) !== null) this.counts.countOutput(f);
      const name = this.joiner.lateFoundField;
      if (name !== undefined)
        this.ledger.addConflict({
          name,
          value: 'true',
          line: entry.line,
          role: 'found',
          isLate: true,
        });
    }
    this.hasFieldsToJoin ||= this.joiner.isActive;
    try {
      if (isInterval) return this.#interpretInterval(named, entry);
      if (fields['process'] === 'nemesis') return this.#interpretEvent(named, entry, emit);
      this.trackEventIndex(typeof value['index'] === 'number' ? value['index'] : Number.NaN);
      return this.#shape.hasCompletionsOnly
        ? this.#interpretLoneCompletion(named, entry, emit)
        : this.#interpretEvent(named, entry, emit);
    } catch (error) {
      // The timestamp was ambiguous.
      if (error instanceof EntryError) return error.message;
      throw error;
    }
  }

  #describeSuccess(
    { f, process, applied, output, value = null }: OperationFields,
    { isOutcomeStated }: TranslatedEntry,
    line: number,
  ): SuccessfulEntry {
    const result = output ?? value;
    const isNil = result === null || (this.#shape.isIndependent && isTupleWithNullValue(result));
    return {
      f,
      result,
      isOutcomeStated,
      isUnapplied: (applied ?? output) === false,
      process:
        this.#shape.isTransactional && this.#options.mapping?.fields?.['process'] === undefined
          ? process
          : undefined,
      nil: isNil && isQuery(f) && this.#names() === undefined ? this.#options.nil : undefined,
      line,
    };
  }

  #recordUsedFields({ fields }: TranslatedEntry, isInterval: boolean): void {
    const anchor = this.#durations?.anchor;
    for (const ours in fields) {
      const theirs = this.#used.has(ours)
        ? undefined
        : this.#translation.sourceOf(ours as FieldName);
      if (theirs === undefined) continue;
      this.#used.add(ours);
      const isUnused =
        (isInterval ? ours === 'time' && anchor !== 'time' : ours === 'start' || ours === 'end') ||
        (ours === 'duration' && anchor === undefined) ||
        (ours === 'key' && this.#shape.isIndependent);
      if (isUnused) this.ledger.markIgnored(theirs);
      else this.ledger.markUsed(theirs, ours);
    }
  }

  /**
   * The steps say what a transaction does, so its function and its process may be missing. An `info`
   * with a function that no client invoked is a fault, whatever its process is called.
   */
  #normalizeTxnEntry(fields: JsonObject): JsonObject {
    const { type, f, process = null, start } = fields;
    if (type === 'invoke') this.#invoked.add(f);
    const isOfClient =
      type !== 'info' || start !== undefined || f === undefined || this.#invoked.has(f);
    if (
      process === 'nemesis' ||
      !(isOfClient || isTxnStepList(valueForEventType('info', fields)))
    ) {
      return { ...fields, process: 'nemesis', f: typeof f === 'string' ? f : 'fault' };
    }
    const name = process !== null && typeof process === 'object' ? canonicalJson(process) : process;
    return { ...fields, f: 'txn', process: name };
  }

  /** An entry of a history without invocations stands for both events. */
  #interpretLoneCompletion(
    fields: OperationFields,
    entry: ParsedFileRecord,
    emit: ParsedEventCallback,
  ): string | undefined {
    if (fields['type'] === 'invoke') {
      return 'this transaction has an invocation but earlier ones do not, expected invocations for all transactions or for none';
    }
    const { output, ...request } = fields;
    const invocation = { ...request, type: 'invoke', input: output ?? null };
    return (
      this.#interpretEvent(invocation, entry, emit) ?? this.#interpretEvent(fields, entry, emit)
    );
  }

  check(): string | undefined {
    const { withKey, withoutKey, readsWithoutValue } = this.counts;
    if (withKey + withoutKey === 0) return undefined;
    const needsResult = readsWithoutValue > 0 && this.#options.isMissingValueNil !== true;
    const missing = this.#translation.findMissingField(needsResult);
    if (missing === undefined) return undefined;
    if (!Object.values(this.#options.mapping?.fields ?? {}).includes(missing))
      return `no read has a result in ${missing}${suggestFieldMapping('output')}; if all keys were absent, pass --nil absent`;
    return (
      `no operation has the field ${missing}, which the mapping names; without it, keys or ` +
      'times would be misread'
    );
  }

  end(emit: ParsedEventCallback): void {
    this.intervals.emitEvents(this.instants.nsPerUnit, (event, location) => {
      if (event.type === 'invoke') this.#emitInitialWrite(event, (first) => emit(first, location));
      emit(event, location);
    });
  }

  columns(): ColumnHistoryWithLines | undefined {
    const hasInitial = (this.#options.initial ?? null) !== null;
    return this.intervals.size === 0 || hasInitial
      ? undefined
      : this.intervals.toColumns(this.instants.nsPerUnit);
  }

  #interpretEvent(
    fields: OperationFields,
    entry: ParsedFileRecord,
    emit: ParsedEventCallback,
  ): string | undefined {
    const { f } = fields;
    const declared = EVENT_TYPE_NAMES.find((one) => one === fields['type']);
    // Jepsen's formats record an observed CAS mismatch as `fail` with `applied` false.
    const type = declared === 'fail' && fields['applied'] === false ? 'ok' : declared;
    if (type === undefined) {
      return `type is ${formatValue(fields['type'])}, expected invoke, ok, fail or info${this.#suggestTypeMapping(fields['type'], f)}`;
    }
    const time = this.#parseEventTime(fields['time']);
    if (!this.hasEvents && this.#isNewestFirst) {
      return 'the lines are ordered newest first, expected oldest first; reverse them with tac FILE';
    }
    this.hasEvents = true;
    const value = valueForEventType(type, fields);
    if (fields['process'] === 'nemesis') {
      emit({ time, type: 'info', process: 'nemesis', f, value }, entry);
      return undefined;
    }
    const process = this.#resolveProcessNumber(fields['process']);
    if (process === undefined) {
      const hint = fields['process'] === undefined ? suggestFieldMapping('process') : '';
      return `process is ${formatValue(fields['process'])}, expected a number or a name${hint}`;
    }
    const problem = type === 'ok' ? this.#checkResult(fields) : undefined;
    if (problem !== undefined) return problem;
    const needsPair = type === 'invoke' || (type === 'ok' && NULLARY_FUNCTIONS.includes(f));
    const object = this.#splitKeyAndValue(fields, value, needsPair);
    if (typeof object === 'string') return object;
    if (type === 'invoke') this.counts.countInvocation(object.key !== undefined);
    const event = {
      time,
      ...extractMetadata(fields, type),
      ...this.#interpretResult(type, fields, object.value),
      process,
      f,
      ...(object.key === undefined ? {} : { key: object.key }),
    };
    if (type === 'invoke') this.#emitInitialWrite(event, (first) => emit(first, entry));
    emit(event, entry);
    if (type === 'info') this.processes.markProcessCrashed(process);
    return undefined;
  }

  #interpretInterval(
    fields: OperationFields,
    { line, column }: ParsedFileRecord,
  ): string | undefined {
    const { f, start, end, process = null } = fields;
    const isEndless = lacksEndTime(start, end);
    const isErroneous = isErrorFieldSet(fields['error']);
    if (fields['type'] === undefined && isEndless) this.counts.withoutEnd++;
    else if (fields['type'] === undefined && isErroneous) this.counts.withError++;
    const type = fields['type'] ?? (isEndless || isErroneous ? 'info' : 'ok');
    const outcome = EVENT_TYPE_NAMES.find((one) => one === type);
    if (outcome === undefined || outcome === 'invoke') {
      return `type is ${formatValue(type)}, expected an outcome: ok, fail or info${this.#suggestTypeMapping(type, f)}`;
    }
    const bounds = this.#durations?.read(fields, outcome) ?? this.#parseBounds(fields, outcome);
    if (typeof bounds === 'string') return bounds;
    const problem = outcome === 'ok' ? this.#checkResult(fields) : undefined;
    if (problem !== undefined) return problem;
    const { value = null, input = null, output = null } = fields;
    const isIdle = outcome !== 'ok' && READ_FUNCTIONS.includes(f);
    const object = this.#splitKeyAndValue(fields, input ?? value ?? output, !isIdle);
    if (typeof object === 'string') return object;
    this.counts.countInvocation(object.key !== undefined);
    this.hasTimes = true;
    const key = this.#shape.isIndependent
      ? parseKeyValueTuple(input ?? value ?? output, f)?.key
      : undefined;
    const withoutKey = (its: Json): Json => {
      const pair = key === undefined ? undefined : parseKeyValueTuple(its, f);
      return pair !== undefined && sameJson(pair.key, key ?? null) ? pair.value : its;
    };
    const requested = withoutKey(input ?? (NULLARY_FUNCTIONS.includes(f) ? null : value));
    const answer = this.#interpretResult(outcome, fields, withoutKey(output ?? value));
    this.intervals.add({
      start: bounds.start,
      end: bounds.end,
      outcome: answer.type === 'fail' ? 'fail' : outcome,
      process: typeof process === 'string' ? parseProcessName(process) : process,
      input:
        f === 'txn' ? resolveRequestedSteps(requested, answer.value, outcome === 'ok') : requested,
      output: answer.value,
      common: {
        f,
        ...(object.key === undefined ? {} : { key: object.key }),
        ...extractNodeField(fields),
      },
      more: {
        ...extractMetadata(fields, outcome),
        ...(answer.applied === undefined ? {} : { applied: answer.applied }),
      },
      location: { line, column },
    });
    return undefined;
  }

  #parseBounds({ start, end }: JsonObject, outcome: EventType): OperationBounds | string {
    const units = this.hasMixedUnits ? this.#names()?.units : undefined;
    const from = this.instants.parse(withTimeUnit(start, units?.get('start')));
    if (from === undefined) return `start is ${formatValue(start)}, expected a number or a date`;
    // The end time of an indeterminate operation is irrelevant.
    const to =
      outcome === 'info' ? undefined : this.instants.parse(withTimeUnit(end, units?.get('end')));
    if (to === undefined && outcome !== 'info') {
      return `end is ${formatValue(end)}, expected a number or a date (none where type is info)`;
    }
    if (to !== undefined && compareTimestamps(to, from) < 0)
      return `end is ${formatValue(end)}, before start (${formatValue(start)})`;
    return { start: from, end: to };
  }

  /** Suggests a mapping for an unrecognized type, whose meaning only the user knows. */
  #suggestTypeMapping(type: Json | undefined, f: string): string {
    if (type === undefined)
      return `${suggestFieldMapping('type')}; if each entry is a whole operation, name its times with {"fields":{"start":"NAME","end":"NAME"}}, or with duration in place of one of them`;
    if (typeof type !== 'string' || type === 'invoke' || this.#names() === undefined) return '';
    // A read that found nothing is evidence, which `info` would discard.
    const isOk =
      isAcknowledgement(type) ||
      (READ_FUNCTIONS.includes(f) && /^(?:404|hit|found|miss(?:ing)?|absent)$/i.test(type));
    const types = JSON.stringify({ types: { [type]: isOk ? 'ok' : 'info' } });
    const field = this.#translation.sourceOf('outcome') ?? this.#translation.sourceOf('type');
    return `; to treat this value of ${formatFieldName(field ?? 'type')} as ${isOk ? 'successful' : 'indeterminate'}, pass --mapping FILE with ${types}`;
  }

  /** An event's time is only metadata, so an unreadable time is treated as missing. */
  #parseEventTime(time: Json | undefined): number | undefined {
    const instant = this.instants.parse(time);
    if (instant === undefined) return undefined;
    this.hasTimes = true;
    return this.instants.toNs(instant);
  }

  #resolveProcessNumber(process: Json | undefined): number | undefined {
    if (process === null && this.#shape.isTransactional)
      return this.processes.assignProcessNumber(ANONYMOUS_PROCESS_NAME);
    if (typeof process === 'string' && process !== '')
      return this.processes.assignProcessNumber(parseProcessName(process));
    return typeof process === 'number' && Number.isSafeInteger(process)
      ? this.processes.assignProcessNumber(process)
      : undefined;
  }

  /**
   * Returns the key and the value of an entry, or an error message.
   *
   * @param needsPair - false for a completion that may hold an error or a status instead of the
   *   pair; it takes the key of its invocation
   */
  #splitKeyAndValue(
    { key = null, f }: JsonObject,
    value: Json,
    needsPair: boolean,
  ): KeyedValue | string {
    if (!this.#shape.isIndependent) {
      return { key: key === null ? undefined : this.keys.assignUniqueKeyName(key), value };
    }
    const tuple = parseKeyValueTuple(value, f);
    if (tuple !== undefined)
      return { key: this.keys.assignUniqueKeyName(tuple.key), value: tuple.value };
    if (!needsPair) return { key: undefined, value };
    const expected = f === 'cas' ? '[key [from to]]' : '[key value]';
    const found = formatValue(value);
    return this.#options.isIndependent === 'auto'
      ? `value is ${found}, expected a pair ${expected}, as in earlier operations; --no-independent treats pairs as values of one object`
      : `value is ${found}, expected a pair ${expected} of an independent object`;
  }

  #interpretResult(
    type: EventType,
    { f, output = null, found }: OperationFields,
    value: Json,
  ): Pick<HistoryEvent, 'type' | 'value'> & { readonly applied?: boolean } {
    const isRead = READ_FUNCTIONS.includes(f);
    if (type === 'invoke') return { type, value: isRead ? null : value };
    if (type === 'ok' && found === false) return { type, value: null };
    if (
      type === 'ok' &&
      typeof value === 'boolean' &&
      this.#doesBooleanMeanApplied(f, output !== null)
    ) {
      // An acquire that returns false did not get the lock.
      if (f === 'acquire') return { type: value ? type : 'fail', value: null };
      return { type, value: null, applied: value };
    }
    const isUnknown = isRead && type === 'ok' && value === null && this.#options.nil === 'unknown';
    if (!isUnknown) return { type, value };
    this.counts.unknownReads++;
    return { type: 'fail', value };
  }

  /** Whether a boolean response means "applied". An explicit `applied` field takes precedence. */
  #doesBooleanMeanApplied(f: string, isOutput: boolean): boolean {
    const names = this.#names();
    // In Gong's format, the field `value` never says whether a condition held.
    if (this.#isNativeFormat && !isOutput) return false;
    return (
      names !== undefined && CONDITIONAL_FUNCTIONS.includes(f) && !names.isFieldAssigned('applied')
    );
  }

  /** Emits a write of the initial value before the first operation on a key. */
  #emitInitialWrite(
    { key, f, time }: Pick<ParsedEvent, 'key' | 'f' | 'time'>,
    emit: (event: ParsedEvent) => void,
  ): void {
    const { initial = null } = this.#options;
    if (initial === null || this.#known.has(key)) return;
    this.#known.add(key);
    const write = {
      time,
      process: INITIAL_WRITE_PROCESS,
      f: KEY_VALUE_FUNCTIONS.includes(f) ? 'put' : 'write',
      value: initial,
      ...(key === undefined ? {} : { key }),
    };
    emit({ ...write, type: 'invoke' });
    emit({ ...write, type: 'ok' });
  }
}
