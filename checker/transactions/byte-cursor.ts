import { NULL_VALUE_ID, type Values } from '../history/values.ts';
import { EdnValueScanner } from '../format/edn/edn-value-scanner.ts';
import { JsonValueScanner } from '../format/json/json-value-scanner.ts';
import { UNSCANNED_VALUE_ID, type ValueScanner } from '../format/value-scanner.ts';

const RETURN = 0x0d;
const SPACE = 0x20;
const QUOTE = 0x22;
const COMMA = 0x2c;
const MINUS = 0x2d;
const ZERO = 0x30;
const COLON = 0x3a;
const BACKSLASH = 0x5c;
const CLOSE_LIST = 0x5d;
const OPEN_MAP = 0x7b;

/** A double represents every integer with this many digits exactly. */
const SAFE_INTEGER_DIGITS_MAX = 15;
const TIME_DIGITS_MAX = 19;

function buildByteTable(isSet: (character: string) => boolean): Uint8Array {
  return Uint8Array.from({ length: 256 }, (_, byte) => Number(isSet(String.fromCharCode(byte))));
}

const KEYWORD_BYTE_TABLE = buildByteTable((character) => /[\w.*+!?<>=/-]/.test(character));
const TOKEN_DELIMITER_TABLE = buildByteTable((character) => ' ,]}'.includes(character));

/**
 * Reads simple JSON or EDN tokens from bytes: integers, ASCII strings without escapes, keywords,
 * booleans and null. A method that does not find its token leaves the cursor unchanged. No token
 * contains a newline, so the cursor never leaves its line.
 */
export class ByteCursor {
  bytes: Uint8Array = new Uint8Array(0);
  at = 0;
  /** The integer that `readLongInteger` read, split into billions and the remainder. */
  billions = 0;
  rest = 0;
  readonly #values: Values;
  readonly #isEdn: boolean;
  readonly #objects: ValueScanner;
  readonly #literals: readonly Uint8Array[];
  readonly #literalIds: readonly number[];

