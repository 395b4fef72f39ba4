import type { Json } from '../../history/history.ts';
import { parseEdn } from '../edn/edn-value.ts';
import { EntryError } from '../entries.ts';
import { parseJson } from '../json/json-value.ts';
import { truthOfSpreadsheet } from './truth.ts';

/** The sign before the fraction of a number. */
export type DecimalSign = '.' | ',';

/** What programs and spreadsheets write where there is nothing. */
const NOTHING = /^(?:null|nil|none|undefined|nan|n\/a|#n\/a|<nil>|<null>|\\n)$/i;
/** What a spreadsheet would take for a formula, behind the sign that keeps it from doing so. */
const GUARDED = /^'+[=+\-@\t\r]/;

/**
 * What a cell of a table says: JSON where it can be read as such; truth, numbers and lists as spreadsheets, Python, Go
 * and Clojure write them; nothing where there is nothing; else the text without the blanks around it.
 */
export function valueOfCell(cell: string, decimal: DecimalSign = '.'): Json {
  const text = cell.trim();
  if (text === '' || NOTHING.test(text) || text === 'NA') return null;
  const first = text.charCodeAt(0);
  // Most cells are plain names, or numbers.
  if (first === 39) return GUARDED.test(text) ? text.slice(1) : text;
  const lower = text.length <= 5 ? text.toLowerCase() : '';
  if (lower === 'true' || lower === 'false') return lower === 'true';
  const told = truthOfSpreadsheet(text);
  if (told !== undefined) return told;
  const plain = plainNumber(text, decimal);
  return parsed(plain, parseJson) ?? listOf(plain) ?? text;
}

/** A cell that holds a name: a text as it is, or as JSON has it; undefined where there is none. */
export function nameOfCell(cell: string): string | undefined {
  const text = cell.trim();
  if (text === '' || NOTHING.test(text)) return undefined;
  const first = text.charCodeAt(0);
  if (first === 39 && GUARDED.test(text)) return text.slice(1);
  const name = first === 34 && text.endsWith('"') ? parsed(text, parseJson) : undefined;
  return typeof name === 'string' ? name : text;
}

/** Whether a text stands for nothing by a word of its own, which somebody may have meant as a value. */
export function isWordForNothing(text: string): boolean {
  return text !== '' && valueOfCell(text) === null;
}

/** A number with the signs that JSON has; any other text as it is. */
export function plainNumber(text: string, decimal: DecimalSign): string {
  if (!/^[+-]?\d[\d.,]*(?:[eE][+-]?\d+)?$/.test(text)) return text;
  const thousands = decimal === '.' ? ',' : '.';
  const isGrouped = text.includes(thousands) && hasGroups(text, thousands);
  const digits = isGrouped ? text.replaceAll(thousands, '') : text;
  const number = decimal === ',' ? digits.replace(',', '.') : digits;
  return /^\+?0\d/.test(number) ? text : number.replace(/^\+/, '');
}

function hasGroups(text: string, sign: string): boolean {
  const [whole = ''] = text.split(sign === '.' ? ',' : '.');
  return whole
    .split(sign)
    .every((group, i) => (i === 0 ? /^[+-]?\d{1,3}$/ : /^\d{3}$/).test(group));
}

/** Lists as Python and Clojure print them. */
function listOf(text: string): Json | undefined {
  if (!/^(?:[[({]|#\{|(?:frozen)?set\()/.test(text)) return undefined;
  return parsed(ofPython(text), parseJson) ?? parsed(text, (each) => parseEdn(each) ?? null);
}

const PYTHON =
  /'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"|\b(?:True|False|None)\b|[()]|,\s*(?=[)\]}])/gs;
const ESCAPE = /\\(?:x([\da-f]{2})|u([\da-f]{4})|U([\da-f]{8})|(.))/gis;
const ESCAPED: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

const SET = /^(?:frozen)?set\((.*)\)$/s;
/** Braces around elements, not around pairs. */
const ELEMENTS = /^\{((?:[^'"{}:]|'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*")+)\}$/s;

function ofPython(printed: string): string {
  const text = printed.replace(SET, (_, inner: string) => inner || '[]').replace(ELEMENTS, '[$1]');
  return text.replaceAll(PYTHON, (token, single?: string, double?: string) => {
    const inner = single ?? double;
    if (inner !== undefined) return JSON.stringify(unescaped(inner));
    if (token === 'None') return 'null';
    if (token === 'True' || token === 'False') return token.toLowerCase();
    if (token.startsWith(',')) return '';
    return token === '(' ? '[' : token === ')' ? ']' : token;
  });
}

function unescaped(text: string): string {
  return text.replaceAll(
    ESCAPE,
    (_, two?: string, four?: string, eight?: string, character: string = '') => {
      const digits = two ?? four ?? eight;
      if (digits === undefined) return ESCAPED[character] ?? character;
      const code = Number.parseInt(digits, 16);
      return code > 0x10_ffff ? digits : String.fromCodePoint(code);
    },
  );
}

function parsed(text: string, parse: (text: string) => Json): Json | undefined {
  try {
    return parse(text);
  } catch (error) {
    if (error instanceof EntryError) return undefined;
    throw error;
  }
}

/** The sign before fractions, or a number that has one of which nobody knows what it is. */
export type FoundSign = { readonly sign: DecimalSign } | { readonly ambiguous: string };

/**
 * Which sign stands before the fractions of a file's numbers: its numbers tell it, but for a few files.
 *
 * @param usual - where there is no sign at all, or only one that is taken so
 */
export function decimalSignOf(cells: Iterable<string>, usual: DecimalSign): FoundSign {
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
      if (hasGroups(text, last)) return { sign: other(last) };
    } else if (/^[+-]?[1-9]\d{0,2}[.,]\d{3}$/.test(text)) open ??= text;
    else return { sign: last };
  }
  if (open === undefined) return { sign: usual };
  const sign = open.includes(',') ? ',' : '.';
  // Who sets thousands apart does so in all numbers. Where each has the sign, both readings have one order.
  return hasPlain && !hasLong && sign !== usual ? { ambiguous: open } : { sign };
}

function other(sign: DecimalSign): DecimalSign {
  return sign === '.' ? ',' : '.';
}
