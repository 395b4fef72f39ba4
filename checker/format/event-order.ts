import { joinedLogs, orderByTime, type LogOrderHints } from '../history/order-by-time.ts';
import type { ReadColumns } from './column-result.ts';

/** The source of the event order: the line order of the file, or the timestamps. */
export type EventOrder = 'lines' | 'time';

/**
 * Puts a history into real-time order. That is the line order, except for concatenated logs of
 * several clients, which are sorted by timestamp. Adds a note if timestamps contradict the lines.
 *
 * @param order - overrides the detection
 */
export function orderEvents(
  history: ReadColumns,
  { order, ...evidence }: LogOrderHints & { readonly order?: EventOrder | undefined },
): ReadColumns {
  if (order === 'time') return { ...orderByTime(history, { slackNs: 0 }), isRearranged: true };
  const found = order === undefined ? joinedLogs(history.columns, evidence) : undefined;
  if (found === undefined) return history;
  const { position } = found;
  const line = history.lines?.[position] ?? position + 1;
  if (found.type === 'joined') {
    const note =
      `the file concatenates ${found.logs} logs (the second begins in line ${line}): ` +
      'operations are ordered by timestamp, assuming synchronized clocks; pass --order lines ' +
      'to keep the file order';
    const ordered = orderByTime(history, { slackNs: 0 });
    return { ...ordered, isRearranged: true, remarks: [...history.remarks, note] };
  }
  const note =
    `timestamps go backwards (${found.times === 1 ? '' : `${found.times} times, first `}in ` +
    `line ${line}): the line order is used; pass --order time to order by timestamp`;
  return { ...history, remarks: [...history.remarks, note] };
}
