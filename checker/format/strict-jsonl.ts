import type { Json } from '../history/history.ts';
import { asObjectOrEmpty, type JsonObject } from '../history/json.ts';
import { findSemanticField, type FieldName } from './field-names.ts';
import { withoutCommentLines } from './json/comment-lines.ts';
import { FIELD_CODE_BY_NAME } from './json/json-fields.ts';
import { toEvent } from './json/jsonl.ts';
import { ValueShapeDetector, type ShapeOptions } from './shape.ts';

/** Fields that change an operation although all of Gong's required fields are present. */
const MEANING_CHANGING_FIELDS: readonly (FieldName | undefined)[] = [
  'key',
  'input',
  'output',
  'applied',
  'found',
  'absent',
];

/** A head of this many characters may be only the start of its file. */
const TRUNCATED_SAMPLE_CHARS_MIN = 1 << 14;
/** Bounds the cache, because a file may contain any number of field names. */
const CACHED_FIELD_NAMES_MAX = 1000;
const overriding = new Map<string, boolean>();

/** Whether the general reader may give a meaning to a field that Gong's format does not have. */
export function isMeaningChangingField(name: string): boolean {
  const known = overriding.get(name);
  if (known !== undefined) return known;
  const is =
    !FIELD_CODE_BY_NAME.has(name) && MEANING_CHANGING_FIELDS.includes(findSemanticField(name));
  if (overriding.size < CACHED_FIELD_NAMES_MAX) overriding.set(name, is);
  return is;
}

/** The name of a field that the strict reader would ignore, although it may change the operation. */
export function findIgnoredSemanticField(fields: JsonObject): string | undefined {
  const { type, process, applied } = fields;
  if (type === 'fail' && applied === false) return 'applied';
  if (process === 'nemesis' || (type !== 'invoke' && type !== 'ok')) return undefined;
  return Object.keys(fields).find((name) => fields[name] !== null && isMeaningChangingField(name));
}

/**
 * Whether the strict reader of Gong's format understands the first lines of a file completely.
 * Other tools number their events too, but may name fields differently or record pairs.
 */
export function isStrictJsonl(head: string, options: ShapeOptions): boolean {
  if (withoutCommentLines(head) !== head) return false;
  const probe = new ValueShapeDetector(options);
  let isFirst = true;
  let hasClients = false;
  for (const line of head.split('\n')) {
    const fields = tryParseJsonLine(line);
    if (fields === undefined) continue;
    if (findIgnoredSemanticField(fields) !== undefined) return false;
    if (isFirst && !isNativeEvent(fields)) return false;
    // The expected value may be in a field of its own.
    if (fields['f'] === 'cas' && fields['type'] === 'invoke' && !Array.isArray(fields['value']))
      return false;
    isFirst = false;
    hasClients ||= fields['process'] !== 'nemesis';
    if (!probe.isFinal) probe.observeEntry(fields);
  }
  // The first operation lies beyond the head, which therefore does not show the shape.
  if (!hasClients && !probe.isFinal && head.length >= TRUNCATED_SAMPLE_CHARS_MIN) return false;
  const { isIndependent, isTransactional } = probe.shape;
  return !isIndependent && !isTransactional && !probe.hasAmbiguousPairs;
}

/** Gong counts from the start of a run. Nanoseconds since 1970 need the exact arithmetic of the general reader. */
function isNativeEvent(fields: JsonObject): boolean {
  const event = toEvent(fields);
  return typeof event !== 'string' && event.time <= Number.MAX_SAFE_INTEGER;
}

/** Returns undefined for invalid JSON, which the strict reader reports later. */
function tryParseJsonLine(line: string): JsonObject | undefined {
  if (line.trim() === '') return undefined;
  try {
    return asObjectOrEmpty(JSON.parse(line) as Json);
  } catch {
    return undefined;
  }
}
