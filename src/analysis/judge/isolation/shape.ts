import {
  WRITE_VERSION_MARKER,
  COMMITTED,
  findRepeatedWrite,
  type DecodableTransactionHistory,
  writtenOrLastReadValue,
} from '../../../../checker/transactions/index.ts';
import type { HistoryReadSettings } from '../../histories/read.ts';
import { usageError } from '../../../lib/failure-message.ts';

/**
 * What a read of 0 means in transactions on registers.
 *
 * - `absent`: absent registers read as 0. A key to which nobody writes 0 is read as 0; or no read
 *   returned nil, and a read of 0 started before any write to its key had completed.
 * - `value`: every 0 that is read was written, and absent registers read as nil.
 * - `unstated`: every 0 that is read was written, and no read returned nil.
 * - `mixed`: there is evidence for both `absent` and `value`.
 */
export type ZeroReadMeaning = 'absent' | 'value' | 'unstated' | 'mixed';

export function inferZeroMeaning(history: DecodableTransactionHistory): ZeroReadMeaning {
  const { appended, detail, key, version } = history;
  const [written, read] = [new Set<number>(), new Set<number>()];
  const hasNil = hasNilRead(history);
  for (let row = 0; row < version.length; row++) {
    const its = version[row] as number;
    if (its === WRITE_VERSION_MARKER) {
      if (appended[detail[row] as number] === 0) written.add(key[row] as number);
    } else if (writtenOrLastReadValue(history, row) === 0) read.add(key[row] as number);
  }
  if (read.isSubsetOf(written)) {
    if (hasNil) return 'value';
    return read.size > 0 && mayReadInitialZero(history) ? 'absent' : 'unstated';
  }
  return hasNil && !read.isDisjointFrom(written) ? 'mixed' : 'absent';
}

export function hasNilRead({ version, detail }: DecodableTransactionHistory): boolean {
  return version.some((read, row) => read >= 0 && detail[row] === 0);
}

/** Whether a read of 0 started before any committed write to its key had completed. */
function mayReadInitialZero(history: DecodableTransactionHistory): boolean {
  const { size, begin, end, invoke, complete, outcome, key, version } = history;
  const firstWrite = new Float64Array(history.keys).fill(Infinity);
  const firstRead = new Float64Array(history.keys).fill(Infinity);
  const lastWriter = new Int32Array(history.keys).fill(-1);
  for (let txn = 0; txn < size; txn++) {
    if (outcome[txn] !== COMMITTED) continue;
    for (let row = begin[txn] as number; row < (end[txn] as number); row++) {
      const its = key[row] as number;
      if (version[row] === WRITE_VERSION_MARKER) {
        firstWrite[its] = Math.min(firstWrite[its] as number, complete[txn] as number);
        lastWriter[its] = txn;
      } else if (lastWriter[its] !== txn && writtenOrLastReadValue(history, row) === 0) {
        firstRead[its] = Math.min(firstRead[its] as number, invoke[txn] as number);
      }
    }
  }
  return firstRead.some((read, its) => read < (firstWrite[its] as number));
}

/**
 * Whether transactions on registers are checked by the model `multi-register` when the user has not
 * asked for isolation. The model needs no unique values, and lets an absent register read as 0.
 *
 * @param hasEventKeys - whether events name separate databases
 * @throws UserError GONG-E416 if the meaning of 0 is ambiguous
 */
export function needsMultiRegisterModel(
  name: string,
  history: DecodableTransactionHistory,
  reading: HistoryReadSettings,
  hasEventKeys: boolean,
): boolean {
  if (reading.firstStates !== undefined || !history.hasElleWrites || hasEventKeys) return true;
  const zero = inferZeroMeaning(history);
  if (zero === 'mixed') {
    throw usageError({
      code: 'GONG-E416',
      what: `${name}: the meaning of a read of 0 is ambiguous`,
      why:
        'absent keys read as nil and 0 is a written value, but 0 is also read from a key to ' +
        'which it is never written',
      fix:
        'pass --isolation strict-serializable if 0 is an ordinary value, --initial KEY=0 for keys that ' +
        'start at 0, or --model multi-register if any absent key may read as 0',
    });
  }
  return zero === 'absent' || findRepeatedWrite(history) !== undefined;
}
