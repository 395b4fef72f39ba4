import { NEVER, type Table } from '../../history/table.ts';
import type { FurthestOrder } from '../decision.ts';
import type { MeteredModel } from '../metered-model.ts';
import { NONE } from '../numbering.ts';
import type { Attempt } from './attempt.ts';
import { CHECKPOINT_INTERVAL, OrderTree, type PartialOrder } from './order-tree.ts';
import { Tactics, type Turn } from './tactics.ts';

const STATE_CACHE_BYTES_MAX = 2 ** 24;
const PATH_BYTES_MAX = 2 ** 24;
/** A slice ends early if its states are larger on average. */
const STATE_BYTES_PER_WORK_MAX = 8_000;

/**
 * A search for a witness. It keeps one legal order, the *path*, and appends each operation when it
 * completes. If the model rejects that operation, the search has met an *obstacle*, and makes
 * attempts at changing the path until the operation fits.
 *
 * After a wrong guess, a depth-first search tries all combinations of the later choices, including
 * all unused crashed operations. This search tries the likely changes first, wherever they are.
 *
 * SAFETY: the search skips orders, so it can never refute a history.
 */
export class RepairSearch {
  readonly #metered: MeteredModel;
  readonly #bytesMax: number;
  readonly #tree: OrderTree;
  readonly #tactics: Tactics;
  /** The beginning of the order, which no attempt changes any more. */
  readonly #settled: number[] = [];
  /** The rest of the order. Each element is the parent of the next. */
  readonly #path: PartialOrder[] = [];
  #pathBytes = 0;
  /** The remaining turns at the current obstacle. */
  #turns: Iterator<Turn, void> | undefined;
  #attempt: Attempt | undefined;
  #turnEndWork = 0;
  /** The operations that completed before this rank have a legal order. */
  provenRank = 0;

  constructor(table: Table, metered: MeteredModel, bytesMax: number) {
    this.#metered = metered;
    this.#bytesMax = bytesMax;
    this.#tree = new OrderTree(table, metered, Math.min(bytesMax / 4, STATE_CACHE_BYTES_MAX));
    this.#tactics = new Tactics(this.#tree);
  }

  /** The estimated memory use. */
  get bytes(): number {
    const attempts = this.#attempt === undefined ? 0 : this.#tactics.countBytes(this.#attempt);
    return this.#tree.bytes + 8 * this.#settled.length + this.#pathBytes + attempts;
  }

  /** The order that ends at `provenRank`. Its rows are valid until the search continues. */
  get furthestOrder(): FurthestOrder {
    const rows = (): Int32Array => {
      const rest = this.#path.flatMap(({ row, reads }) => (row === NONE ? reads : [row, ...reads]));
      return Int32Array.from(this.#settled.concat(rest));
    };
    return { rows, state: this.#path.at(-1)?.state };
  }

  /** Does about this much work. Returns the rows of a witness, or undefined if unfinished. */
  run(work: number): Int32Array | 'gave-up' | undefined {
    const metered = this.#metered;
    if (this.#path.length === 0) this.#append(this.#tree.createRoot());
    const bytesEnd = this.#tree.bytesComputed + work * STATE_BYTES_PER_WORK_MAX;
    for (const end = metered.work + work; metered.work < end; metered.work++) {
      if (this.#tree.bytesComputed > bytesEnd) break;
      const last = this.#path.at(-1) as PartialOrder;
      if (this.#attempt !== undefined) {
        this.#continueAttempt(this.#attempt);
      } else if (this.bytes > this.#bytesMax) {
        return 'gave-up';
      } else if (this.#turns !== undefined) {
        const turn = this.#turns.next();
        if (turn.done === true) return 'gave-up';
        this.#attempt = turn.value.attempt;
        this.#turnEndWork = metered.work + turn.value.work;
      } else if (last.dueRank === NEVER) {
        this.#settle(this.#path.length);
        return Int32Array.from(this.#settled);
      } else {
        const next = this.#tree.extend(last, last.open[0] as number);
        if (next === undefined) this.#turns = this.#tactics.listTurns(this.#path);
        else this.#append(next);
      }
    }
    return undefined;
  }

  #continueAttempt(attempt: Attempt): void {
    const canGoOn = attempt.advance() && this.#metered.work < this.#turnEndWork;
    if (attempt.result !== undefined) this.#adopt(attempt, attempt.result);
    else if (this.bytes > this.#bytesMax) this.#tactics.abandonMain();
    else if (canGoOn) return;
    this.#attempt = undefined;
  }

  /** Makes the path end with this order. */
  #adopt(attempt: Attempt, last: PartialOrder): void {
    const base = (this.#path[0] as PartialOrder).depth;
    const added: PartialOrder[] = [];
    let order = last;
    for (; this.#path[order.depth - base] !== order; order = order.parent as PartialOrder)
      added.push(order);
    const removed = this.#path.splice(order.depth - base + 1);
    for (const { bytes } of removed) this.#pathBytes -= bytes;
    this.#tactics.recordSuccess(attempt, removed, added);
    this.#turns = undefined;
    for (const each of added.reverse()) this.#append(each);
  }

  #append(order: PartialOrder): void {
    this.#path.push(order);
    this.#pathBytes += order.bytes;
    this.provenRank = order.dueRank;
    if (this.#pathBytes <= Math.min(this.#bytesMax / 4, PATH_BYTES_MAX)) return;
    // The path must begin with an order that keeps its state.
    const half = this.#path.length >>> 1;
    this.#settle(half - (half % CHECKPOINT_INTERVAL));
    (this.#path[0] as PartialOrder).parent = undefined;
  }

  #settle(count: number): void {
    for (const { row, reads, bytes } of this.#path.splice(0, count)) {
      if (row !== NONE) this.#settled.push(row);
      for (const read of reads) this.#settled.push(read);
      this.#pathBytes -= bytes;
    }
  }
}
