import type { HistoryEvent, Json } from '../../history/history.ts';
import { isArray } from '../../history/json.ts';

/** What can stand in a keyword as it is. */
const KEYWORD = /^[A-Za-z][\w.*+!?<>=-]*$/;

/** A value as EDN: texts stay texts, and the names of a map's members are texts. */
export function writeEdn(value: Json): string {
  if (value === null) return 'nil';
  if (typeof value === 'string') return textOf(value);
  if (typeof value !== 'object') return String(value);
  if (isArray(value)) return `[${value.map(writeEdn).join(' ')}]`;
  const members = Object.entries(value).map(([name, its]) => `${textOf(name)} ${writeEdn(its)}`);
  return `{${members.join(', ')}}`;
}

/**
 * One operation as a map with Jepsen's names, its newline included. A compare-and-set that found another value is a
 * failed one to Jepsen; that it was seen is told beside it.
 */
export function writeEdnLine(event: HistoryEvent): string {
  const { type, process, f, applied, ...more } = event;
  const { index, time, key, value, ...rest } = more;
  const fields: readonly (readonly [string, string])[] = [
    ['index', String(index)],
    ['time', String(time)],
    ['type', `:${applied === false ? 'fail' : type}`],
    ['process', typeof process === 'string' ? `:${process}` : String(process)],
    ['f', keywordOf(f)],
    ...(key === undefined ? [] : [['key', textOf(key)] as const]),
    ['value', writeEdn(value)],
    ...(applied === undefined ? [] : [['applied', String(applied)] as const]),
    ...Object.entries(rest).map(([name, its]) => [name, writeEdn(its as Json)] as const),
  ];
  return `{${fields.map(([name, text]) => `:${name} ${text}`).join(', ')}}\n`;
}

/** A name, which is a text where no keyword can say it. */
export function keywordOf(name: string): string {
  return KEYWORD.test(name) ? `:${name}` : textOf(name);
}

/** JSON escapes as EDN does, but for two letters. */
function textOf(text: string): string {
  return JSON.stringify(text).replaceAll(/\\[bf]/g, (escape) =>
    escape === '\\b' ? '\\u0008' : '\\u000c',
  );
}
