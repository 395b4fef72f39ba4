import { columnsOf, joinedLogs, pair, type HistoryEvent } from '../../../checker/index.ts';
import { collectEvents, type EventStream } from './events.ts';
import type { HistoryReadSettings } from './read.ts';

/**
 * Sorts events by timestamp if the line order is not the real-time order, as in concatenated logs.
 * `gong convert` needs this for output formats without timestamps. Buffers all events.
 *
 * @param order - `time` always sorts; undefined sorts only concatenated logs
 */
export async function* sortEventsByTime(
  stream: EventStream,
  order: HistoryReadSettings['order'],
): EventStream {
  const { events, ...summary } = await collectEvents(stream);
  const isByTime = order === 'time' || (order === undefined && areConcatenatedLogs(events));
  yield isByTime ? sortByTime(events) : events;
  return summary;
}

function areConcatenatedLogs(events: readonly HistoryEvent[]): boolean {
  const paired = pair(events.map((event, index) => ({ ...event, index })));
  return paired.ok && joinedLogs(columnsOf(paired.history.operations))?.type === 'joined';
}

/**
 * Sorts events by timestamp. On a tie, invocations precede completions so that the operations count
 * as concurrent. The events of one process keep their order.
 */
function sortByTime(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
  const moments = Map.groupBy(events, ({ time }) => time);
  const ordered = [...moments]
    .toSorted(([a], [b]) => a - b)
    .flatMap(([, its]) => orderSimultaneousEvents(its));
  // Times are relative to the first line, so an event on a later line may have a negative time.
  const origin = Math.min(0, ordered[0]?.time ?? 0);
  return ordered.map((event, index) => ({ ...event, index, time: event.time - origin }));
}

function orderSimultaneousEvents(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
  const ordered: HistoryEvent[] = [];
  let left = events;
  while (left.length > 0) {
    const seen = new Set<HistoryEvent['process']>();
    const next = left.filter(({ process }) => !seen.has(process) && seen.add(process));
    const begins = next.filter(({ type }) => type === 'invoke');
    const taken = new Set(begins.length > 0 ? begins : next);
    for (const event of taken) ordered.push(event);
    left = left.filter((event) => !taken.has(event));
  }
  return ordered;
}
