import { WRITE_VERSION_MARKER } from '../history.ts';
import type { Task } from '../task.ts';
import type { VisibilityScan, VisibleWriteCallback } from './order.ts';
import { INITIAL_STATE, NO_SOURCE } from './sources.ts';

/** A pass computes the vector clocks for at most this many chains, and stores this many entries. */
const [PASS_CHAINS_MAX, CLOCK_ENTRIES_MAX] = [32, 2 ** 25];

/**
 * Visits the writes that causally precede each read, in time proportional to the number of
 * operations times the number of sessions (Møldrup and Pavlogiannis 2025, AWDIT).
 *
 * The transactions are divided into causally ordered *chains*, which are mostly the sessions. The
 * vector clock of a transaction holds, for each chain, the highest rank that precedes or equals it.
 * A pass handles a few chains, so that the memory does not grow with the number of sessions.
 *
 * @param shouldStop - polled after each pass
 * @returns false if `shouldStop` ended the work early
 */
export function* visitCausalWrites(
  scan: VisibilityScan,
  visit: VisibleWriteCallback,
  shouldStop: () => boolean,
): Task<boolean> {
  const chains = yield* divideIntoChains(scan);
  const clocks = new VectorClocks(scan, chains);
  const versions = yield* groupReadsByVersion(scan, chains.sorted);
  for (let first = 0; first < chains.count; first += clocks.width) {
    if (first > 0 && shouldStop()) return false;
    yield* clocks.compute(first);
    yield* visitPrecedingWrites(scan, clocks, versions, visit);
  }
  return true;
}

interface Chains {
  /** The transactions that took effect, by rank. */
  readonly sorted: Int32Array;
  /** The chain of each transaction that writes, otherwise -1. */
  readonly chain: Int32Array;
  readonly count: number;
}

function* divideIntoChains(scan: VisibilityScan): Task<Chains> {
  const { history, meter, rank, reads, sessionAfter, sessionBefore, writes } = scan;
  const { begin, end, size, version } = history;
  const byRank = new Int32Array(rank.length).fill(-1);
  yield* meter.forEach(size, 1, (i) => {
    if (reads.happened[i] === 1) byRank[rank[i] as number] = i;
  });
  const sorted = byRank.filter((transaction) => transaction >= 0);
  const chain = new Int32Array(size).fill(-1);
  /** The chain that ends with each transaction, or -1. Read-only transactions extend it too. */
  const open = new Int32Array(size).fill(-1);
  let count = 0;
  const takeChain = (transaction: number): number => {
    const taken = open[transaction] ?? -1;
    if (taken >= 0) open[transaction] = -1;
    return taken;
  };
  yield* meter.forEach(sorted.length, 4, (i) => {
    const transaction = sorted[i] as number;
    const [low, high] = [begin[transaction] as number, end[transaction] as number];
    let isWriter = false;
    for (let row = low; row < high; row++) isWriter ||= version[row] === WRITE_VERSION_MARKER;
    let own = takeChain(sessionBefore[transaction] as number);
    // A new session continues the chain of an ended session from which it reads.
    for (let row = isWriter ? low : high; row < high && own < 0; row++) {
      const writer = writes.owner[reads.source[row] as number] ?? -1;
      if (sessionAfter[writer] === -1) own = takeChain(writer);
    }
    if (isWriter) chain[transaction] = own = own < 0 ? count++ : own;
    open[transaction] = own;
  });
  return { sorted, chain, count };
}

/**
 * The vector clocks of one pass. Each transaction has a row. For lists, each prefix has a further
 * row, which joins the clocks of the transactions that appended its elements.
 */
class VectorClocks {
  readonly width: number;
  readonly entries: Int32Array;
  readonly #scan: VisibilityScan;
  readonly #chains: Chains;
  #firstChain = 0;

  constructor(scan: VisibilityScan, chains: Chains) {
    this.#scan = scan;
    this.#chains = chains;
    const rows = scan.history.size + (scan.reads.orders?.order.length ?? 0);
    const widthMax = Math.min(PASS_CHAINS_MAX, Math.ceil(CLOCK_ENTRIES_MAX / rows));
    this.width = Math.ceil(chains.count / Math.ceil(chains.count / widthMax)) || 1;
    this.entries = new Int32Array(rows * this.width);
  }

  /** Returns the column of a transaction's chain, or -1 if this pass has none for it. */
  columnOf(transaction: number): number {
    const column = (this.#chains.chain[transaction] as number) - this.#firstChain;
    return column >= 0 && column < this.width ? column : -1;
  }

  *compute(firstChain: number): Task {
    const { history, meter, rank, reads, sessionBefore } = this.#scan;
    const { begin, end, version } = history;
    const { sorted } = this.#chains;
    const { orders, source } = reads;
    this.#firstChain = firstChain;
    this.entries.fill(-1);
    yield* meter.forEach(sorted.length, 2, (i) => {
      const transaction = sorted[i] as number;
      const [low, high] = [begin[transaction] as number, end[transaction] as number];
      const before = sessionBefore[transaction] as number;
      if (before >= 0) this.#join(transaction, before);
      for (let row = low; row < high; row++) {
        const write = source[row] as number;
        if (write >= 0) this.#join(transaction, this.#rowOfWrite(write));
      }
      const column = this.columnOf(transaction);
      if (column >= 0)
        this.entries[transaction * this.width + column] = rank[transaction] as number;
      meter.steps += 4 * (high - low);
      if (orders === undefined) return;
      for (let row = low; row < high; row++) {
        const position = orders.position[row] as number;
        if (version[row] !== WRITE_VERSION_MARKER || position < 0) continue;
        const prefix = this.#rowOfWrite(row);
        this.#join(prefix, transaction);
        if (position > 0) this.#join(prefix, prefix - 1);
      }
    });
  }

  /** Returns the row with everything that a read of this write makes visible. */
  #rowOfWrite(write: number): number {
    const { history, reads, writes } = this.#scan;
    if (reads.orders === undefined) return writes.owner[write] as number;
    const { begin, position } = reads.orders;
    return (
      history.size + (begin[history.key[write] as number] as number) + (position[write] as number)
    );
  }

