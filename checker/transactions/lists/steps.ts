import { CheckerBug } from '../../assert.ts';
import type { Step } from '../anomaly.ts';
import type { Link } from '../cycles.ts';
import { READ_WRITE, REAL_TIME, SESSION, WRITE_READ, WRITE_WRITE } from '../edges.ts';
import { APPEND, type TransactionHistory } from '../history.ts';
import type { Orders } from './orders.ts';

/** Finds the operations behind an edge. */
export function stepOf(history: TransactionHistory, orders: Orders, link: Link): Step {
  const { from, to, kind } = link;
  if (kind === SESSION) return { type: 'session', from, to };
  if (kind === REAL_TIME) return { type: 'real-time', from, to };
  const { appended, begin, detail, end, key, version } = history;
  const valueOf = (row: number): number => appended[detail[row] as number] as number;
  for (let a = begin[from] as number; a < (end[from] as number); a++) {
    for (let b = begin[to] as number; b < (end[to] as number); b++) {
      if (key[a] !== key[b]) continue;
      const its = key[a] as number;
      const [isAppendA, isAppendB] = [version[a] === APPEND, version[b] === APPEND];
      const [first, second] = [orders.position[a] as number, orders.position[b] as number];
      const isLater = second < 0 || second > first;
      if (kind === WRITE_WRITE && isAppendA && isAppendB && first >= 0 && isLater) {
        const values = { before: valueOf(a), after: valueOf(b) };
        return { type: 'write-write', from, to, key: its, ...values };
      }
      if (kind === WRITE_READ && isAppendA && !isAppendB && first >= 0 && second === first + 1) {
        return { type: 'write-read', from, to, key: its, before: valueOf(a) };
      }
      const isUnseen = second < 0 || second >= first;
      if (kind === READ_WRITE && !isAppendA && isAppendB && first >= 0 && isUnseen) {
        return { type: 'read-write', from, to, key: its, after: valueOf(b) };
      }
    }
  }
  throw new CheckerBug(`no operations are behind an edge of kind ${kind}`);
}
