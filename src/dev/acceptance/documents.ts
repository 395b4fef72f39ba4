/** The type of each field of a JSON document, by its path: `verdict.keys.total`. */
export type FieldTypesByPath = Readonly<Record<string, string>>;

/** Values by their JSON path, such as `rows[0].reads`. */
export type JsonValuesByPath = Readonly<Record<string, string | number | boolean>>;

/** The parts of a command's or a route's output that programs rely on. */
export interface StableOutputFields {
  readonly fields: FieldTypesByPath;
  readonly values: JsonValuesByPath;
}

/** Matches keys that depend on the result or the measurement, and are not fixed fields. */
const DYNAMIC_KEY_PATTERN = /(^|\.)(engines|config|settings)\.|\.limit\.node$/;

/** Inserts are 5 % of the operations of YCSB's workloads D and E, so a short benchmark may have none. */
const RARE_OPERATION_PATTERN = /\.latencyByType\.insert\b/;

/** Matches elements of a model's example values. A new model may add a JSON type there. */
const MODEL_EXAMPLE_JSON_PATH = /^models\[\]\.words\[\]\.(input|output)\[\]$/;

/** Lists the types of every field. The elements of an array are one field: `failures[].key`. */
export function listFieldTypes(document: unknown): FieldTypesByPath {
  const types = new Map<string, Set<string>>();
  const visit = (value: unknown, jsonPath: string): void => {
    const type = value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value;
    if (jsonPath !== '' && !DYNAMIC_KEY_PATTERN.test(jsonPath)) {
      types.set(jsonPath, (types.get(jsonPath) ?? new Set()).add(type));
    }
    if (Array.isArray(value)) for (const one of value) visit(one, `${jsonPath}[]`);
    else if (typeof value === 'object' && value !== null) {
      for (const [name, one] of Object.entries(value))
        visit(one, jsonPath ? `${jsonPath}.${name}` : name);
    }
  };
  visit(document, '');
  return Object.fromEntries(
    Array.from(types, ([jsonPath, found]) => [jsonPath, [...found].toSorted().join(' or ')]),
  );
}

/** Collects the strings, numbers and booleans of a document whose paths match `wanted`. */
export function collectValuesAtPaths(
  document: unknown,
  wanted: RegExp,
  jsonPath = '',
): JsonValuesByPath {
  if (
    typeof document === 'string' ||
    typeof document === 'number' ||
    typeof document === 'boolean'
  ) {
    return wanted.test(jsonPath) ? { [jsonPath]: document } : {};
  }
  const pathOf = (key: string): string =>
    Array.isArray(document) ? `${jsonPath}[${key}]` : jsonPath === '' ? key : `${jsonPath}.${key}`;
  return Object.fromEntries(
    Object.entries(document ?? {}).flatMap(([key, one]) =>
      Object.entries(collectValuesAtPaths(one, wanted, pathOf(key))),
    ),
  );
}

/** Lists removed fields, changed types and changed values. Additions are compatible. */
export function findIncompatibilities(
  before: StableOutputFields,
  now: StableOutputFields,
): readonly string[] {
  const fields = Object.entries(before.fields).flatMap(([field, types]) => {
    const known = types.split(' or ');
    const found = now.fields[field];
    if (found === undefined && RARE_OPERATION_PATTERN.test(field)) return [];
    if (found === undefined) return [`the field ${field} is missing`];
    const present = found.split(' or ');
    const isCompatible = MODEL_EXAMPLE_JSON_PATH.test(field)
      ? known.every((type) => present.includes(type))
      : types === 'null' || present.every((type) => known.includes(type));
    return isCompatible ? [] : [`${field} was ${types}, and is ${found}`];
  });
  const values = Object.entries(before.values)
    .filter(([name, value]) => now.values[name] !== value)
    .map(
      ([name, value]) =>
        `${name} was ${JSON.stringify(value)}, and is ${JSON.stringify(now.values[name])}`,
    );
  return [...fields, ...values];
}
