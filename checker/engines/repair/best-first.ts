import type { Task } from './agenda.ts';
import { Attempt, priceUncertainty } from './attempt.ts';
import type { OrderTree, PartialOrder } from './order-tree.ts';

export interface BestFirstOptions {
  /** The prices of a second choice and of a crashed operation, in operations of progress. */
  readonly choice: number;
  readonly crashed: number;
  readonly ageMax: number;
}

/**
 * Discards the path after `start`, and always continues the order with the best progress less the
 * prices of its choices. This suits obstacles that need many changes close together. With a finite
 * `ageMax`, unused crashed operations do not accumulate, so a model with few states has few orders.
 */
export class BestFirstAttempt extends Attempt {
  readonly #options: BestFirstOptions;

  constructor(
    tree: OrderTree,
    start: PartialOrder,
    obstacle: PartialOrder,
    options: BestFirstOptions,
  ) {
    super(tree, obstacle, options.ageMax);
    this.#options = options;
    this.#enter(start, 0);
  }

  #enter(order: PartialOrder, cost: number): void {
    const progress = order.invoked - order.open.length / 2;
    if (this.visit(order)) this.agenda.add(this.#expand(order, cost, progress), cost - progress);
  }

  *#expand(order: PartialOrder, base: number, progress: number): Task {
    const { choice, crashed } = this.#options;
    let cost = base;
    let legal = 0;
    for (const row of order.open) {
      const next = this.tree.extend(order, row);
      if (next === undefined) continue;
      this.#enter(next, cost);
      cost = base + choice * Math.log2(1 + ++legal);
      yield cost - progress;
    }
    let tried = 0;
    for (const row of this.tree.listCrashed(order, this.ageMax)) {
      cost = base + crashed + Math.log2(++tried);
      yield cost - progress;
      const next = this.tree.extend(order, row);
      if (next !== undefined) this.#enter(next, cost + priceUncertainty(order, next));
    }
  }
}
