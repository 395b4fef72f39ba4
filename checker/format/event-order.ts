import { joinedLogs, orderByTime, type LogEvidence } from '../history/order-by-time.ts';
import type { ReadColumns } from './column-result.ts';

/** What tells in which order events happened: the lines of a file, or the times that they have. */
export type EventOrder = 'lines' | 'time';
export const EVENT_ORDERS: readonly EventOrder[] = ['lines', 'time'];

/**
 * A history in the order in which its events happened. That is the order of its lines, but for logs of several clients
 * that were joined one after the other: those are put in the order of their times. What was done, or might have been, is
 * told.
 *
 * @param order - present: somebody has said which one counts
 */
export function inOrder(
  history: ReadColumns,
  { order, ...evidence }: LogEvidence & { readonly order?: EventOrder | undefined },
): ReadColumns {
  if (order === 'time') return { ...orderByTime(history, { slackNs: 0 }), isRearranged: true };
  const found = order === undefined ? joinedLogs(history.columns, evidence) : undefined;
  if (found === undefined) return history;
  const { position } = found;
  const line = history.lines?.[position] ?? position + 1;
  if (found.type === 'joined') {
    const remark =
      `${found.logs} logs stand one after the other (the second begins in line ${line}): their operations count in the ` +
      'order of their times, as if all clocks agreed; --order lines keeps them as they stand';
    const ordered = orderByTime(history, { slackNs: 0 });
    return { ...ordered, isRearranged: true, remarks: [...history.remarks, remark] };
  }
  const remark =
    `times run back (${found.times === 1 ? '' : `${found.times} times, first `}in line ${line}): the order of the lines counts; ` +
    '--order time takes that of the times';
  return { ...history, remarks: [...history.remarks, remark] };
}
