import { NEVER, type Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';
import { NONE } from './numbering.ts';
import type { Slice } from './run.ts';

/** Events to handle before checking the time budget again. They take a few milliseconds. */
const EVENTS_PER_SLICE = 1 << 16;

/**
 * An object whose sequence of states is known in advance. Every legal order applies mutations of
 * the classes listed in `steps`, in that order; only which operation of a class makes a step is
 * open.
 */
export interface Chain {
  /**
   * For each mutation: the number of its class, whose members are interchangeable. NONE for reads.
   */
  readonly classOf: Int32Array;
  readonly classes: number;
  /** The classes of mutations in the order in which they change the object. */
  readonly steps: Int32Array;
  /** The state after the first 0, 1, 2 … of these steps. No read expects a later state. */
  readonly stateAfter: Float64Array;
  /** For each read: the state that it expects, or NaN when it fits every state. */
  readonly wants: Float64Array;
}

export type Walked =
  | { readonly type: 'order'; readonly order: Int32Array }
  /** No order has a place for this completion, after so many steps. */
  | { readonly type: 'stuck'; readonly rank: number; readonly position: number }
  | { readonly type: 'late' };

/**
 * Decides whether a history fits a chain of states. It walks through the events and takes a step
 * only when a returning operation needs it (just-in-time linearization, Lowe 2017). The chain
 * leaves only one configuration to follow:
 *
 * - A read is placed as soon as it fits the state, at its invocation or after a step. That is safe
 *   because reads change nothing.
 * - When an operation returns that has no place yet, the walk takes steps until it has one. Every
 *   legal order has taken them by then: a read needs the next state that it fits, and a mutation
 *   needs the next step of its class or, where there is none, a place after the last step. Steps
 *   that are not needed yet can wait. A legal order that takes them sooner can take them later,
 *   because nothing returns in between, and by then more operations have been invoked that can make
 *   them.
 * - Of the pending mutations of a class, the one that returns first makes the step; crashed ones
 *   come last. Suppose that a legal order takes another one, `y`, and places the first, `x`, later
 *   or never. Then `x` and `y` can trade places: both are pending now, and `x` has to be placed
 *   before it returns, which is before `y` returns.
 *
 * So every legal order can be turned into the one that this walk finds, and there is none when the
 * walk gets stuck. The walk looks at later completions only to choose among operations of one
 * class. That choice is right whatever happens later, so the history up to the completion where it
 * got stuck has no legal order either (given these steps).
 *
 * The time is linear if few operations are pending at once.
 */
export function* walkChain(table: Table, chain: Chain, budget: Budget): Generator<Slice, Walked> {
  const walk = new Walk(table, chain);
  const { events } = table;
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    if ((event & 1) === 0) walk.invoke(event >>> 1);
    else if (!walk.complete(event >>> 1)) return { type: 'stuck', rank, position: walk.position };
    if ((rank + 1) % EVENTS_PER_SLICE !== 0) continue;
    if (budget.now() >= budget.deadlineNs) return { type: 'late' };
    yield 'running';
  }
  return { type: 'order', order: walk.order };
}

class Walk {
  readonly #returns: Int32Array;
  readonly #chain: Chain;
  readonly #isPlaced: Uint8Array;
  readonly #order: Int32Array;
  #placed = 0;
  #position = 0;
  #state: number;
  /**
   * Pending operations without a place. Completed mutations are in one skew heap for each class,
   * ordered by return. Crashed ones are in one list for each class, reads in one for each state.
   */
  readonly #completed: Int32Array;
  readonly #crashed: Int32Array;
  readonly #reads = new Map<number, number>();
  /** For each row: its successor in a list, or its two children in a heap. */
  readonly #next: Int32Array;
  readonly #right: Int32Array;

  constructor(table: Table, chain: Chain) {
    this.#returns = table.return;
    this.#chain = chain;
    this.#isPlaced = new Uint8Array(table.size);
    this.#order = new Int32Array(table.size);
    this.#next = new Int32Array(table.size).fill(NONE);
    this.#right = new Int32Array(table.size).fill(NONE);
    this.#completed = new Int32Array(chain.classes).fill(NONE);
    this.#crashed = new Int32Array(chain.classes).fill(NONE);
    this.#state = chain.stateAfter[0] as number;
  }

  get order(): Int32Array {
    return this.#order.slice(0, this.#placed);
  }

  get position(): number {
    return this.#position;
  }

  invoke(row: number): void {
    const { classOf, wants } = this.#chain;
    const itsClass = classOf[row] as number;
    const isCrashed = this.#returns[row] === NEVER;
    if (itsClass !== NONE && isCrashed) {
      this.#next[row] = this.#crashed[itsClass] as number;
      this.#crashed[itsClass] = row;
    } else if (itsClass !== NONE) {
      this.#completed[itsClass] = this.#merge(this.#completed[itsClass] as number, row);
    } else if (!isCrashed) {
      const wanted = wants[row] as number;
      if (wanted === this.#state || Number.isNaN(wanted)) {
        this.#place(row);
      } else {
        this.#next[row] = this.#reads.get(wanted) ?? NONE;
        this.#reads.set(wanted, row);
      }
    }
  }

  /** Places an operation that returns. @returns false when no legal order has a place for it */
  complete(row: number): boolean {
    const { classOf, steps } = this.#chain;
    while (this.#isPlaced[row] === 0) {
      if (this.#position < steps.length) {
        if (!this.#step(steps[this.#position] as number)) return false;
      } else {
        // After the last step come only mutations. No read expects the states that they lead to.
        const itsClass = classOf[row] as number;
        if (itsClass === NONE) return false;
        this.#take(itsClass);
        this.#state = NaN;
      }
    }
    return true;
  }

  #step(itsClass: number): boolean {
    if (!this.#take(itsClass)) return false;
    this.#position++;
    this.#state = this.#chain.stateAfter[this.#position] as number;
    this.#serve();
    return true;
  }

  /**
   * Places one mutation of a class, the one that returns first. @returns false if none is pending
   */
  #take(itsClass: number): boolean {
    const first = this.#completed[itsClass] as number;
    if (first === NONE) {
      const crashed = this.#crashed[itsClass] as number;
      if (crashed === NONE) return false;
      this.#crashed[itsClass] = this.#next[crashed] as number;
      this.#place(crashed);
      return true;
    }
    this.#completed[itsClass] = this.#merge(
      this.#next[first] as number,
      this.#right[first] as number,
    );
    this.#place(first);
    return true;
  }

  /** Merges two skew heaps (Sleator & Tarjan 1986). @returns the root; NONE if both are empty */
  #merge(one: number, other: number): number {
    let [a, b] = [one, other];
    let root = NONE;
    let parent = NONE;
    while (a !== NONE && b !== NONE) {
      if ((this.#returns[b] as number) < (this.#returns[a] as number)) [a, b] = [b, a];
      if (parent === NONE) root = a;
      else this.#next[parent] = a;
      parent = a;
      a = this.#right[parent] as number;
      this.#right[parent] = this.#next[parent] as number;
    }
    const rest = a === NONE ? b : a;
    if (parent === NONE) return rest;
    this.#next[parent] = rest;
    return root;
  }

  /** Places all pending reads that fit the present state. */
  #serve(): void {
    const first = this.#reads.get(this.#state);
    if (first === undefined) return;
    this.#reads.delete(this.#state);
    for (let row = first; row !== NONE; row = this.#next[row] as number) this.#place(row);
  }

  #place(row: number): void {
    this.#isPlaced[row] = 1;
    this.#order[this.#placed++] = row;
  }
}
