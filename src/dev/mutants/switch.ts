/** Instrumented code calls these globals at each mutation point. */
declare global {
  /** Returns whether this mutant is switched on. */
  var gongMutant: (id: number) => boolean;
  /** Records that the mutant was reached. */
  var gongPasses: (id: number) => void;
  /** Records the mutant if it would change the value. */
  var gongDiffers: <T>(id: number, value: T, mutated: () => unknown) => T;
}

/** A run counts as endless after this multiple of its normal hits, plus the margin. */
const ENDLESS_LOOP_LIMIT_FACTOR = 3;
const ENDLESS_LOOP_LIMIT_MARGIN = 20_000;

/** The mutation coverage of one run of the unmutated code. */
export interface MutantCoverage {
  /** The mutants that would change a value, in ascending order. */
  readonly mutants: readonly number[];
  /** How often the run passes any mutation point. */
  readonly turns: number;
}

/** Switches on one mutant at a time, for all code in this thread. */
export class MutantSwitch {
  #on = -1;
  #turns = 0;
  #turnsMax = Infinity;
  #passed = new Set<number>();

  constructor() {
    globalThis.gongMutant = (id) => {
      this.#countMutationPointHit();
      return id === this.#on;
    };
    globalThis.gongPasses = (id) => {
      this.#countMutationPointHit();
      this.#passed.add(id);
    };
    globalThis.gongDiffers = (id, value, mutated) => {
      this.#countMutationPointHit();
      if (!this.#passed.has(id) && mutationChangesValue(value, mutated)) this.#passed.add(id);
      return value;
    };
  }

  /** This counter increases whenever instrumented code runs. */
  get mutationPointHits(): number {
    return this.#turns;
  }

  async measureCoverage(run: () => Promise<void>): Promise<MutantCoverage> {
    this.#turns = 0;
    this.#passed = new Set();
    await run();
    return { mutants: [...this.#passed].toSorted((a, b) => a - b), turns: this.#turns };
  }

  /** Runs the code with a mutant, and returns whether it threw or looped forever. */
  async tryKillMutant(
    id: number,
    { turns }: MutantCoverage,
    run: () => Promise<void>,
  ): Promise<boolean> {
    this.#on = id;
    this.#turns = 0;
    this.#turnsMax = ENDLESS_LOOP_LIMIT_FACTOR * turns + ENDLESS_LOOP_LIMIT_MARGIN;
    try {
      await run();
      return false;
    } catch {
      return true;
    } finally {
      this.#on = -1;
      this.#turnsMax = Infinity;
    }
  }

  #countMutationPointHit(): void {
    this.#turns += 1;
    if (this.#turns > this.#turnsMax) throw new Error(`mutant ${this.#on} loops forever`);
  }
}

function mutationChangesValue(value: unknown, mutated: () => unknown): boolean {
  try {
    return mutated() !== value;
  } catch {
    return true;
  }
}
