import type { CheckContext } from './context.ts';
import { describeKey } from './describe.ts';
import { COMMITTED, writtenOrLastReadValue } from './history.ts';
import { forEachOperation } from './operations.ts';
import type { Task } from './task.ts';
import type { WriteIndex } from './writes.ts';

/**
 * Reports the reads of a retried value that ended before the retry began. All other phases attribute
 * a value to its retry, but such a read can only have seen an aborted attempt.
 */
export function* reportReadsBeforeRetries(
  { history, meter, findings }: CheckContext,
  writes: WriteIndex,
): Task {
  const { attempts, owner } = writes;
  if (attempts.size === 0 || history.lacksRealTime === true) return;
  const { complete, detail, invoke, outcome, version } = history;
  const startOf = (row: number): number => invoke[owner[row] as number] as number;
  /** For each version and each of its prefixes: the retry in it that began last, or -1. */
  const lastRetries: number[][] = [];
  for (const { key, values } of history.versions) {
    const retries = [-1];
    for (const value of values) {
      const [row, last = -1] = [writes.findWriteRow(key, value), retries.at(-1)];
      retries.push(attempts.has(row) && (last < 0 || startOf(row) > startOf(last)) ? row : last);
      if (meter.chargeSteps(2)) yield;
    }
    lastRetries.push(retries);
  }
  yield* forEachOperation(history, meter, 1, (reader, row) => {
    const retry = lastRetries[version[row] as number]?.[detail[row] as number] ?? -1;
    if (retry < 0 || outcome[reader] !== COMMITTED) return;
    if ((complete[reader] as number) > startOf(retry)) return;
    findings.countAnomaly('G1a', ['read-committed'], () => {
      const value = history.nameOfValue(writtenOrLastReadValue(history, retry) as number);
      const key = describeKey(history, history.key[row] as number);
      return {
        transactions: [
          reader,
          owner[attempts.get(retry) ?? retry] as number,
          owner[retry] as number,
        ],
        sentences: [
          `T1 read ${value} from ${key}, which T2 wrote; T2 was aborted, and T1 ended before its retry T3 began`,
        ],
      };
    });
  });
}
