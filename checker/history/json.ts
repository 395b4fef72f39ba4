import type { Json } from './history.ts';

/**
 * Serializes a value so that structurally equal values, and only those, give the same string.
 * Object keys are sorted, `1.0` equals `1`, and `-0` equals `0`.
 */
export function canonicalJson(value: Json): string {
  if (value === Infinity || value === -Infinity) return value > 0 ? '1e999' : '-1e999';
  if (value === null || typeof value !== 'object') return JSON.stringify(value);
  if (isArray(value)) return `[${value.map(canonicalJson).join(',')}]`;
  const members = Object.keys(value)
    .sort()
    .map((key) => `${JSON.stringify(key)}:${canonicalJson(value[key] ?? null)}`);
  return `{${members.join(',')}}`;
}

/** Structural equality, consistent with `canonicalJson`. */
export function sameJson(a: Json, b: Json): boolean {
  if (a === b) return true;
  if (a === null || b === null || typeof a !== 'object' || typeof b !== 'object') return false;
  if (isArray(a)) {
    return (
      isArray(b) && a.length === b.length && a.every((each, i) => sameJson(each, b[i] ?? null))
    );
  }
  if (isArray(b)) return false;
  const keys = Object.keys(a);
  return (
    keys.length === Object.keys(b).length &&
    keys.every((key) => Object.hasOwn(b, key) && sameJson(a[key] ?? null, b[key] ?? null))
  );
}

/** `Array.isArray` that narrows readonly arrays too. */
export function isArray(value: Json): value is readonly Json[] {
  return Array.isArray(value);
}

/** A JSON object. */
export type JsonObject = { readonly [name: string]: Json };

/** Returns the value if it is an object, and otherwise an empty object. */
export function asObjectOrEmpty(value: Json | undefined): JsonObject {
  const isObject = value !== undefined && value !== null && typeof value === 'object';
  return isObject && !isArray(value) ? value : {};
}

/** Returns the value if it is an array, and otherwise an empty array. */
export function asArrayOrEmpty(value: Json | undefined): readonly Json[] {
  return value !== undefined && isArray(value) ? value : [];
}

/** Returns the value if it is a string, and otherwise an empty string. */
export function asStringOrEmpty(value: Json | undefined): string {
  return typeof value === 'string' ? value : '';
}
