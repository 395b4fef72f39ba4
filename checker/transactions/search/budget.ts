/** The caller's clock is asked once in so many steps. */
const STEPS_PER_LOOK = 100_000;

/** Counts the steps of one search, and says when it must end. */
export class Budget {
  steps = 0;
  #stepsMax: number;
  #nextLook = STEPS_PER_LOOK;
  readonly #isOver: (() => boolean) | undefined;

  constructor(stepsMax: number, isOver?: () => boolean) {
    this.#stepsMax = stepsMax;
    this.#isOver = isOver;
  }

  /** Allows at most so many further steps. */
  shorten(steps: number): void {
    this.#stepsMax = Math.min(this.#stepsMax, this.steps + steps);
  }

  isSpent(): boolean {
    if (this.steps >= this.#nextLook) {
      this.#nextLook = this.steps + STEPS_PER_LOOK;
      if (this.#isOver?.() === true) this.shorten(0);
    }
    return this.steps >= this.#stepsMax;
  }
}
