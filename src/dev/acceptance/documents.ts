/** The type of each field of a JSON document, by its path: `verdict.keys.total`. */
export type Fields = Readonly<Record<string, string>>;

/** Values by their JSON path, such as `rows[0].reads`. */
export type Values = Readonly<Record<string, string | number | boolean>>;

/** The parts of a command's or a route's output that programs rely on. */
export interface Output {
  readonly fields: Fields;
  readonly values: Values;
}

/** Matches keys that depend on the result or the measurement, and are not fixed fields. */
const BY_NAME = /(^|\.)(engines|config|settings)\.|\.limit\.node$/;

/** Matches elements of a model's example values. A new model may add a JSON type there. */
const IN_EXAMPLE = /^models\[\]\.words\[\]\.(input|output)\[\]$/;

/** Lists the types of every field. The elements of an array are one field: `failures[].key`. */
export function fieldsOf(document: unknown): Fields {
  const types = new Map<string, Set<string>>();
  const look = (value: unknown, place: string): void => {
    const type = value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value;
    if (place !== '' && !BY_NAME.test(place)) {
      types.set(place, (types.get(place) ?? new Set()).add(type));
    }
    if (Array.isArray(value)) for (const one of value) look(one, `${place}[]`);
    else if (typeof value === 'object' && value !== null) {
      for (const [name, one] of Object.entries(value)) look(one, place ? `${place}.${name}` : name);
    }
  };
  look(document, '');
  return Object.fromEntries(
    Array.from(types, ([place, found]) => [place, [...found].toSorted().join(' or ')]),
  );
}

/** Collects the strings, numbers and booleans of a document whose paths match `wanted`. */
export function valuesOf(document: unknown, wanted: RegExp, place = ''): Values {
  if (
    typeof document === 'string' ||
    typeof document === 'number' ||
    typeof document === 'boolean'
  ) {
    return wanted.test(place) ? { [place]: document } : {};
  }
  const pathOf = (key: string): string =>
    Array.isArray(document) ? `${place}[${key}]` : place === '' ? key : `${place}.${key}`;
  return Object.fromEntries(
    Object.entries(document ?? {}).flatMap(([key, one]) =>
      Object.entries(valuesOf(one, wanted, pathOf(key))),
    ),
  );
}

/** Lists removed fields, changed types and changed values. Additions are compatible. */
export function differences(before: Output, now: Output): readonly string[] {
  const fields = Object.entries(before.fields).flatMap(([field, types]) => {
    const known = types.split(' or ');
    const found = now.fields[field];
    if (found === undefined) return [`the field ${field} is missing`];
    const present = found.split(' or ');
    const isKept = IN_EXAMPLE.test(field)
      ? known.every((type) => present.includes(type))
      : types === 'null' || present.every((type) => known.includes(type));
    return isKept ? [] : [`${field} was ${types}, and is ${found}`];
  });
  const values = Object.entries(before.values)
    .filter(([name, value]) => now.values[name] !== value)
    .map(
      ([name, value]) =>
        `${name} was ${JSON.stringify(value)}, and is ${JSON.stringify(now.values[name])}`,
    );
  return [...fields, ...values];
}
