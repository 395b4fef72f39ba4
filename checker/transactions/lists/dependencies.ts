import type { CheckContext } from '../context.ts';
import {
  describeChangedRange,
  describeCrashedWriterCaveat,
  describeKey,
  describeRead,
  formatWrittenOrReadValue,
} from '../describe.ts';
import { type DependencyEdges, READ_WRITE, WRITE_READ, WRITE_WRITE } from '../edges.ts';
import { WRITE_VERSION_MARKER, CRASHED, type TransactionHistory } from '../history.ts';
import { CONSISTENT_READ_LEVELS } from '../levels.ts';
import { forEachOperation } from '../operations.ts';
import {
  classifyChangedRead,
  isRangeRead,
  levelsRefutedThroughRange,
  mayMissWrites,
} from '../ranges.ts';
import { HEAVY_STEP_COST, type WorkMeter, type Task } from '../task.ts';
import type { AppendOrders } from './orders.ts';

/**
 * Adds the dependencies between list transactions, and reports the anomalies that are not cycles:
 * aborted reads (G1a), intermediate reads (G1b), lost updates and internal inconsistencies.
 */
export function addListDependencies(
  context: CheckContext,
  orders: AppendOrders,
  edges: DependencyEdges,
): Task {
  return new ListDependencyBuilder(context, orders, edges).addAllEdges();
}

class ListDependencyBuilder {
  readonly #context: CheckContext;
  readonly #history: TransactionHistory;
  readonly #meter: WorkMeter;
  readonly #orders: AppendOrders;
  readonly #edges: DependencyEdges;
  /** For each append: the next append of its transaction to the same key, or 0. */
  readonly #nextAppend: Int32Array;
  /** The current transaction's accesses to each key, valid where `#visited` names it. */
  readonly #visited: Int32Array;
  readonly #lastAppend: Int32Array;
  /** The longest read that must not miss a write, and the most appends that any read has seen. */
  readonly #longestRead: Int32Array;
  readonly #mostSeen: Int32Array;
  readonly #abortedAppendRead: Int32Array;
  /** For each list prefix: the last read of exactly that prefix whose transaction then appended. */
  readonly #updater: Int32Array;
  /** For each key: the transactions that read its longest known version. */
  readonly #lastReaders = new Map<number, number[]>();

  constructor(context: CheckContext, orders: AppendOrders, edges: DependencyEdges) {
    const { history, meter } = context;
    this.#context = context;
    this.#history = history;
    this.#meter = meter;
    this.#orders = orders;
    this.#edges = edges;
    this.#nextAppend = new Int32Array(history.key.length);
    this.#visited = new Int32Array(history.keys).fill(-1);
    this.#lastAppend = new Int32Array(history.keys);
    this.#longestRead = new Int32Array(history.keys);
    this.#mostSeen = new Int32Array(history.keys);
    this.#abortedAppendRead = new Int32Array(history.keys);
    this.#updater = new Int32Array(orders.order.length + history.keys).fill(-1);
  }

