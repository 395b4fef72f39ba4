import type { Json } from '../../checker/index.ts';
import { lastResponse } from './http/request-context.ts';
import { tryParseJson } from './responses.ts';

/** Matches the start of a JSON text that is invalid without its end. */
const OPEN_JSON_PATTERN = /^\s*(?:[[{"]|$)/;

/**
 * Decodes the JSON text of a successful read. Unlike `JSON.parse`, it keeps the evidence of a damaged
 * value: invalid JSON is returned as a string, and empty text as null, which means an absent key.
 *
 * @param fields - the path to the value within the text; a missing field gives null
 * @throws Error if the text is an HTTP body that a broken connection may have cut short
 */
export function decodeValue(text: string, ...fields: readonly string[]): Json {
  const parsed = tryParseJson(text) as Json | undefined;
  if (parsed !== undefined) return fields.reduce(selectField, parsed);
  if (mayBeCutShort(text))
    throw new Error('the response may be incomplete: it is not JSON, and has no Content-Length');
  return text.trim() === '' ? null : text;
}

/**
 * Returns the body that explains an exception of a target file: that of its last request, if the
 * request succeeded and `JSON.parse` has rejected the body.
 */
export function findUndecodedBody(error: unknown): string | undefined {
  const body = lastResponse.getStore()?.success?.body;
  if (body === undefined || !(error instanceof Error) || error.name !== 'SyntaxError')
    return undefined;
  return tryParseJson(body) === undefined && !mayBeCutShort(body) ? body : undefined;
}

function selectField(parent: Json, field: string): Json {
  if (typeof parent !== 'object' || parent === null) return null;
  return Object.entries(parent).find(([name]) => name === field)?.[1] ?? null;
}

/** A body without a length ends with its connection, even if the server was killed while sending it. */
function mayBeCutShort(text: string): boolean {
  const { body, headers = {} } = lastResponse.getStore()?.success ?? {};
  const hasLength = 'content-length' in headers || 'transfer-encoding' in headers;
  return text === body && !hasLength && OPEN_JSON_PATTERN.test(text);
}
