import type { FieldLedger } from '../fields/ledger.ts';
import { guessFieldRole } from '../fields/roles.ts';
import { SkippableValues } from '../fields/skippable-values.ts';
import { parseJson } from './json-value.ts';

/** The limit on unknown names. Together with Gong's fields, their bits fit in 30 bits. */
const UNKNOWN_FIELD_NAMES_MAX = 16;
const NATIVE_FIELD_COUNT = 15;

/** Numbers the unknown field names of a file by their bytes. */
export class UnknownFieldNames {
  readonly #names: Uint8Array[] = [];
  /** The field constant that each name is an alias of; 0 if there is none. */
  readonly fields: number[] = [];
  /** Set for each ignored field whose value may contradict the type `ok`. */
  readonly skippable: (SkippableValues | undefined)[] = [];

  /** Returns the number of the name in the byte range, or -1 if there are too many names. */
  internName(bytes: Uint8Array, start: number, end: number): number {
    const length = end - start;
    const { length: known } = this.#names;
    for (let i = 0; i < known; i++) {
      const name = this.#names[i] as Uint8Array;
      if (name.length !== length) continue;
      let at = 0;
      while (at < length && name[at] === bytes[start + at]) at++;
      if (at === length) return i;
    }
    if (known === UNKNOWN_FIELD_NAMES_MAX) return -1;
    this.#names.push(new Uint8Array(bytes.subarray(start, end)));
    this.fields.push(0);
    this.skippable.push(undefined);
    return known;
  }

  /** Prepares to skip a field. Returns false if the ledger has yet to see it in a parsed line. */
  tryIgnore(number: number, ledger: FieldLedger): boolean {
    const name = this.nameAt(number);
    if (!ledger.has(name)) return false;
    if (guessFieldRole(name) !== undefined)
      this.skippable[number] ??= new SkippableValues((text) =>
        ledger.canSkipValue(name, parseJson(text), true),
      );
    return true;
  }

  nameAt(number: number): string {
    return new TextDecoder().decode(this.#names[number]);
  }
}

/** Returns the bit for an unknown name, above the bits of Gong's fields. */
export function unknownFieldBit(number: number): number {
  return 1 << (NATIVE_FIELD_COUNT + number);
}
