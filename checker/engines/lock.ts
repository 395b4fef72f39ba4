import { NEVER, type Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';
import type { Decision, Engine } from './decision.ts';
import { MinimumHeap } from './minimum-heap.ts';
import { NONE } from './numbering.ts';
import type { Slice } from './run.ts';
import { fitsMemoryBudget, unknownDecision } from './wgl/slots.ts';
import { splitIntoLockSessions, findSessionOverlap, type LockHoldIntervals } from './sessions.ts';

/**
 * Decides lock histories. It supports every history of a lock without owners (`mutex`). For locks
 * with owners (`reentrant-mutex`, `fenced-lock`), a crashed operation must be the last of its
 * process, which holds in every recorded history.
 */
export const lockEngine: Engine = {
  name: 'lock',
  prepare(table, { structure }) {
    if (structure === 'mutex') return (budget) => decideMutex(table, budget);
    if (structure !== 'reentrant-mutex' && structure !== 'fenced-lock') return undefined;
    const sessions = splitIntoLockSessions(table, structure === 'fenced-lock');
    if (sessions === undefined) return undefined;
    return (budget) => decideOwnedLock(table, sessions, budget);
  },
};

const MEMORY_BYTES_PER_ROW = 48;

/** The acquires (or the releases) that were invoked but are not linearized yet. */
class UnlinearizedOperations {
  readonly #table: Table;
  /** The ranks at which the completed operations return. */
  readonly #returns: MinimumHeap;
  /** The crashed operations. The first `#used` of them are linearized. */
  readonly #crashed: Int32Array;
  #crashedCount = 0;
  #used = 0;

  constructor(table: Table) {
    this.#table = table;
    this.#returns = new MinimumHeap(table.completed);
    this.#crashed = new Int32Array(table.size - table.completed);
  }

  add(row: number): void {
    const returned = this.#table.return[row] as number;
    if (returned === NEVER) this.#crashed[this.#crashedCount++] = row;
    else this.#returns.push(returned);
  }

  /** Removes and returns the operation that returns first, or else a crashed one, or else NONE. */
  removeFirstToReturn(): number {
    if (this.#returns.size > 0) return (this.#table.events[this.#returns.pop()] as number) >>> 1;
    return this.#used < this.#crashedCount ? (this.#crashed[this.#used++] as number) : NONE;
  }
}

/**
 * Decides a lock without owners in O(n log n), with any crashed operations.
 *
 * Acquires are interchangeable, and so are releases. So if an acquire comes next, the right choice
 * is the one that returns first, and a crashed one only if no other is available. The same holds
 * for releases. The candidates are the operations invoked before the next return of an operation
 * that is not linearized yet.
 *
 * Proof by exchange: let a legal continuation begin with b, and let a be a candidate of the same
 * kind that returns no later than b. In that continuation a comes later (or never, if both
 * crashed). Swap a and b. Real time allows this for a, which is a candidate, and for b, which has
 * already been invoked. It also allows it for every operation between them: a could follow that
 * operation and returns no later than b, so the operation need not follow b's new position.
 *
 * No operation has to be linearized until one returns that is not linearized yet, because every
 * operation that could come earlier can still come then.
 *
 * That returning operation is the first of its kind to return, so it comes next if the lock state
 * allows it. Otherwise an operation of the other kind must precede it. If none is available, no
 * legal order exists, not even for the prefix that ends with this return.
 */
function* decideMutex(table: Table, budget: Budget): Generator<Slice, Decision> {
  const { columns, events, size } = table;
  if (!fitsMemoryBudget(table, budget, MEMORY_BYTES_PER_ROW)) return unknownDecision('memory');
  const release = columns.functions.indexOf('release');
  const acquires = new UnlinearizedOperations(table);
  const releases = new UnlinearizedOperations(table);
  const isPlaced = new Uint8Array(size);
  const order = new Int32Array(size);
  let length = 0;
  let isHeld = false;
  for (let rank = 0; rank < events.length; rank++) {
    if ((rank & 0xffff) === 0xffff) {
      if (budget.now() >= budget.deadlineNs) return unknownDecision('time', rank);
      yield 'running';
    }
    const event = events[rank] as number;
    const row = event >>> 1;
    const isRelease = columns.f[row] === release;
    const same = isRelease ? releases : acquires;
    if ((event & 1) === 0) {
      same.add(row);
      continue;
    }
    if (isPlaced[row] === 1) continue;
    if (isRelease !== isHeld) {
      const other = (isRelease ? acquires : releases).removeFirstToReturn();
      if (other === NONE) return { type: 'not-linearizable', byRank: rank, conflict: undefined };
      isPlaced[other] = 1;
      order[length++] = other;
    }
    // This call removes `row` itself, which is the first operation of its kind to return.
    same.removeFirstToReturn();
    isPlaced[row] = 1;
    order[length++] = row;
    isHeld = !isRelease;
  }
  return { type: 'linearizable', order: order.slice(0, length) };
}

/** Decides locks with owners. `sessions.ts` has the proof. */
function* decideOwnedLock(
  table: Table,
  sessions: LockHoldIntervals,
  budget: Budget,
): Generator<Slice, Decision> {
  if (!fitsMemoryBudget(table, budget, MEMORY_BYTES_PER_ROW)) return unknownDecision('memory');
  yield 'running';
  const { refutation, first, nextRow } = sessions;
  findSessionOverlap(table, sessions);
  if (refutation.found !== undefined) return refutation.found;
  const order = new Int32Array(table.size);
  let length = 0;
  for (const begin of first) {
    for (let row = begin; row !== NONE; row = nextRow[row] as number) order[length++] = row;
  }
  return { type: 'linearizable', order: order.slice(0, length) };
}
