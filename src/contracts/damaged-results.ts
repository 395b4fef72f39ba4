/**
 * Gives a damaged result the form that its model requires, as a value that no client has written.
 * The checker then reports a violation, where it would otherwise refuse the history as malformed.
 */
import type { Json } from '../../checker/index.ts';

/** No sum of a workload's increments comes near this number. */
export const DAMAGED_COUNT = -999_999_999_999_999;
const DAMAGED_TEXT_LENGTH_MAX = 300;

export const UNDECODABLE_RESULT = 'undecodable result';
/** Matches the errors of the JSON parsers of JavaScript, Python and Go. */
const PARSE_ERROR_PATTERN =
  /^SyntaxError: .*JSON|is not valid JSON|in JSON at position|unexpected end of JSON input|JSONDecodeError|^Expecting value: line|invalid character .* looking for/i;
const REFUSAL_PATTERN = /^(?:status|HTTP) [3-5]\d\d\b/i;

/** Whether an error says that a response arrived which the client could not decode, and which may have been a success. */
export function isDecodingError(error: string): boolean {
  if (REFUSAL_PATTERN.test(error)) return false;
  return error.startsWith(UNDECODABLE_RESULT) || PARSE_ERROR_PATTERN.test(error);
}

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
