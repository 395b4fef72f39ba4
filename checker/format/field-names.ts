import type { Json } from '../history/history.ts';
import type { TimeUnit } from './timestamps.ts';
import { createIgnoreTest, lookUpMapping, type Mapping } from './mapping.ts';
import { normalizeName } from './normalize-name.ts';
import { parseBoolean } from './csv/booleans.ts';
import { statesSuccess } from './event-type-aliases.ts';
import {
  areClientsSequential,
  hasValueInRows,
  holdsLaterTimes,
  holdsOutcomes,
  isBareCompletion,
  isInvocationWord,
  isNonEmpty,
  isOutcomeWord,
  isTransactionSample,
  type SampledColumn,
} from './fields/sample.ts';
import { NULLARY_FUNCTIONS, WRITE_FUNCTIONS } from './functions.ts';
import { holdsDurations } from './fields/duration-column.ts';
import {
  DURATION_FIELD_NAMES,
  FALLBACK_ALIASES,
  FIELD_ALIASES,
  OUTCOME_FIELD_NAMES,
  RESULT_FIELD_NAMES,
  splitUnitSuffix,
  type FieldName,
} from './fields/aliases.ts';

export type { FieldName };

export const CANONICAL_FIELD_NAMES: readonly FieldName[] = Object.keys(
  FIELD_ALIASES,
) as readonly FieldName[];
const FIELD_BY_NORMALIZED_NAME: ReadonlyMap<string, FieldName> = new Map(
  // A field named `outcome` is the type, unless another field has the phase. Most
  // files with a `duration` do not need it.
  CANONICAL_FIELD_NAMES.filter((name) => name !== 'outcome' && name !== 'duration').map(
    (name) => [normalizeName(name), name] as const,
  ),
);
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
  'duration',
];

/**
 * Maps a file's field names to canonical names: first by the user's mapping, then by canonical
 * names in any spelling, then by common aliases. A field is ignored if a better match exists.
 */
export class FieldNameResolver {
  readonly #mapped = new Map<string, FieldName>();
  /** Fields that contain a mapped field. Their own names are not matched against aliases. */
  readonly #containers = new Set<string>();
  readonly #mapping: Mapping;
  readonly #isIgnored: (name: string) => boolean;
  readonly #known = new Map<string, FieldName | undefined>();
  readonly #sources = new Map<FieldName, string>();
  readonly #taken = new Set<FieldName>();
  /** The columns that `matchColumnsToFields` is assigning. */
  #columns: readonly (SampledColumn & { readonly spellings: readonly string[] })[] = [];
  /** The time units given by field name suffixes, as in `start_ms`. */
  readonly units: Map<FieldName, TimeUnit> = new Map();
  /** Notes on the doubtful matches. */
  readonly remarks: string[] = [];

  constructor(mapping: Mapping = {}) {
    this.#mapping = mapping;
    this.#isIgnored = createIgnoreTest(mapping);
    this.mapFields(mapping.fields ?? {});
  }

  /** Adds to the fields of the mapping. Call it before any column is matched. */
  mapFields(fields: NonNullable<Mapping['fields']>): void {
    for (const [ours, theirs] of Object.entries(fields) as [FieldName, string][]) {
      this.#mapped.set(normalizeName(theirs), ours);
      this.#taken.add(ours);
      if (theirs.includes('.')) this.#containers.add(normalizeName(theirs.split('.', 1).join()));
      const { unit } = splitUnitSuffix(theirs);
      if (unit !== undefined) this.units.set(ours, unit);
    }
  }

