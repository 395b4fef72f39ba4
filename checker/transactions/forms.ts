/** The text ends within a form. More of it may follow. */
export class Incomplete extends Error {
  override readonly name = 'Incomplete';
}

/** The text is no history of transactions. */
export class Malformed extends Error {
  override readonly name = 'Malformed';
}

const INCOMPLETE = new Incomplete('the text ends within an event');

export const OPEN_LIST = 0x5b;
export const CLOSE_LIST = 0x5d;
export const OPEN_MAP = 0x7b;
export const CLOSE_MAP = 0x7d;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const TAG = 0x23;
/** After a tag: `#_` comments out the next form. */
const DISCARD = 0x5f;
const COMMA = 0x2c;
const SPACE = 0x20;
const COMMENT = 0x3b;
const NEWLINE = 0x0a;

/** Blanks, and what only separates: `{"type": "ok",` and `{:type :ok,` read the same. */
const IS_BLANK = new Uint8Array(256);
/** What ends a name or a number. */
const IS_END = new Uint8Array(256);
for (const character of ' \t\r\n,:') IS_BLANK[character.charCodeAt(0)] = 1;
for (const character of ' \t\r\n,[](){}";') IS_END[character.charCodeAt(0)] = 1;

/** Names are told from whole numbers by being at or below this. */
export const NIL: number = -(2 ** 52);

/** Whether `name` stands in `bytes` at `begin`. */
function isSame(name: Uint8Array, bytes: Uint8Array, begin: number): boolean {
  for (let i = 0; i < name.length; i++) if (name[i] !== bytes[begin + i]) return false;
  return true;
}

/** A form as it is written, and its atom. */
interface Name {
  readonly bytes: Uint8Array;
  readonly atom: number;
}

const SLOTS = 1024;

/** A number below `SLOTS`, made from the four bytes at `at`. */
function slotOf(bytes: Uint8Array, at: number): number {
  if (at + 4 > bytes.length) return 0;
  let slot = 0;
  for (let i = at; i < at + 4; i++) slot = slot * 31 + (bytes[i] as number);
  return slot & (SLOTS - 1);
}

/** Whether the form at `begin` is `name`, and not a longer one that begins with it. */
function isWhole(name: Uint8Array, bytes: Uint8Array, begin: number): boolean {
  const end = begin + name.length;
  if (end >= bytes.length || !isSame(name, bytes, begin)) return false;
  return name[0] === QUOTE || IS_END[bytes[end] as number] === 1;
}

function unescaped(text: string): string {
  try {
    return JSON.parse(`"${text}"`) as string;
  } catch {
    // EDN allows more in a text than JSON does, such as line breaks.
    return text;
  }
}

/** Reads JSON and EDN alike, as far as histories use them. */
export class Forms {
  bytes: Uint8Array = new Uint8Array(0);
  at = 0;
  /** Counted from 1. */
  line = 1;
  readonly #decoder = new TextDecoder();
  readonly #names = new Map<string, number>();
  readonly #texts: string[] = [];
  /** Names by the hash of their bytes, so that most need not be decoded. */
  readonly #seen = new Map<number, Name>();
  /** The last name with each beginning. A history repeats a few words, and these need no hash. */
  readonly #lastNames = Array.from({ length: SLOTS }, (): Name | undefined => undefined);

  /** The next byte that is not blank, which is not taken. */
  peek(): number {
    const { bytes } = this;
    const { length } = bytes;
    let { at } = this;
    while (at < length) {
      const byte = bytes[at] as number;
      if (IS_BLANK[byte] === 1) {
        if (byte === NEWLINE) this.line++;
        at++;
      } else if (byte === COMMENT) {
        while (at < length && bytes[at] !== NEWLINE) at++;
      } else if (byte === TAG && bytes[at + 1] === DISCARD) {
        this.at = at + 2;
        this.pass();
        ({ at } = this);
      } else {
        this.at = at;
        // EDN writes lists with either kind of bracket.
        return byte === 0x28 ? OPEN_LIST : byte === 0x29 ? CLOSE_LIST : byte;
      }
    }
    this.at = at;
    throw INCOMPLETE;
  }

