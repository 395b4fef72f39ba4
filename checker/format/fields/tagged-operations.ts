// Operations that are variants of an enum, as Rust's serde writes them:
//
//   externally tagged   "op":{"Write":{"key":"x","value":1}}, {"Write":["x",1]}, {"Read":"x"}, "Read"
//   adjacently tagged   "op":{"t":"Write","c":{"key":"x","value":1}}
//   internally tagged   "op":{"type":"Write","key":"x","value":1}
//   flattened           "Write":{"key":"x","value":1} among the fields of the entry
//
// The entry itself may be a variant too: {"Write":{"client":1,…}} or {"Invoke":{"client":1,…}}.
import type { Json } from '../../history/history.ts';
import { asObjectOrEmpty, isArray, type JsonObject } from '../../history/json.ts';
import { formatValue } from '../entries.ts';
import { isObject } from '../entry-fields.ts';
import { eventTypeOf } from '../event-type-aliases.ts';
import { FieldNameResolver, type FieldName } from '../field-names.ts';
import { OVERWRITE_FUNCTIONS, READ_FUNCTIONS, WRITE_FUNCTIONS } from '../functions.ts';
import type { Mapping } from '../mapping.ts';
import { normalizeName } from '../normalize-name.ts';
import { FIELD_ALIASES } from './aliases.ts';
import { inferNestedFields, REQUEST_NAMES, RESPONSE_NAMES } from './nested.ts';
import { toSampledColumns, type SampledColumn } from './sample.ts';

const OPERATION_NAMES = new Set([...REQUEST_NAMES, 'f', 'kind', ...FIELD_ALIASES.f.split(' ')]);
const RESULT_NAMES = [...RESPONSE_NAMES, 'ret', 'return', 'outcome', 'status'];
const TAG_MEMBERS = ['t', 'tag', 'variant', 'type', 'kind', 'op'];
const CONTENT_MEMBERS = 'c content contents data payload params args body fields'.split(' ');
/** The field that receives a flattened operation. */
const LIFTED_FIELD = 'op';
/** For each field of an operation, its member in an unwrapped operation. */
const MEMBER_BY_FIELD = {
  f: 'tag',
  key: 'key',
  input: 'value',
  expected: 'expected',
  newValue: 'newValue',
} as const;

/** Returns the model's name of a function, or undefined if no model has it. */
type FunctionLookup = (tag: string) => string | undefined;

export interface Variant {
  readonly tag: string;
  readonly content: Json;
}

/** Rewrites the tagged operations of one file to objects with fixed members. */
export class TaggedOperations {
  /** The paths of the fields in an unwrapped entry. */
  readonly paths: Readonly<Partial<Record<FieldName, string>>>;
  /** The file's name of the field with the operation. */
  readonly field: string;
  readonly #functionOf: FunctionLookup;
  readonly #isLifted: boolean;
  readonly #members = new FieldNameResolver();
  /** Whether the first unnamed argument of an operation is its key. */
  readonly #isKeyed: boolean;
  readonly #isArgumentElsewhere: boolean;

  /** Returns undefined unless the first entries of a file have tagged operations. */
  static detect(
    entries: readonly JsonObject[],
    mapping: Mapping,
    functionOf: FunctionLookup,
  ): TaggedOperations | undefined {
    const isOperation = (sample: Json): boolean =>
      functionOf(splitVariant(sample)?.tag ?? '') !== undefined;
    const lifted = entries.map((entry) => liftVariant(entry, functionOf));
    const isLifted =
      lifted.some((entry, i) => entry !== entries[i]) &&
      !resolveNames(toSampledColumns(entries), mapping).isFieldAssigned('f');
    const sample = isLifted ? lifted : entries;
    const columns = toSampledColumns(sample);
    const mapped = mapping.fields?.['f'];
    const column = columns.find(
      ({ name, samples }) =>
        (mapped === undefined ? OPERATION_NAMES.has(normalizeName(name)) : name === mapped) &&
        samples.some((each) => (isLifted || isObject(each)) && isOperation(each)),
    );
    if (column === undefined) return undefined;
    const others = columns.filter((other) => other !== column);
    if (resolveNames(others, mapping).isFieldAssigned('f')) return undefined;
    if (!isLifted && isRequestObject(column, sample, mapping)) return undefined;
    return new TaggedOperations({ column, others, isLifted }, mapping, functionOf);
  }

