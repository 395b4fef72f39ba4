import { mixHash } from '../../models/state-digest.ts';
import { Agenda } from './agenda.ts';
import type { OrderTree, PartialOrder } from './order-tree.ts';

/** A crashed operation is *late* if it takes effect more than this many mean latencies after its invocation. */
export const PROMPT_AGE_MAX = 5;
/** The number of orders that are pursued if they differ only in their crashed operations. */
const VARIANTS_MAX = 8;
const TASK_BYTES = 500;
const VISIT_BYTES = 150;

/** A search for an order that gets past an obstacle: an order whose due operation is illegal. */
export abstract class Attempt {
  protected readonly tree: OrderTree;
  protected readonly obstacle: PartialOrder;
  protected readonly agenda: Agenda = new Agenda();
  /** The attempt never places a crashed operation that is older. */
  protected readonly ageMax: number;
  /** By a hash of the placed completed operations. A state is hashed only if those are equal. */
  readonly #firstVisits = new Map<number, PartialOrder>();
  readonly #laterVisits = new Map<number, PartialOrder[]>();
  #orderBytes = 0;
  result: PartialOrder | undefined;

  constructor(tree: OrderTree, obstacle: PartialOrder, ageMax: number) {
    this.tree = tree;
    this.obstacle = obstacle;
    this.ageMax = ageMax;
  }

  get bytes(): number {
    return this.#orderBytes + TASK_BYTES * this.agenda.size;
  }

  /** Does a little work. Returns false if nothing is left to try. */
  advance(): boolean {
    if (this.agenda.size > 0) this.agenda.runNext();
    return this.agenda.size > 0;
  }

  /**
   * Returns whether an order is worth pursuing. It is not if an earlier one reached the same state
   * with the same completed operations, and has all the crashed ones left that this one has. A hash
   * collision can only hide a witness, so hashes suffice.
   */
  protected visit(order: PartialOrder): boolean {
    const { tree, ageMax } = this;
    if (order.dueRank > this.obstacle.dueRank) {
      this.result ??= order;
      return false;
    }
    const placed = order.open.reduce(mixHash, mixHash(1, order.invoked));
    const first = this.#firstVisits.get(placed);
    if (first === undefined) {
      this.#firstVisits.set(placed, order);
    } else {
      const dominates = (other: PartialOrder): boolean => tree.usesNoMore(other, order, ageMax);
      const hash = tree.hashState(order);
      if (dominates(first) && hash === tree.hashState(first)) return false;
      const key = mixHash(placed, hash);
      const others = this.#laterVisits.get(key);
      if (others === undefined) this.#laterVisits.set(key, [order]);
      else if (others.length === VARIANTS_MAX || others.some(dominates)) return false;
      else others.push(order);
    }
    this.#orderBytes += order.bytes + VISIT_BYTES;
    return true;
  }
}

/** The price of a crashed operation that multiplies the possible states, and so slows all later steps. */
export function priceUncertainty(before: PartialOrder, after: PartialOrder): number {
  return 3 * Math.max(0, Math.log2(after.possibleStates / before.possibleStates));
}
