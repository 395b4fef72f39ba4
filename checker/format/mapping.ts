import type { Json } from '../history/history.ts';
import { isArray, type JsonObject } from '../history/json.ts';
import type { TimeUnit } from './timestamps.ts';
import { normalizeName } from './normalize-name.ts';

/** Translates a file's field, type and function names to Gong's. */
export interface Mapping {
  /** Maps Gong's field names to the file's. Nested fields use a path such as `response.value`. */
  readonly fields?: Readonly<Record<string, string>>;
  /** Maps the file's event types to invoke, ok, fail or info. */
  readonly types?: Readonly<Record<string, string>>;
  /** Maps the file's function names to the model's. */
  readonly functions?: Readonly<Record<string, string>>;
  /** The unit of numeric timestamps. Inferred from the values by default. */
  readonly timeUnit?: TimeUnit;
  /** The unit of durations that are bare numbers. By default the name of their field gives it. */
  readonly durationUnit?: TimeUnit;
  /** Skips the entries in which a field has one of these values. Null stands for a missing value. */
  readonly skip?: Readonly<Record<string, readonly Json[]>>;
  /** The file's fields that have no meaning for the check, by name or path. */
  readonly ignore?: readonly string[];
  /** The name or path of the array of operations, if the file is one JSON object. */
  readonly operations?: string;
  /** The results that mean an absent key, such as `"NotFound"`. No operation may write them. */
  readonly absentValues?: readonly Json[];
  /** Whether results are wrapped with their outcome, as in `{"Ok":5}` or `{"type":"err"}`. */
  readonly taggedResults?: boolean;
}

/** Returns a test for the fields that a mapping ignores, in any spelling. */
export function createIgnoreTest({ ignore = [] }: Mapping = {}): (name: string) => boolean {
  const names = new Set(ignore.map(normalizeName));
  return (name) => names.size > 0 && names.has(normalizeName(name));
}

/** Looks up a name in a mapping, first exactly and then normalized. */
export function lookUpMapping(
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
export function getByPath(entry: JsonObject, path: string): Json | undefined {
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
