import { readUint16, UNKNOWN, readInt32 } from './json-bytes.ts';

const QUOTE = 0x22;

/** A field constant holds a presence bit (low 16 bits) and the length of its quoted name. */
export const PRESENCE_MASK: number = 0xffff;
export const NAME_LENGTH_SHIFT = 16;
export const INDEX: number = 0x1 | (7 << NAME_LENGTH_SHIFT);
export const TIME: number = 0x2 | (6 << NAME_LENGTH_SHIFT);
export const TYPE: number = 0x4 | (6 << NAME_LENGTH_SHIFT);
export const PROCESS: number = 0x8 | (9 << NAME_LENGTH_SHIFT);
export const F: number = 0x10 | (3 << NAME_LENGTH_SHIFT);
export const VALUE: number = 0x20 | (7 << NAME_LENGTH_SHIFT);
export const KEY: number = 0x40 | (5 << NAME_LENGTH_SHIFT);
export const NODE: number = 0x80 | (6 << NAME_LENGTH_SHIFT);
const INTENDED = 0x100 | (10 << NAME_LENGTH_SHIFT);
export const APPLIED: number = 0x200 | (9 << NAME_LENGTH_SHIFT);
export const ERROR: number = 0x400 | (7 << NAME_LENGTH_SHIFT);
export const SERVED_BY: number = 0x800 | (10 << NAME_LENGTH_SHIFT);
export const TERM: number = 0x1000 | (6 << NAME_LENGTH_SHIFT);
const APPLIED_INDEX = 0x2000 | (14 << NAME_LENGTH_SHIFT);

/** The field constants, by name. */
export const FIELDS: ReadonlyMap<string, number> = new Map([
  ['index', INDEX],
  ['time', TIME],
  ['type', TYPE],
  ['process', PROCESS],
  ['f', F],
  ['value', VALUE],
  ['key', KEY],
  ['node', NODE],
  ['intended', INTENDED],
  ['applied', APPLIED],
  ['error', ERROR],
  ['servedBy', SERVED_BY],
  ['term', TERM],
  ['appliedIndex', APPLIED_INDEX],
]);

/** The presence bits of all of Gong's fields. */
export const NATIVE_FIELD_BITS: number = 0x3fff;

/** Event type codes. */
export const INVOKE = 0;
export const OK = 1;
export const FAIL = 2;
export const INFO = 3;

/** Whether a field is not stored in columns, so that its value is irrelevant. */
export function isUnused(field: number): boolean {
  return (field & (INTENDED | ERROR | TERM | APPLIED_INDEX) & PRESENCE_MASK) !== 0;
}

/** Returns the field whose quoted name starts at `at`, comparing all of its bytes. */
export function fieldAt(bytes: Uint8Array, at: number): number {
  if (bytes[at] !== QUOTE) return UNKNOWN;
  if (readUint16(bytes, at + 1) === 0x2266) return F; // f"
  switch (readInt32(bytes, at + 1)) {
    case 0x65646e69: // inde|x"
      return readUint16(bytes, at + 5) === 0x2278 ? INDEX : UNKNOWN;
    case 0x656d6974: // time|"
      return bytes[at + 5] === QUOTE ? TIME : UNKNOWN;
    case 0x65707974: // type|"
      return bytes[at + 5] === QUOTE ? TYPE : UNKNOWN;
    case 0x636f7270: // proc|ess"
      return readInt32(bytes, at + 5) === 0x22737365 ? PROCESS : UNKNOWN;
    case 0x2279656b: // key"
      return KEY;
    case 0x756c6176: // valu|e"
      return readUint16(bytes, at + 5) === 0x2265 ? VALUE : UNKNOWN;
    case 0x65646f6e: // node|"
      return bytes[at + 5] === QUOTE ? NODE : UNKNOWN;
    case 0x65746e69: // inte|nded|"
      return readInt32(bytes, at + 5) === 0x6465646e && bytes[at + 9] === QUOTE
        ? INTENDED
        : UNKNOWN;
    case 0x6c707061: // appl|ied" or appl|iedI|ndex|"
      if (readInt32(bytes, at + 5) === 0x22646569) return APPLIED;
      if (readInt32(bytes, at + 5) !== 0x49646569 || readInt32(bytes, at + 9) !== 0x7865646e)
        return UNKNOWN;
      return bytes[at + 13] === QUOTE ? APPLIED_INDEX : UNKNOWN;
    case 0x6f727265: // erro|r"
      return readUint16(bytes, at + 5) === 0x2272 ? ERROR : UNKNOWN;
    case 0x76726573: // serv|edBy|"
      return readInt32(bytes, at + 5) === 0x79426465 && bytes[at + 9] === QUOTE
        ? SERVED_BY
        : UNKNOWN;
    case 0x6d726574: // term|"
      return bytes[at + 5] === QUOTE ? TERM : UNKNOWN;
    default:
      return UNKNOWN;
  }
}

/** Returns the event type whose quoted name starts at `at`. */
export function typeAt(bytes: Uint8Array, at: number): number {
  switch (readInt32(bytes, at)) {
    case 0x226b6f22: // "ok"
      return OK;
    case 0x766e6922: // "inv|oke"
      return readInt32(bytes, at + 4) === 0x22656b6f ? INVOKE : UNKNOWN;
    case 0x69616622: // "fai|l"
      return readUint16(bytes, at + 4) === 0x226c ? FAIL : UNKNOWN;
    case 0x666e6922: // "inf|o"
      return readUint16(bytes, at + 4) === 0x226f ? INFO : UNKNOWN;
    default:
      return UNKNOWN;
  }
}
