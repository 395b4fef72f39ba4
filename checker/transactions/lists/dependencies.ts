import type { Anomalies } from '../anomaly.ts';
import { type Edges, READ_WRITE, WRITE_READ, WRITE_WRITE } from '../edges.ts';
import { APPEND, type TransactionHistory } from '../history.ts';
import type { Orders } from './orders.ts';

/**
 * Finds out which transactions depend on which, and what goes wrong without any cycle: reads of what
 * was aborted (G1a) or was not final (G1b), lost updates, and transactions that contradict
 * themselves.
 */
export function addDependencies(
  history: TransactionHistory,
  orders: Orders,
  edges: Edges,
  anomalies: Anomalies,
): void {
  new Dependencies(history, orders, edges, anomalies).run();
}

class Dependencies {
  readonly #history: TransactionHistory;
  readonly #orders: Orders;
  readonly #edges: Edges;
  readonly #anomalies: Anomalies;
  /** 1 for appends after which the same transaction appended to the same key again. */
  readonly #isIntermediate: Uint8Array;
  /** By key, what the transaction that is looked at has done there; valid where `visited` says so. */
  readonly #visited: Int32Array;
  readonly #lastAppend: Int32Array;
  readonly #seenMost: Int32Array;
  /** By position in all orders: who read exactly what is before it, and then appended. */
  readonly #updater: Int32Array;
  /** The transactions that read all that is known of a key, by key. */
  readonly #lastReaders = new Map<number, number[]>();

  constructor(history: TransactionHistory, orders: Orders, edges: Edges, anomalies: Anomalies) {
    this.#history = history;
    this.#orders = orders;
    this.#edges = edges;
    this.#anomalies = anomalies;
    this.#isIntermediate = new Uint8Array(history.key.length);
    this.#visited = new Int32Array(history.keys).fill(-1);
    this.#lastAppend = new Int32Array(history.keys);
    this.#seenMost = new Int32Array(history.keys);
    this.#updater = new Int32Array(orders.order.length + history.keys).fill(-1);
  }

  run(): void {
    const { size } = this.#history;
    const { happened } = this.#orders;
    for (let i = 0; i < size; i++) if (happened[i] === 1) this.#lookInside(i);
    this.#orderAppends();
    for (let i = 0; i < size; i++) if (happened[i] === 1) this.#reads(i);
    this.#orderUnread();
  }

