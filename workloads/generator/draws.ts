import type { Invocation } from '../../src/contracts/client.ts';
import type { Draw } from '../../src/contracts/workload.ts';

/** A draw that makes the client wait. */
type Wait = Extract<Draw, { type: 'wait' }>;

export const DONE: Draw = { type: 'done' };

/** Makes the client wait until any operation completes. */
export const WAIT_FOR_COMPLETION: Wait = { type: 'wait', untilNs: Infinity, orCompletion: true };

/** Combines two waits into one that ends with the earlier of them. */
export function earlier(a: Wait, b: Wait): Wait {
  return {
    type: 'wait',
    untilNs: Math.min(a.untilNs, b.untilNs),
    orCompletion: a.orCompletion || b.orCompletion,
  };
}

export function invoke(invocation: Invocation): Draw {
  return { type: 'invoke', invocation };
}
