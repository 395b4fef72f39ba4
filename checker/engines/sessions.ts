import { NEVER, type Table } from '../history/table.ts';
import { NONE, Numbering } from './numbering.ts';
import { Refutation } from './queues/pairs.ts';

/*
 * Decides locks with owners in linear time, if every crashed operation is the last of its process.
 *
 * The operations of one process are a sequence. So its depth (how many times it holds the lock) is
 * known after each of them, whatever other processes did. No legal order exists if a process
 * releases a lock that it does not hold, or acquires one again that is not reentrant. Otherwise its
 * operations form *sessions*: each begins with an acquire at depth 0 and ends with the release that
 * returns to depth 0.
 *
 * A crashed operation is the last of its process, so it only matters if it is a release that ends a
 * session:
 * - A crashed acquire that took effect holds the lock forever, and its process does nothing
 *   afterwards. So it is the last operation of a legal order and can be left out.
 * - A crashed release at depth 0 can never take effect. One at a depth above 1 does not free the
 *   lock, and its process does nothing afterwards. Both can be left out.
 *
 * A session certainly holds the lock from the return of its first acquire to the invocation of its
 * last release, or forever without such a release.
 *
 * Claim: the history is linearizable iff no two sessions certainly hold the lock at the same time.
 * With fencing tokens, the tokens must also ascend in the order of the sessions.
 *
 * Necessary: nobody else can hold the lock during such an interval. None of the intervals is empty,
 * so the sessions must follow each other in the order of their intervals.
 *
 * Sufficient: take the sessions in that order, and the operations of each in their own order. Place
 * each first acquire at its invocation, but not before the release that ended the previous session.
 * Place all other operations at their invocations. That release was invoked before the next
 * session's first acquire returned. Within a session each operation was invoked after the previous
 * one returned. So every operation is placed within its interval, and the places ascend.
 */
export interface Sessions {
  readonly refutation: Refutation;
  readonly isFenced: boolean;
  /**
   * For each session, which is a time during which one process holds the lock: its first acquire.
   * `overlapOf` sorts them by their returns.
   */
  readonly first: Int32Array;
  /** For the first acquire of each session: when the release that ends it was invoked, or NEVER. */
  readonly mayEnd: Int32Array;
  /** For each operation: the row of the next one in its session; NONE after the last. */
  readonly nextRow: Int32Array;
}

/**
 * Divides the history of a lock into sessions.
 *
 * @returns undefined if a process goes on after a crash, has overlapping operations, or is not named by a small integer
 */
export function findSessions(table: Table, isFenced: boolean): Sessions | undefined {
  const { columns, size, invoke, return: returns } = table;
  const processes = numberProcesses(columns.process);
  if (processes === undefined) return undefined;
  const release = columns.functions.indexOf('release');
  const depth = new Int32Array(processes.size);
  const busyUntil = new Int32Array(processes.size);
  const firstOf = new Int32Array(processes.size);
  const lastOf = new Int32Array(processes.size);
  const mayEnd = new Int32Array(size).fill(NEVER);
  const nextRow = new Int32Array(size).fill(NONE);
  const first = new Int32Array(size);
  const refutation = new Refutation();
  let count = 0;
  for (let row = 0; row < size; row++) {
    const process = processes.get(columns.process[row] as number);
    if ((busyUntil[process] as number) > (invoke[row] as number)) return undefined;
    busyUntil[process] = returns[row] as number;
    const isCompleted = table.isCompleted(row);
    const before = depth[process] as number;
    const isRelease = columns.f[row] === release;
    if (!isCompleted && (!isRelease || before !== 1)) continue;
    if (isRelease ? before === 0 : isFenced && before > 0) {
      const end = returns[row] as number;
      refutation.offer(end, rowsOfProcesses(table, end, row, row));
      continue;
    }
    if (before === 0) {
      first[count++] = row;
      firstOf[process] = row;
    } else {
      nextRow[lastOf[process] as number] = row;
    }
    lastOf[process] = row;
    depth[process] = isRelease ? before - 1 : before + 1;
    if (isRelease && before === 1) mayEnd[firstOf[process] as number] = invoke[row] as number;
  }
  return { refutation, isFenced, first: first.subarray(0, count), mayEnd, nextRow };
}

/**
 * Sorts the sessions. Reports the first two that overlap, or whose fencing tokens do not ascend.
 */
export function overlapOf(table: Table, sessions: Sessions): void {
  const { first, mayEnd, refutation, isFenced } = sessions;
  const { events, return: returns, columns } = table;
  const isFirst = new Uint8Array(table.size);
  for (const row of first) isFirst[row] = 1;
  let count = 0;
  let last = NONE;
  let token = -1;
  for (let rank = 0; rank < events.length; rank++) {
    const row = (events[rank] as number) >>> 1;
    if (isFirst[row] === 0 || returns[row] !== rank) continue;
    const isHeld = last !== NONE && (mayEnd[last] as number) > rank;
    const itsToken = isFenced ? Number(columns.values.value(columns.output[row] as number)) : 0;
    if (isHeld || (isFenced && itsToken <= token)) {
      refutation.offer(rank, rowsOfProcesses(table, rank, row, last));
      return;
    }
    first[count++] = row;
    last = row;
    token = itsToken;
  }
}

/**
 * All completed operations of the processes of `row` and `other` that were invoked before a rank.
 * All of them belong to the conflict: if the outcome of one were unknown, it could be a release
 * that frees the lock in between.
 */
function rowsOfProcesses(
  table: Table,
  rank: number,
  row: number,
  other: number,
): readonly number[] {
  const { process } = table.columns;
  const [one, two] = [process[row], process[other]];
  const rows: number[] = [];
  for (let each = 0; each < table.size && (table.invoke[each] as number) < rank; each++) {
    const isTheirs = process[each] === one || process[each] === two;
    if (isTheirs && table.isCompleted(each)) rows.push(each);
  }
  return rows;
}

/** Numbers the processes. Undefined if some process is not named by a 32-bit integer. */
function numberProcesses(names: Float64Array): Numbering | undefined {
  if (names.some((name) => name !== (name | 0))) return undefined;
  const numbers = new Numbering([names]);
  for (const name of names) numbers.add(name);
  return numbers;
}
