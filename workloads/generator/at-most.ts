import type { Source } from '../../src/contracts/workload.ts';
import { WAIT_FOR_COMPLETION } from './draws.ts';
import { tellAll } from './listeners.ts';
import { UnderWay } from './under-way.ts';

/**
 * Limits `source` to a number of concurrent operations. Further clients wait until one completes,
 * with any outcome.
 */
export function atMost(operations: number, source: Source): Source {
  const underWay = new UnderWay();
  const told = tellAll([source]);
  return {
    next(asked) {
      if (underWay.size >= operations) return WAIT_FOR_COMPLETION;
      return underWay.noted(source.next(asked), asked);
    },
    completed(process, invocation, completion) {
      underWay.end(process);
      told.completed?.(process, invocation, completion);
    },
  };
}
