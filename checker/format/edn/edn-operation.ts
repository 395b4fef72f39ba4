import type { Json } from '../../history/history.ts';
import { isArray } from '../../history/json.ts';
import { parseEdn } from './edn-value.ts';

const EVENT_TYPE_NAMES: readonly Json[] = ['invoke', 'ok', 'fail', 'info'];

/**
 * Parses one operation: a map, or a vector `[process type f value]` as in older Knossos data.
 * Further vector elements are ignored.
 *
 * @returns undefined for a discarded form
 * @throws EntryError
 */
export function parseEdnOperation(text: string): Json | undefined {
  const operation = parseEdn(text);
  if (operation === undefined || !isArray(operation)) return operation;
  const [process, type, f, value = null] = operation;
  if (process === undefined || type === undefined || f === undefined) return operation;
  return EVENT_TYPE_NAMES.includes(type) ? { process, type, f, value } : operation;
}
