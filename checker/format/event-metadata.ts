import type { EventType, HistoryEvent } from '../history/history.ts';
import { canonicalJson, type Fields } from '../history/json.ts';

/** The optional numeric fields of a Gong event. */
const NUMERIC_FIELDS = ['intended', 'term', 'appliedIndex'] as const;

/** The metadata of an event, such as the serving node, its term and any error. */
export type EventMetadata = Omit<
  HistoryEvent,
  'index' | 'time' | 'type' | 'process' | 'f' | 'key' | 'value'
>;

export function extractMetadata(fields: Fields, type: EventType): EventMetadata {
  const { servedBy, applied, error } = fields;
  const numbers = NUMERIC_FIELDS.flatMap((name) => {
    const number = Number(fields[name] ?? Number.NaN);
    return Number.isFinite(number) ? [[name, number] as const] : [];
  });
  const hasError = error !== undefined && error !== null && (type === 'fail' || type === 'info');
  return {
    ...extractNodeField(fields),
    ...Object.fromEntries(numbers),
    ...(typeof servedBy === 'string' ? { servedBy } : {}),
    ...(type === 'ok' && typeof applied === 'boolean' ? { applied } : {}),
    ...(hasError ? { error: typeof error === 'string' ? error : canonicalJson(error) } : {}),
  };
}

export function extractNodeField({ node }: Fields): Pick<HistoryEvent, 'node'> {
  return typeof node === 'string' ? { node } : {};
}
