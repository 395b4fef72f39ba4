import type { EventType, HistoryEvent } from '../history/history.ts';
import { canonicalJson, type Fields } from '../history/json.ts';

/** What else an event of ours may tell in numbers. */
const NUMBERS = ['intended', 'term', 'appliedIndex'] as const;

/** What an event tells beside its operation: who served it, at what term, what went wrong. */
export type Description = Omit<
  HistoryEvent,
  'index' | 'time' | 'type' | 'process' | 'f' | 'key' | 'value'
>;

export function described(fields: Fields, type: EventType): Description {
  const { servedBy, applied, error } = fields;
  const numbers = NUMBERS.flatMap((name) => {
    const number = Number(fields[name] ?? Number.NaN);
    return Number.isFinite(number) ? [[name, number] as const] : [];
  });
  const hasError = error !== undefined && error !== null && (type === 'fail' || type === 'info');
  return {
    ...nodeOf(fields),
    ...Object.fromEntries(numbers),
    ...(typeof servedBy === 'string' ? { servedBy } : {}),
    ...(type === 'ok' && typeof applied === 'boolean' ? { applied } : {}),
    ...(hasError ? { error: typeof error === 'string' ? error : canonicalJson(error) } : {}),
  };
}

export function nodeOf({ node }: Fields): Pick<HistoryEvent, 'node'> {
  return typeof node === 'string' ? { node } : {};
}