  constructor(values: Values, isEdn: boolean) {
    this.#values = values;
    this.#isEdn = isEdn;
    this.#objects = new (isEdn ? EdnValueScanner : JsonValueScanner)(values);
    const encoder = new TextEncoder();
    this.#literals = [isEdn ? 'nil' : 'null', 'true', 'false'].map((token) =>
      encoder.encode(token),
    );
    this.#literalIds = [NULL_VALUE_ID, values.boolean(true), values.boolean(false)];
  }

  /** Encodes a name as a token: a keyword in EDN, a string in JSON. */
  encodeToken(name: string): Uint8Array {
    return new TextEncoder().encode(this.#isEdn ? `:${name}` : `"${name}"`);
  }

  skipPrefix(prefix: Uint8Array): void {
    if (this.#startsWith(prefix)) this.at += prefix.length;
  }

  consumeToken(token: Uint8Array): boolean {
    if (!this.#startsWith(token)) return false;
    const end = this.at + token.length;
    if (token[0] !== QUOTE && TOKEN_DELIMITER_TABLE[this.bytes[end] as number] === 0) return false;
    this.at = end;
    return true;
  }

  /** Consumes the next token if it is in the list. Returns its index, or -1. */
  consumeOneOf(tokens: readonly Uint8Array[]): number {
    for (let i = 0; i < tokens.length; i++)
      if (this.consumeToken(tokens[i] as Uint8Array)) return i;
    return -1;
  }

  consumeOpeningBracket(bracket: number): boolean {
    if (this.bytes[this.at] !== bracket) return false;
    this.at = this.#offsetAfterSpaces(this.at + 1);
    return true;
  }

  consumeClosingBracket(bracket: number): boolean {
    const at = this.#offsetAfterSpaces(this.at);
    if (this.bytes[at] !== bracket) return false;
    this.at = at + 1;
    return true;
  }

  /** Consumes the separator between a field name and its value. */
  consumeColon(): boolean {
    return this.#consumePunctuation(COLON);
  }

  /** Consumes the separator between two elements or fields. */
  consumeSeparator(): boolean {
    return this.#consumePunctuation(COMMA);
  }

  skipLineEnd(): void {
    this.at = this.#offsetAfterSpaces(this.at);
    if (this.bytes[this.at] === RETURN) this.at++;
  }

  /** Reads a scalar value. Returns its id, or UNSCANNED_VALUE_ID. */
  readScalar(): number {
    const { bytes, at: start } = this;
    const first = bytes[start] as number;
    if ((first - ZERO) >>> 0 <= 9 || first === MINUS) return this.#readInteger();
    let at = start + 1;
    if (first === QUOTE) {
      for (let byte = bytes[at] as number; byte !== QUOTE; byte = bytes[++at] as number) {
        if (byte < SPACE || byte > 0x7e || byte === BACKSLASH) return UNSCANNED_VALUE_ID;
      }
      this.at = at + 1;
      return this.#values.ascii(bytes, start + 1, at);
    }
    if (first !== COLON || !this.#isEdn) {
      const literal = this.consumeOneOf(this.#literals);
      return literal < 0 ? UNSCANNED_VALUE_ID : (this.#literalIds[literal] as number);
    }
    while (KEYWORD_BYTE_TABLE[bytes[at] as number] === 1) at++;
    if (at === start + 1 || TOKEN_DELIMITER_TABLE[bytes[at] as number] === 0)
      return UNSCANNED_VALUE_ID;
    this.at = at;
    return this.#values.ascii(bytes, start + 1, at);
  }

  /** Like `readScalar`, but also reads an object, which a register or a list holds as one value. */
  readElement(): number {
    if (this.bytes[this.at] !== OPEN_MAP) return this.readScalar();
    const id = this.#objects.scan(this.bytes, this.at);
    if (id !== UNSCANNED_VALUE_ID) this.at = this.#objects.end;
    return id;
  }

  /**
   * Reads the elements of an opened list into `ids`, and consumes the closing bracket. Returns the
   * index after the last element, or -1.
   */
  readElements(ids: number[], offset: number): number {
    const { bytes } = this;
    const separator = this.#isEdn ? SPACE : COMMA;
    let count = offset;
    if (this.consumeClosingBracket(CLOSE_LIST)) return count;
    // Fast path: most bytes of a history are small integers in lists, which are their own ids.
    let begin = this.at;
    for (let at = begin, number = 0; ; at++) {
      const byte = bytes[at] as number;
      if ((byte - ZERO) >>> 0 <= 9 && at - begin < 9) number = number * 10 + byte - ZERO;
      else if (byte === separator && at > begin && (bytes[begin] !== ZERO || at === begin + 1)) {
        ids[count++] = number;
        number = 0;
        if (bytes[at + 1] === SPACE) at++;
        begin = at + 1;
      } else break;
    }
    this.at = this.#offsetAfterSpaces(begin);
    do {
      const id = this.readElement();
      if (id === UNSCANNED_VALUE_ID) return -1;
      ids[count++] = id;
      if (this.consumeClosingBracket(CLOSE_LIST)) return count;
    } while (this.consumeSeparator());
    return -1;
  }

  /** Reads an unsigned integer into `billions` and `rest`. */
  readLongInteger(): boolean {
    const { bytes, at: start } = this;
    const end = this.#digitsEnd(start, TIME_DIGITS_MAX);
    if (end < 0) return false;
    let billions = 0;
    let rest = 0;
    let at = start;
    for (; at < end - 9; at++) billions = billions * 10 + (bytes[at] as number) - ZERO;
    for (; at < end; at++) rest = (Math.imul(rest, 10) + (bytes[at] as number) - ZERO) | 0;
    this.billions = billions;
    this.rest = rest;
    this.at = end;
    return true;
  }

  skipLongInteger(): boolean {
    const end = this.#digitsEnd(this.at, TIME_DIGITS_MAX);
    if (end >= 0) this.at = end;
    return end >= 0;
  }

  #readInteger(): number {
    const { bytes } = this;
    const isNegative = bytes[this.at] === MINUS;
    const start = isNegative ? this.at + 1 : this.at;
    const end = this.#digitsEnd(start, SAFE_INTEGER_DIGITS_MAX);
    if (end < 0) return UNSCANNED_VALUE_ID;
    let number = 0;
    for (let at = start; at < end; at++) number = number * 10 + (bytes[at] as number) - ZERO;
    this.at = end;
    return this.#values.number(isNegative ? -number : number);
  }

  /** Returns the end of a token of at most `max` digits without a leading zero, or -1. */
  #digitsEnd(start: number, max: number): number {
    const { bytes } = this;
    let end = start;
    while (((bytes[end] as number) - ZERO) >>> 0 <= 9) end++;
    const count = end - start;
    const isCanonical = count === 1 || (count > 1 && count <= max && bytes[start] !== ZERO);
    return isCanonical && TOKEN_DELIMITER_TABLE[bytes[end] as number] === 1 ? end : -1;
  }

  /** Consumes `character` in JSON. In EDN, any spaces and commas separate tokens. */
  #consumePunctuation(character: number): boolean {
    const { bytes } = this;
    let at = this.#offsetAfterSpaces(this.at);
    if (this.#isEdn) {
      while (bytes[at] === COMMA || bytes[at] === SPACE) at++;
      if (at === this.at) return false;
    } else if (bytes[at] === character) at = this.#offsetAfterSpaces(at + 1);
    else return false;
    this.at = at;
    return true;
  }

  #offsetAfterSpaces(start: number): number {
    let at = start;
    while (this.bytes[at] === SPACE) at++;
    return at;
  }

  #startsWith(prefix: Uint8Array): boolean {
    const { bytes, at } = this;
    for (let i = 0; i < prefix.length; i++) if (bytes[at + i] !== prefix[i]) return false;
    return true;
  }
}