  #join(target: number, source: number): void {
    const { entries, width } = this;
    for (let i = 0, to = target * width, from = source * width; i < width; i++, to++, from++) {
      if ((entries[from] as number) > (entries[to] as number))
        entries[to] = entries[from] as number;
    }
  }
}

/** The writes of each key by rank, and the reads of each version as linked lists. */
interface Versions {
  /** The writes, in the ranges of `WriteIndex.begin`. A range ends early with -1. */
  readonly sortedWrites: Int32Array;
  /** For a write: its first read. For a read: the next read of the same version. Otherwise -1. */
  readonly nextRead: Int32Array;
  /** For each key: the first read of its initial state, or -1. */
  readonly firstInitialRead: Int32Array;
}

function* groupReadsByVersion(scan: VisibilityScan, sorted: Int32Array): Task<Versions> {
  const { history, meter, reads, writes } = scan;
  const { begin, end, key, keys, version } = history;
  const sortedWrites = new Int32Array(writes.rows.length).fill(-1);
  const nextRead = new Int32Array(key.length).fill(-1);
  const firstInitialRead = new Int32Array(keys).fill(-1);
  const free = writes.begin.slice();
  yield* meter.forEach(sorted.length, 2, (i) => {
    const transaction = sorted[i] as number;
    const [low, high] = [begin[transaction] as number, end[transaction] as number];
    for (let row = low; row < high; row++) {
      const [used, write] = [key[row] as number, reads.source[row] as number];
      if (version[row] === WRITE_VERSION_MARKER) {
        sortedWrites[free[used] as number] = row;
        free[used] = (free[used] as number) + 1;
      } else if (write !== NO_SOURCE) {
        const heads = write === INITIAL_STATE ? firstInitialRead : nextRead;
        const at = write === INITIAL_STATE ? used : write;
        nextRead[row] = heads[at] as number;
        heads[at] = row;
      }
    }
    meter.steps += 2 * (high - low);
  });
  return { sortedWrites, nextRead, firstInitialRead };
}

/** For each version and chain, visits the last write to the key that precedes one of its readers. */
function* visitPrecedingWrites(
  scan: VisibilityScan,
  clocks: VectorClocks,
  { sortedWrites, nextRead, firstInitialRead }: Versions,
  visit: VisibleWriteCallback,
): Task {
  const { history, meter, rank, writes } = scan;
  const { owner } = writes;
  const { entries, width } = clocks;
  /** For the current key: the columns that write it, and their writes and ranks. */
  const columns: number[] = [];
  const rows = Array.from({ length: width }, (): number[] => []);
  const ranks = Array.from({ length: width }, (): number[] => []);
  /** For the current version: the highest rank that precedes a reader, and that reader's read. */
  const highest = new Int32Array(width);
  const witness = new Int32Array(width);

  const visitVersion = (writer: number, firstRead: number): void => {
    // A write that precedes the version's own writer needs no constraint.
    for (const column of columns) {
      highest[column] = writer < 0 ? -1 : (entries[writer * width + column] as number);
      witness[column] = -1;
    }
    for (let read = firstRead; read >= 0; read = nextRead[read] as number) {
      const reader = owner[read] as number;
      const before = (rank[reader] as number) - 1;
      for (const column of columns) {
        const known = Math.min(before, entries[reader * width + column] as number);
        if (known <= (highest[column] as number)) continue;
        highest[column] = known;
        witness[column] = read;
      }
      meter.steps += 1 + (columns.length >> 2);
    }
    for (const column of columns) {
      if (witness[column] === -1) continue;
      const sortedRanks = ranks[column] as number[];
      const at = countUpTo(sortedRanks, highest[column] as number) - 1;
      const covered = writer < 0 ? -1 : (entries[writer * width + column] as number);
      if (at >= 0 && (sortedRanks[at] as number) > covered)
        visit(rows[column]?.[at] as number, witness[column] as number);
    }
    meter.steps += columns.length;
  };

  for (let key = 0; key < history.keys; key++) {
    const range = sortedWrites.subarray(writes.begin[key], writes.begin[key + 1]);
    for (const write of range) {
      const column = write < 0 ? -1 : clocks.columnOf(owner[write] as number);
      if (column < 0) continue;
      if (rows[column]?.push(write) === 1) columns.push(column);
      ranks[column]?.push(rank[owner[write] as number] as number);
    }
    if (meter.chargeSteps(4 + range.length)) yield;
    if (columns.length === 0) continue;
    visitVersion(-1, firstInitialRead[key] as number);
    for (const write of range) {
      if (write < 0 || nextRead[write] === -1) continue;
      visitVersion(owner[write] as number, nextRead[write] as number);
      if (meter.chargeSteps(0)) yield;
    }
    for (const column of columns.splice(0)) [rows[column], ranks[column]] = [[], []];
  }
}

/** Returns how many of the ascending numbers are at most `limit`. */
function countUpTo(numbers: readonly number[], limit: number): number {
  let low = 0;
  for (let high = numbers.length; low < high;) {
    const middle = (low + high) >>> 1;
    if ((numbers[middle] as number) <= limit) low = middle + 1;
    else high = middle;
  }
  return low;
}