  *addAllEdges(): Task {
    const { happened, order } = this.#orders;
    yield* forEachOperation(this.#history, this.#meter, 2, (transaction, row) => {
      if (happened[transaction] === 1) this.#checkReadsOwnAppends(transaction, row);
    });
    yield* this.#meter.forEach(order.length, 2, (i) => this.#addWriteWriteEdge(i));
    yield* forEachOperation(this.#history, this.#meter, 3, (transaction, row) => {
      if (happened[transaction] === 1) this.#addReadEdges(transaction, row);
    });
    yield* this.#addUnreadAppendEdges();
  }

  /** Checks that a transaction sees all its earlier appends and none of its later ones. */
  #checkReadsOwnAppends(transaction: number, row: number): void {
    const { position } = this.#orders;
    const key = this.#history.key[row] as number;
    if (this.#visited[key] !== transaction) {
      this.#visited[key] = transaction;
      this.#lastAppend[key] = -1;
      this.#longestRead[key] = -1;
      this.#mostSeen[key] = -1;
      this.#abortedAppendRead[key] = -1;
    }
    const before = this.#lastAppend[key] as number;
    const at = position[row] as number;
    const longest = this.#longestRead[key] as number;
    const most = longest < 0 ? -1 : (position[longest] as number);
    if (this.#history.version[row] === WRITE_VERSION_MARKER) {
      if (before < 0 && longest >= 0) this.#checkLostUpdate(key, longest);
      if (at >= 0 && at < (this.#mostSeen[key] as number)) this.#reportFutureRead(row);
      if (before >= 0) this.#checkAppendOrder(before, row);
      // If the append was read, the inference of the order has found the dirty update.
      if (at < 0 && before < 0) this.#checkDirtyUpdate(this.#abortedAppendRead[key] as number, row);
      this.#lastAppend[key] = row;
    } else if (at >= 0) {
      if (this.#orders.aborted.size > 0 && this.#abortedAppendRead[key] === -1)
        this.#abortedAppendRead[key] = this.#findAbortedAppend(row);
      if (at > (this.#mostSeen[key] as number)) this.#mostSeen[key] = at;
      const mayMiss = mayMissWrites(this.#history, row);
      // The read must end with the transaction's own last append.
      const own = before < 0 ? at - 1 : (position[before] as number);
      if (own !== at - 1 || (before >= 0 && own < 0)) this.#reportMissedAppend(row, before);
      else if (before < 0 && most >= 0 && at !== most && !mayMiss)
        this.#reportChangedList([longest, row]);
      if (at > most && !mayMiss) this.#longestRead[key] = row;
    }
  }

  /** Checks that two appends of one transaction to a key both took effect, in program order. */
  #checkAppendOrder(before: number, after: number): void {
    const { position } = this.#orders;
    this.#nextAppend[before] = after;
    const first = position[before] as number;
    const second = position[after] as number;
    if (second < 0 || (first >= 0 && first < second)) return;
    const transaction = this.#orders.owner[before] as number;
    const isCrashed = this.#history.outcome[transaction] === CRASHED;
    const level = isCrashed ? 'read-committed' : 'read-uncommitted';
    this.#context.findings.countAnomaly('incompatible-order', [level], () => ({
      transactions: [transaction],
      reasons: isCrashed ? [describeCrashedWriterCaveat('T1')] : [],
      sentences: [
        `T1 appended ${this.#describeAppend(before)} and then ${this.#describeAppend(after)}, but reads show ` +
          (first < 0 ? 'only the second' : 'them in the opposite order'),
      ],
    }));
  }

  #checkDirtyUpdate(aborted: number, append: number): void {
    if (aborted < 0) return;
    const { owner } = this.#orders;
    this.#context.findings.countAnomaly('dirty-update', ['read-committed'], () => ({
      transactions: [owner[append] as number, owner[aborted] as number],
      sentences: [
        `T1 read ${this.#describeAppend(aborted, 'in')}, appended to that list and committed; T2 had appended that value and was aborted`,
      ],
    }));
  }

  /** Records an append after a read of the same key, and detects lost updates. */
  #checkLostUpdate(key: number, read: number): void {
    const { detail, version } = this.#history;
    const { begin, owner, position } = this.#orders;
    // Each key has one more prefix than appends, so the key number is added as an offset.
    const prefixIndex = (begin[key] as number) + key + (position[read] as number);
    const other = this.#updater[prefixIndex] as number;
    this.#updater[prefixIndex] = read;
    if (other < 0) return;
    // Positions exclude aborted appends, in which the two reads may differ.
    const isIdentical = version[other] === version[read] && detail[other] === detail[read];
    if (!isIdentical && (this.#findAbortedAppend(other) >= 0 || this.#findAbortedAppend(read) >= 0))
      return;
    const levels = [other, read].some((row) => isRangeRead(this.#history, row))
      ? levelsRefutedThroughRange(CONSISTENT_READ_LEVELS)
      : CONSISTENT_READ_LEVELS;
    this.#context.findings.countAnomaly('lost-update', levels, () => ({
      transactions: [owner[other] as number, owner[read] as number],
      sentences: [
        `T1 and T2 read the same version of ${this.#describeKeyOf(read)}, and both then appended to it`,
      ],
    }));
  }

  /** Adds the write-write edge that leads to the append at an index of `order`. */
  #addWriteWriteEdge(index: number): void {
    const { order, owner, position } = this.#orders;
    const row = order[index] as number;
    if (position[row] === 0) return;
    const from = owner[order[index - 1] as number] as number;
    if (from !== owner[row]) this.#edges.add(from, owner[row] as number, WRITE_WRITE);
  }

  #addReadEdges(transaction: number, row: number): void {
    const { begin, order, owner, position } = this.#orders;
    if ((this.#history.version[row] as number) < 0) return;
    const aborted = this.#findAbortedAppend(row);
    if (aborted >= 0) this.#reportAbortedRead(row, aborted);
    const key = this.#history.key[row] as number;
    const seen = position[row] as number;
    if (seen < 0) return;
    const next = (begin[key] as number) + seen;
    if (seen > 0) {
      const append = order[next - 1] as number;
      const writer = owner[append] as number;
      // A read of the transaction's own append causes no dependency.
      if (writer === transaction) return;
      this.#edges.add(writer, transaction, WRITE_READ);
      if (this.#nextAppend[append] !== 0) this.#checkIntermediateRead(row, append);
    }
    if (mayMissWrites(this.#history, row)) return;
    if (next < (begin[key + 1] as number)) {
      const overwriter = owner[order[next] as number] as number;
      if (overwriter !== transaction) this.#edges.add(transaction, overwriter, READ_WRITE);
    } else if (this.#orders.unread.has(key)) {
      const readers = this.#lastReaders.get(key);
      if (readers === undefined) this.#lastReaders.set(key, [transaction]);
      else if (readers.at(-1) !== transaction) readers.push(transaction);
    }
  }

  /**
   * Adds the edges of unread appends. They follow all appends that were read, so they overwrote the
   * last version, and the readers of that version did not see them.
   */
  *#addUnreadAppendEdges(): Task {
    const { begin, order, owner, unread } = this.#orders;
    for (const [key, rows] of unread) {
      const end = begin[key + 1] as number;
      const last = end > (begin[key] as number) ? (owner[order[end - 1] as number] as number) : -1;
      const writers: number[] = [];
      for (const row of rows) {
        if (this.#meter.chargeSteps(HEAVY_STEP_COST)) yield;
        const writer = owner[row] as number;
        if (writer === writers.at(-1)) continue;
        writers.push(writer);
        if (last >= 0 && writer !== last) this.#edges.add(last, writer, WRITE_WRITE);
      }
      const readers = this.#lastReaders.get(key);
      if (readers !== undefined)
        yield* this.#edges.addAntiDependencies(readers, writers, this.#meter);
    }
  }

  /** Returns the first aborted append that a read contains, or -1. */
  #findAbortedAppend(read: number): number {
    const { detail, version } = this.#history;
    const aborted = this.#orders.aborted.get(version[read] as number);
    return aborted !== undefined && aborted.at < (detail[read] as number) ? aborted.row : -1;
  }

  #reportAbortedRead(read: number, append: number): void {
    const { owner } = this.#orders;
    this.#context.findings.countAnomaly('G1a', ['read-committed'], () => ({
      transactions: [owner[read] as number, owner[append] as number],
      sentences: [
        `T1 read ${this.#describeAppend(append, 'in')}, which T2 had appended, and T2 was aborted`,
      ],
    }));
  }

  /** Reports G1b for a read that ends with an append that is not the last of its transaction. */
  #checkIntermediateRead(read: number, append: number): void {
    const { owner, position } = this.#orders;
    const next = this.#nextAppend[append] as number;
    const at = position[next] as number;
    // A read with both appends has them in the wrong order, which `#checkAppendOrder` reports.
    if (at >= 0 && at < (position[read] as number)) return;
    this.#context.findings.countAnomaly('G1b', ['read-committed'], () => ({
      transactions: [owner[read] as number, owner[append] as number],
      sentences: [
        `T1 read ${this.#describeAppend(append, 'in')}, which T2 had appended, ` +
          `but not ${formatWrittenOrReadValue(this.#history, next)}, which T2 appended next`,
      ],
    }));
  }

  /** A value that is not yet written is not committed either, so this violates read committed. */
  #reportFutureRead(append: number): void {
    this.#context.findings.countAnomaly('internal', ['read-committed'], () => ({
      transactions: [this.#orders.owner[append] as number],
      sentences: [
        `T1 read ${this.#describeAppend(append, 'in')} before appending that value itself`,
      ],
    }));
  }

  #reportMissedAppend(read: number, append: number): void {
    const history = this.#history;
    this.#context.findings.countAnomaly('internal', ['monotonic-atomic-view'], () => ({
      transactions: [this.#orders.owner[read] as number],
      sentences: [
        `T1 appended ${this.#describeAppend(append)} and then read ${describeRead(history, read)}, ` +
          `which does not end with ${formatWrittenOrReadValue(history, append)}`,
      ],
    }));
  }

  #reportChangedList(reads: readonly [number, number]): void {
    const history = this.#history;
    const { name, refutes } = classifyChangedRead(history, reads);
    this.#context.findings.countAnomaly(name, refutes, () => ({
      transactions: [this.#orders.owner[reads[0]] as number],
      sentences: [
        reads.some((row) => isRangeRead(history, row))
          ? describeChangedRange(history, reads)
          : `T1 read ${this.#describeKeyOf(reads[0])} twice and got different lists`,
      ],
    }));
  }

  /** Formats an append, such as "5 to x" or "5 in x". */
  #describeAppend(row: number, where: 'to' | 'in' = 'to'): string {
    return `${formatWrittenOrReadValue(this.#history, row)} ${where} ${this.#describeKeyOf(row)}`;
  }

  #describeKeyOf(row: number): string {
    return describeKey(this.#history, this.#history.key[row] as number);
  }
}
