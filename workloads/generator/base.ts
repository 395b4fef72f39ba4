import type { Invocation } from '../../src/contracts/client.ts';
import type { DrawRequest, Draw, OperationSource } from '../../src/contracts/workload.ts';

/** Returns an endless source that calls `draw` for each operation. */
export function each(draw: (request: DrawRequest) => Invocation): OperationSource {
  return { next: (request) => invokeInstruction(draw(request)) };
}

/** Limits `source` to its first `count` operations. */
export function limit(count: number, source: OperationSource): OperationSource {
  let left = count;
  return {
    next(request): Draw {
      if (left <= 0) return DONE;
      const draw = source.next(request);
      if (draw.type === 'invoke') left--;
      return draw;
    },
    ...forwardCompletions([source]),
  };
}

/** Limits the concurrency of `source`. Further clients wait until an operation completes. */
export function limitConcurrency(operations: number, source: OperationSource): OperationSource {
  // A process has one operation at a time, so its id identifies the pending operation.
  const pending = new Set<number>();
  return {
    next(request) {
      if (pending.size >= operations) return WAIT_FOR_COMPLETION;
      const draw = source.next(request);
      if (draw.type === 'invoke') pending.add(request.process);
      return draw;
    },
    completed(process, invocation, completion) {
      pending.delete(process);
      source.completed?.(process, invocation, completion);
    },
  };
}

/**
 * Forwards completions to the sources that need them. If none does, the result has no `completed`
 * method, so that such a workload pays nothing for completions.
 */
export function forwardCompletions(
  sources: readonly OperationSource[],
): Pick<OperationSource, 'completed'> {
  const listeners = sources.filter((source) => 'completed' in source);
  if (listeners.length === 0) return {};
  return {
    completed(process, invocation, completion) {
      for (const source of listeners) source.completed?.(process, invocation, completion);
    },
  };
}

/** A draw that makes the client wait. */
type WaitInstruction = Extract<Draw, { type: 'wait' }>;

export const DONE: Draw = { type: 'done' };

/** Makes the client wait until any operation completes. */
export const WAIT_FOR_COMPLETION: WaitInstruction = {
  type: 'wait',
  untilNs: Infinity,
  orCompletion: true,
};

/** Combines two waits into one that ends with the earlier of them. */
export function earlierWait(a: WaitInstruction, b: WaitInstruction): WaitInstruction {
  return {
    type: 'wait',
    untilNs: Math.min(a.untilNs, b.untilNs),
    orCompletion: a.orCompletion || b.orCompletion,
  };
}

export function invokeInstruction(invocation: Invocation): Draw {
  return { type: 'invoke', invocation };
}
