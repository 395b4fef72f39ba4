import { readUint16, NEEDS_GENERAL_PARSER, readInt32 } from './json-bytes.ts';

const ASCII_DOUBLE_QUOTE = 0x22;

/** A field constant holds a presence bit (low 16 bits) and the length of its quoted name. */
export const FIELD_PRESENCE_MASK: number = 0xffff;
export const NAME_LENGTH_SHIFT = 16;
export const INDEX_FIELD_CODE: number = 0x1 | (7 << NAME_LENGTH_SHIFT);
export const FIELD_TIME: number = 0x2 | (6 << NAME_LENGTH_SHIFT);
export const FIELD_TYPE: number = 0x4 | (6 << NAME_LENGTH_SHIFT);
export const FIELD_PROCESS: number = 0x8 | (9 << NAME_LENGTH_SHIFT);
export const FIELD_FUNCTION: number = 0x10 | (3 << NAME_LENGTH_SHIFT);
export const FIELD_VALUE: number = 0x20 | (7 << NAME_LENGTH_SHIFT);
export const FIELD_KEY: number = 0x40 | (5 << NAME_LENGTH_SHIFT);
export const FIELD_NODE: number = 0x80 | (6 << NAME_LENGTH_SHIFT);
const FIELD_INTENDED_TIME = 0x100 | (10 << NAME_LENGTH_SHIFT);
export const FIELD_APPLIED: number = 0x200 | (9 << NAME_LENGTH_SHIFT);
export const FIELD_ERROR: number = 0x400 | (7 << NAME_LENGTH_SHIFT);
export const FIELD_SERVED_BY: number = 0x800 | (10 << NAME_LENGTH_SHIFT);
export const FIELD_TERM: number = 0x1000 | (6 << NAME_LENGTH_SHIFT);
const FIELD_APPLIED_INDEX = 0x2000 | (14 << NAME_LENGTH_SHIFT);
export const FIELD_IS_REDIRECTED: number = 0x4000 | (14 << NAME_LENGTH_SHIFT);

export const FIELD_CODE_BY_NAME: ReadonlyMap<string, number> = new Map([
  ['index', INDEX_FIELD_CODE],
  ['time', FIELD_TIME],
  ['type', FIELD_TYPE],
  ['process', FIELD_PROCESS],
  ['f', FIELD_FUNCTION],
  ['value', FIELD_VALUE],
  ['key', FIELD_KEY],
  ['node', FIELD_NODE],
  ['intended', FIELD_INTENDED_TIME],
  ['applied', FIELD_APPLIED],
  ['error', FIELD_ERROR],
  ['servedBy', FIELD_SERVED_BY],
  ['term', FIELD_TERM],
  ['appliedIndex', FIELD_APPLIED_INDEX],
  ['isRedirected', FIELD_IS_REDIRECTED],
]);

/** The names of the event types, by the following numbers. */
export const EVENT_TYPE_NAMES: readonly string[] = ['invoke', 'ok', 'fail', 'info'];
export const EVENT_TYPE_INVOKE = 0;
export const EVENT_TYPE_OK = 1;
export const EVENT_TYPE_FAIL = 2;
export const EVENT_TYPE_INFO = 3;

const IGNORED_FIELDS_MASK = FIELD_INTENDED_TIME | FIELD_ERROR | FIELD_TERM | FIELD_APPLIED_INDEX;

/** Whether a field is not stored in columns, so that its value is irrelevant. */
export function isFieldIgnored(field: number): boolean {
  return (field & IGNORED_FIELDS_MASK & FIELD_PRESENCE_MASK) !== 0;
}

