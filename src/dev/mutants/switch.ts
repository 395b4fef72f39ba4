/** What code with mutants in it asks at each of them; code that is watched tells instead. */
declare global {
  /** Whether this one is on. */
  var gongMutant: (id: number) => boolean;
  /** A place whose mutant would make a difference. */
  var gongPasses: (id: number) => void;
  /** A value, and what a mutant would make of it. */
  var gongDiffers: <T>(id: number, value: T, mutated: () => unknown) => T;
}

/** So many times what a run takes without a mutant, and some more: what goes on for longer never ends. */
const PATIENCE = 3;
const TURNS_MIN = 20_000;

/** A run that would go round for ever. */
class EndlessError extends Error {
  override readonly name = 'EndlessError';
}

/** What a run does where nothing is changed. */
export interface Passed {
  /** Mutants that would make a difference in it, ascending. */
  readonly mutants: readonly number[];
  /** How many times it comes by any. */
  readonly turns: number;
}

/** Turns mutants on, one at a time, for all code of this thread. */
export class MutantSwitch {
  #on = -1;
  #turns = 0;
  #turnsMax = Infinity;
  #passed = new Set<number>();

  constructor() {
    globalThis.gongMutant = (id) => {
      this.#turn();
      return id === this.#on;
    };
    globalThis.gongPasses = (id) => {
      this.#turn();
      this.#passed.add(id);
    };
    globalThis.gongDiffers = (id, value, mutated) => {
      this.#turn();
      if (!this.#passed.has(id) && differs(value, mutated)) this.#passed.add(id);
      return value;
    };
  }

  /** Grows as long as any of the code with mutants runs. */
  get turns(): number {
    return this.#turns;
  }

  /** Runs code that is watched. */
  async watch(run: () => Promise<void>): Promise<Passed> {
    this.#turns = 0;
    this.#passed = new Set();
    await run();
    return { mutants: [...this.#passed].toSorted((a, b) => a - b), turns: this.#turns };
  }

  /** Runs the code with a mutant: true when something throws, or it would not end. */
  async kills(id: number, { turns }: Passed, run: () => Promise<void>): Promise<boolean> {
    this.#on = id;
    this.#turns = 0;
    this.#turnsMax = PATIENCE * turns + TURNS_MIN;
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

  #turn(): void {
    this.#turns += 1;
    if (this.#turns > this.#turnsMax) throw new EndlessError(`mutant ${this.#on} goes on for ever`);
  }
}

function differs(value: unknown, mutated: () => unknown): boolean {
  try {
    return mutated() !== value;
  } catch {
    return true;
  }
}
