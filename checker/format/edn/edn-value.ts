import type { Json } from '../../history/history.ts';
import { canonicalJson } from '../../history/json.ts';
import { Members, type KeyKind } from './edn-members.ts';
import { ednNumber } from './edn-number.ts';
import { EntryError } from '../entries.ts';
import { DEPTH_MAX } from '../json/json-value.ts';

/** Ends a number, a symbol or a keyword. */
const DELIMITERS = ' \t\r\n\f\v,;"()[]{}\\';
const IS_DELIMITER = Uint8Array.from({ length: 128 }, (_, code) =>
  DELIMITERS.includes(String.fromCharCode(code)) ? 1 : 0,
);
/** What may stand in front of a value and says nothing of it. */
const QUOTES = ["'", '`', '~', '@'];
const ESCAPES: ReadonlyMap<string, string> = new Map([
  ['t', '\t'],
  ['r', '\r'],
  ['n', '\n'],
  ['b', '\b'],
  ['f', '\f'],
  ['\\', '\\'],
  ['"', '"'],
  ["'", "'"],
]);
const NAMED_CHARACTERS: ReadonlyMap<string, string> = new Map([
  ['newline', '\n'],
  ['return', '\r'],
  ['space', ' '],
  ['tab', '\t'],
  ['formfeed', '\f'],
  ['backspace', '\b'],
]);

/**
 * One value of EDN (github.com/edn-format/edn), and of what else Clojure writes and reads, as JSON: keywords, symbols,
 * characters and patterns become texts, lists and vectors arrays, sets arrays in a fixed order, and a map an object
 * whose keys are texts. A tag is left out, its value stays; so do quotes and metadata. Numbers that a double cannot
 * hold stay apart from their neighbours: they become texts.
 *
 * @returns undefined for a value that says of itself that it does not count (`#_`), and for no value
 * @throws EntryError
 */
export function parseEdn(text: string): Json | undefined {
  const parser = new Parser(text);
  const value = parser.next(0);
  const second = value === undefined ? undefined : parser.next(0);
  if (second !== undefined) throw new EntryError('a second value, expected one', parser.at);
  parser.mustBeOver();
  return value;
}

/**
 * The first value of a text that goes on behind it.
 *
 * @returns where it ends; undefined where there is none
 * @throws EntryError
 */
export function parseFirstEdn(
  text: string,
): { readonly value: Json; readonly end: number } | undefined {
  const parser = new Parser(text);
  const value = parser.next(0);
  return value === undefined ? undefined : { value, end: parser.at };
}

class Parser {
  readonly #text: string;
  at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  mustBeOver(): void {
    const rest = this.#text[this.at];
    if (rest !== undefined) throw new EntryError(`"${rest}" ends nothing`, this.at);
  }

  /** @returns undefined in front of a closing bracket, and at the end */
  next(depth: number): Json | undefined {
    for (;;) {
      this.#skipBlank();
      const first = this.#text[this.at];
      if (first === undefined || first === ')' || first === ']' || first === '}') return undefined;
      if (first !== '#' || this.#text[this.at + 1] !== '_') return this.#value(first, depth);
      this.#mustNotBeDeeper(depth);
      this.at += 2;
      this.#required(depth + 1, 'a value to leave out');
    }
  }

  #required(depth: number, what: string): Json {
    const value = this.next(depth);
    if (value === undefined) throw new EntryError(`expected ${what}`, this.at);
    return value;
  }

