/**
 * Gives a damaged result the form that its model requires, as a value that no client has written.
 * The checker then reports a violation, where it would otherwise refuse the history as malformed.
 */
import type { Json } from '../../checker/index.ts';

/** No sum of a workload's increments comes near this number. */
export const DAMAGED_COUNT = -999_999_999_999_999;
const DAMAGED_TEXT_LENGTH_MAX = 300;

export function toDamagedText(result: Json): string {
  const text = typeof result === 'string' ? result : JSON.stringify(result);
  return text.slice(0, DAMAGED_TEXT_LENGTH_MAX);
}

/** Any result other than a list or null becomes a list of its text. */
export function toListResult(result: Json): Json {
  return result === null || Array.isArray(result) ? result : [toDamagedText(result)];
}

export function toCounterResult(result: Json): Json {
  return Number.isSafeInteger(result) ? result : DAMAGED_COUNT;
}
