import { NEVER, type Table } from '../history/table.ts';
import { NONE, DenseIdMap } from './numbering.ts';
import { BestRefutationTracker } from './queues/pairs.ts';

/*
 * Decides locks with owners in linear time, if every crashed operation is the last of its process.
 *
 * The operations of a process are sequential, so its depth (how many times it holds the lock) is
 * known after each of them, regardless of other processes. No legal order exists if a process
 * releases a lock that it does not hold, or acquires a non-reentrant lock again. Otherwise its
 * operations form *sessions*: each begins with an acquire at depth 0 and ends with the release that
 * returns to depth 0.
 *
 * A crashed operation is the last of its process, so it matters only if it is a release that ends a
 * session:
 * - A crashed acquire that took effect holds the lock forever, and its process does nothing
 *   afterwards. So it is the last operation of a legal order and can be omitted.
 * - A crashed release at depth 0 can never take effect. One at a depth above 1 does not free the
 *   lock, and its process does nothing afterwards. Both can be omitted.
 *
 * A session certainly holds the lock from the return of its first acquire to the invocation of its
 * last release, or forever if there is no such release.
 *
 * Claim: the history is linearizable iff no two sessions certainly hold the lock at the same time.
 * With fencing tokens, the tokens must also increase in session order.
 *
 * Necessity: no other process can hold the lock during such an interval. No interval is empty, so
 * the sessions must follow each other in the order of their intervals.
 *
 * Sufficiency: take the sessions in that order, and the operations of each in program order.
 * Linearize each first acquire at its invocation, but not before the release that ended the
 * previous session. Linearize all other operations at their invocations. That release was invoked
 * before the first acquire of the next session returned. Within a session, each operation was
 * invoked after the previous one returned. So every linearization point lies within its operation's
 * interval, and the points ascend.
 */
export interface LockHoldIntervals {
  readonly refutation: BestRefutationTracker;
  readonly isFenced: boolean;
  /**
   * The first acquire of each session (a period in which one process holds the lock).
   * `findSessionOverlap` sorts these rows by return.
   */
  readonly first: Int32Array;
  /** For the first acquire of each session: the invocation rank of its final release, or NEVER. */
  readonly releaseInvoke: Int32Array;
  /** The row of the next operation in the same session, or NONE for the last. */
  readonly nextRow: Int32Array;
}

/**
 * Splits a lock history into sessions. Returns undefined if a process continues after a crash, has
 * overlapping operations, or has an id that is not a 32-bit integer.
 */
export function splitIntoLockSessions(
  table: Table,
  isFenced: boolean,
): LockHoldIntervals | undefined {
  const { columns, size, invoke, return: returns } = table;
  const processes = numberProcesses(columns.process);
  if (processes === undefined) return undefined;
  const release = columns.functions.indexOf('release');
  const depth = new Int32Array(processes.size);
  const busyUntil = new Int32Array(processes.size);
  const firstOf = new Int32Array(processes.size);
  const lastOf = new Int32Array(processes.size);
  const releaseInvoke = new Int32Array(size).fill(NEVER);
  const nextRow = new Int32Array(size).fill(NONE);
  const first = new Int32Array(size);
  const refutation = new BestRefutationTracker();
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
      refutation.keepBetterRefutation(end, rowsOfProcesses(table, end, row, row));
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
    if (isRelease && before === 1)
      releaseInvoke[firstOf[process] as number] = invoke[row] as number;
  }
  return { refutation, isFenced, first: first.subarray(0, count), releaseInvoke, nextRow };
}

/** Sorts the sessions, and reports the first two that overlap or whose tokens do not increase. */
export function findSessionOverlap(table: Table, sessions: LockHoldIntervals): void {
  const { first, releaseInvoke, refutation, isFenced } = sessions;
  const { events, return: returns, columns } = table;
  const isFirst = new Uint8Array(table.size);
  for (const row of first) isFirst[row] = 1;
  let count = 0;
  let last = NONE;
  let token = -1;
  for (let rank = 0; rank < events.length; rank++) {
    const row = (events[rank] as number) >>> 1;
    if (isFirst[row] === 0 || returns[row] !== rank) continue;
    const isHeld = last !== NONE && (releaseInvoke[last] as number) > rank;
    const sessionToken = isFenced ? Number(columns.values.value(columns.output[row] as number)) : 0;
    if (isHeld || (isFenced && sessionToken <= token)) {
      refutation.keepBetterRefutation(rank, rowsOfProcesses(table, rank, row, last));
      return;
    }
    first[count++] = row;
    last = row;
    token = sessionToken;
  }
}

/**
 * Returns the completed operations, invoked before `rank`, of the processes of `row` and `other`.
 * They all belong to the conflict: with an unknown outcome, any of them could be a release that
 * frees the lock in between.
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

/** Numbers the processes. Returns undefined if a process id is not a 32-bit integer. */
function numberProcesses(names: Float64Array): DenseIdMap | undefined {
  if (names.some((name) => name !== (name | 0))) return undefined;
  const numbers = new DenseIdMap([names]);
  for (const name of names) numbers.getOrAssignNumber(name);
  return numbers;
}
