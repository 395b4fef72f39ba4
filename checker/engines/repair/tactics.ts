import { PROMPT_AGE_MAX, type Attempt } from './attempt.ts';
import { BestFirstAttempt } from './best-first.ts';
import { LocalRepair } from './local-repair.ts';
import { SingleCure } from './single-cure.ts';
import type { OrderTree, PartialOrder } from './order-tree.ts';

/** An attempt, and the work that it may do before the next one gets a turn. */
export interface Turn {
  readonly attempt: Attempt;
  readonly work: number;
}

/** Each round doubles the work, and scales the prices differently. The search then gives up. */
const PRICE_SCALES_BY_ROUND = [1, 0.5, 2, 1, 0.5, 2, 1, 0.25, 4, 1];
const FIRST_ROUND_WORK = 3_000;
const DISTANCE_PRICE = 3;
const PATIENCE = { initial: 1_500, min: 1_000, max: 20_000, factor: 1.5 } as const;
const CURE_DELAY = { initial: 300, min: 30, max: 20_000 } as const;
const LATE_PRICE = { initial: 14, min: 1, max: 30, step: 3 } as const;

/**
 * Chooses the attempts at each obstacle. No order of exploration suits all models, so a local repair
 * takes turns with other attempts, and the parameters follow what has helped before.
 */
export class Tactics {
  readonly #tree: OrderTree;
  /** The work of the first turn. */
  #patience: number = PATIENCE.initial;
  /**
   * If effects are observed long after their cause, most obstacles need a late crashed operation. In
   * other models, such an operation only hides a wrong guess for a while.
   */
  #latePrice: number = LATE_PRICE.initial;
  /** The work before the turn of `SingleCure`. It has no turn if this exceeds the patience. */
  #cureDelay: number = CURE_DELAY.initial;
  /** The local repair that is resumed in each round. */
  #main: Attempt | undefined;
  #isFirstTurn = true;

  constructor(tree: OrderTree) {
    this.#tree = tree;
  }

  /** Returns the memory use of this attempt and of the suspended one. */
  countBytes(running: Attempt): number {
    return running.bytes + (running === this.#main ? 0 : (this.#main?.bytes ?? 0));
  }

  /** Forgets the suspended attempt, to free its memory. */
  abandonMain(): void {
    this.#main = undefined;
  }

  *listTurns(path: readonly PartialOrder[]): Generator<Turn, void> {
    const tree = this.#tree;
    const repair = (distance: number, late: number): Attempt =>
      new LocalRepair(tree, path, { distance, late });
    this.#main = repair(DISTANCE_PRICE, this.#latePrice);
    this.#isFirstTurn = true;
    if (tree.hasCrashed && this.#cureDelay < this.#patience) {
      yield { attempt: this.#main, work: this.#cureDelay };
      yield { attempt: new SingleCure(tree, path.at(-1) as PartialOrder), work: Infinity };
      this.#cureDelay *= 1.3;
    }
    if (this.#main !== undefined) yield { attempt: this.#main, work: this.#patience };
    this.#isFirstTurn = false;
    for (const [round, scale] of PRICE_SCALES_BY_ROUND.entries()) {
      const work = FIRST_ROUND_WORK * 2 ** round;
      const redo = (steps: number, crashed: number, ageMax: number): Attempt => {
        const start = path[Math.max(0, path.length - steps * 2 ** round)] as PartialOrder;
        const options = { choice: 3 * scale, crashed: crashed * scale, ageMax };
        return new BestFirstAttempt(tree, start, path.at(-1) as PartialOrder, options);
      };
      yield { attempt: redo(24, 6, PROMPT_AGE_MAX), work: 2 * work };
      if (this.#main !== undefined)
        yield { attempt: this.#main, work: this.#patience * 2 ** (round + 1) };
      yield { attempt: repair(1.2 * scale, Infinity), work };
      if (!tree.hasCrashed) continue;
      yield { attempt: repair(DISTANCE_PRICE / scale, LATE_PRICE.min), work: work / 2 };
      if (round === 0) continue;
      yield {
        attempt: round % 2 === 0 ? redo(16, 16, Infinity) : redo(8, 8, PROMPT_AGE_MAX),
        work,
      };
    }
  }

  /** Learns from an attempt that has replaced the end of the path. */
  recordSuccess(
    attempt: Attempt,
    removed: readonly PartialOrder[],
    added: readonly PartialOrder[],
  ): void {
    if (!this.#isFirstTurn) {
      const factor = attempt === this.#main ? PATIENCE.factor : 1 / PATIENCE.factor;
      this.#patience = clamp(this.#patience * factor, PATIENCE);
    }
    const gain = this.#countLate(added) - this.#countLate(removed);
    if (gain !== 0) this.#cureDelay = clamp(this.#cureDelay * (gain > 0 ? 0.6 : 10), CURE_DELAY);
    if (gain !== 0 && !(attempt instanceof SingleCure))
      this.#latePrice = clamp(this.#latePrice + LATE_PRICE.step * (gain > 0 ? -1 : 2), LATE_PRICE);
    this.#main = undefined;
  }

  #countLate(orders: readonly PartialOrder[]): number {
    const tree = this.#tree;
    return orders.filter(
      ({ parent, row }) =>
        tree.isCrashed(row) && tree.ageOf(parent as PartialOrder, row) > PROMPT_AGE_MAX,
    ).length;
  }
}

function clamp(
  value: number,
  { min, max }: { readonly min: number; readonly max: number },
): number {
  return Math.min(max, Math.max(min, value));
}