  private constructor(
    sample: { column: SampledColumn; others: readonly SampledColumn[]; isLifted: boolean },
    mapping: Mapping,
    functionOf: FunctionLookup,
  ) {
    const { column, others, isLifted } = sample;
    this.field = column.name;
    this.#functionOf = functionOf;
    this.#isLifted = isLifted;
    const variants = column.samples.flatMap((each) => splitVariant(each) ?? []);
    const contents = variants.map(({ content }) => asObjectOrEmpty(content));
    this.#members.matchColumnsToFields(toSampledColumns(contents));
    const outer = resolveNames(others, mapping);
    const isTaken = (ours: string): boolean =>
      ours !== 'f' && (mapping.fields?.[ours] ?? outer.sourceOf(ours as FieldName)) !== undefined;
    const claims = variants.map((variant) => this.#hasUnnamedKey(variant));
    // A read without an argument outweighs a written pair, which may be one value.
    this.#isKeyed = !isTaken('key') && claims.includes(true) && !claims.includes(false);
    this.#isArgumentElsewhere = isTaken('input') || isTaken('value');
    const hasReads = variants.some(({ tag }) => READ_FUNCTIONS.includes(functionOf(tag) ?? ''));
    // Without a read, nothing shows whether "Ok" is an outcome or a result.
    const result = others.find(
      ({ name, samples }) =>
        RESULT_NAMES.includes(normalizeName(name)) &&
        !Object.values(mapping.fields ?? {}).includes(name) &&
        (samples.some(isObject) || (!hasReads && RESPONSE_NAMES.includes(normalizeName(name)))),
    );
    this.paths = Object.fromEntries([
      ...Object.entries(MEMBER_BY_FIELD)
        .filter(([ours]) => !isTaken(ours))
        .map(([ours, member]) => [ours, `${column.name}.${member}`]),
      ...(result === undefined || mapping.fields?.['output'] !== undefined
        ? []
        : [['output', result.name]]),
    ]);
  }

  /** Returns the entry with its operation unwrapped, or an error message. */
  unwrap(recorded: JsonObject): JsonObject | string {
    const entry = this.#isLifted ? liftVariant(recorded, this.#functionOf) : recorded;
    const operation = entry[this.field] ?? null;
    if (operation === null) return entry;
    const variant = splitVariant(operation);
    if (variant === undefined)
      return `${this.field} is ${formatValue(operation)}, expected a tagged operation as in earlier entries`;
    const { tag, content } = variant;
    const members = isObject(content)
      ? this.#renameMembers(tag, content)
      : this.#nameArguments(variant);
    return typeof members === 'string' ? members : { ...entry, [this.field]: { ...members, tag } };
  }

  #renameMembers(tag: string, content: JsonObject): JsonObject | string {
    const members: JsonObject = Object.fromEntries(
      Object.entries(content).map(([name, value]) => {
        const ours = this.#members.canonicalName(name) ?? '';
        const isKnown = ['key', 'value', 'expected', 'newValue'].includes(ours);
        return [isKnown ? ours : name, value];
      }),
    );
    const lacksArgument =
      WRITE_FUNCTIONS.includes(this.#functionOf(tag) ?? '') &&
      members['value'] === undefined &&
      members['newValue'] === undefined;
    if (!lacksArgument || this.#isArgumentElsewhere) return members;
    const name = Object.keys(members).findLast((member) => member !== 'key') ?? 'NAME';
    const mapping = JSON.stringify({ fields: { input: `${this.field}.${name}` } });
    return `${tag} has no value; if it has another name, pass --mapping FILE with ${mapping}`;
  }

  #nameArguments(variant: Variant): JsonObject | string {
    const { tag, content } = variant;
    const f = this.#functionOf(tag) ?? '';
    const isLookup = READ_FUNCTIONS.includes(f) || f === 'delete';
    const hasKey = this.#hasUnnamedKey(variant);
    const parts = isArray(content) ? content : [content];
    const fits = this.#isKeyed
      ? (hasKey ?? parts.length > 1)
      : !(isLookup && hasKey === true && this.paths.key !== undefined);
    if (!fits)
      return `${tag} has the arguments ${formatValue(content)}, but earlier operations ${this.#isKeyed ? 'start with a key' : 'have no key'}; name the arguments, as in {"key":"x","value":1}`;
    if (!this.#isKeyed) return content === null ? {} : { value: content };
    const [key = null, ...rest] = parts;
    return rest.length === 0
      ? { key }
      : { key, value: rest.length === 1 ? (rest[0] ?? null) : rest };
  }

  /** Whether unnamed arguments start with a key. Undefined if their number does not tell. */
  #hasUnnamedKey({ tag, content }: Variant): boolean | undefined {
    const f = this.#functionOf(tag) ?? '';
    const count = isArray(content) ? content.length : content === null ? 0 : 1;
    if (isObject(content)) return undefined;
    if (READ_FUNCTIONS.includes(f) || f === 'delete') return count > 0;
    if (f === 'cas') return count === 3;
    return OVERWRITE_FUNCTIONS.includes(f) || f === 'append' || f === 'add'
      ? count === 2
      : undefined;
  }
}

function resolveNames(columns: readonly SampledColumn[], mapping: Mapping): FieldNameResolver {
  const names = new FieldNameResolver(mapping);
  names.matchColumnsToFields(columns);
  return names;
}

/** Returns undefined for a value that is no variant. */
export function splitVariant(operation: Json): Variant | undefined {
  if (typeof operation === 'string') return { tag: operation, content: null };
  if (!isObject(operation)) return undefined;
  const tagName = findTagMember(operation);
  const [only, second] = Object.entries(operation).filter(([name]) => name !== tagName);
  if (tagName === undefined)
    return only === undefined || second !== undefined
      ? undefined
      : { tag: only[0], content: only[1] };
  const tag = operation[tagName] as string;
  if (only === undefined) return { tag, content: null };
  if (second === undefined && CONTENT_MEMBERS.includes(only[0])) return { tag, content: only[1] };
  const { [tagName]: _, ...content } = operation;
  return { tag, content };
}

function findTagMember(operation: JsonObject): string | undefined {
  return TAG_MEMBERS.find((name) => typeof operation[name] === 'string');
}

/** `{"op":"get","key":"x"}` is a plain request object, unless the results are variants too. */
function isRequestObject(
  { samples }: SampledColumn,
  entries: readonly JsonObject[],
  mapping: Mapping,
): boolean {
  const isInternal = (operation: JsonObject): boolean =>
    findTagMember(operation) !== undefined &&
    !(Object.keys(operation).length === 2 && CONTENT_MEMBERS.some((name) => name in operation));
  const operations = samples.filter(isObject);
  if (!operations.every(isInternal) || inferNestedFields(entries, mapping)['f'] === undefined)
    return false;
  const hasPaths = Object.values(mapping.fields ?? {}).some((path) => path.includes('.'));
  const isVariant = (result: Json): boolean =>
    isObject(result) && /^\p{Lu}\p{Ll}/u.test(splitVariant(result)?.tag ?? '');
  const hasVariants = (entry: JsonObject): boolean =>
    RESULT_NAMES.some((name) => isVariant(entry[name] ?? null));
  return hasPaths || !entries.some(hasVariants);
}

/** Moves a variant that is the whole entry, or that is flattened into it, to a field of its own. */
function liftVariant(entry: JsonObject, functionOf: FunctionLookup): JsonObject {
  const [only, second] = Object.entries(entry);
  if (only !== undefined && second === undefined && isObject(only[1])) {
    const [tag, content] = only;
    if (functionOf(tag) !== undefined) return { ...content, [LIFTED_FIELD]: tag };
    if (eventTypeOf(tag) !== undefined) return { ...content, type: tag };
  }
  // A field such as "txn":7 or "read":5 is no variant.
  const tag = Object.keys(entry).find(
    (name) =>
      functionOf(name) !== undefined &&
      (/^\p{Lu}\p{Ll}/u.test(name) || isObject(entry[name] ?? null)) &&
      normalizeName(name) !== 'txn',
  );
  if (tag === undefined || LIFTED_FIELD in entry) return entry;
  const { [tag]: content = null, ...rest } = entry;
  return { ...rest, [LIFTED_FIELD]: { [tag]: content } };
}
