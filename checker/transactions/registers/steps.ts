import { defined } from '../../assert.ts';
import type { Step } from '../anomaly.ts';
import type { CheckContext } from '../context.ts';
import type { CycleEdge } from '../cycles.ts';
import { READ_WRITE, REAL_TIME_EDGE, SESSION_EDGE, WRITE_READ } from '../edges.ts';
import { WRITE_VERSION_MARKER, writtenOrLastReadValue } from '../history.ts';
import { forEachOperationInTxn } from '../operations.ts';
import { mayMissWrites } from '../ranges.ts';
import type { Task } from '../task.ts';
import type { WriteIndex } from '../writes.ts';
import type { RegisterObservations } from './observations.ts';

/** Finds the operations that cause an edge that holds in every write order. */
export function* resolveRegisterEdge(
  context: CheckContext,
  writes: WriteIndex,
  initialValueOf: RegisterObservations['initialValueOf'],
  link: CycleEdge,
): Task<Step> {
  const { from, to, kind } = link;
  if (kind === SESSION_EDGE) return { type: 'session', from, to };
  if (kind === REAL_TIME_EDGE) return { type: 'real-time', from, to };
  const { history, meter } = context;
  /** Returns the write whose value an operation wrote or read, or -1 if there is none. */
  const sourceOf = (row: number): number => {
    const value = writtenOrLastReadValue(history, row);
    return value === undefined ? -1 : writes.findWriteRow(history.key[row] as number, value);
  };
  // For `to`: its last write to each key, and its first read of each write of another transaction.
  const lastWrites = new Map<number, number>();
  const firstReads = new Map<number, number>();
  yield* forEachOperationInTxn(history, to, meter, (row) => {
    const source = sourceOf(row);
    if (source === row) lastWrites.set(history.key[row] as number, row);
    else if (source >= 0 && writes.owner[source] !== to && !firstReads.has(source)) {
      firstReads.set(source, row);
    }
  });
  let step: Step | undefined;
  yield* forEachOperationInTxn(history, from, meter, (row) => {
    const version = history.version[row] as number;
    if (
      step !== undefined ||
      (kind === READ_WRITE ? version < 0 : version !== WRITE_VERSION_MARKER)
    )
      return;
    if (kind === READ_WRITE && writes.owner[sourceOf(row)] === from) return;
    if (mayMissWrites(history, row)) return;
    const key = history.key[row] as number;
    const before = writtenOrLastReadValue(history, row);
    const read = firstReads.get(sourceOf(row));
    if (kind === WRITE_READ) {
      if (read !== undefined)
        step = { type: 'write-read', from, to, key, before: before as number };
      return;
    }
    const write = lastWrites.get(key);
    const isInitial = kind === READ_WRITE && before === initialValueOf(key);
    if (write === undefined || (!isInitial && (read ?? Infinity) > write)) return;
    const after = writtenOrLastReadValue(history, write) as number;
    step =
      kind === READ_WRITE
        ? { type: 'read-write', from, to, key, before, after }
        : { type: 'write-write', from, to, key, before: before as number, after };
  });
  return defined<Step>(step, `no pair of operations causes this dependency edge (kind ${kind})`);
}
