import type { Invocation } from '../../src/contracts/client.ts';
import type { DrawRequest, Draw, OperationSource } from '../../src/contracts/workload.ts';
import { assert } from '../../src/lib/assert.ts';
import type { Random } from '../../src/lib/prng.ts';
import { DONE, earlierWait, each, forwardCompletions } from './base.ts';
import { pickWeighted, sum } from './weighted.ts';

export interface WeightedSource {
  /** A positive weight, relative to the sum over all sources that are not exhausted. */
  readonly weight: number;
  readonly source: OperationSource;
}

/**
 * Draws each operation from one of several sources by weight. If the chosen source must wait,
 * another one is used. An exhausted source's share goes to the rest.
 */
export function mixSourcesByWeight(
  shares: readonly WeightedSource[],
  random: Random,
): OperationSource {
  assert(
    shares.every(({ weight }) => weight > 0),
    'every source of a mix has a positive weight',
  );
  const weights = shares.map(({ weight }) => weight);
  const drawFrom = (position: number, request: DrawRequest): Draw => {
    const draw = shares[position]?.source.next(request) ?? DONE;
    if (draw.type === 'done') weights[position] = 0;
    return draw;
  };
  return {
    next(request) {
      for (;;) {
        const total = sum(weights);
        if (total === 0) return DONE;
        const first = pickWeighted(weights, total, random);
        const draw = drawFrom(first, request);
        if (draw.type === 'invoke') return draw;
        if (draw.type === 'done') continue;
        let wait = draw;
        for (const i of weights.keys()) {
          if (i === first || weights[i] === 0) continue;
          const other = drawFrom(i, request);
          if (other.type === 'invoke') return other;
          if (other.type === 'wait') wait = earlierWait(wait, other);
        }
        return wait;
      }
    },
    ...forwardCompletions(shares.map(({ source }) => source)),
  };
}

/** Returns an endless source that draws `share` of its operations from `first`. */
export function either(
  share: number,
  first: () => Invocation,
  second: () => Invocation,
  random: Random,
): OperationSource {
  const shares = [
    { weight: share, source: each(first) },
    { weight: 1 - share, source: each(second) },
  ];
  return mixSourcesByWeight(shares, random);
}