  #value(first: string, depth: number): Json {
    this.#mustNotBeDeeper(depth);
    switch (first) {
      case '{':
        return this.#map(depth, '');
      case '[':
        return this.#sequence(']', depth);
      case '(':
        return this.#sequence(')', depth);
      case '"':
        return this.#string();
      case '\\':
        return this.#character();
      case '#':
        return this.#dispatched(depth);
      case '^':
        return this.#withMetadata(depth);
      default:
        return QUOTES.includes(first) ? this.#quoted(depth) : this.#atom();
    }
  }

  #mustNotBeDeeper(depth: number): void {
    if (depth <= DEPTH_MAX) return;
    throw new EntryError(`values are nested more than ${DEPTH_MAX} levels deep`, this.at);
  }

  #skipBlank(): void {
    for (;;) {
      const code = this.#text.charCodeAt(this.at);
      // Space, comma, and from tab to return.
      if (code === 32 || code === 44 || (code >= 9 && code <= 13)) this.at++;
      else if (code !== 59 && !(code === 35 && this.#text[this.at + 1] === '!')) return;
      else {
        const end = this.#text.indexOf('\n', this.at);
        this.at = end < 0 ? this.#text.length : end + 1;
      }
    }
  }

  #sequence(close: string, depth: number): Json[] {
    const begin = this.at++;
    const values: Json[] = [];
    for (let value = this.next(depth + 1); value !== undefined; value = this.next(depth + 1)) {
      values.push(value);
    }
    this.#close(close, begin);
    return values;
  }

  /** @param namespace - that of all its keywords and symbols that name none, with a slash */
  #map(depth: number, namespace: string): Json {
    const begin = this.at++;
    const members = new Members();
    for (;;) {
      this.#skipBlank();
      const keyBegin = this.at;
      const key = this.next(depth + 1);
      if (key === undefined) break;
      const keyEnd = this.at;
      const kind = this.#text[keyBegin] === ':' ? ':' : kindOf(this.#text.slice(keyBegin, keyEnd));
      let name = typeof key === 'string' ? key : canonicalJson(key);
      if (namespace !== '' && (kind === ':' || kind === "'")) name = within(namespace, name);
      const value = this.#required(depth + 1, `a value for the key ${name}`);
      if (!members.add(name, kind, value)) {
        throw new EntryError(`a map has the key ${name} twice`, keyEnd);
      }
    }
    this.#close('}', begin);
    return members.value;
  }

  #close(close: string, begin: number): void {
    const found = this.#text[this.at];
    if (found === close) this.at++;
    else if (found === undefined)
      throw new EntryError(`nothing closes this "${this.#text[begin]}"`, begin);
    else throw new EntryError(`"${found}" where "${close}" was expected`, this.at);
  }

  #string(): string {
    const begin = this.at++;
    let value = '';
    for (;;) {
      const end = this.#endOfPlain();
      value += this.#text.slice(this.at, end);
      this.at = end + 1;
      if (this.#text[end] === '"') return value;
      if (end >= this.#text.length) throw new EntryError('nothing closes this text', begin);
      value += this.#escaped(end);
    }
  }

  /** Where the next quote or backslash stands. */
  #endOfPlain(): number {
    let end = this.at;
    for (; end < this.#text.length; end++) {
      const code = this.#text.charCodeAt(end);
      if (code === 34 || code === 92) break;
    }
    return end;
  }

  #escaped(begin: number): string {
    const letter = this.#text[this.at++] ?? '';
    if (letter === 'u') {
      const digits = this.#text.slice(this.at, this.at + 4);
      if (!/^[\da-fA-F]{4}$/.test(digits))
        throw new EntryError('expected four digits of \\u', begin);
      this.at += 4;
      return String.fromCharCode(Number.parseInt(digits, 16));
    }
    const [octal] =
      /^(?:[0-3][0-7]{0,2}|[4-7][0-7]?)/.exec(this.#text.slice(begin + 1, begin + 4)) ?? [];
    if (octal !== undefined) {
      this.at = begin + 1 + octal.length;
      return String.fromCharCode(Number.parseInt(octal, 8));
    }
    const character = ESCAPES.get(letter);
    if (character === undefined) throw new EntryError(`\\${letter} stands for nothing`, begin);
    return character;
  }

  #character(): string {
    const begin = this.at++;
    // The first may be a bracket, too.
    const first = String.fromCodePoint(this.#text.codePointAt(this.at) ?? 32);
    this.at += first.length;
    const name = first + this.#word();
    if (name === first) return first;
    if (/^u[\da-fA-F]{4}$/.test(name))
      return String.fromCharCode(Number.parseInt(name.slice(1), 16));
    if (/^o[0-3]?[0-7]{1,2}$/.test(name))
      return String.fromCharCode(Number.parseInt(name.slice(1), 8));
    const character = NAMED_CHARACTERS.get(name);
    if (character === undefined) throw new EntryError(`\\${name} is no character`, begin);
    return character;
  }

  /** What begins with `#`. */
  #dispatched(depth: number): Json {
    const begin = this.at++;
    switch (this.#text[this.at] ?? '') {
      case '{':
        return this.#set(depth);
      case '(':
        return this.#sequence(')', depth);
      case '"':
        return this.#pattern();
      case '<':
        return this.#unreadable(begin);
      case '^':
        return this.#withMetadata(depth);
      case '#':
        this.at++;
        return this.#word();
      case "'":
        return `#${this.#word()}`;
      default:
        return this.#tagged(begin, depth);
    }
  }

  #tagged(begin: number, depth: number): Json {
    const tag = this.#word();
    if (tag === '') throw new EntryError('expected a tag behind "#"', begin);
    if (tag.startsWith(':')) {
      this.#skipBlank();
      if (this.#text[this.at] === '{') return this.#map(depth, `${tag.replace(/^:+/, '')}/`);
    }
    return this.#required(depth + 1, `a value behind #${tag}`);
  }

  #set(depth: number): Json {
    const elements = this.#sequence('}', depth);
    if (elements.length < 2) return elements;
    return elements
      .map((element) => ({ element, text: canonicalJson(element) }))
      .toSorted((a, b) => (a.text < b.text ? -1 : 1))
      .map(({ element }) => element);
  }

  /** A regular expression, as it is written. */
  #pattern(): string {
    const begin = this.at++;
    const first = this.at;
    for (let end = this.#endOfPlain(); end < this.#text.length; end = this.#endOfPlain()) {
      const isOver = this.#text[end] === '"';
      this.at = end + (isOver ? 1 : 2);
      if (isOver) return this.#text.slice(first, end);
    }
    throw new EntryError('nothing closes this text', begin);
  }

  /** An object as Clojure wrote it before 1.7: `#<Object java.lang.Object@1f>`. */
  #unreadable(begin: number): string {
    let open = 0;
    for (; this.at < this.#text.length; this.at++) {
      const character = this.#text[this.at];
      if (character === '<') open++;
      else if (character === '>' && --open === 0) return this.#text.slice(begin, ++this.at);
    }
    throw new EntryError('nothing closes this "#<"', begin);
  }

  #withMetadata(depth: number): Json {
    this.at++;
    this.#required(depth + 1, 'metadata');
    return this.#required(depth + 1, 'a value behind its metadata');
  }

  #quoted(depth: number): Json {
    const quote = this.#text[this.at++];
    if (quote === '~' && this.#text[this.at] === '@') this.at++;
    return this.#required(depth + 1, `a value behind ${quote}`);
  }

  #word(): string {
    const begin = this.at;
    for (;;) {
      const code = this.#text.charCodeAt(this.at);
      // NaN behind the end.
      if (!(code >= 128 || IS_DELIMITER[code] === 0)) break;
      this.at++;
    }
    return this.#text.slice(begin, this.at);
  }

  #atom(): Json {
    const begin = this.at;
    const word = this.#word();
    if (word === 'nil') return null;
    if (word === 'true') return true;
    if (word === 'false') return false;
    const first = word.charCodeAt(0);
    if (first === 58) {
      if (word.length === 1) throw new EntryError('":" names no keyword', begin);
      return word.slice(1);
    }
    const digit = first === 43 || first === 45 ? word.charCodeAt(1) : first;
    if (!(digit >= 48 && digit <= 57)) return word;
    const number = ednNumber(word);
    if (number === undefined) throw new EntryError(`${word} is no number`, begin);
    return number;
  }
}

/** @param source - of a key that is no keyword */
function kindOf(source: string): KeyKind {
  const [first = ''] = source;
  if (first === '"' || first === '\\' || first === '#') return first;
  if ('[({'.includes(first) || /^(?:nil|true|false)$/.test(source)) return '';
  return /^[+-]?\d/.test(source) ? (source.includes('.') ? '.' : '') : "'";
}

/** The name of a key within a map of that namespace; `_` stands for none. */
function within(namespace: string, name: string): string {
  if (name.startsWith('_/')) return name.slice(2);
  return name.includes('/') ? name : namespace + name;
}
