/** Serializes any JavaScript value canonically: strings differ only if the contents do. */
export function serializeValue(value: unknown, ancestors: readonly unknown[] = []): string {
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value === 'symbol') return value.toString();
  if (typeof value === 'function') return `function ${value.name}`;
  if (typeof value !== 'object' || value === null)
    return Object.is(value, -0) ? '0' : String(value);
  if (ancestors.includes(value)) return '(itself)';
  const inner = (each: unknown): string => serializeValue(each, [...ancestors, value]);
  const sorted = (entries: Iterable<readonly [unknown, unknown]>): string =>
    Array.from(entries, ([name, its]) => `${inner(name)}:${inner(its)}`)
      .toSorted()
      .join();
  if (Array.isArray(value)) return `[${value.map(inner).join()}]`;
  if (value instanceof Map) return `Map{${sorted(value)}}`;
  if (value instanceof Set) return `Set{${Array.from(value, inner).toSorted().join()}}`;
  if (ArrayBuffer.isView(value))
    return `${value.constructor.name}[${Array.from(value as Uint8Array).join()}]`;
  if (value instanceof Date) return `Date(${value.getTime()})`;
  return `{${sorted(Object.entries(value))}}`;
}
