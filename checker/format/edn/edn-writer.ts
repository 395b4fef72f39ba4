import type { HistoryEvent, Json } from '../../history/history.ts';
import { isArray } from '../../history/json.ts';

/** Matches names that are valid as a keyword. */
const VALID_KEYWORD_PATTERN = /^[A-Za-z][\w.*+!?<>=-]*$/;

/** Serializes a JSON value as EDN. Strings and object keys become EDN strings. */
export function writeEdn(value: Json): string {
  if (value === null) return 'nil';
  if (typeof value === 'string') return writeString(value);
  if (typeof value !== 'object') return String(value);
  if (isArray(value)) return `[${value.map(writeEdn).join(' ')}]`;
  const members = Object.entries(value).map(
    ([name, its]) => `${writeString(name)} ${writeEdn(its)}`,
  );
  return `{${members.join(', ')}}`;
}

/**
 * Serializes an event as one line with Jepsen's field names. A CAS that observed a mismatch is
 * written as `:fail`, as Jepsen expects, with `:applied false` to preserve the observation.
 */
export function writeEdnLine(event: HistoryEvent): string {
  const { type, process, f, applied, ...more } = event;
  const { index, time, key, value, ...rest } = more;
  const fields: readonly (readonly [string, string])[] = [
    ['index', String(index)],
    ['time', String(time)],
    ['type', `:${applied === false ? 'fail' : type}`],
    ['process', typeof process === 'string' ? `:${process}` : String(process)],
    ['f', writeKeyword(f)],
    ...(key === undefined ? [] : [['key', writeString(key)] as const]),
    ['value', writeEdn(value)],
    ...(applied === undefined ? [] : [['applied', String(applied)] as const]),
    ...Object.entries(rest).map(([name, its]) => [name, writeEdn(its as Json)] as const),
  ];
  return `{${fields.map(([name, text]) => `:${name} ${text}`).join(', ')}}\n`;
}

/** Serializes a name as a keyword if possible, and otherwise as a string. */
export function writeKeyword(name: string): string {
  return VALID_KEYWORD_PATTERN.test(name) ? `:${name}` : writeString(name);
}

/** EDN strings use JSON's escapes, except for \b and \f. */
function writeString(text: string): string {
  return JSON.stringify(text).replaceAll(/\\[bf]/g, (escape) =>
    escape === '\\b' ? '\\u0008' : '\\u000c',
  );
}
