import type { Json } from '../history/history.ts';
import { TIME_UNITS, type TimeUnit } from './timestamps.ts';
import type { Mapping } from './mapping.ts';
import { normalizeName } from './normalize-name.ts';
import { parseBoolean } from './csv/booleans.ts';
import { eventTypeOf } from './event-type-aliases.ts';

/** The canonical name of a field in a history entry. */
export type FieldName =
  | 'process'
  | 'type'
  | 'f'
  | 'key'
  | 'value'
  | 'time'
  | 'start'
  | 'end'
  | 'input'
  | 'output'
  | 'applied'
  | 'success'
  | 'failed'
  | 'timedOut'
  | 'error'
  | 'node'
  | 'servedBy'
  | 'intended'
  | 'term'
  | 'appliedIndex';

/** Alternative names for each field, normalized by `normalizeName`, in order of preference. */
const FIELD_ALIASES: Readonly<Record<FieldName, string>> = {
  process:
    'client clientid clientname processid proc pid thread threadid worker workerid session ' +
    'sessionid goroutine actor',
  type: 'eventtype phase status outcome state event result response reply',
  f:
    'op operation function func fn action method command cmd verb optype operationtype opname ' +
    'operationname event',
  key: 'k keyname thekey',
  value: 'val v argument arg args',
  time: 'timestamp ts at datetime date',
  start:
    'begin began started starttime startedat starttimestamp begintime call calltime invoke ' +
    'invoked invoketime invokedat requesttime',
  end:
    'ended endtime endedat endtimestamp finish finished finishtime stop return returned ' +
    'returntime returnedat completed completedat completetime completiontime responsetime',
  input: 'in inputvalue written',
  output: 'out outputvalue response reply answer result',
  applied: 'succeeded swapped',
  success: 'ok isok issuccess successful committed acked acknowledged',
  failed: 'aborted iserror',
  timedOut: 'timeout unknown',
  error: 'err errormessage exception',
  node: 'host server replica endpoint',
  servedBy: '',
  intended: '',
  term: '',
  appliedIndex: '',
};
const CANONICAL_FIELD_NAMES = Object.keys(FIELD_ALIASES) as readonly FieldName[];
const FIELD_BY_NORMALIZED_NAME: ReadonlyMap<string, FieldName> = new Map(
  CANONICAL_FIELD_NAMES.map((name) => [normalizeName(name), name] as const),
);
/** Outcome fields, accepted with any values: ignoring one would turn failures into successes. */
const OUTCOME_FIELD_NAMES = ['status', 'outcome', 'statuscode', 'httpstatus'];
/** Matches field names that are not key aliases but may still identify an object. */
const KEY_LIKE_NAME_PATTERN =
  /key|object|register|account|item|resource|entity|record|row|path|topic|^id$/;

/** Boolean fields, each with the value that denies the success of an operation. */
export const SUCCESS_FLAG_FIELDS: readonly (readonly [field: FieldName, denial: boolean])[] = [
  ['success', false],
  ['failed', true],
  ['timedOut', true],
];

/** The fields that determine an operation's identity, object and time. */
export const CORE_OPERATION_FIELDS: readonly FieldName[] = [
  'process',
  'type',
  'f',
  'key',
  'value',
  'start',
  'end',
];

/** A field or column of a file, with sample values. */
export interface SampledColumn {
  readonly name: string;
  readonly samples: readonly Json[];
}

/**
 * Maps a file's field names to canonical names: first by the user's mapping, then by canonical
 * names in any spelling, then by common aliases. A field is ignored if a better match exists.
 */
export class FieldNameResolver {
  readonly #mapped: ReadonlyMap<string, FieldName>;
  /** Fields that contain a mapped field. Their own names are not matched against aliases. */
  readonly #containers = new Set<string>();
  readonly #mapping: NonNullable<Mapping['fields']>;
  readonly #known = new Map<string, FieldName | undefined>();
  readonly #taken = new Set<FieldName>();
  /** The time units given by field name suffixes, as in `start_ms`. */
  readonly units: Map<FieldName, TimeUnit> = new Map();

