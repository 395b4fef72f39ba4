import type { Json } from '../history/history.ts';
import { isArray, type JsonObject } from '../history/json.ts';
import { VOCABULARY } from '../models/vocabulary.ts';
import { isReadStep, isTxnStepList } from '../steps.ts';
import {
  FieldNameResolver,
  CANONICAL_FIELD_NAMES,
  CORE_OPERATION_FIELDS,
  type FieldName,
} from './field-names.ts';
import { isQuery, KV_FUNCTION_BY_COMMAND, NULLARY_FUNCTIONS } from './functions.ts';
import { createIgnoreTest, getByPath, lookUpMapping, type Mapping } from './mapping.ts';
import { normalizeName } from './normalize-name.ts';
import type { OperationParseOptions } from './parse-options.ts';
import { parseKeyValueTuple } from './shape.ts';
import { parseBoolean } from './csv/booleans.ts';
import {
  eventTypeOf,
  isAcknowledgement,
  isRollbackWord,
  outcomeOfHttp,
  statesSuccess,
} from './event-type-aliases.ts';
import { isFieldPopulated, isObject, isTransactionEntry } from './entry-fields.ts';
import type { DroppedField } from './entries.ts';
import { inferNestedFields, UnmappedMemberFinder } from './fields/nested.ts';
import { convertObjectSteps } from './fields/object-steps.ts';
import { TaggedOperations } from './fields/tagged-operations.ts';
import { findDurationAnchor, markAsInterval, type DurationAnchor } from './durations.ts';
import { isNonEmpty, toSampledColumns } from './fields/sample.ts';
import { hasStatusBesideResults, mayBeStatus } from './fields/statuses.ts';

/** Maps normalized function names and their aliases to the canonical names. */
const FUNCTION_BY_ALIAS: ReadonlyMap<string, string> = new Map([
  ...[...VOCABULARY.values()].flat().map(({ f }) => [f, f] as const),
  ['compareandset', 'cas'],
  ['compareandswap', 'cas'],
]);

/** The fields that Jepsen's formats have without a mapping. Their `type` states the outcome. */
const EXACT_FIELD_NAMES: ReadonlySet<string> = new Set(
  CANONICAL_FIELD_NAMES.filter(
    (name) => !['outcome', 'success', 'failed', 'timedOut', 'duration'].includes(name),
  ),
);

const IDENTITY_FIELDS = Object.fromEntries(CANONICAL_FIELD_NAMES.map((name) => [name, name]));

/** An entry with Gong's names. */
export interface TranslatedEntry {
  readonly fields: Record<string, Json>;
  /** The rest of the entry. */
  readonly dropped: DroppedField[];
  /** Whether a field says that the operation succeeded, and not only that it ended. */
  readonly isOutcomeStated: boolean;
  /** Whether the stated outcome takes precedence over flags such as `success`. */
  readonly isTypeFinal: boolean;
}

/**
 * Translates an entry's field, type and function names to Gong's. The user's mapping takes
 * precedence. Common aliases and other spellings apply unless the format fixes the names.
 */
export class EntryNameTranslator {
  #mapping: Mapping;
  /** Undefined if the format allows only Gong's field names. */
  readonly #names: FieldNameResolver | undefined;
  /** The mapped fields that are looked up by path. */
  #paths: readonly (readonly [ours: FieldName, path: string])[];
  #unmapped: UnmappedMemberFinder;
  /** The file's names of the fields that were found by path or by their exact name. */
  readonly #found = new Map<string, string>();
  readonly #isIgnored: (name: string) => boolean;
  readonly #mayBeNested: boolean;
  readonly #fileNames: () => FieldNameResolver | undefined;
  readonly #functions = new Map<string, string>();

