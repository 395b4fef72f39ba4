import type { PairRole } from '../../src/contracts/workload.ts';
import { defined } from '../../src/lib/assert.ts';
import type { SeededRandomGenerator } from '../../src/lib/prng.ts';
import { OperationChooser } from './mix.ts';

/** Chooses the operations on a key with several objects. A race gets two writes of one object. */
export class ObjectOperationChooser<Kind extends string> {
  readonly #kinds: readonly Kind[];
  readonly #chooser: OperationChooser;
  readonly #names: readonly string[];
  readonly #random: SeededRandomGenerator;
  #contested: string | undefined;

  /** @param fractions - the share of each kind of operation, including `write` */
  constructor(
    fractions: Readonly<Record<Kind, number>>,
    names: readonly string[],
    random: SeededRandomGenerator,
  ) {
    this.#kinds = Object.keys(fractions) as Kind[];
    const isChange = this.#kinds.map((kind) => kind === 'write');
    this.#chooser = new OperationChooser(Object.values(fractions), isChange, random);
    this.#names = names;
    this.#random = random;
  }

  /** `contested` is the name of the object if the operation is a write in a race. */
  choose(pair: PairRole | undefined): {
    readonly kind: Kind;
    readonly contested?: string | undefined;
  } {
    const kind = defined(this.#kinds[this.#chooser.choose(pair)], 'the mix is empty');
    if (pair?.isRace !== true || kind !== 'write') return { kind };
    if (!pair.isSecond) this.#contested = this.#random.pick(this.#names);
    return { kind, contested: this.#contested };
  }
}
