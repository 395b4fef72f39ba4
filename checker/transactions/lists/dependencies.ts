import type { Context } from '../context.ts';
import { describeDoubt, describeValue } from '../describe.ts';
import { type Edges, READ_WRITE, WRITE_READ, WRITE_WRITE } from '../edges.ts';
import { APPEND, CRASHED, type TransactionHistory } from '../history.ts';
import { SNAPSHOTS_AND_UP } from '../levels.ts';
import { eachOperation } from '../operations.ts';
import { HEAVY, type Meter, type Task } from '../task.ts';
import type { Orders } from './orders.ts';

/**
 * Finds out which transactions depend on which, and what goes wrong without any cycle: reads of what
 * was aborted (G1a) or was not final (G1b), lost updates, and transactions that contradict
 * themselves.
 */
export function addDependencies(context: Context, orders: Orders, edges: Edges): Task {
  return new Dependencies(context, orders, edges).run();
}

class Dependencies {
  readonly #context: Context;
  readonly #history: TransactionHistory;
  readonly #meter: Meter;
  readonly #orders: Orders;
  readonly #edges: Edges;
  /** 1 for appends after which the same transaction appended to the same key again. */
  readonly #isIntermediate: Uint8Array;
  /** By key, what the current transaction has done there; valid where `visited` says so. */
  readonly #visited: Int32Array;
  readonly #lastAppend: Int32Array;
  readonly #seenMost: Int32Array;
  /** By position in all orders: who read exactly what is before it, and then appended. */
  readonly #updater: Int32Array;
  /** The transactions that read all that is known of a key, by key. */
  readonly #lastReaders = new Map<number, number[]>();

  constructor(context: Context, orders: Orders, edges: Edges) {
    const { history, meter } = context;
    this.#context = context;
    this.#history = history;
    this.#meter = meter;
    this.#orders = orders;
    this.#edges = edges;
    this.#isIntermediate = new Uint8Array(history.key.length);
    this.#visited = new Int32Array(history.keys).fill(-1);
    this.#lastAppend = new Int32Array(history.keys);
    this.#seenMost = new Int32Array(history.keys);
    this.#updater = new Int32Array(orders.order.length + history.keys).fill(-1);
  }