  readonly #hasExactFunctions: boolean;
  /** Whether the user or the format says which field is the value. */
  readonly #isValueFixed: boolean;
  #ignored: readonly FieldName[] = [];
  /** The `output` that every successful operation has, such as `OK` or 200. */
  #status: Json | undefined;
  #hasStatusBesideResults = false;
  #tagged: TaggedOperations | undefined;
  /** Set if each entry has one time and a duration. */
  durationAnchor: DurationAnchor | undefined;
  /** Whether an entry had steps in the form of objects. */
  hasObjectSteps = false;
  readonly #mayBeTransactional: boolean;

  /**
   * @param source - as `InterpreterOptions.fields`; `renamed` if the entries already have Gong's field names
   * @param names - returns the resolver of the file's field names; undefined for `exact`
   */
  constructor(
    { mapping = {}, isTransactional = false }: OperationParseOptions,
    source: 'exact' | 'own' | 'fields' | 'renamed',
    names: () => FieldNameResolver | undefined,
  ) {
    this.#mapping = mapping;
    this.#mayBeTransactional = isTransactional !== false;
    this.#names =
      source === 'renamed' ? new FieldNameResolver({ fields: IDENTITY_FIELDS }) : names();
    this.#fileNames = names;
    this.#isIgnored = createIgnoreTest(mapping);
    this.#mayBeNested = source === 'fields';
    this.#hasExactFunctions = source === 'exact' || source === 'own';
    this.#isValueFixed = source === 'own' || mapping.fields?.['value'] !== undefined;
    const fields = Object.entries(source === 'renamed' ? {} : (mapping.fields ?? {}));
    this.#paths = (fields as [FieldName, string][]).filter(
      ([, path]) => source === 'exact' || path.includes('.'),
    );
    this.#unmapped = new UnmappedMemberFinder(this.#paths.map(([, path]) => path));
  }

  /** Returns the file's name for a field, or undefined if no entry has had that field. */
  sourceOf(ours: FieldName): string | undefined {
    return this.#found.get(ours) ?? this.#fileNames()?.sourceOf(ours);
  }

  get hasTaggedOperations(): boolean {
    return this.#tagged !== undefined;
  }

  /** Whether the mapping or a model knows a function by this name. */
  isKnownFunction(theirs: string): boolean {
    return this.#lookUpFunction(theirs) !== undefined;
  }

  #lookUpFunction(theirs: string): string | undefined {
    const name = normalizeName(theirs);
    return (
      lookUpMapping(this.#mapping.functions, theirs) ??
      FUNCTION_BY_ALIAS.get(name) ??
      KV_FUNCTION_BY_COMMAND.get(name)
    );
  }

  /** Returns the entry that `translate` expects, or an error message. */
  unwrap(entry: JsonObject): JsonObject | string {
    return this.#tagged?.unwrap(entry) ?? entry;
  }

  /** The results that the mapping declares to be failures, such as `timeout` in place of a value. */
  get failureResults(): readonly string[] {
    return Object.keys(this.#mapping.types ?? {}).filter((word) => this.#isFailureResult(word));
  }

  #isFailureResult(word: string): boolean {
    const type = this.#mapping.types?.[word];
    return (type === 'fail' || type === 'info') && Number.isNaN(Number(word));
  }

  /** The field that the mapping names for the result of a read. */
  get resultField(): string | undefined {
    return this.#mapping.fields?.['output'] ?? this.#mapping.fields?.['value'];
  }

  /** Fields that Gong recognizes by name, and that must not hide a value field chosen by the user or the format. */
  get unmappedValueFields(): readonly FieldName[] {
    const guessed = (['input', 'output'] as const).filter((ours) => !this.#isFieldMapped(ours));
    return this.#isValueFixed || this.#hasStatusBesideResults || this.#status !== undefined
      ? guessed
      : [];
  }

  /** Returns a required mapped field that no entry had. `needsResult` adds `resultField`. */
  findMissingField(needsResult: boolean): string | undefined {
    const isFound = (ours: FieldName, theirs: string): boolean =>
      this.#paths.some(([its]) => its === ours)
        ? this.#found.get(ours) === theirs
        : this.#names?.isFieldAssigned(ours) === true;
    const fields = Object.entries(this.#mapping.fields ?? {}) as [FieldName, string][];
    return fields.find(
      ([ours, theirs]) =>
        (CORE_OPERATION_FIELDS.includes(ours) || (needsResult && theirs === this.resultField)) &&
        !isFound(ours, theirs),
    )?.[1];
  }

  /** Infers the meaning of the fields from the first entries of a file. */
  inferFields(entries: readonly JsonObject[]): void {
    this.#inferFieldNames(entries);
    this.durationAnchor = findDurationAnchor(entries.map((entry) => this.toCanonicalEntry(entry)));
    const named = entries.map((entry) => this.toCanonicalEntry(entry));
    const hasSteps = named.some(({ value }) => isTxnStepList(value));
    if (!this.#isValueFixed && !hasSteps) {
      this.#hasStatusBesideResults = hasStatusBesideResults(named);
      // If the file starts with writes, a later read shows whether it shares their status.
      if (!named.some(({ f }) => isQuery(f))) this.#status = findConstantOutput(named);
      return;
    }
    const isHiding = (ours: FieldName, isUsed: (fields: JsonObject) => boolean): boolean =>
      !this.#isFieldMapped(ours) && named.some(isUsed);
    this.#ignored = [
      ...(isHiding('input', hasArgumentInValue) ? (['input'] as const) : []),
      ...(isHiding('output', hasResultInValue) ? (['output'] as const) : []),
    ];
    this.#status = findConstantOutput(named);
  }

  #isFieldMapped(ours: FieldName): boolean {
    return this.#mapping.fields?.[ours] !== undefined;
  }

  /** Whether `output` holds something other than the result, which `value` holds. */
  #outputShadowsResult(fields: JsonObject): boolean {
    const { value, output } = fields;
    if (output === undefined || this.#isFieldMapped('output')) return false;
    if (isTxnStepList(value))
      return !isTxnStepList(output) && (!isArray(output) || hasResultInValue(fields));
    this.#hasStatusBesideResults ||=
      !this.#isValueFixed &&
      output === this.#status &&
      mayBeStatus(output) &&
      hasResultInValue(fields);
    if (this.#hasStatusBesideResults)
      return (
        mayBeStatus(output) &&
        (isQuery(fields['f']) || (isObject(output) && !Object.values(output).includes(false)))
      );
    return this.#isValueFixed && (hasResultInValue(fields) || output === this.#status);
  }

  #inferFieldNames(entries: readonly JsonObject[]): void {
    if (this.#names === undefined) return;
    if (this.#mayBeNested) {
      this.#tagged = TaggedOperations.detect(entries, this.#mapping, (tag) =>
        this.#lookUpFunction(tag),
      );
      if (this.#tagged === undefined) this.#inferNestedPaths(entries, this.#names);
      else this.#adoptTaggedPaths(this.#tagged, this.#names);
    }
    this.#names.matchColumnsToFields(
      toSampledColumns(entries.map((entry) => this.#unwrapIfValid(entry))),
    );
  }

  /** Unlike the paths of a mapping, these need not occur in the file. */
  #adoptTaggedPaths({ paths }: TaggedOperations, names: FieldNameResolver): void {
    const { f: _, ...fields } = this.#mapping.fields ?? {};
    const { output } = paths;
    this.#mapping = { ...this.#mapping, fields: { ...fields, ...(output && { output }) } };
    names.mapFields(paths);
    this.#addPaths(Object.entries(paths) as [FieldName, string][]);
  }

  #addPaths(paths: readonly (readonly [FieldName, string])[]): void {
    this.#paths = [...this.#paths, ...paths];
    this.#unmapped = new UnmappedMemberFinder(this.#paths.map(([, path]) => path));
  }

  #unwrapIfValid(entry: JsonObject): JsonObject {
    const unwrapped = this.unwrap(entry);
    return typeof unwrapped === 'string' ? entry : unwrapped;
  }

  #inferNestedPaths(entries: readonly JsonObject[], names: FieldNameResolver): void {
    if ((['value', 'input', 'output'] as const).some((ours) => this.#isFieldMapped(ours))) return;
    const mapped = Object.values(this.#mapping.fields ?? {});
    const inferred = Object.entries(inferNestedFields(entries, this.#mapping)) as [
      FieldName,
      string,
    ][];
    const paths = inferred.filter(
      ([ours, path]) =>
        !this.#isFieldMapped(ours) &&
        !mapped.includes(path) &&
        ![path, ...path.split('.', 1)].some(this.#isIgnored),
    );
    const fields = Object.fromEntries(paths);
    names.mapFields(fields);
    this.#mapping = { ...this.#mapping, fields: { ...this.#mapping.fields, ...fields } };
    this.#addPaths(paths);
  }

  toCanonicalEntry(entry: JsonObject): JsonObject {
    return this.translate(this.#unwrapIfValid(entry)).fields;
  }

  translate(entry: JsonObject): TranslatedEntry {
    const dropped: DroppedField[] = [];
    const fields = this.#renameFields(entry, dropped);
    for (const [ours, path] of this.#paths) {
      delete fields[ours];
      const value = getByPath(entry, path);
      if (value === undefined) continue;
      fields[ours] = value;
      this.#found.set(ours, ours === 'f' ? (this.#tagged?.field ?? path) : path);
    }
    if (this.durationAnchor !== undefined) markAsInterval(fields, this.durationAnchor);
    for (const ours of this.#ignored) this.#dropField(fields, ours, dropped);
    if (this.#mayBeTransactional) this.#convertObjectSteps(fields);
    const { f, applied } = fields;
    const isOutcomeStated = this.#translateOutcome(fields);
    if (typeof f === 'string') fields['f'] = this.#translateFunction(f);
    else if (typeof f === 'number' || typeof f === 'boolean') {
      fields['f'] = lookUpMapping(this.#mapping.functions, String(f)) ?? f;
    }
    if (this.#outputShadowsResult(fields)) this.#dropField(fields, 'output', dropped);
    const { output } = fields;
    // Values such as `no` and 0 also mean false.
    if (applied !== undefined) fields['applied'] = parseBoolean(applied) ?? applied;
    const { isRedirected } = fields;
    if (isRedirected !== undefined) fields['isRedirected'] = parseBoolean(isRedirected) ?? null;
    if (typeof output === 'string' && fields['f'] === 'cas') {
      fields['output'] = parseBoolean(output) ?? output;
    }
    const isTypeFinal = isOutcomeStated && (entry['type'] === 'ok' || this.#isFieldMapped('type'));
    return { fields, dropped, isOutcomeStated, isTypeFinal };
  }

  /** Under the name of another function, such a list may be the value of a register. */
  #convertObjectSteps(fields: Record<string, Json>): void {
    const { f = 'txn' } = fields;
    if (typeof f !== 'string' || this.#translateFunction(f) !== 'txn') return;
    for (const ours of ['value', 'input', 'output']) {
      const steps = convertObjectSteps(fields[ours]);
      if (steps === undefined) continue;
      fields[ours] = steps;
      this.hasObjectSteps = true;
    }
  }

  #dropField(fields: Record<string, Json>, ours: FieldName, dropped: DroppedField[]): void {
    const value = fields[ours];
    if (value === undefined) return;
    dropped.push([this.sourceOf(ours) ?? ours, value]);
    delete fields[ours];
  }

  #renameFields(entry: JsonObject, dropped: DroppedField[]): Record<string, Json> {
    const names = this.#names;
    const fields: Record<string, Json> = {};
    for (const name in entry) {
      const ours = names === undefined ? this.#matchExactName(name) : names.canonicalName(name);
      const value = entry[name] ?? null;
      if (ours !== undefined && name !== this.#tagged?.field) fields[ours] = value;
      else if (name !== 'index') this.#unmapped.collect([name, value], dropped);
    }
    return fields;
  }

  #matchExactName(name: string): string | undefined {
    if (this.#found.get(name) === name) return name;
    if (!EXACT_FIELD_NAMES.has(name) || this.#isIgnored(name)) return undefined;
    if (this.#isFieldMapped(name as FieldName)) return undefined;
    this.#found.set(name, name);
    return name;
  }

  /** Sets `type` from the phase and the outcome. Returns whether the entry states its outcome. */
  #translateOutcome(fields: Record<string, Json>): boolean {
    const { type, outcome = null, output } = fields;
    if (type !== undefined) this.#setType(fields, type);
    if ((fields['type'] ?? 'ok') !== 'ok') return true;
    if (isNonEmpty(outcome)) {
      this.#setType(fields, outcome);
      if (isAcknowledgement(fields['type'] ?? null)) fields['type'] = 'ok';
      return true;
    }
    if (statesSuccess(type)) return true;
    if (typeof output === 'string' && this.#isFailureResult(output)) this.#setType(fields, output);
    return false;
  }

  #setType(fields: Record<string, Json>, word: Json): void {
    const type = typeof word === 'object' ? word : this.#translateEventType(String(word));
    const isRolledBack =
      type !== 'ok' &&
      type !== 'invoke' &&
      typeof type === 'string' &&
      isRollbackWord(type) &&
      isTransactionEntry(fields);
    fields['type'] = isRolledBack ? 'fail' : type;
  }

  #translateEventType(theirs: string): string {
    const mapped = lookUpMapping(this.#mapping.types, theirs);
    if (mapped !== undefined) return mapped;
    const ours = eventTypeOf(theirs) ?? outcomeOfHttp(theirs);
    // A format with fixed field names also has fixed type names, apart from letter case.
    const isKnown = this.#names !== undefined || ours === normalizeName(theirs);
    return isKnown ? (ours ?? theirs) : theirs;
  }

  #translateFunction(theirs: string): string {
    const known = this.#functions.get(theirs);
    if (known !== undefined) return known;
    const mapped = lookUpMapping(this.#mapping.functions, theirs);
    const ours =
      mapped ??
      (this.#hasExactFunctions ? theirs : (FUNCTION_BY_ALIAS.get(normalizeName(theirs)) ?? theirs));
    // The cache is bounded, because a file may contain any number of names.
    if (this.#functions.size < CACHED_FUNCTIONS_MAX) this.#functions.set(theirs, ours);
    return ours;
  }
}

const CACHED_FUNCTIONS_MAX = 1000;

function hasArgumentInValue({ type, start, f, process, value }: JsonObject): boolean {
  const isRequest = (type === 'invoke' || start !== undefined) && process !== 'nemesis';
  return isRequest && !NULLARY_FUNCTIONS.some((name) => name === f) && isFieldPopulated(value);
}

function hasResultInValue({ type = 'ok', f, value }: JsonObject): boolean {
  if (type !== 'ok') return false;
  if (isTxnStepList(value))
    return value.some((step) => isReadStep(step) && isFieldPopulated(step[2]));
  return (
    NULLARY_FUNCTIONS.some((name) => name === f) &&
    isFieldPopulated(value) &&
    !isTupleWithNullValue(value)
  );
}

/** The output that all successful entries share, provided that it is not the value of a write. */
function findConstantOutput(entries: readonly JsonObject[]): Json | undefined {
  const completions = entries.filter(({ type = 'ok' }) => type === 'ok');
  const status = completions[0]?.['output'];
  const isOfWrite = ({ f, value }: JsonObject): boolean =>
    (f === 'write' || f === 'put') && value !== status;
  const isShared = isFieldPopulated(status) && completions.every(({ output }) => output === status);
  // A boolean may say whether a compare-and-set was applied.
  return isShared && status !== true && completions.some(isOfWrite) ? status : undefined;
}

export function isTupleWithNullValue(value: Json | undefined): boolean {
  return parseKeyValueTuple(value ?? null)?.value === null;
}
