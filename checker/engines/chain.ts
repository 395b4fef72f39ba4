import { NEVER, type Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';
import type { Decision } from './decision.ts';
import { NONE } from './numbering.ts';
import type { Slice } from './run.ts';
import { unknownDecision } from './wgl/slots.ts';

/** The number of events between two deadline checks: a few milliseconds of work. */
const EVENTS_PER_DEADLINE_CHECK = 1 << 16;

/**
 * An object whose sequence of states is known in advance. Every legal order applies mutations of
 * the classes in `steps`, in that order. Only the choice of an operation within each class is free.
 */
export interface KnownStateSequence {
  /** The class of each mutation, or NONE for a read. Mutations of one class are interchangeable. */
  readonly classOf: Int32Array;
  readonly classes: number;
  /** The mutation classes in the order in which they change the object. */
  readonly steps: Int32Array;
  /** The state after the first 0, 1, 2 … steps. No read expects a later state. */
  readonly stateAfter: Float64Array;
  /** The state that each read expects, or NaN if the read accepts every state. */
  readonly expectedState: Float64Array;
}

/**
 * Decides whether a history matches a known chain of states. The walk visits the events in order
 * and takes a step only when a returning operation requires one (just-in-time linearization, Lowe
 * 2017). The chain leaves only one configuration to follow:
 *
 * - A read is linearized as soon as it matches the state, at its invocation or after a step. This
 *   is safe because reads do not change the state.
 * - When an operation returns before it is linearized, the walk takes steps until it is. Every
 *   legal order has taken those steps by then: a read needs the next state that it matches, and a
 *   mutation needs the next step of its class or, if there is none, a position after the last step.
 *   Other steps can wait. A legal order that takes them sooner can also take them later, because no
 *   operation returns in between and more candidates have been invoked by then.
 * - Among the pending mutations of a class, the one that returns first takes the step, and crashed
 *   ones come last. Suppose that a legal order uses another one, `y`, and linearizes the first,
 *   `x`, later or never. Then `x` and `y` can be swapped: both are pending now, and `x` must be
 *   linearized before it returns, which is before `y` returns.
 *
 * So every legal order can be transformed into the one that the walk finds, and none exists if the
 * walk gets stuck. The walk uses later completions only to choose within a class, and that choice
 * is correct whatever happens later. So, given these steps, the prefix that ends with the failing
 * completion has no legal order either.
 *
 * The running time is linear if few operations are pending at once.
 *
 * @param refutingRank - returns the end of a refuted prefix, given the failing completion's rank
 *   and the number of steps taken. The prefix must include the results that determined the steps.
 */
export function* walkStateChain(
  table: Table,
  chain: KnownStateSequence,
  budget: Budget,
  refutingRank: (rank: number, position: number) => number,
): Generator<Slice, Decision> {
  const walk = new StateChainWalker(table, chain);
  const { events } = table;
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    if ((event & 1) === 0) walk.onInvocation(event >>> 1);
    else if (!walk.tryLinearize(event >>> 1)) {
      return {
        type: 'not-linearizable',
        byRank: refutingRank(rank, walk.chainPosition),
        conflict: undefined,
      };
    }
    if ((rank + 1) % EVENTS_PER_DEADLINE_CHECK !== 0) continue;
    if (budget.now() >= budget.deadlineNs) return unknownDecision('time');
    yield 'running';
  }
  return { type: 'linearizable', order: walk.linearization };
}

class StateChainWalker {
  readonly #returns: Int32Array;
  readonly #chain: KnownStateSequence;
  readonly #isLinearized: Uint8Array;
  readonly #order: Int32Array;
  #linearizedCount = 0;
  #position = 0;
  #state: number;
  /**
   * Pending operations that are not linearized yet. Each class has a skew heap of its completed
   * mutations, ordered by return, and a list of its crashed ones. Each state has a list of reads.
   */
  readonly #completed: Int32Array;
  readonly #crashed: Int32Array;
  readonly #reads = new Map<number, number>();
  /** The successor of each row in its list, or the two children of the row in its heap. */
  readonly #next: Int32Array;
  readonly #right: Int32Array;

