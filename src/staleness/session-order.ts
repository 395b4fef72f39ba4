import { processNameOf, type Table } from '../../checker/index.ts';
import { READ, type Effects } from './effects.ts';

/** For each completed read, the operations of its session that it must not be older than. */
export interface Predecessors {
  /** The predecessors of a row are `rows[starts[row]]` up to, but excluding, `rows[starts[row + 1]]`. */
  readonly starts: Int32Array;
  readonly rows: readonly number[];
  /** Number of reads that have a predecessor. */
  readonly reads: number;
  /** False if some were dropped because too many operations of one session overlap. */
  readonly isComplete: boolean;
}

/** Limit on the predecessors of one read. It keeps their total linear in the size of the history. */
const OVERLAP_MAX = 32;

/**
 * Numbers the session of each row from 0. A session is a client as the history names it. The
 * readers split a client into several processes if its operations overlap or it continues after a
 * crash; this joins them again.
 */
export function numberSessions({ size, columns }: Table): Int32Array {
  const byProcess = new Map<number, number>();
  const byName = new Map<string, number>();
  const sessions = new Int32Array(size);
  for (let row = 0; row < size; row++) {
    const id = columns.process[row] as number;
    let session = byProcess.get(id);
    if (session === undefined) {
      const name = processNameOf(columns, id) ?? `process ${id}`;
      session = byName.get(name) ?? byName.size;
      byName.set(name, session);
      byProcess.set(id, session);
    }
    sessions[row] = session;
  }
  return sessions;
}

/**
 * Finds, for each read, the latest operations of one kind that its session completed before the
 * read was invoked. A sequential session has at most one; earlier ones follow by transitivity.
 *
 * @param sessions - from `numberSessions`
 * @param source - `READ` or `WRITE`
 */
export function findPredecessors(
  { table, kind }: Effects,
  sessions: Int32Array,
  source: number,
): Predecessors {
  const { events, invoke, return: returns } = table;
  const starts = new Int32Array(table.size + 1);
  const rows: number[] = [];
  /** Per session, in the order of completion. */
  const latest: (number[] | undefined)[] = [];
  let reads = 0;
  let isComplete = true;
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    const row = event >>> 1;
    const session = sessions[row] as number;
    if (session === latest.length) latest.push(undefined);
    const completed = latest[session];
    if ((event & 1) === 0) {
      if (kind[row] === READ && completed !== undefined) {
        reads++;
        for (const earlier of completed) rows.push(earlier);
      }
      starts[row + 1] = rows.length;
    } else if (kind[row] === source) {
      const begin = invoke[row] as number;
      if (completed === undefined || (returns[completed.at(-1) as number] as number) < begin) {
        latest[session] = [row];
        continue;
      }
      const overlapping = completed.filter((earlier) => (returns[earlier] as number) > begin);
      isComplete &&= overlapping.length < OVERLAP_MAX;
      latest[session] = [...overlapping.slice(1 - OVERLAP_MAX), row];
    }
  }
  return { starts, rows, reads, isComplete };
}