  *run(): Task {
    const { happened, order } = this.#orders;
    yield* eachOperation(this.#history, this.#meter, 2, (transaction, row) => {
      if (happened[transaction] === 1) this.#checkInternal(transaction, row);
    });
    yield* this.#meter.each(order.length, 2, (i) => this.#addOverwrite(i));
    yield* eachOperation(this.#history, this.#meter, 3, (transaction, row) => {
      if (happened[transaction] === 1) this.#addRead(transaction, row);
    });
    yield* this.#addUnread();
  }

  /** A transaction sees its own appends, all of them, and none that it makes later. */
  #checkInternal(transaction: number, row: number): void {
    const { position } = this.#orders;
    const key = this.#history.key[row] as number;
    if (this.#visited[key] !== transaction) {
      this.#visited[key] = transaction;
      this.#lastAppend[key] = -1;
      this.#seenMost[key] = -1;
    }
    const before = this.#lastAppend[key] as number;
    const at = position[row] as number;
    const most = this.#seenMost[key] as number;
    if (this.#history.version[row] === APPEND) {
      if (before < 0) this.#update(transaction, key);
      if (at >= 0 && at < most) this.#reportInternal(row, 'later');
      if (before >= 0) this.#succeeds(before, row);
      this.#lastAppend[key] = row;
    } else if (at >= 0) {
      // The last that it sees is its own last append.
      const own = before < 0 ? at - 1 : (position[before] as number);
      if (own !== at - 1 || (before >= 0 && own < 0)) this.#reportInternal(row, 'missed');
      else if (before < 0 && most >= 0 && at !== most) this.#reportInternal(row, 'changed');
      if (at > most) this.#seenMost[key] = at;
    }
  }

  /** One transaction appended twice to a key: both must take effect, in this order. */
  #succeeds(before: number, after: number): void {
    const { position } = this.#orders;
    this.#isIntermediate[before] = 1;
    const first = position[before] as number;
    const second = position[after] as number;
    if (second < 0 || (first >= 0 && first < second)) return;
    const transaction = this.#orders.owner[before] as number;
    const isCrashed = this.#history.outcome[transaction] === CRASHED;
    const level = isCrashed ? 'read-committed' : 'read-uncommitted';
    this.#context.findings.count('incompatible-order', [level], () => ({
      transactions: [transaction],
      reasons: isCrashed ? [describeDoubt('T1')] : [],
      sentences: [
        `T1 appended ${this.#describe(before)} and then ${this.#describe(after)}, but reads show ` +
          (first < 0 ? 'only the second' : 'them the other way round'),
      ],
    }));
  }

  /** A transaction that has read a key appends to it. */
  #update(transaction: number, key: number): void {
    const seen = this.#seenMost[key] as number;
    if (seen < 0) return;
    // Each key has one place more than appends: for those who read all of them.
    const place = (this.#orders.begin[key] as number) + key + seen;
    const other = this.#updater[place] as number;
    this.#updater[place] = transaction;
    if (other < 0) return;
    this.#context.findings.count('lost-update', SNAPSHOTS_AND_UP, () => ({
      transactions: [other, transaction],
      sentences: [
        `T1 and T2 read the same version of ${this.#history.nameOfKey(key)}, and both appended to it: one did not see the other`,
      ],
    }));
  }

  /** The append at an index of `order` overwrote the version before it. */
  #addOverwrite(index: number): void {
    const { order, owner, position } = this.#orders;
    const row = order[index] as number;
    if (position[row] === 0) return;
    const from = owner[order[index - 1] as number] as number;
    if (from !== owner[row]) this.#edges.add(from, owner[row] as number, WRITE_WRITE);
  }

  #addRead(transaction: number, row: number): void {
    const { begin, order, owner, position } = this.#orders;
    if ((this.#history.version[row] as number) < 0) return;
    this.#findAborted(row);
    const key = this.#history.key[row] as number;
    const seen = position[row] as number;
    if (seen < 0) return;
    const next = (begin[key] as number) + seen;
    if (seen > 0) {
      const append = order[next - 1] as number;
      const writer = owner[append] as number;
      if (writer !== transaction) {
        this.#edges.add(writer, transaction, WRITE_READ);
        if (this.#isIntermediate[append] === 1) this.#reportIntermediate(row, append);
      }
    }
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
   * What nobody read was appended after all that was read. So it overwrote that, and whoever read a
   * key to its end did not see it.
   */
  *#addUnread(): Task {
    const { begin, order, owner, unread } = this.#orders;
    for (const [key, rows] of unread) {
      const end = begin[key + 1] as number;
      const last = end > (begin[key] as number) ? (owner[order[end - 1] as number] as number) : -1;
      const writers: number[] = [];
      for (const row of rows) {
        if (this.#meter.spend(HEAVY)) yield;
        const writer = owner[row] as number;
        if (writer === writers.at(-1)) continue;
        writers.push(writer);
        if (last >= 0 && writer !== last) this.#edges.add(last, writer, WRITE_WRITE);
      }
      const readers = this.#lastReaders.get(key);
      if (readers !== undefined) yield* this.#edges.addMissed(readers, writers, this.#meter);
    }
  }

  #findAborted(row: number): void {
    const { detail, version } = this.#history;
    const { owner } = this.#orders;
    const aborted = this.#orders.aborted.get(version[row] as number);
    if (aborted === undefined || aborted.at >= (detail[row] as number)) return;
    this.#context.findings.count('G1a', ['read-committed'], () => ({
      transactions: [owner[row] as number, owner[aborted.row] as number],
      sentences: [
        `T1 read ${this.#describe(aborted.row, 'in')}, which T2 had appended, and T2 was aborted`,
      ],
    }));
  }

  #reportIntermediate(row: number, append: number): void {
    const { owner } = this.#orders;
    this.#context.findings.count('G1b', ['read-committed'], () => ({
      transactions: [owner[row] as number, owner[append] as number],
      sentences: [
        `T1 read ${this.#describe(append, 'in')}, which T2 had appended, but not what T2 appended after it`,
      ],
    }));
  }

  #reportInternal(row: number, how: 'later' | 'missed' | 'changed'): void {
    const { key, nameOfKey } = this.#history;
    const name = nameOfKey(key[row] as number);
    // What is not yet written is not committed either.
    const levels = how === 'later' ? (['read-committed'] as const) : SNAPSHOTS_AND_UP;
    this.#context.findings.count('internal', levels, () => ({
      transactions: [this.#orders.owner[row] as number],
      sentences: [
        how === 'later'
          ? `T1 read ${this.#describe(row, 'in')} before it appended that`
          : how === 'changed'
            ? `T1 read ${name} twice and got different lists`
            : `T1 appended to ${name}, and its next read of ${name} does not end with that`,
      ],
    }));
  }

  /** An append, such as "5 to x" or "5 in x". */
  #describe(row: number, where: 'to' | 'in' = 'to'): string {
    const history = this.#history;
    return `${describeValue(history, row)} ${where} ${history.nameOfKey(history.key[row] as number)}`;
  }
}
