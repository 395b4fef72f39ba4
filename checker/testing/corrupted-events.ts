import type { HistoryEvent, Json } from '../history/history.ts';
import { mulberry32, tryPickRandom } from './generate.ts';
import { simulateEvents } from './simulate.ts';

/** The functions that have a result of their own. */
const STATE_READING_FUNCTIONS = [
  'read',
  'get',
  'incr',
  'dequeue',
  'pop',
  'txn',
  'generate',
  'echo',
];

/** Corrupts one event: substitutes a similar operation's result, or swaps `ok` and `fail`. */
function corruptEvent(
  events: readonly HistoryEvent[],
  random: () => number,
): readonly HistoryEvent[] {
  const ended = events.filter(({ type }) => type === 'ok' || type === 'fail');
  const one = tryPickRandom(random, ended);
  if (one === undefined) return events;
  const change = (to: Partial<HistoryEvent>): readonly HistoryEvent[] =>
    events.map((event) => (event === one ? { ...event, ...to } : event));
  if (!STATE_READING_FUNCTIONS.includes(one.f)) {
    if (one.type === 'ok') return change({ type: 'fail', applied: true });
    const isToken = events.some(({ f, type, value }) => f === one.f && type === 'ok' && value);
    return isToken ? events : change({ type: 'ok' });
  }
  const others = events.filter(({ type, f }) =>
    f === one.f ? type === 'ok' : type === 'invoke' && !STATE_READING_FUNCTIONS.includes(f),
  );
  const other = tryPickRandom(random, others)?.value ?? null;
  const isList = Array.isArray(one.value);
  if (one.f === 'txn' && Array.isArray(one.value)) {
    const microOps = one.value as readonly (readonly Json[])[];
    const values = events.flatMap(({ value }) => (value as readonly (readonly Json[])[]) ?? []);
    const reads = microOps.filter(([verb]) => verb === 'read');
    const read = tryPickRandom(random, reads);
    const [, , seen = null] = tryPickRandom(random, values) ?? [];
    const value = microOps.map((part) => (part === read ? [...part.slice(0, 2), seen] : part));
    return change(
      one.type === 'ok' && random() < 0.7 ? { value } : { type: 'fail', applied: true },
    );
  }
  if (one.f === 'txn' || (random() < 0.6 && isList === Array.isArray(other))) {
    return change({ value: other });
  }
  if (!isList) return change({ value: typeof one.value === 'number' ? one.value + 1 : other });
  const elements = one.value as readonly Json[];
  const at = Math.floor(random() * (elements.length + 1));
  return change({ value: elements.toSpliced(at, random() < 0.5 ? 1 : 0, other ?? 1) });
}

/** Generates a corrupted, often non-linearizable history of one object or of three keys. */
export function generateCorruptedEvents(model: string, seed: number): readonly HistoryEvent[] {
  const random = mulberry32(seed);
  const count = seed % 4 === 0 ? 3 : 1;
  const parts = Array.from({ length: count }, (_, i) => {
    let events = simulateEvents({
      seed: seed * 3 + i,
      model,
      operations: seed % 10 === 0 ? 30 : 4 + (seed % 13),
      processes: 2 + (seed % 3),
      crashRate: seed % 5 === 0 ? 0.15 : 0,
      isCasObserved: seed % 7 === 0,
      ...(seed % 3 === 0 ? { values: 3 } : undefined),
    });
    for (let change = 0; change <= seed % 3; change++) events = corruptEvent(events, random);
    const key = count === 1 ? {} : { key: `k${i}` };
    return events.map((event) => ({
      ...event,
      ...key,
      process: Number(event.process) * count + i,
    }));
  });
  const merged: HistoryEvent[] = [];
  for (;;) {
    const open = parts.filter((part) => part.length > 0);
    const event = tryPickRandom(random, open)?.shift();
    if (event === undefined) return merged;
    merged.push({ ...event, index: merged.length, time: merged.length * 1_000_000 });
  }
}
