import { BadRequest } from './bad-request.ts';
import type { NodeSettings } from './config.ts';
import { TTL_MS_MAX } from '../kv/limits.ts';
import type { NullableStringValue } from '../kv/value.ts';

/** The size limits of the API, in bytes. */
export type ApiLimits = Pick<NodeSettings, 'maxKeyBytes' | 'maxValueBytes' | 'maxBodyBytes'>;

/** Returns a field of a parsed JSON body, or undefined if it is absent. */
export function getField(body: object, name: string): unknown {
  // Inherited properties such as `constructor` must not count as fields.
  return Object.hasOwn(body, name) ? (body as Record<string, unknown>)[name] : undefined;
}

export function parseNullableStringField(
  body: object,
  name: string,
  { maxValueBytes }: ApiLimits,
): NullableStringValue {
  const value = getField(body, name);
  if (value === null) return null;
  // A lone surrogate cannot be encoded as UTF-8, so it would not round-trip.
  if (typeof value !== 'string' || !value.isWellFormed()) {
    throw new BadRequest(400, `${name} must be a string or null`);
  }
  if (Buffer.byteLength(value) > maxValueBytes) {
    throw new BadRequest(413, `${name} is longer than ${maxValueBytes} bytes`);
  }
  return value;
}

export function parseString(body: object, name: string, limits: ApiLimits): string {
  const value = parseNullableStringField(body, name, limits);
  if (value === null) throw new BadRequest(400, `${name} must be a string`);
  return value;
}

export function parseUrlEncodedKey(encoded: string, limits: ApiLimits): string {
  let key: string;
  try {
    key = decodeURIComponent(encoded);
  } catch {
    throw new BadRequest(400, 'the key is not percent-encoded UTF-8');
  }
  return checkKeyLength(key, 'the key', limits);
}

export function parseKeyField(body: object, name: string, limits: ApiLimits): string {
  const key = getField(body, name);
  if (typeof key !== 'string' || key === '' || !key.isWellFormed()) {
    throw new BadRequest(400, `${name} must be a non-empty string`);
  }
  return checkKeyLength(key, name, limits);
}

/** Enforces the length limit of keys, which also applies to lock owners. */
export function checkKeyLength(key: string, what: string, { maxKeyBytes }: ApiLimits): string {
  if (Buffer.byteLength(key) > maxKeyBytes) {
    throw new BadRequest(400, `${what} is longer than ${maxKeyBytes} bytes`);
  }
  return key;
}

export function parseInteger(
  body: object,
  name: string,
  min: number = Number.MIN_SAFE_INTEGER,
  max: number = Number.MAX_SAFE_INTEGER,
): number {
  const value = getField(body, name);
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= min && value <= max) {
    // Adding 0 turns the -0 that JSON allows into 0.
    return value + 0;
  }
  throw new BadRequest(400, `${name} must be an integer from ${min} to ${max}`);
}

export function parseTtlMs(body: object): number {
  return parseInteger(body, 'ttlMs', 1, TTL_MS_MAX);
}
