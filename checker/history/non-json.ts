import type { Json } from './history.ts';

/** Deeper values are taken for circular. */
const DEPTH_MAX = 1000;

/**
 * Names the first part of a value that the checker cannot compare as JSON, such as a Date. Typed
 * arrays and class instances are accepted if their enumerable members hold their whole content.
 */
export function findNonJson(value: unknown, depth: number = 0): string | undefined {
  const found = describeIfNonJson(value);
  if (found !== undefined || typeof value !== 'object' || value === null) return found;
  if (depth > DEPTH_MAX) return 'a circular reference';
  for (const member of Array.isArray(value) ? value : Object.values(value)) {
    const inner = member === undefined ? undefined : findNonJson(member, depth + 1);
    if (inner !== undefined) return inner;
  }
  return undefined;
}

/** Like `findNonJson`, without the members of the value. */
export function describeIfNonJson(value: unknown): string | undefined {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return undefined;
  if (typeof value === 'number') return Number.isNaN(value) ? 'NaN' : undefined;
  if (typeof value !== 'object') return value === undefined ? 'undefined' : `a ${typeof value}`;
  const prototype = Object.getPrototypeOf(value) as object | null;
  // Objects from another realm, such as a test sandbox, have their own `Object.prototype`.
  if (Array.isArray(value) || prototype === null || Object.getPrototypeOf(prototype) === null)
    return undefined;
  if (ArrayBuffer.isView(value) && 'length' in value) return undefined;
  const isOrdinary = Object.prototype.toString.call(value) === '[object Object]';
  if (isOrdinary && Object.keys(value).length > 0 && !hasPrivateFields(prototype)) return undefined;
  return `an instance of ${prototype.constructor.name}`;
}

/** Only the source text of a class reveals its private fields. */
function hasPrivateFields(prototype: object | null): boolean {
  if (prototype === null) return false;
  return (
    /this\.#\w+\b(?!\()/.test(String(prototype.constructor)) ||
    hasPrivateFields(Object.getPrototypeOf(prototype) as object | null)
  );
}

/** Copies a value as a history would store it. `nonJson` names a part that it could not store. */
export function copyAsJson(given: unknown): { readonly value: Json; readonly nonJson?: string } {
  let nonJson = findNonJson(given ?? null);
  if (nonJson !== undefined) return { value: null, nonJson };
  // JSON would turn an infinity into null.
  const text = JSON.stringify(given ?? null, (_, member: unknown) => {
    if (member === Infinity || member === -Infinity) nonJson = 'an infinite number';
    return member;
  });
  return nonJson === undefined ? { value: JSON.parse(text) as Json } : { value: null, nonJson };
}
