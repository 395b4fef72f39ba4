import type { Json } from '../../history/history.ts';
import { canonicalJson } from '../../history/json.ts';
import { EdnMapBuilder, type MapKeyKind } from './edn-members.ts';
import { parseEdnNumber } from './edn-number.ts';
import { markUnordered } from './set-reads.ts';
import { EntryError } from '../entries.ts';
import { NESTING_DEPTH_MAX } from '../json/json-value.ts';

/** The characters that end a number, symbol or keyword. */
const DELIMITERS = ' \t\r\n\f\v,;"()[]{}\\';
const DELIMITER_TABLE = Uint8Array.from({ length: 128 }, (_, code) =>
  DELIMITERS.includes(String.fromCharCode(code)) ? 1 : 0,
);
/** Clojure's quoting prefixes, which the parser ignores. */
const QUOTING_PREFIXES = ["'", '`', '~', '@'];
const STRING_ESCAPES: ReadonlyMap<string, string> = new Map([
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
 * Parses one EDN value (github.com/edn-format/edn), with Clojure's reader extensions, into JSON.
 * Keywords, symbols, characters and regular expressions become strings. Lists and vectors become
 * arrays, sets sorted arrays, and maps objects. Tags, quotes and metadata are dropped. Numbers that
 * a double cannot represent become strings, so that they stay distinct.
 *
 * @returns undefined for an empty text or a discarded form (`#_`)
 * @throws EntryError
 */
export function parseEdn(text: string): Json | undefined {
  const parser = new EdnParser(text);
  const value = parser.parseNext(0);
  const second = value === undefined ? undefined : parser.parseNext(0);
  if (second !== undefined) throw new EntryError('unexpected second value', parser.at);
  parser.expectEnd();
  return value;
}

/** Parses the first value of a text, if any, and returns its end too. @throws EntryError */
export function parseFirstEdn(
  text: string,
): { readonly value: Json; readonly end: number } | undefined {
  const parser = new EdnParser(text);
  const value = parser.parseNext(0);
  return value === undefined ? undefined : { value, end: parser.at };
}

class EdnParser {
  readonly #text: string;
  at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  expectEnd(): void {
    const rest = this.#text[this.at];
    if (rest !== undefined) throw new EntryError(`unmatched "${rest}"`, this.at);
  }

  /** Returns the next value, or undefined at a closing bracket or the end of the text. */
  parseNext(depth: number): Json | undefined {
    for (;;) {
      this.#skipWhitespace();
      const first = this.#text[this.at];
      if (first === undefined || first === ')' || first === ']' || first === '}') return undefined;
      if (first !== '#' || this.#text[this.at + 1] !== '_') return this.#parseValue(first, depth);
      this.#checkDepth(depth);
      this.at += 2;
      this.#parseRequiredValue(depth + 1, 'expected a value to discard after #_');
    }
  }

  #parseRequiredValue(depth: number, message: string): Json {
    const value = this.parseNext(depth);
    if (value === undefined) throw new EntryError(message, this.at);
    return value;
  }

  #parseValue(first: string, depth: number): Json {
    this.#checkDepth(depth);
    switch (first) {
      case '{':
        return this.#parseMap(depth, '');
      case '[':
        return this.#parseSequence(']', depth);
      case '(':
        return this.#parseSequence(')', depth);
      case '"':
        return this.#parseString();
      case '\\':
        return this.#parseCharacter();
      case '#':
        return this.#parseDispatchForm(depth);
      case '^':
        return this.#parseWithMetadata(depth);
      default:
        return QUOTING_PREFIXES.includes(first) ? this.#parseQuotedForm(depth) : this.#parseAtom();
    }
  }

  #checkDepth(depth: number): void {
    if (depth <= NESTING_DEPTH_MAX) return;
    throw new EntryError(`values are nested more than ${NESTING_DEPTH_MAX} levels deep`, this.at);
  }

  #skipWhitespace(): void {
    for (;;) {
      const code = this.#text.charCodeAt(this.at);
      // These codes are space, comma, and tab through carriage return.
      if (code === 32 || code === 44 || (code >= 9 && code <= 13)) this.at++;
      else if (code !== 59 && !(code === 35 && this.#text[this.at + 1] === '!')) return;
      else {
        const end = this.#text.indexOf('\n', this.at);
        this.at = end < 0 ? this.#text.length : end + 1;
      }
    }
  }

  #parseSequence(close: string, depth: number): Json[] {
    const begin = this.at++;
    const values: Json[] = [];
    for (
      let value = this.parseNext(depth + 1);
      value !== undefined;
      value = this.parseNext(depth + 1)
    ) {
      values.push(value);
    }
    this.#expectClosingBracket(close, begin);
    return values;
  }

  /** @param namespace - the prefix for unqualified keyword and symbol keys, including the slash */
  #parseMap(depth: number, namespace: string): Json {
    const begin = this.at++;
    const members = new EdnMapBuilder();
    for (;;) {
      this.#skipWhitespace();
      const keyBegin = this.at;
      const key = this.parseNext(depth + 1);
      if (key === undefined) break;
      const keyEnd = this.at;
      const kind =
        this.#text[keyBegin] === ':' ? ':' : mapKeyKindOf(this.#text.slice(keyBegin, keyEnd));
      let name = typeof key === 'string' ? key : canonicalJson(key);
      if (namespace !== '' && (kind === ':' || kind === "'")) name = qualifyName(namespace, name);
      const value = this.#parseRequiredValue(depth + 1, `expected a value for the key ${name}`);
      if (!members.add(name, kind, value)) {
        throw new EntryError(`duplicate map key ${name}`, keyEnd);
      }
    }
    this.#expectClosingBracket('}', begin);
    return members.value;
  }

  #expectClosingBracket(close: string, begin: number): void {
    const found = this.#text[this.at];
    if (found === close) this.at++;
    else if (found === undefined) throw new EntryError(`unclosed "${this.#text[begin]}"`, begin);
    else throw new EntryError(`unexpected "${found}", expected "${close}"`, this.at);
  }

  #parseString(): string {
    const begin = this.at++;
    let value = '';
    for (;;) {
      const end = this.#findQuoteOrBackslash();
      value += this.#text.slice(this.at, end);
      this.at = end + 1;
      if (this.#text[end] === '"') return value;
      if (end >= this.#text.length) throw new EntryError('unterminated string', begin);
      value += this.#parseEscape(end);
    }
  }

  #findQuoteOrBackslash(): number {
    let end = this.at;
    for (; end < this.#text.length; end++) {
      const code = this.#text.charCodeAt(end);
      if (code === 34 || code === 92) break;
    }
    return end;
  }

  #parseEscape(begin: number): string {
    const letter = this.#text[this.at++] ?? '';
    if (letter === 'u') {
      const digits = this.#text.slice(this.at, this.at + 4);
      if (!/^[\da-fA-F]{4}$/.test(digits))
        throw new EntryError('expected four hex digits after \\u', begin);
      this.at += 4;
      return String.fromCharCode(Number.parseInt(digits, 16));
    }
    const [octal] =
      /^(?:[0-3][0-7]{0,2}|[4-7][0-7]?)/.exec(this.#text.slice(begin + 1, begin + 4)) ?? [];
    if (octal !== undefined) {
      this.at = begin + 1 + octal.length;
      return String.fromCharCode(Number.parseInt(octal, 8));
    }
    const character = STRING_ESCAPES.get(letter);
    if (character === undefined) throw new EntryError(`invalid escape sequence \\${letter}`, begin);
    return character;
  }

  #parseCharacter(): string {
    const begin = this.at++;
    // The first character may be a delimiter, such as a bracket.
    const first = String.fromCodePoint(this.#text.codePointAt(this.at) ?? 32);
    this.at += first.length;
    const name = first + this.#readToken();
    if (name === first) return first;
    if (/^u[\da-fA-F]{4}$/.test(name))
      return String.fromCharCode(Number.parseInt(name.slice(1), 16));
    if (/^o[0-3]?[0-7]{1,2}$/.test(name))
      return String.fromCharCode(Number.parseInt(name.slice(1), 8));
    const character = NAMED_CHARACTERS.get(name);
    if (character === undefined) throw new EntryError(`invalid character literal \\${name}`, begin);
    return character;
  }

  /** Parses a form that starts with `#`. */
  #parseDispatchForm(depth: number): Json {
    const begin = this.at++;
    switch (this.#text[this.at] ?? '') {
      case '{':
        return this.#parseSet(depth);
      case '(':
        return this.#parseSequence(')', depth);
      case '"':
        return this.#parseRegexLiteral();
      case '<':
        return this.#parseUnreadableObject(begin);
      case '^':
        return this.#parseWithMetadata(depth);
      case '#':
        this.at++;
        return this.#readToken();
      case "'":
        return `#${this.#readToken()}`;
      default:
        return this.#parseTaggedValue(begin, depth);
    }
  }

  #parseTaggedValue(begin: number, depth: number): Json {
    const tag = this.#readToken();
    if (tag === '') throw new EntryError('expected a tag after "#"', begin);
    if (tag.startsWith(':')) {
      this.#skipWhitespace();
      if (this.#text[this.at] === '{') return this.#parseMap(depth, `${tag.replace(/^:+/, '')}/`);
    }
    return this.#parseRequiredValue(depth + 1, `expected a value after #${tag}`);
  }

  #parseSet(depth: number): Json {
    const elements = this.#parseSequence('}', depth);
    if (elements.length < 2) return elements;
    const sorted = elements
      .map((element) => ({ element, text: canonicalJson(element) }))
      .toSorted((a, b) => (a.text < b.text ? -1 : 1))
      .map(({ element }) => element);
    return markUnordered(sorted);
  }

  /** Returns the source text of a regular expression. */
  #parseRegexLiteral(): string {
    const begin = this.at++;
    const first = this.at;
    let end: number;
    while ((end = this.#findQuoteOrBackslash()) < this.#text.length) {
      const isOver = this.#text[end] === '"';
      this.at = end + (isOver ? 1 : 2);
      if (isOver) return this.#text.slice(first, end);
    }
    throw new EntryError('unterminated string', begin);
  }

  /** Parses an object as Clojure printed it before 1.7: `#<Object java.lang.Object@1f>`. */
  #parseUnreadableObject(begin: number): string {
    let open = 0;
    for (; this.at < this.#text.length; this.at++) {
      const character = this.#text[this.at];
      if (character === '<') open++;
      else if (character === '>' && --open === 0) return this.#text.slice(begin, ++this.at);
    }
    throw new EntryError('unclosed "#<"', begin);
  }

  #parseWithMetadata(depth: number): Json {
    this.at++;
    this.#parseRequiredValue(depth + 1, 'expected metadata');
    return this.#parseRequiredValue(depth + 1, 'expected a value after the metadata');
  }

  #parseQuotedForm(depth: number): Json {
    const quote = this.#text[this.at++];
    if (quote === '~' && this.#text[this.at] === '@') this.at++;
    return this.#parseRequiredValue(depth + 1, `expected a value after ${quote}`);
  }

  #readToken(): string {
    const begin = this.at;
    for (;;) {
      const code = this.#text.charCodeAt(this.at);
      // The code is NaN past the end of the text.
      if (!(code >= 128 || DELIMITER_TABLE[code] === 0)) break;
      this.at++;
    }
    return this.#text.slice(begin, this.at);
  }

  #parseAtom(): Json {
    const begin = this.at;
    const word = this.#readToken();
    if (word === 'nil') return null;
    if (word === 'true') return true;
    if (word === 'false') return false;
    const first = word.charCodeAt(0);
    if (first === 58) {
      if (word.length === 1) throw new EntryError('invalid keyword ":"', begin);
      return word.slice(1);
    }
    const digit = first === 43 || first === 45 ? word.charCodeAt(1) : first;
    if (!(digit >= 48 && digit <= 57)) return word;
    const number = parseEdnNumber(word);
    if (number === undefined) throw new EntryError(`invalid number ${word}`, begin);
    return number;
  }
}

/** @param source - the source text of a key that is not a keyword */
function mapKeyKindOf(source: string): MapKeyKind {
  const [first = ''] = source;
  if (first === '"' || first === '\\' || first === '#') return first;
  if ('[({'.includes(first) || /^(?:nil|true|false)$/.test(source)) return '';
  return /^[+-]?\d/.test(source) ? (source.includes('.') ? '.' : '') : "'";
}

/** Qualifies a key with its map's namespace. The prefix `_/` opts out. */
function qualifyName(namespace: string, name: string): string {
  if (name.startsWith('_/')) return name.slice(2);
  return name.includes('/') ? name : namespace + name;
}
