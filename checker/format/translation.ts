import type { Json } from '../history/history.ts';
import { isArray, type JsonObject } from '../history/json.ts';
import { VOCABULARY } from '../models/vocabulary.ts';
import { isReadStep, isTxnStepList } from '../steps.ts';
import { FieldNameResolver, CORE_OPERATION_FIELDS, type FieldName } from './field-names.ts';
import { NULLARY_FUNCTIONS } from './functions.ts';
import type { Mapping } from './mapping.ts';
import { normalizeName } from './normalize-name.ts';
import { parseKeyValueTuple } from './shape.ts';
import { parseBoolean } from './csv/booleans.ts';
import { eventTypeOf, outcomeOfHttp } from './event-type-aliases.ts';

/** Maps normalized function names and their aliases to the canonical names. */
const FUNCTION_BY_ALIAS: ReadonlyMap<string, string> = new Map([
  ...[...VOCABULARY.values()].flat().map(({ f }) => [f, f] as const),
  ['compareandset', 'cas'],
  ['compareandswap', 'cas'],
]);

/**
 * Translates an entry's field, type and function names to Gong's. The user's mapping takes
 * precedence. Common aliases and other spellings apply unless the format fixes the names.
 */
export class EntryNameTranslator {
  readonly #mapping: Mapping;
  /** Undefined if the format allows only Gong's field names. */
  readonly #names: FieldNameResolver | undefined;
  /** The mapped fields that are looked up by path. */
  readonly #paths: readonly (readonly [ours: FieldName, path: string])[];
  readonly #found = new Set<string>();
  readonly #functions = new Map<string, string>();

  readonly #hasExactFunctions: boolean;
  /** Whether the user or the format says which field is the value. */
  readonly #isValueFixed: boolean;
  #ignored: readonly FieldName[] = [];
  /** The `output` that every successful operation has, such as `OK` or 200. */
  #status: Json | undefined;

