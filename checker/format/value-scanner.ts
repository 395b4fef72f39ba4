import type { Values } from '../history/values.ts';

/** The result for a value that needs the general parser. No value has this id. */
export const UNSCANNED_VALUE_ID = 0x7fff_ffff;

/** Values that are nested more deeply go to the general parser. */
export const SCANNED_DEPTH_MAX = 16;

const MINUS = 0x2d;
const DECIMAL_POINT = 0x2e;
const ZERO = 0x30;

/** A double distinguishes all numbers with this many digits. */
const EXACT_DIGITS_MAX = 15;

/** Interns a value directly from its bytes. The bytes must end with a newline, which stops a scan. */
export abstract class ValueScanner {
  /** The offset after the last scanned value. */
  end = 0;
  protected readonly values: Values;

  constructor(values: Values) {
    this.values = values;
  }

  /** Returns the id of a value, or UNSCANNED_VALUE_ID. The caller must check the byte at `end`. */
  scan(bytes: Uint8Array, start: number): number {
    const id = this.scanNested(bytes, start, SCANNED_DEPTH_MAX);
    if (id === UNSCANNED_VALUE_ID) this.values.abandonArrays();
    return id;
  }

  /** @param depth - the number of collections that may still be opened */
  protected abstract scanNested(bytes: Uint8Array, start: number, depth: number): number;

  /** Scans an integer or a decimal fraction, which JSON and EDN spell alike. */
  protected scanNumber(bytes: Uint8Array, start: number): number {
    const first = bytes[start] === MINUS ? start + 1 : start;
    let at = first;
    let number = 0;
    for (let digit; (digit = (bytes[at] as number) - ZERO) >>> 0 <= 9; at++)
      number = 10 * number + digit;
    if (at === first || (bytes[first] === ZERO && at > first + 1)) return UNSCANNED_VALUE_ID;
    if (bytes[at] === DECIMAL_POINT) {
      let unit = 1;
      for (let digit; (digit = (bytes[++at] as number) - ZERO) >>> 0 <= 9; unit *= 10)
        number = 10 * number + digit;
      if (unit === 1) return UNSCANNED_VALUE_ID;
      // Dividing two exact numbers rounds once, just as parsing does.
      number /= unit;
    }
    if (at - first > EXACT_DIGITS_MAX || (number === 0 && first > start)) return UNSCANNED_VALUE_ID;
    this.end = at;
    return this.values.number(first === start ? number : -number);
  }
}