  constructor(table: Table, chain: KnownStateSequence) {
    this.#returns = table.return;
    this.#chain = chain;
    this.#isLinearized = new Uint8Array(table.size);
    this.#order = new Int32Array(table.size);
    this.#next = new Int32Array(table.size).fill(NONE);
    this.#right = new Int32Array(table.size).fill(NONE);
    this.#completed = new Int32Array(chain.classes).fill(NONE);
    this.#crashed = new Int32Array(chain.classes).fill(NONE);
    this.#state = chain.stateAfter[0] as number;
  }

  get linearization(): Int32Array {
    return this.#order.slice(0, this.#linearizedCount);
  }

  get chainPosition(): number {
    return this.#position;
  }

  onInvocation(row: number): void {
    const { classOf, expectedState } = this.#chain;
    const mutationClass = classOf[row] as number;
    const isCrashed = this.#returns[row] === NEVER;
    if (mutationClass !== NONE && isCrashed) {
      this.#next[row] = this.#crashed[mutationClass] as number;
      this.#crashed[mutationClass] = row;
    } else if (mutationClass !== NONE) {
      this.#completed[mutationClass] = this.#mergeSkewHeaps(
        this.#completed[mutationClass] as number,
        row,
      );
    } else if (!isCrashed) {
      const expected = expectedState[row] as number;
      if (expected === this.#state || Number.isNaN(expected)) {
        this.#appendToOrder(row);
      } else {
        this.#next[row] = this.#reads.get(expected) ?? NONE;
        this.#reads.set(expected, row);
      }
    }
  }

  /** Linearizes a returning operation. Returns false if no legal order can contain it. */
  tryLinearize(row: number): boolean {
    const { classOf, steps } = this.#chain;
    while (this.#isLinearized[row] === 0) {
      if (this.#position < steps.length) {
        if (!this.#advanceState(steps[this.#position] as number)) return false;
      } else {
        // Only mutations can follow the last step, because no read expects a later state.
        const mutationClass = classOf[row] as number;
        if (mutationClass === NONE) return false;
        this.#linearizeMutation(mutationClass);
        this.#state = NaN;
      }
    }
    return true;
  }

  #advanceState(mutationClass: number): boolean {
    if (!this.#linearizeMutation(mutationClass)) return false;
    this.#position++;
    this.#state = this.#chain.stateAfter[this.#position] as number;
    this.#linearizeMatchingReads();
    return true;
  }

  /** Linearizes the class's pending mutation that returns first. Returns false if it has none. */
  #linearizeMutation(mutationClass: number): boolean {
    const first = this.#completed[mutationClass] as number;
    if (first === NONE) {
      const crashed = this.#crashed[mutationClass] as number;
      if (crashed === NONE) return false;
      this.#crashed[mutationClass] = this.#next[crashed] as number;
      this.#appendToOrder(crashed);
      return true;
    }
    this.#completed[mutationClass] = this.#mergeSkewHeaps(
      this.#next[first] as number,
      this.#right[first] as number,
    );
    this.#appendToOrder(first);
    return true;
  }

  /** Merges two skew heaps (Sleator & Tarjan 1986). Returns the root, or NONE if both are empty. */
  #mergeSkewHeaps(one: number, other: number): number {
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

  #linearizeMatchingReads(): void {
    const first = this.#reads.get(this.#state);
    if (first === undefined) return;
    this.#reads.delete(this.#state);
    for (let row = first; row !== NONE; row = this.#next[row] as number) this.#appendToOrder(row);
  }

  #appendToOrder(row: number): void {
    this.#isLinearized[row] = 1;
    this.#order[this.#linearizedCount++] = row;
  }
}