  /** Skips the tag of `#jepsen.history.Op{…}`. */
  skipTag(): void {
    if (this.peek() !== TAG) return;
    this.at++;
    if (this.#byte() !== OPEN_MAP && this.#byte() !== QUOTE) this.#skipName();
  }

  /** A number or name as a number: whole numbers are themselves, names are below `NIL`. */
  atom(): number {
    const first = this.peek();
    const begin = this.at;
    const digit = first - 0x30;
    if (digit >= 0 && digit <= 9) {
      const { bytes } = this;
      let number = digit;
      let at = begin + 1;
      for (; at < bytes.length; at++) {
        const next = (bytes[at] as number) - 0x30;
        if (next < 0 || next > 9) break;
        number = number * 10 + next;
      }
      if (at === bytes.length) throw INCOMPLETE;
      if (IS_END[bytes[at] as number] === 1 && at - begin < 16) {
        this.at = at;
        return number;
      }
    }
    const slot = slotOf(this.bytes, begin);
    const last = this.#lastNames[slot];
    if (last !== undefined && isWhole(last.bytes, this.bytes, begin)) {
      this.at = begin + last.bytes.length;
      return last.atom;
    }
    const { line } = this;
    const name = this.#name(first);
    // Only a whole pass counts the lines within a form.
    if (this.line === line) this.#lastNames[slot] = name;
    return name.atom;
  }

  /** Passes over the form that begins here, and looks it up. */
  #name(first: number): Name {
    const begin = this.at;
    if (first === QUOTE) this.#skipText();
    else this.pass();
    const { bytes, at: end } = this;
    let hash = end - begin;
    for (let i = begin; i < end; i++)
      hash = (Math.imul(hash, 31) + (bytes[i] as number)) & 0x3fff_ffff;
    const seen = this.#seen.get(hash);
    if (seen?.bytes.length === end - begin && isSame(seen.bytes, bytes, begin)) return seen;
    const name = { bytes: bytes.slice(begin, end), atom: this.#read(first === QUOTE, begin) };
    this.#seen.set(hash, name);
    return name;
  }

  /** Reads the atoms up to the end of a list, and its bracket. Most of a history is read here. */
  atomsInto(atoms: number[]): void {
    const { bytes } = this;
    let number = 0;
    let begin = this.at;
    for (let at = begin; at < bytes.length; at++) {
      const byte = bytes[at] as number;
      if (byte >= 0x30 && byte <= 0x39 && at - begin < 15) number = number * 10 + byte - 0x30;
      else if (byte === COMMA || byte === SPACE) {
        if (at > begin) atoms.push(number);
        number = 0;
        begin = at + 1;
      } else break;
    }
    this.at = begin;
    while (this.peek() !== CLOSE_LIST) atoms.push(this.atom());
    this.at++;
  }

  /** Passes over a form. @returns its digits as one number, which orders times of one format */
  digits(): number {
    this.peek();
    const { bytes, at: begin } = this;
    this.pass();
    let number = 0;
    for (let at = begin; at < this.at; at++) {
      const digit = (bytes[at] as number) - 0x30;
      if (digit >= 0 && digit <= 9) number = number * 10 + digit;
    }
    return number;
  }

  /** The atom of a name, whether it stands in the text or not. */
  named(name: string): number {
    const known = this.#names.get(name);
    if (known !== undefined) return known;
    this.#texts.push(name);
    const atom = NIL - this.#texts.length;
    this.#names.set(name, atom);
    return atom;
  }

  #read(isText: boolean, begin: number): number {
    const quote = Number(isText);
    const raw = this.#decoder.decode(this.bytes.subarray(begin + quote, this.at - quote));
    const text = isText && raw.includes('\\') ? unescaped(raw) : raw;
    if (!isText && (text === 'nil' || text === 'null')) return NIL;
    if (!isText && /^[-+]?\d{1,15}(?:\.0+|N)?$/.test(text)) return Number.parseInt(text, 10);
    // The text "7" and the number 7 are different values.
    return this.named(isText && /^(?:-?\d|["[{]|true$|false$)/.test(text) ? `"${text}"` : text);
  }

  /** What `atom` read, as the history writes it. */
  textOf(atom: number): string {
    if (atom === NIL) return 'nil';
    return atom > NIL ? String(atom) : (this.#texts[NIL - atom - 1] ?? '');
  }

  /** Passes over one form, with all that is in it. */
  pass(): void {
    let depth = 0;
    do {
      const byte = this.peek();
      if (byte === QUOTE) this.#skipText();
      else if (byte === OPEN_LIST || byte === OPEN_MAP) {
        depth++;
        this.at++;
      } else if (byte === CLOSE_LIST || byte === CLOSE_MAP) {
        if (depth === 0)
          throw new Malformed(`a value is missing before ${String.fromCharCode(byte)}`);
        depth--;
        this.at++;
      } else if (byte === TAG) {
        this.skipTag();
        // What a tag stands before belongs to it.
        if (depth === 0) this.pass();
      } else this.#skipName();
    } while (depth > 0);
  }

  #byte(): number {
    if (this.at >= this.bytes.length) throw INCOMPLETE;
    return this.bytes[this.at] as number;
  }

  #skipName(): void {
    const begin = this.at;
    const { bytes } = this;
    let at = begin;
    while (at < bytes.length && IS_END[bytes[at] as number] === 0) at++;
    if (at >= bytes.length) throw INCOMPLETE;
    this.at = at === begin ? at + 1 : at;
  }

  #skipText(): void {
    const { bytes } = this;
    for (let at = this.at + 1; at < bytes.length; at++) {
      const byte = bytes[at];
      if (byte === QUOTE) {
        this.at = at + 1;
        return;
      }
      if (byte === NEWLINE) this.line++;
      else if (byte === BACKSLASH) at++;
    }
    throw INCOMPLETE;
  }
}