  /** Assigns all columns at once, so that the best match for each field wins. */
  matchColumnsToFields(columns: readonly SampledColumn[]): void {
    this.#columns = columns.map(({ name, samples }) => ({
      name,
      samples,
      spellings: [normalizeName(name), splitUnitSuffix(name).plain],
    }));
    const isExact = (name: string): boolean => CANONICAL_FIELD_NAMES.some((ours) => ours === name);
    const first = columns.toSorted((a, b) => Number(isExact(b.name)) - Number(isExact(a.name)));
    for (const column of first) this.#matchCanonicalName(column);
    this.#reassignTypeColumn(columns);
    this.#matchAliases(
      'type',
      `${FIELD_ALIASES.type} state kind`,
      (column) =>
        new Set(column.samples.map(isInvocationWord)).size > 1 && doSamplesFitField('type', column),
    );
    for (const ours of CANONICAL_FIELD_NAMES) {
      if (ours === 'output') this.#matchOutcome();
      this.#matchAliases(ours, FIELD_ALIASES[ours]);
    }
    if (this.#hasTransactions) this.#matchAliases('success', 'commit');
    this.#matchFallbackAliases();
    this.#matchDuration();
    this.#matchAliases('end', 'ret', (column) => this.#isEndBesideCall(column));
    this.#reassignProcessColumn();
    for (const { name } of columns) if (!this.#known.has(name)) this.#known.set(name, undefined);
    this.#columns = [];
  }

  /** Returns the canonical name of a field, or undefined if it is not recognized. */
  canonicalName(name: string): FieldName | undefined {
    if (!this.#known.has(name)) this.matchColumnsToFields([{ name, samples: [] }]);
    return this.#known.get(name);
  }

  /** Returns the file's name for a field, or undefined if the file has not had that field. */
  sourceOf(ours: FieldName): string | undefined {
    return this.#sources.get(ours);
  }

  isFieldAssigned(ours: FieldName): boolean {
    return this.#sources.has(ours);
  }

  /** The essential fields that the mapping names but that the file has not contained so far. */
  get missingMappedFields(): readonly string[] {
    return CORE_OPERATION_FIELDS.flatMap((ours) => {
      const theirs = this.#mapping.fields?.[ours];
      return theirs === undefined || this.isFieldAssigned(ours) ? [] : [theirs];
    });
  }

  /** A message if the mapping gives one field two meanings, and the lost one is essential. */
  get mappingConflict(): string | undefined {
    for (const [ours, theirs] of Object.entries(this.#mapping.fields ?? {})) {
      const other = this.#mapped.get(normalizeName(theirs));
      if (other === ours || !this.isFieldAssigned(other as FieldName)) continue;
      const pair = [ours, other].toSorted((a = '', b = '') => a.localeCompare(b)).join();
      if (pair !== 'input,output' && !CORE_OPERATION_FIELDS.includes(ours as FieldName)) continue;
      const remedy =
        pair === 'end,start'
          ? `; for one time and a duration, use ${JSON.stringify({ fields: { start: theirs, duration: 'NAME' } })}, or end in place of start`
          : pair === 'input,output'
            ? '; map it as value'
            : '';
      return `the mapping names ${theirs} as both ${ours} and ${other}, but a field can have only one meaning${remedy}`;
    }
    return undefined;
  }

  #findColumn(
    aliases: string,
    fits: (column: SampledColumn) => boolean,
  ): SampledColumn | undefined {
    for (const alias of aliases === '' ? [] : aliases.split(' ')) {
      const found = this.#columns.find(
        ({ name, spellings }) => spellings.includes(alias) && !this.#known.has(name),
      );
      if (found !== undefined && fits(found)) return found;
    }
    return undefined;
  }

  #matchAliases(
    ours: FieldName,
    aliases: string,
    fits = (column: SampledColumn): boolean => doSamplesFitField(ours, column),
  ): void {
    const found = this.#taken.has(ours) ? undefined : this.#findColumn(aliases, fits);
    if (found !== undefined) this.#assignCanonicalName(found.name, ours);
  }

  #samplesOf(ours: FieldName): readonly Json[] {
    return this.#columns.find(({ name }) => name === this.#sources.get(ours))?.samples ?? [];
  }

  /** The sampled rows that have one of the functions. */
  #findRows(functions: readonly string[]): readonly number[] {
    return this.#samplesOf('f').flatMap((f, row) => {
      const name = typeof f === 'object' ? '' : String(f);
      const ours = lookUpMapping(this.#mapping.functions, name) ?? name.toLowerCase();
      return functions.includes(ours) ? [row] : [];
    });
  }

  get #hasTransactions(): boolean {
    return this.#columns.some(({ samples }) => samples.some(isTransactionSample));
  }

  /** Finds the field with the outcome, unless the type already states it. */
  #matchOutcome(): void {
    this.#matchAliases(
      'f',
      FALLBACK_ALIASES.f,
      (column) => hasSamples(column) && !this.#hasTransactions,
    );
    const ours = this.#taken.has('type') ? 'outcome' : 'type';
    const types = this.#samplesOf('type');
    const isPhase = types.some(isBareCompletion) && !types.some(statesSuccess);
    if (this.#taken.has('outcome') || (ours === 'outcome' && !isPhase)) return;
    this.#matchAliases(ours, RESULT_FIELD_NAMES, ({ name, samples }) => {
      const outputs = `${FIELD_ALIASES.output} ${FALLBACK_ALIASES.output}`;
      const other = this.#findColumn(outputs, (column) => column.name !== name)?.samples ?? [];
      const values = (['value', 'input', 'output'] as const).map((its) => this.#samplesOf(its));
      const reads = this.#findRows(NULLARY_FUNCTIONS);
      return holdsOutcomes(samples, { reads, values: [...values, other], hasPhase: isPhase });
    });
    this.#matchAliases(ours, OUTCOME_FIELD_NAMES, hasSamples);
  }

  #matchFallbackAliases(): void {
    if (!this.#columns.some(hasSamples) || this.#hasTransactions) return;
    if (!this.#samplesOf('type').some((type) => isInvocationWord(type) || isBareCompletion(type)))
      this.#matchAliases('start', FALLBACK_ALIASES.start, hasSamples);
    if (this.#taken.has('start')) this.#matchAliases('end', FALLBACK_ALIASES.end, hasSamples);
    for (const ours of ['input', 'output'] as const) {
      this.#matchAliases(ours, FALLBACK_ALIASES[ours], ({ samples }) => {
        const rows = this.#findRows(ours === 'input' ? WRITE_FUNCTIONS : NULLARY_FUNCTIONS);
        const hasValues = rows.some((row) => isNonEmpty(samples[row]));
        return hasValues && !hasValueInRows(this.#samplesOf('value'), rows);
      });
    }
  }

  /** In most files, `ret` is a result or an error code. */
  #isEndBesideCall({ name, samples }: SampledColumn): boolean {
    const [start = '', reads] = [this.#sources.get('start'), this.#findRows(NULLARY_FUNCTIONS)];
    const isEnd =
      !this.#taken.has('duration') &&
      matchesAlias(start, 'call') &&
      (['value', 'output'] as const).some((ours) => hasValueInRows(this.#samplesOf(ours), reads)) &&
      holdsLaterTimes(samples, this.#samplesOf('start'));
    if (isEnd)
      this.remarks.push(
        `${name} is read as the end of the operation that began at ${start}; if it is not, pass ` +
          `--mapping FILE with ${JSON.stringify({ ignore: [name] })}`,
      );
    return isEnd;
  }

  /** A duration matters only to whole operations with one time. */
  #matchDuration(): void {
    if (this.#taken.has('duration') || !this.#columns.some(hasSamples)) return;
    const isInvocation = (type: Json): boolean =>
      typeof type !== 'object' &&
      isInvocationWord(lookUpMapping(this.#mapping.types, String(type)) ?? type);
    if (this.#samplesOf('type').some(isInvocation)) return;
    // The completions of transactions need no times.
    if (this.#hasTransactions && this.#taken.has('type') && !this.#taken.has('start')) return;
    const columnOf = (ours: FieldName): SampledColumn | undefined =>
      this.#columns.find(({ name }) => name === this.#sources.get(ours));
    for (const ours of ['end', 'start'] as const) {
      const column = columnOf(ours);
      const other = columnOf(ours === 'end' ? 'start' : 'end') ?? columnOf('time');
      if (column === undefined || other === undefined || this.#mapping.fields?.[ours] !== undefined)
        continue;
      if (!holdsDurations(column, other)) continue;
      this.#taken.delete(ours);
      this.#sources.delete(ours);
      this.units.delete(ours);
      this.#assignCanonicalName(column.name, 'duration');
      return;
    }
    const [hasStart, hasEnd] = [this.#taken.has('start'), this.#taken.has('end')];
    if (!hasStart && !hasEnd && !this.#taken.has('time')) return;
    if (!hasStart || !hasEnd) this.#matchAliases('duration', DURATION_FIELD_NAMES, hasSamples);
  }

  /** A session may move between threads, and the clients of one program share its pid. */
  #reassignProcessColumn(): void {
    const current = this.#sources.get('process') ?? '';
    const name = normalizeName(current);
    if (this.#mapped.has(name) || !/^(?:pid|(?:thread|worker)(?:id)?)$/.test(name)) return;
    const types = this.#samplesOf('type');
    const hasEvents = types.some((type) => isInvocationWord(type));
    const namesClients = (column: SampledColumn): boolean =>
      hasSamples(column) &&
      column.samples.every((sample) => isNonEmpty(sample)) &&
      (!hasEvents || areClientsSequential(column.samples, types));
    // Elsewhere, the thread pairs the events or owns a lock.
    const prefersSession =
      this.#hasTransactions ||
      (this.#taken.has('start') && this.#findRows(['acquire']).length === 0);
    const isConstant = name === 'pid' && new Set(this.#samplesOf('process')).size === 1;
    const better =
      this.#findColumn('session sessionid', (column) => prefersSession && namesClients(column)) ??
      this.#findColumn(
        FIELD_ALIASES.process,
        (column) => isConstant && namesClients(column) && new Set(column.samples).size > 1,
      );
    if (better === undefined) return;
    this.#known.set(current, undefined);
    this.#assignCanonicalName(better.name, 'process');
  }

  #matchCanonicalName(column: SampledColumn): void {
    const { name } = column;
    if (this.#known.has(name)) return;
    const mapped = this.#mapped.get(normalizeName(name));
    if (
      mapped === undefined &&
      (this.#containers.has(normalizeName(name)) || this.#isIgnored(name))
    ) {
      this.#known.set(name, undefined);
      return;
    }
    const { plain } = splitUnitSuffix(name);
    const ours =
      mapped ??
      FIELD_BY_NORMALIZED_NAME.get(normalizeName(name)) ??
      FIELD_BY_NORMALIZED_NAME.get(plain);
    if (mapped === undefined && isPresenceFlag(ours) && !doSamplesFitField('found', column)) return;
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
    this.#sources.delete('type');
    this.#assignCanonicalName(type.name, 'f');
  }

  #assignCanonicalName(name: string, ours: FieldName): void {
    this.#known.set(name, ours);
    this.#sources.set(ours, name);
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
  'found',
  'absent',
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

function hasSamples({ samples }: SampledColumn): boolean {
  return samples.some(isNonEmpty);
}

function isPresenceFlag(ours: FieldName | undefined): boolean {
  return ours === 'found' || ours === 'absent';
}

/** Whether the sample values are plausible for the field, such as known outcomes for `type`. */
function doSamplesFitField(ours: FieldName, { name, samples }: SampledColumn): boolean {
  const present = samples.filter(isNonEmpty);
  if (isPresenceFlag(ours) || SUCCESS_FLAG_FIELDS.some(([field]) => field === ours)) {
    // A numeric `timeout` is a duration, not a flag.
    const isDuration =
      matchesAlias(name, 'timeout') && present.some((sample) => /\d/.test(JSON.stringify(sample)));
    return !isDuration && present.every((sample) => parseBoolean(sample) !== undefined);
  }
  if (ours !== 'type') return true;
  return present.length > 0 && present.every(isOutcomeWord);
}
