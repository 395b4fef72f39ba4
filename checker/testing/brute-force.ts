import { defined } from '../assert.ts';
import type { Json, Operation } from '../history/history.ts';
import { referenceModel } from './reference-models.ts';

/**
 * Decides linearizability by trying every order. As the test oracle, it shares no code with the
 * engines or the models. Its only optimization is to memoize failed configurations, which makes a
 * few dozen operations by a few clients feasible.
 *
 * @param operations - the history of one object, in invocation order
 * @param model - the model name. The default covers the registers and kv.
 */
export function isLinearizableByBruteForce(
  operations: readonly Operation[],
  model = 'register',
): boolean {
  return new BruteForceSearch(operations, model).canFinish();
}

class BruteForceSearch {
  readonly #operations: readonly Operation[];
  /** The indexes of the completed operations, in completion order. */
  readonly #byReturn: readonly number[];
  readonly #isPlaced: Uint8Array;
  /** `#isPlaced` as a bit set, for the memoization key. */
  readonly #bits: Int32Array;
  readonly #failedConfigurations = new Set<string>();
  readonly #initial: Json;
  readonly #apply: (state: Json, operation: Operation) => readonly Json[];
  #open: number;

  constructor(operations: readonly Operation[], model: string) {
    const { initial, apply } = referenceModel(model);
    this.#initial = initial;
    this.#apply = apply;
    this.#operations = operations;
    this.#byReturn = [...operations.keys()]
      .filter((at) => this.#operationAt(at).outcome === 'ok')
      .sort((a, b) => this.#operationAt(a).return - this.#operationAt(b).return);
    this.#open = this.#byReturn.length;
    this.#isPlaced = new Uint8Array(operations.length);
    this.#bits = new Int32Array((operations.length + 31) >>> 5);
  }

  canFinish(): boolean {
    return this.#canLinearizeRest(this.#initial, 0);
  }

  /** @param returned - an index into `#byReturn` before which all operations are placed */
  #canLinearizeRest(state: Json, returned: number): boolean {
    if (this.#open === 0) return true;
    let first = returned;
    while (this.#isPlaced[this.#byReturn[first] as number] === 1) first++;
    const configuration = `${this.#bits.join()} ${JSON.stringify(state)}`;
    if (this.#failedConfigurations.has(configuration)) return false;
    const end = this.#operationAt(this.#byReturn[first] as number).return;
    for (let at = 0; at < this.#operations.length; at++) {
      const operation = this.#operationAt(at);
      if (operation.invoke > end) break;
      if (this.#isPlaced[at] === 1) continue;
      const change = operation.outcome === 'ok' ? 1 : 0;
      this.#togglePlaced(at, -change);
      for (const next of this.#apply(state, operation)) {
        if (this.#canLinearizeRest(next, first)) return true;
      }
      this.#togglePlaced(at, change);
    }
    this.#failedConfigurations.add(configuration);
    return false;
  }

  #operationAt(at: number): Operation {
    return defined(this.#operations[at], 'an operation');
  }

  #togglePlaced(at: number, open: number): void {
    this.#isPlaced[at] = 1 - (this.#isPlaced[at] as number);
    this.#bits[at >>> 5] = (this.#bits[at >>> 5] as number) ^ (1 << (at & 31));
    this.#open += open;
  }
}
