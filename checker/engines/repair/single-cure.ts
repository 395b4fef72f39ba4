import type { Task } from './agenda.ts';
import { Attempt } from './attempt.ts';
import type { OrderTree, PartialOrder } from './order-tree.ts';

/**
 * Appends the one crashed operation that makes the due operation legal, however old it is. If
 * several do, each may be a coincidence, and the attempt fails.
 */
export class SingleCure extends Attempt {
  constructor(tree: OrderTree, obstacle: PartialOrder) {
    super(tree, obstacle, Infinity);
    this.agenda.add(this.#tryCrashed(), 0);
  }

  *#tryCrashed(): Task {
    const { tree, obstacle } = this;
    let cure: PartialOrder | undefined;
    for (const row of tree.listCrashed(obstacle, this.ageMax)) {
      yield 0;
      let next = tree.extend(obstacle, row);
      if (next === undefined || next.possibleStates > UNCERTAINTY_MAX * obstacle.possibleStates)
        continue;
      if (next.dueRank === obstacle.dueRank) next = tree.extend(next, next.open[0] as number);
      if (next === undefined) continue;
      if (cure !== undefined) return;
      cure = next;
    }
    this.result = cure;
  }
}

/** An operation that multiplies the possible states by more than this explains almost any result. */
const UNCERTAINTY_MAX = 4;