  /**
   * @param source - as `InterpreterOptions.fields`; `renamed` if the entries already have Gong's field names
   * @param names - for `own` and `fields`
   */
  constructor(
    mapping: Mapping = {},
    source: 'exact' | 'own' | 'fields' | 'renamed',
    names?: FieldNameResolver,
  ) {
    this.#mapping = mapping;
    this.#names = source === 'renamed' ? new FieldNameResolver() : names;
    this.#hasExactFunctions = source === 'exact' || source === 'own';
    this.#isValueFixed = source === 'own' || mapping.fields?.['value'] !== undefined;
    const fields = Object.entries(source === 'renamed' ? {} : (mapping.fields ?? {}));
    this.#paths = (fields as [FieldName, string][]).filter(
      ([, path]) => source === 'exact' || path.includes('.'),
    );
  }

  /** The field that the mapping names for the result of a read. */
  get resultField(): string | undefined {
    return this.#mapping.fields?.['output'] ?? this.#mapping.fields?.['value'];
  }

  /** Fields that Gong recognizes by name, and that must not hide a value field chosen by the user or the format. */
  get unmappedValueFields(): readonly FieldName[] {
    const guessed = (['input', 'output'] as const).filter((ours) => !this.#isFieldMapped(ours));
    return this.#isValueFixed ? guessed : [];
  }

  /** Returns a required mapped field that no entry had. `needsResult` adds `resultField`. */
  findMissingField(needsResult: boolean): string | undefined {
    const isFound = (ours: FieldName, theirs: string): boolean =>
      this.#paths.some(([its]) => its === ours)
        ? this.#found.has(theirs)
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
    const named = entries.map((entry) => this.toCanonicalEntry(entry));
    const hasSteps = named.some(({ value }) => isTxnStepList(value));
    if (!this.#isValueFixed && !hasSteps) return;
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
    return this.#isValueFixed && (hasResultInValue(fields) || output === this.#status);
  }

  #inferFieldNames(entries: readonly JsonObject[]): void {
    if (this.#names === undefined) return;
    const samples = new Map<string, Json[]>();
    for (const entry of entries) {
      for (const name in entry) {
        const its = samples.get(name);
        if (its === undefined) samples.set(name, [entry[name] ?? null]);
        else its.push(entry[name] ?? null);
      }
    }
    this.#names.matchColumnsToFields(
      Array.from(samples, ([name, its]) => ({ name, samples: its })),
    );
  }

  toCanonicalEntry(entry: JsonObject): JsonObject {
    const fields = this.#renameFields(entry);
    for (const [ours, path] of this.#paths) {
      delete fields[ours];
      const value = getByPath(entry, path);
      if (value === undefined) continue;
      fields[ours] = value;
      this.#found.add(path);
    }
    for (const ours of this.#ignored) delete fields[ours];
    const { type, f, applied } = fields;
    if (typeof type === 'string' || typeof type === 'number' || typeof type === 'boolean') {
      fields['type'] = this.#translateEventType(String(type));
    }
    if (typeof f === 'string') fields['f'] = this.#translateFunction(f);
    else if (typeof f === 'number' || typeof f === 'boolean') {
      fields['f'] = lookUpMapping(this.#mapping.functions, String(f)) ?? f;
    }
    if (this.#outputShadowsResult(fields)) delete fields['output'];
    const { output } = fields;
    // Values such as `no` and 0 also mean false.
    if (applied !== undefined) fields['applied'] = parseBoolean(applied) ?? applied;
    if (typeof output === 'string' && fields['f'] === 'cas') {
      fields['output'] = parseBoolean(output) ?? output;
    }
    return fields;
  }

  #renameFields(entry: JsonObject): Record<string, Json> {
    const names = this.#names;
    if (names === undefined) return { ...entry };
    const fields: Record<string, Json> = {};
    for (const name in entry) {
      const ours = names.canonicalName(name);
      // The canonical name wins over an alias.
      if (ours === undefined || (ours !== name && Object.hasOwn(entry, ours))) continue;
      fields[ours] = entry[name] ?? null;
    }
    return fields;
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

/** Recorders fill unused fields with null or with the zero value of the type. */
function isFieldPopulated(value: Json = null): boolean {
  return value !== null && value !== '' && value !== 0 && value !== false;
}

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

function isTupleWithNullValue(value: Json | undefined): boolean {
  return parseKeyValueTuple(value ?? null)?.value === null;
}

/** Looks up a name in a mapping, first exactly and then normalized. */
function lookUpMapping(
  names: Readonly<Record<string, string>> | undefined,
  theirs: string,
): string | undefined {
  if (names === undefined) return undefined;
  if (Object.hasOwn(names, theirs)) return names[theirs];
  // Signs and decimal points distinguish numeric codes.
  const plainOf = (name: string): string | number =>
    /^-?\d+(?:\.\d*)?$/.test(name) ? Number(name) : normalizeName(name);
  const plain = plainOf(theirs);
  return Object.entries(names).find(([name]) => plainOf(name) === plain)?.[1];
}

/** Looks up a field by name or dotted path, falling back to normalized names. */
function getByPath(entry: JsonObject, path: string): Json | undefined {
  if (Object.hasOwn(entry, path)) return entry[path];
  let value: Json | undefined = entry;
  for (const name of path.split('.')) {
    if (value === null || typeof value !== 'object' || isArray(value)) return undefined;
    value = getFieldByFuzzyName(value, name);
    if (value === undefined) return undefined;
  }
  return value;
}

function getFieldByFuzzyName(fields: JsonObject, name: string): Json | undefined {
  if (Object.hasOwn(fields, name)) return fields[name];
  const plain = normalizeName(name);
  const theirs = Object.keys(fields).find((each) => normalizeName(each) === plain);
  return theirs === undefined ? undefined : fields[theirs];
}
