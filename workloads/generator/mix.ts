import type { Invocation } from '../../src/contracts/client.ts';
import type { OperationSource, PairRole } from '../../src/contracts/workload.ts';
import { assert, defined } from '../../src/lib/assert.ts';
import type { SeededRandomGenerator } from '../../src/lib/prng.ts';
import { invokeInstruction } from './base.ts';
import { pickWeighted, sum } from './weighted.ts';

/** An operation without a `kind` is a change. */
export type WeightedOperation = readonly [
  weight: number,
  draw: (pair: PairRole | undefined) => Invocation,
  kind?: 'read',
];

/**
 * Chooses among kinds of operation in proportion to their weights. A race gets two changes of one
 * kind. They are borrowed from the later draws of that kind, so races keep the proportions.
 */
export class OperationChooser {
  readonly #weights: readonly number[];
  readonly #total: number;
  readonly #isChange: readonly boolean[];
  readonly #random: SeededRandomGenerator;
  /** For each kind, the number of later draws that races have already used. */
  readonly #borrowed: number[];
  /** The kind of the previous operation, if it has opened a race. */
  #racing: number | undefined;

  constructor(
    weights: readonly number[],
    isChange: readonly boolean[],
    random: SeededRandomGenerator,
  ) {
    this.#weights = weights;
    this.#total = sum(weights);
    this.#isChange = isChange;
    this.#random = random;
    this.#borrowed = weights.map(() => 0);
  }

  /** Returns the index of the next operation's kind. */
  choose(pair: PairRole | undefined): number {
    const opened = this.#racing;
    this.#racing = pair?.isRace === true && !pair.isSecond ? this.#pickChange() : undefined;
    const kind = pair?.isSecond === true ? opened : this.#racing;
    if (kind === undefined) return this.#pickUnborrowed();
    this.#borrowed[kind] = (this.#borrowed[kind] ?? 0) + 1;
    return kind;
  }

  /** Returns undefined while every kind of change is ahead of its share. */
  #pickChange(): number | undefined {
    const kinds = [...this.#weights.keys()].filter(
      (kind) => this.#isChange[kind] === true && this.#borrowed[kind] === 0,
    );
    return kinds.length === 0 ? undefined : this.#random.pick(kinds);
  }

  #pickUnborrowed(): number {
    for (;;) {
      const kind = pickWeighted(this.#weights, this.#total, this.#random);
      const borrowed = this.#borrowed[kind] ?? 0;
      if (borrowed === 0) return kind;
      this.#borrowed[kind] = borrowed - 1;
    }
  }
}

/** Returns an endless source that chooses each operation in proportion to the weights. */
export function mixByWeight(
  choices: readonly WeightedOperation[],
  random: SeededRandomGenerator,
): OperationSource {
  const weights = choices.map(([weight]) => weight);
  assert(Math.min(...weights) > 0, 'every weight in a mix must be positive');
  const isChange = choices.map(([, , kind]) => kind !== 'read');
  const chooser = new OperationChooser(weights, isChange, random);
  return {
    next({ pair }) {
      const [, draw] = defined(choices[chooser.choose(pair)], 'the mix is empty');
      return invokeInstruction(draw(pair));
    },
  };
}

/** Returns an endless source of reads and of one kind of change. */
export function mixReadsAndChanges(
  readShare: number,
  read: () => Invocation,
  change: () => Invocation,
  random: SeededRandomGenerator,
): OperationSource {
  return mixByWeight(
    [
      [readShare, read, 'read'],
      [1 - readShare, change],
    ],
    random,
  );
}