/** Returns the field whose quoted name starts at `at`, comparing all of its bytes. */
export function fieldCodeAt(bytes: Uint8Array, at: number): number {
  if (bytes[at] !== ASCII_DOUBLE_QUOTE) return NEEDS_GENERAL_PARSER;
  if (readUint16(bytes, at + 1) === 0x2266) return FIELD_FUNCTION; // f"
  switch (readInt32(bytes, at + 1)) {
    case 0x65646e69: // inde|x"
      return readUint16(bytes, at + 5) === 0x2278 ? INDEX_FIELD_CODE : NEEDS_GENERAL_PARSER;
    case 0x656d6974: // time|"
      return bytes[at + 5] === ASCII_DOUBLE_QUOTE ? FIELD_TIME : NEEDS_GENERAL_PARSER;
    case 0x65707974: // type|"
      return bytes[at + 5] === ASCII_DOUBLE_QUOTE ? FIELD_TYPE : NEEDS_GENERAL_PARSER;
    case 0x636f7270: // proc|ess"
      return readInt32(bytes, at + 5) === 0x22737365 ? FIELD_PROCESS : NEEDS_GENERAL_PARSER;
    case 0x2279656b: // key"
      return FIELD_KEY;
    case 0x756c6176: // valu|e"
      return readUint16(bytes, at + 5) === 0x2265 ? FIELD_VALUE : NEEDS_GENERAL_PARSER;
    case 0x65646f6e: // node|"
      return bytes[at + 5] === ASCII_DOUBLE_QUOTE ? FIELD_NODE : NEEDS_GENERAL_PARSER;
    case 0x65746e69: // inte|nded|"
      return readInt32(bytes, at + 5) === 0x6465646e && bytes[at + 9] === ASCII_DOUBLE_QUOTE
        ? FIELD_INTENDED_TIME
        : NEEDS_GENERAL_PARSER;
    case 0x6c707061: // appl|ied" or appl|iedI|ndex|"
      if (readInt32(bytes, at + 5) === 0x22646569) return FIELD_APPLIED;
      if (readInt32(bytes, at + 5) !== 0x49646569 || readInt32(bytes, at + 9) !== 0x7865646e)
        return NEEDS_GENERAL_PARSER;
      return bytes[at + 13] === ASCII_DOUBLE_QUOTE ? FIELD_APPLIED_INDEX : NEEDS_GENERAL_PARSER;
    case 0x6f727265: // erro|r"
      return readUint16(bytes, at + 5) === 0x2272 ? FIELD_ERROR : NEEDS_GENERAL_PARSER;
    case 0x76726573: // serv|edBy|"
      return readInt32(bytes, at + 5) === 0x79426465 && bytes[at + 9] === ASCII_DOUBLE_QUOTE
        ? FIELD_SERVED_BY
        : NEEDS_GENERAL_PARSER;
    case 0x65527369: // isRe|dire|cted|"
      if (readInt32(bytes, at + 5) !== 0x65726964 || readInt32(bytes, at + 9) !== 0x64657463)
        return NEEDS_GENERAL_PARSER;
      return bytes[at + 13] === ASCII_DOUBLE_QUOTE ? FIELD_IS_REDIRECTED : NEEDS_GENERAL_PARSER;
    case 0x6d726574: // term|"
      return bytes[at + 5] === ASCII_DOUBLE_QUOTE ? FIELD_TERM : NEEDS_GENERAL_PARSER;
    default:
      return NEEDS_GENERAL_PARSER;
  }
}

/** Returns the event type whose quoted name starts at `at`. */
export function eventTypeAt(bytes: Uint8Array, at: number): number {
  switch (readInt32(bytes, at)) {
    case 0x226b6f22: // "ok"
      return EVENT_TYPE_OK;
    case 0x766e6922: // "inv|oke"
      return readInt32(bytes, at + 4) === 0x22656b6f ? EVENT_TYPE_INVOKE : NEEDS_GENERAL_PARSER;
    case 0x69616622: // "fai|l"
      return readUint16(bytes, at + 4) === 0x226c ? EVENT_TYPE_FAIL : NEEDS_GENERAL_PARSER;
    case 0x666e6922: // "inf|o"
      return readUint16(bytes, at + 4) === 0x226f ? EVENT_TYPE_INFO : NEEDS_GENERAL_PARSER;
    default:
      return NEEDS_GENERAL_PARSER;
  }
}