  constructor({ fields = {} }: Mapping = {}) {
    const mapped = new Map<string, FieldName>();
    for (const [ours, theirs] of Object.entries(fields)) {
      mapped.set(normalizeName(theirs), ours as FieldName);
      this.#taken.add(ours as FieldName);
      if (theirs.includes('.')) this.#containers.add(normalizeName(theirs.split('.', 1).join()));
    }
    this.#mapped = mapped;
    this.#mapping = fields;
  }

  /** Assigns all columns at once, so that the best match for each field wins. */
  matchColumnsToFields(columns: readonly SampledColumn[]): void {
    const isExact = (name: string): boolean => CANONICAL_FIELD_NAMES.some((ours) => ours === name);
    const first = columns.toSorted((a, b) => Number(isExact(b.name)) - Number(isExact(a.name)));
    for (const { name } of first) this.#matchCanonicalName(name);
    this.#reassignTypeColumn(columns);
    for (const ours of CANONICAL_FIELD_NAMES) {
      for (const alias of FIELD_ALIASES[ours].split(' ')) {
        if (alias === '' || this.#taken.has(ours)) break;
        const found = columns.find(
          ({ name }) => !this.#known.has(name) && matchesAlias(name, alias),
        );
        if (found !== undefined && doSamplesFitField(ours, found))
          this.#assignCanonicalName(found.name, ours);
      }
    }
    const outcome = columns.find(
      ({ name, samples }) =>
        !this.#known.has(name) &&
        OUTCOME_FIELD_NAMES.includes(normalizeName(name)) &&
        samples.some(isNonEmpty),
    );
    if (outcome !== undefined && !this.#taken.has('type'))
      this.#assignCanonicalName(outcome.name, 'type');
    for (const { name } of columns) if (!this.#known.has(name)) this.#known.set(name, undefined);
  }

  /** Returns the canonical name of a field, or undefined if it is not recognized. */
  canonicalName(name: string): FieldName | undefined {
    if (!this.#known.has(name)) this.matchColumnsToFields([{ name, samples: [] }]);
    return this.#known.get(name);
  }

  isFieldAssigned(ours: FieldName): boolean {
    return [...this.#known.values()].includes(ours);
  }

  /** The essential fields that the mapping names but that the file has not contained so far. */
  get missingMappedFields(): readonly string[] {
    return CORE_OPERATION_FIELDS.flatMap((ours) => {
      const theirs = this.#mapping[ours];
      return theirs === undefined || this.isFieldAssigned(ours) ? [] : [theirs];
    });
  }

  /** The ignored fields whose names suggest that they hold a key. */
  get keyLikeNames(): readonly string[] {
    if (this.#taken.has('key')) return [];
    return [...this.#known].flatMap(([name, ours]) =>
      ours === undefined && KEY_LIKE_NAME_PATTERN.test(normalizeName(name)) ? [name] : [],
    );
  }

  #matchCanonicalName(name: string): void {
    if (this.#known.has(name)) return;
    const mapped = this.#mapped.get(normalizeName(name));
    if (mapped === undefined && this.#containers.has(normalizeName(name))) {
      this.#known.set(name, undefined);
      return;
    }
    const { plain } = splitUnitSuffix(name);
    const ours =
      mapped ??
      FIELD_BY_NORMALIZED_NAME.get(normalizeName(name)) ??
      FIELD_BY_NORMALIZED_NAME.get(plain);
    if (ours !== undefined && (mapped !== undefined || !this.#taken.has(ours))) {
      this.#assignCanonicalName(name, ours);
    }
  }

  /** Reassigns a column named `type` to `f` if it holds function names instead of outcomes. */
  #reassignTypeColumn(columns: readonly SampledColumn[]): void {
    if (this.#taken.has('f')) return;
    const type = columns.find(({ name }) => this.#known.get(name) === 'type');
    if (type === undefined || this.#mapped.has(normalizeName(type.name))) return;
    if (type.samples.length === 0 || doSamplesFitField('type', type)) return;
    this.#taken.delete('type');
    this.#assignCanonicalName(type.name, 'f');
  }

  #assignCanonicalName(name: string, ours: FieldName): void {
    this.#known.set(name, ours);
    this.#taken.add(ours);
    const { unit } = splitUnitSuffix(name);
    if (unit !== undefined) this.units.set(ours, unit);
  }
}

/** The fields that affect the meaning of an operation, as opposed to metadata. */
const NON_METADATA_FIELDS: readonly (FieldName | undefined)[] = [
  ...CORE_OPERATION_FIELDS,
  'time',
  'input',
  'output',
  'applied',
  ...SUCCESS_FLAG_FIELDS.map(([field]) => field),
];

/** Returns the canonical field for a name, or undefined if it cannot affect the operation. */
export function findSemanticField(name: string): FieldName | undefined {
  const meaning = new FieldNameResolver().canonicalName(name);
  return NON_METADATA_FIELDS.includes(meaning) ? meaning : undefined;
}

function matchesAlias(name: string, alias: string): boolean {
  return normalizeName(name) === alias || splitUnitSuffix(name).plain === alias;
}

function isNonEmpty(sample: Json): boolean {
  return sample !== null && sample !== '';
}

/** Whether the sample values are plausible for the field, such as known outcomes for `type`. */
function doSamplesFitField(ours: FieldName, { name, samples }: SampledColumn): boolean {
  const present = samples.filter(isNonEmpty);
  if (SUCCESS_FLAG_FIELDS.some(([field]) => field === ours)) {
    // A numeric `timeout` is a duration, not a flag.
    const isDuration =
      matchesAlias(name, 'timeout') && present.some((sample) => /\d/.test(JSON.stringify(sample)));
    return !isDuration && present.every((sample) => parseBoolean(sample) !== undefined);
  }
  if (ours !== 'type') return true;
  return (
    present.length > 0 &&
    present.every((sample) => typeof sample === 'string' && eventTypeOf(sample) !== undefined)
  );
}

const UNIT_SUFFIXES: ReadonlyMap<string, TimeUnit> = new Map<string, TimeUnit>([
  ...TIME_UNITS.map((unit) => [unit, unit] as const),
  ...['µs', 'μs', 'usec', 'micro', 'micros', 'microseconds'].map((word) => [word, 'us'] as const),
  ...['msec', 'milli', 'millis', 'milliseconds'].map((word) => [word, 'ms'] as const),
  ...['sec', 'secs', 'seconds'].map((word) => [word, 's'] as const),
  ...['nano', 'nanos', 'nanoseconds'].map((word) => [word, 'ns'] as const),
]);

const FIELD_NAME_LENGTH_MAX = 100;

/** Splits a name such as `start_ms`, `start (ms)` or `StartUnixNano` into base name and unit. */
function splitUnitSuffix(name: string): { readonly plain: string; readonly unit?: TimeUnit } {
  // Real column names are shorter, and the patterns below take quadratic time.
  if (name.length > FIELD_NAME_LENGTH_MAX) return { plain: normalizeName(name) };
  const [, rest = '', word = ''] =
    /^(.*?)[^\p{L}\p{N}]+(\p{L}+)[^\p{L}\p{N}]*$/u.exec(name) ??
    /^(.*\p{Ll})(\p{Lu}+\p{Ll}*)$/u.exec(name) ??
    [];
  const unit = rest === '' ? undefined : UNIT_SUFFIXES.get(word.toLowerCase());
  return unit === undefined
    ? { plain: normalizeName(name) }
    : { plain: normalizeName(rest).replace(/(?<=.)(?:unix|epoch)$/, ''), unit };
}
