import type { Invocation } from '../../src/contracts/client.ts';
import type { OperationSource } from '../../src/contracts/workload.ts';
import { assert, defined } from '../../src/lib/assert.ts';
import type { SeededRandomGenerator } from '../../src/lib/prng.ts';
import { invokeInstruction } from './base.ts';
import { pickWeighted, sum } from './weighted.ts';

export type WeightedOperation = readonly [weight: number, draw: () => Invocation];

/** Returns an endless source that chooses each operation in proportion to the weights. */
export function mixByWeight(
  choices: readonly WeightedOperation[],
  random: SeededRandomGenerator,
): OperationSource {
  const weights = choices.map(([weight]) => weight);
  assert(Math.min(...weights) > 0, 'every weight in a mix must be positive');
  const total = sum(weights);
  return {
    next() {
      const [, draw] = defined(choices[pickWeighted(weights, total, random)], 'the mix is empty');
      return invokeInstruction(draw());
    },
  };
}

/** Returns an endless source that draws `share` of its operations from `first`. */
export function mixTwoOperationKinds(
  share: number,
  first: () => Invocation,
  second: () => Invocation,
  random: SeededRandomGenerator,
): OperationSource {
  return mixByWeight(
    [
      [share, first],
      [1 - share, second],
    ],
    random,
  );
}