  /** A transaction sees its own appends, all of them, and none that it makes later. */
  #lookInside(transaction: number): void {
    const { begin, end, key, version } = this.#history;
    const { position } = this.#orders;
    const last = end[transaction] as number;
    for (let row = begin[transaction] as number; row < last; row++) {
      const its = key[row] as number;
      if (this.#visited[its] !== transaction) {
        this.#visited[its] = transaction;
        this.#lastAppend[its] = -1;
        this.#seenMost[its] = -1;
      }
      const before = this.#lastAppend[its] as number;
      const at = position[row] as number;
      const most = this.#seenMost[its] as number;
      if (version[row] === APPEND) {
        if (before < 0) this.#update(transaction, its);
        if (at >= 0 && at < most) this.#tellInternal(row, 'later');
        if (before >= 0) this.#succeeds(before, row);
        this.#lastAppend[its] = row;
      } else if (at >= 0) {
        // The last that it sees is its own last append.
        const own = before < 0 ? at - 1 : (position[before] as number);
        if (own !== at - 1 || (before >= 0 && own < 0)) this.#tellInternal(row, 'missed');
        else if (before < 0 && most >= 0 && at !== most) this.#tellInternal(row, 'changed');
        if (at > most) this.#seenMost[its] = at;
      }
    }
  }

  /** One transaction appended twice to a key: both must take effect, in this order. */
  #succeeds(before: number, after: number): void {
    const { position } = this.#orders;
    this.#isIntermediate[before] = 1;
    const [first, second] = [position[before] as number, position[after] as number];
    if (second < 0 || (first >= 0 && first < second)) return;
    this.#anomalies.add('incompatible-order', () => ({
      refutes: ['read-uncommitted'],
      transactions: [this.#orders.owner[before] as number],
      sentences: [
        `T1 appended ${this.#told(before)} and then ${this.#told(after)}, but reads show ` +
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
    const name = this.#history.nameOfKey(key);
    this.#anomalies.add('lost-update', () => ({
      refutes: ['snapshot-isolation', 'repeatable-read'],
      transactions: [other, transaction],
      sentences: [
        `T1 and T2 read the same version of ${name}, and both appended to it: one did not see the other`,
      ],
    }));
  }

  /** Whoever appended next overwrote the version before. */
  #orderAppends(): void {
    const { begin, order, owner } = this.#orders;
    for (let key = 0; key < this.#history.keys; key++) {
      for (let i = (begin[key] as number) + 1; i < (begin[key + 1] as number); i++) {
        const from = owner[order[i - 1] as number] as number;
        const to = owner[order[i] as number] as number;
        if (from !== to) this.#edges.add(from, to, WRITE_WRITE);
      }
    }
  }

  #reads(transaction: number): void {
    const { begin, end, key, version } = this.#history;
    const { begin: beginOfKey, order, owner, position } = this.#orders;
    const last = end[transaction] as number;
    for (let row = begin[transaction] as number; row < last; row++) {
      if (version[row] === APPEND) continue;
      const its = key[row] as number;
      if ((version[row] as number) >= 0) this.#findAborted(row);
      const seen = position[row] as number;
      if (seen < 0) continue;
      const next = (beginOfKey[its] as number) + seen;
      if (seen > 0) {
        const append = order[next - 1] as number;
        const writer = owner[append] as number;
        if (writer !== transaction) {
          this.#edges.add(writer, transaction, WRITE_READ);
          if (this.#isIntermediate[append] === 1) this.#tellIntermediate(row, append);
        }
      }
      if (next < (beginOfKey[its + 1] as number)) {
        const overwriter = owner[order[next] as number] as number;
        if (overwriter !== transaction) this.#edges.add(transaction, overwriter, READ_WRITE);
      } else if (this.#orders.unread.has(its)) {
        const readers = this.#lastReaders.get(its);
        if (readers === undefined) this.#lastReaders.set(its, [transaction]);
        else if (readers.at(-1) !== transaction) readers.push(transaction);
      }
    }
  }

  /**
   * What nobody read was appended after all that was read. So it overwrote that, and whoever read a
   * key to its end did not see it.
   */
  #orderUnread(): void {
    const { begin, order, owner, unread } = this.#orders;
    for (const [key, rows] of unread) {
      const writers = [...new Set(rows.map((row) => owner[row] as number))];
      const end = begin[key + 1] as number;
      if (end > (begin[key] as number)) {
        const last = owner[order[end - 1] as number] as number;
        for (const writer of writers) {
          if (writer !== last) this.#edges.add(last, writer, WRITE_WRITE);
        }
      }
      this.#edges.addMissed(this.#lastReaders.get(key) ?? [], writers);
    }
  }

  #findAborted(row: number): void {
    const { detail, version } = this.#history;
    const aborted = this.#orders.aborted.get(version[row] as number);
    if (aborted === undefined || aborted.at >= (detail[row] as number)) return;
    const writer = this.#orders.owner[aborted.row] as number;
    this.#anomalies.add('G1a', () => ({
      refutes: ['read-committed'],
      transactions: [this.#orders.owner[row] as number, writer],
      sentences: [
        `T1 read ${this.#told(aborted.row, 'in')}, which T2 had appended, and T2 was aborted`,
      ],
    }));
  }

  #tellIntermediate(row: number, append: number): void {
    const { owner } = this.#orders;
    this.#anomalies.add('G1b', () => ({
      refutes: ['read-committed'],
      transactions: [owner[row] as number, owner[append] as number],
      sentences: [
        `T1 read ${this.#told(append, 'in')}, which T2 had appended, but not what T2 appended after it`,
      ],
    }));
  }

  #tellInternal(row: number, how: 'later' | 'missed' | 'changed'): void {
    const { key, nameOfKey } = this.#history;
    const name = nameOfKey(key[row] as number);
    this.#anomalies.add('internal', () => ({
      refutes: ['snapshot-isolation', 'repeatable-read'],
      transactions: [this.#orders.owner[row] as number],
      sentences: [
        how === 'later'
          ? `T1 read ${this.#told(row, 'in')} before it appended that`
          : how === 'changed'
            ? `T1 read ${name} twice and got different lists`
            : `T1 appended to ${name}, and its next read of ${name} does not end with that`,
      ],
    }));
  }

  /** What was appended, such as "5 to x" or "5 in x". */
  #told(row: number, where: 'to' | 'in' = 'to'): string {
    const { appended, detail, key, nameOfKey, nameOfValue } = this.#history;
    const value = nameOfValue(appended[detail[row] as number] as number);
    return `${value} ${where} ${nameOfKey(key[row] as number)}`;
  }
}
