import { processNameOf, type Table } from '../../../checker/index.ts';
import { followsInSession } from '../../../checker/internal.ts';
import { READ_KIND, type EncodedRegisterOperations } from './effects.ts';

/** For each completed read, the operations of its session that it must not be older than. */
export interface SessionPredecessors {
  /** The predecessors of a row are `rows[starts[row]]` up to, but excluding, `rows[starts[row + 1]]`. */
  readonly starts: Int32Array;
  readonly rows: readonly number[];
  /** The number of reads that have a predecessor. */
  readonly reads: number;
  /** False if predecessors were dropped because too many operations of one session overlap. */
  readonly isComplete: boolean;
  /** True if a predecessor ended when its successor started. Linearizability does not order such a pair. */
  readonly hasTies: boolean;
}

/** Limit on the predecessors of one read. It keeps their total linear in the size of the history. */
const READ_PREDECESSORS_MAX = 32;

/**
 * Numbers the session of each row from 0. A session is a client as the history names it. The
 * readers split a client into several processes if its operations overlap or it continues after a
 * crash; this joins them again.
 */
export function assignSessionIds({ size, columns }: Table): Int32Array {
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
 * @param sessions - from `assignSessionIds`
 * @param source - `READ_KIND` or `WRITE_KIND`
 */
export function findPredecessors(
  { table, kind }: Pick<EncodedRegisterOperations, 'table' | 'kind'>,
  sessions: Int32Array,
  source: number,
): SessionPredecessors {
  const { events, invoke, return: returns } = table;
  const starts = new Int32Array(table.size + 1);
  const rows: number[] = [];
  /** Per session: its latest completed operations, in completion order. */
  const latest: (number[] | undefined)[] = [];
  let reads = 0;
  let isComplete = true;
  const complete = (row: number): void => {
    if (kind[row] !== source) return;
    const session = sessions[row] as number;
    const begin = invoke[row] as number;
    const completed = latest[session];
    if (completed === undefined || (returns[completed.at(-1) as number] as number) < begin) {
      latest[session] = [row];
      return;
    }
    const overlapping = completed.filter((earlier) => (returns[earlier] as number) > begin);
    isComplete &&= overlapping.length < READ_PREDECESSORS_MAX;
    latest[session] = [...overlapping.slice(1 - READ_PREDECESSORS_MAX), row];
  };
  const tiedWith = makeTiedPredecessorFinder(table, sessions);
  let hasTies = false;
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    const row = event >>> 1;
    const session = sessions[row] as number;
    if (session === latest.length) latest.push(undefined);
    if ((event & 1) === 1) {
      complete(row);
      continue;
    }
    const tied = tiedWith(row).filter(
      (earlier) => kind[row] === READ_KIND && kind[earlier] === source,
    );
    if (kind[row] === READ_KIND) {
      for (const earlier of latest[session] ?? []) rows.push(earlier);
      for (const earlier of tied) rows.push(earlier);
      if (rows.length > (starts[row] as number)) reads++;
    }
    hasTies ||= tied.length > 0;
    starts[row + 1] = rows.length;
  }
  return { starts, rows, reads, isComplete, hasTies };
}

const NO_TIED_OPERATIONS: readonly number[] = [];

/**
 * In a table of operations, a client may start an operation at the time at which its previous one ends.
 * The two overlap in the order of events, but the session orders them.
 *
 * @returns a function that takes each row in order, and returns the rows that precede it in this way
 */
function makeTiedPredecessorFinder(
  table: Table,
  sessions: Int32Array,
): (row: number) => readonly number[] {
  const { invokeTime, returnTime, furtherProcesses } = table.columns;
  if (furtherProcesses === undefined) return () => NO_TIED_OPERATIONS;
  const pending: (readonly number[])[] = [];
  return (row) => {
    const session = sessions[row] as number;
    const open = (pending[session] ?? NO_TIED_OPERATIONS).filter(
      (earlier) => (table.return[earlier] as number) > (table.invoke[row] as number),
    );
    pending[session] = table.isCompleted(row)
      ? [...open.slice(1 - READ_PREDECESSORS_MAX), row]
      : open;
    return open.filter((earlier) => {
      const interval = { start: invokeTime[earlier] as number, end: returnTime[earlier] as number };
      return followsInSession(interval, invokeTime[row] as number, returnTime[row] as number);
    });
  };
}
