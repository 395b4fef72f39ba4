/** The load of `gong bench --workload ./seats.ts`. */
import type { Invocation } from '../../../contracts/client.ts';
import type {
  NextOperationRequest,
  Workload,
  WorkloadOptions,
} from '../../../contracts/workload.ts';
import { assert } from '../../../lib/assert.ts';
import type { SeededRandomGenerator } from '../../../lib/prng.ts';

/** Draws the operations of a workload. Each measurement begins with keys in their initial state. */
export class WorkloadLoad {
  readonly #workload: Workload;
  readonly #options: WorkloadOptions;
  readonly #worker: number;
  #measurements = 0;

  constructor(workload: Workload, options: WorkloadOptions, worker: number) {
    this.#workload = workload;
    this.#worker = worker;
    this.#options = options;
  }

  createSampler(
    concurrency: number,
    random: SeededRandomGenerator,
  ): (request: NextOperationRequest) => Invocation {
    const generator = this.#workload.generator({ ...this.#options, concurrency }, random);
    // The prefix also separates these keys from those of the canary clients.
    const prefix = `bench-${this.#worker}-${this.#measurements++}-`;
    return (request) => {
      const decision = generator.next(request);
      assert(decision.type === 'invoke', 'a custom workload never waits or ends');
      generator.takeFinishedKeys();
      return { ...decision.invocation, key: `${prefix}${decision.invocation.key}` };
    };
  }
}
