import { isWrong, type Judgement } from './oracle.ts';
import { describeResult, type JudgedSetup } from './trials.ts';

/** Without this limit, Gong could satisfy the oracle by refusing to decide. */
export const UNDECIDED_SHARE_MAX = 0.1;

export class Tally {
  /** Describes each wrong result. */
  readonly unexpected: string[] = [];
  readonly #counts = new Map<Judgement, number>();
  #correctStores = 0;
  #undecided = 0;

  /** Returns whether the result is wrong. */
  add(result: JudgedSetup): boolean {
    const { judgement, setup } = result;
    this.#counts.set(judgement, (this.#counts.get(judgement) ?? 0) + 1);
    if (setup.bug === undefined) {
      this.#correctStores++;
      if (judgement === 'undecided' || judgement === 'refused') this.#undecided++;
    }
    if (!isWrong(judgement)) return false;
    this.unexpected.push(describeResult(result));
    return true;
  }

  /** The share of the setups with a correct store that Gong refused, or that proved nothing. */
  get undecidedShare(): number {
    return this.#undecided / Math.max(1, this.#correctStores);
  }

  describe(): string {
    const counts = [...this.#counts].map(([judgement, count]) => `${count} ${judgement}`);
    return `${counts.join(', ')}; ${this.#undecided} of ${this.#correctStores} correct stores got no decision`;
  }
}
