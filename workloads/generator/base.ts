import type { Invocation } from '../../src/contracts/client.ts';
import type { GeneratorDecision, OperationSource } from '../../src/contracts/workload.ts';

/** Limits `source` to its first `count` operations. */
export function limitOperations(count: number, source: OperationSource): OperationSource {
  let left = count;
  return {
    next(request): GeneratorDecision {
      if (left <= 0) return SOURCE_DONE_INSTRUCTION;
      const draw = source.next(request);
      if (draw.type === 'invoke') left--;
      return draw;
    },
    // A workload whose sources need no completions pays nothing for them.
    ...(source.onCompletion && { onCompletion: source.onCompletion.bind(source) }),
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
    onCompletion(process, invocation, completion) {
      pending.delete(process);
      source.onCompletion?.(process, invocation, completion);
    },
  };
}

type WaitInstruction = Extract<GeneratorDecision, { type: 'wait' }>;

export const SOURCE_DONE_INSTRUCTION: GeneratorDecision = { type: 'done' };

/** Makes the client wait until any operation completes. */
export const WAIT_FOR_COMPLETION: WaitInstruction = {
  type: 'wait',
  untilNs: Infinity,
  orCompletion: true,
};

/** Combines two waits into one that ends with the earlier of them. */
export function mergeWaitInstructions(a: WaitInstruction, b: WaitInstruction): WaitInstruction {
  return {
    type: 'wait',
    untilNs: Math.min(a.untilNs, b.untilNs),
    orCompletion: a.orCompletion || b.orCompletion,
  };
}

export function invokeInstruction(invocation: Invocation): GeneratorDecision {
  return { type: 'invoke', invocation };
}
