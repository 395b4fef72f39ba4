import { NONE } from '../numbering.ts';
import type { Task } from './agenda.ts';
import { Attempt, priceUncertainty, PROMPT_AGE_MAX } from './attempt.ts';
import type { OrderTree, PartialOrder } from './order-tree.ts';

/** The less often a change helps, the higher its price. The prices affect only the speed. */
const PRICES = {
  /** Appending an open operation to a dead end, or inserting it before an earlier step. */
  appendOpen: 0.6,
  insertOpen: 1.5,
  insertCrashed: 6.5,
  /** Omitting a step that was not due, or replacing a crashed operation with another. */
  undo: 0.7,
  /** Going on from a change that failed before the dead end that it was to cure. */
  setback: 4,
  /** Going on from a change that made no difference. */
  futile: 2,
} as const;
/** A change that cures a dead end costs only this share of its price. */
const CURE_PRICE_SHARE = 0.2;
const STEPS_PER_YIELD = 16;

export interface LocalRepairOptions {
  /** The price for each doubling of the distance between a change and its dead end. */
  readonly distance: number;
  /** The surcharge for a late crashed operation. */
  readonly late: number;
}

/** An order, and the index of the next step of the path that it follows. */
interface Step {
  readonly order: PartialOrder;
  readonly guide: number;
}

/** An order that cannot go on without a change. */
interface DeadEnd {
  readonly order: PartialOrder;
  /** The total price of the changes that led to it. */
  readonly cost: number;
  /** The surcharge for changing a step before it. */
  readonly penalty: number;
}

/**
 * Changes one step of the path, and replays the rest. If the replay ends early, its steps may be
 * changed in turn. The price of a change grows only with the logarithm of its distance, so a wrong
 * guess is revised even if hundreds of operations pass before one of them reveals it. This is a form
 * of limited discrepancy search (Harvey & Ginsberg 1995).
 */
export class LocalRepair extends Attempt {
  readonly #path: readonly PartialOrder[];
  readonly #options: LocalRepairOptions;

  constructor(tree: OrderTree, path: readonly PartialOrder[], options: LocalRepairOptions) {
    super(tree, path.at(-1) as PartialOrder, options.late === Infinity ? PROMPT_AGE_MAX : Infinity);
    this.#path = path;
    this.#options = options;
    this.agenda.add(this.#walkBack({ order: this.obstacle, cost: 0, penalty: 0 }, undefined), 0);
  }

  /** Schedules the changes to the steps of a replay, or else of the path, the last step first. */
  *#walkBack(end: DeadEnd, steps: readonly Step[] | undefined): Task {
    const last = (steps ?? this.#path).length - 1;
    let following: Step | undefined;
    for (let at = last; at >= 0; at--) {
      const step = steps?.[at] ?? { order: this.#path[at] as PartialOrder, guide: at + 1 };
      let { cost } = end;
      if (at < last)
        yield (cost += end.penalty + this.#options.distance * Math.log2(1 + last - at));
      if (steps === undefined) this.visit(step.order);
      this.#scheduleChanges(end, step, following, cost);
      following = step;
    }
  }

  #scheduleChanges(end: DeadEnd, step: Step, following: Step | undefined, base: number): void {
    const { agenda, tree } = this;
    const { order, guide } = step;
    const taken = following?.order.row ?? NONE;
    const openCost = base + (taken === NONE ? PRICES.appendOpen : PRICES.insertOpen);
    agenda.add(this.#insertOpen(end, step, taken, openCost), openCost);
    if (tree.hasCrashed) {
      const mayReplace = following !== undefined && tree.isCrashed(taken);
      const cost = base + (mayReplace ? PRICES.undo : PRICES.insertCrashed);
      const guides = mayReplace ? [following.guide, guide] : [guide];
      agenda.add(this.#insertCrashed(end, order, guides, cost), cost);
    }
    if (following === undefined || taken === order.open[0]) return;
    const cost = base + PRICES.undo;
    agenda.add(this.#replay(end, { order, guide: following.guide }, cost), cost);
  }

  *#insertOpen(end: DeadEnd, { order, guide }: Step, taken: number, base: number): Task {
    const blocked = end.order.open[0] as number;
    const rows = order.open.filter((row) => row !== taken && row !== blocked);
    if (taken !== NONE && order.open.includes(blocked)) rows.unshift(blocked);
    let cost = base;
    let legal = 0;
    for (const row of rows) {
      const next = this.tree.extend(order, row);
      if (next === undefined) continue;
      if (this.visit(next)) yield* this.#replay(end, { order: next, guide }, cost);
      yield (cost = base + Math.log2(1 + ++legal));
    }
  }

  *#insertCrashed(
    end: DeadEnd,
    order: PartialOrder,
    guides: readonly number[],
    base: number,
  ): Task {
    let tried = 0;
    for (const row of this.tree.listCrashed(order, this.ageMax)) {
      const age = this.tree.ageOf(order, row);
      let cost =
        base + (age > PROMPT_AGE_MAX ? this.#options.late : age / 4) + Math.log2(++tried) / 3;
      yield cost;
      const next = this.tree.extend(order, row);
      if (next === undefined || !this.visit(next)) continue;
      cost += priceUncertainty(order, next);
      for (const guide of guides)
        this.agenda.add(this.#replay(end, { order: next, guide }, cost), cost);
    }
  }

  /** Continues a changed order like the path, as far as possible. */
  *#replay(cause: DeadEnd, start: Step, price: number): Task {
    const steps = [start];
    let next = this.#stepLikePath(start);
    for (; next !== undefined && this.visit(next.order); next = this.#stepLikePath(next)) {
      if (steps.push(next) % STEPS_PER_YIELD === 0) yield price;
    }
    if (this.result !== undefined) return;
    const { order } = steps.at(-1) as Step;
    const gain = order.dueRank - cause.order.dueRank;
    const end = { order, cost: price, penalty: 0 };
    if (next !== undefined) end.cost += PRICES.futile;
    else if (gain > 0) end.cost = cause.cost + CURE_PRICE_SHARE * (price - cause.cost);
    else if (gain < 0) end.cost += PRICES.setback;
    else {
      end.penalty = PRICES.futile;
      if (steps.length > 1) end.cost += PRICES.futile / 2;
    }
    this.agenda.add(this.#walkBack(end, steps), end.cost);
  }

  /** Places the next operation of the path that is legal, or else the one that is due. */
  #stepLikePath({ order, guide }: Step): Step | undefined {
    const { tree } = this;
    const due = order.open[0] as number;
    let at = guide;
    for (; at < this.#path.length; at++) {
      const { row } = this.#path[at] as PartialOrder;
      if (row === due || row >= order.invoked) break;
      const next = tree.isAvailable(order, row) ? tree.extend(order, row) : undefined;
      if (next !== undefined) return { order: next, guide: at + 1 };
    }
    const next = tree.extend(order, due);
    return next && { order: next, guide: at };
  }
}
