import type { Json } from '../../history/history.ts';
import { isArray } from '../../history/json.ts';
import { parseEdn } from './edn-value.ts';

const TYPES: readonly Json[] = ['invoke', 'ok', 'fail', 'info'];

/**
 * One operation of a history in EDN: a map; or a vector of its process, type, function and value, as the older data of
 * Knossos has it. What else stands in one is nothing that a history needs.
 *
 * @returns undefined for one that does not count
 * @throws EntryError
 */
export function parseEdnOperation(text: string): Json | undefined {
  const operation = parseEdn(text);
  if (operation === undefined || !isArray(operation)) return operation;
  const [process, type, f, value = null] = operation;
  if (process === undefined || type === undefined || f === undefined) return operation;
  return TYPES.includes(type) ? { process, type, f, value } : operation;
}
