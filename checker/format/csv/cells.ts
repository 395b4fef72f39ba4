import type { Json } from '../../history/history.ts';
import { parseEdn } from '../edn/edn-value.ts';
import { EntryError } from '../entries.ts';
import { parseJson } from '../json/json-value.ts';
import { parseLocalizedBoolean } from './booleans.ts';

export type DecimalSeparator = '.' | ',';

/** The spellings of null in programs and spreadsheets. */
const NULL_SPELLING_PATTERN = /^(?:null|nil|none|undefined|nan|n\/a|#n\/a|<nil>|<null>|\\n)$/i;
/** Matches a formula-like cell that is escaped with a leading apostrophe. */
const ESCAPED_FORMULA_PATTERN = /^'+[=+\-@\t\r]/;

/**
 * Parses a CSV cell as JSON, or as a null, boolean, number or list in the notation of spreadsheets,
 * Python, Go or Clojure. Any other cell is returned as a trimmed string.
 */
export function parseCellValue(cell: string, decimal: DecimalSeparator = '.'): Json {
  const text = cell.trim();
  if (text === '' || NULL_SPELLING_PATTERN.test(text) || text === 'NA') return null;
  const first = text.charCodeAt(0);
  // 39 is an apostrophe.
  if (first === 39) return ESCAPED_FORMULA_PATTERN.test(text) ? text.slice(1) : text;
  const lower = text.length <= 5 ? text.toLowerCase() : '';
  if (lower === 'true' || lower === 'false') return lower === 'true';
  const localizedBoolean = parseLocalizedBoolean(text);
  if (localizedBoolean !== undefined) return localizedBoolean;
  const plain = normalizeNumber(text, decimal);
  return tryParse(plain, parseJson) ?? parsePrintedList(plain) ?? text;
}

/** Finds the first cell that loses its spelling as a number, and so may equal a different text. */
export class NumberSpellingWatcher {
  remarks: readonly string[] = [];

  /** @param value - the result of `parseCellValue` */
  observe(cell: string, value: Json, decimal: DecimalSeparator): void {
    if (typeof value !== 'number' || this.remarks.length > 0 || cell === String(value)) return;
    const text = cell.trim();
    if (normalizeNumber(text, decimal) === String(value)) return;
    this.remarks = [
      `cells that look like numbers are compared as numbers, so ${text} equals ${value}; to keep ` +
        `a cell as text, write it as """${text}"""`,
    ];
  }
}

/** Parses a cell that holds a name, as a bare or JSON string. Returns undefined for null. */
export function parseNameCell(cell: string): string | undefined {
  const text = cell.trim();
  if (text === '' || NULL_SPELLING_PATTERN.test(text)) return undefined;
  const first = text.charCodeAt(0);
  if (first === 39 && ESCAPED_FORMULA_PATTERN.test(text)) return text.slice(1);
  const name = first === 34 && text.endsWith('"') ? tryParse(text, parseJson) : undefined;
  return typeof name === 'string' ? name : text;
}

/** Rewrites a localized number in JSON notation. Any other text is returned unchanged. */
export function normalizeNumber(text: string, decimal: DecimalSeparator): string {
  if (!/^[+-]?\d[\d.,]*(?:[eE][+-]?\d+)?$/.test(text)) return text;
  const thousands = decimal === '.' ? ',' : '.';
  const isGrouped = text.includes(thousands) && hasDigitGroups(text, thousands);
  const digits = isGrouped ? text.replaceAll(thousands, '') : text;
  const number = decimal === ',' ? digits.replace(',', '.') : digits;
  return /^\+?0\d/.test(number) ? text : number.replace(/^\+/, '');
}

function hasDigitGroups(text: string, sign: string): boolean {
  const [whole = ''] = text.split(sign === '.' ? ',' : '.');
  return whole
    .split(sign)
    .every((group, i) => (i === 0 ? /^[+-]?\d{1,3}$/ : /^\d{3}$/).test(group));
}

/** Parses a list as Python or Clojure prints it. */
function parsePrintedList(text: string): Json | undefined {
  if (!/^(?:[[({]|#\{|(?:frozen)?set\()/.test(text)) return undefined;
  return (
    tryParse(pythonToJson(text), parseJson) ?? tryParse(text, (each) => parseEdn(each) ?? null)
  );
}

const PYTHON_TOKEN_PATTERN =
  /'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"|\b(?:True|False|None)\b|[()]|,\s*(?=[)\]}])/gs;
const PYTHON_ESCAPE_PATTERN = /\\(?:x([\da-f]{2})|u([\da-f]{4})|U([\da-f]{8})|(.))/gis;
const CHARACTER_BY_ESCAPE: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

const PYTHON_SET_CALL_PATTERN = /^(?:frozen)?set\((.*)\)$/s;
/** Matches a Python set: braces around elements instead of key-value pairs. */
const PYTHON_SET_LITERAL_PATTERN = /^\{((?:[^'"{}:]|'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*")+)\}$/s;

function pythonToJson(printed: string): string {
  const text = printed
    .replace(PYTHON_SET_CALL_PATTERN, (_, inner: string) => inner || '[]')
    .replace(PYTHON_SET_LITERAL_PATTERN, '[$1]');
  return text.replaceAll(PYTHON_TOKEN_PATTERN, (token, single?: string, double?: string) => {
    const inner = single ?? double;
    if (inner !== undefined) return JSON.stringify(unescapePython(inner));
    if (token === 'None') return 'null';
    if (token === 'True' || token === 'False') return token.toLowerCase();
    if (token.startsWith(',')) return '';
    return token === '(' ? '[' : token === ')' ? ']' : token;
  });
}

function unescapePython(text: string): string {
  return text.replaceAll(
    PYTHON_ESCAPE_PATTERN,
    (_, two?: string, four?: string, eight?: string, character: string = '') => {
      const digits = two ?? four ?? eight;
      if (digits === undefined) return CHARACTER_BY_ESCAPE[character] ?? character;
      const code = Number.parseInt(digits, 16);
      return code > 0x10_ffff ? digits : String.fromCodePoint(code);
    },
  );
}

function tryParse(text: string, parse: (text: string) => Json): Json | undefined {
  try {
    return parse(text);
  } catch (error) {
    if (error instanceof EntryError) return undefined;
    throw error;
  }
}

/** The detected decimal separator, or a number that makes it ambiguous. */
export type DetectedDecimalSeparator =
  | { readonly sign: DecimalSeparator }
  | { readonly ambiguous: string };

/** Detects the decimal separator from a file's numbers, falling back to `defaultSign`. */
export function detectDecimalSeparator(
  cells: Iterable<string>,
  defaultSign: DecimalSeparator,
): DetectedDecimalSeparator {
  let open: string | undefined;
  let hasPlain = false;
  let hasLong = false;
  for (const cell of cells) {
    const text = cell.trim();
    if (!/^[+-]?[\d.,]*\d$/.test(text)) continue;
    const marks = text.replaceAll(/[^.,]/g, '');
    const last = marks.endsWith(',') ? ',' : '.';
    if (marks === '') {
      hasPlain = true;
      hasLong ||= /\d{4}/.test(text);
    } else if (marks.length > 1) {
      if (marks !== last.repeat(marks.length)) return { sign: last };
      if (hasDigitGroups(text, last)) return { sign: otherDecimalSeparator(last) };
    } else if (/^[+-]?[1-9]\d{0,2}[.,]\d{3}$/.test(text)) open ??= text;
    else return { sign: last };
  }
  if (open === undefined) return { sign: defaultSign };
  const sign = open.includes(',') ? ',' : '.';
  // Thousands separators are used consistently. If every number has one, both readings sort alike.
  return hasPlain && !hasLong && sign !== defaultSign ? { ambiguous: open } : { sign };
}

function otherDecimalSeparator(sign: DecimalSeparator): DecimalSeparator {
  return sign === '.' ? ',' : '.';
}
