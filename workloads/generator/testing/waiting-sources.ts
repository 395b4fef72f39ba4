// Sources for testing the interpreter and the combinators, especially how they handle waits.
import type { Invocation } from '../../../src/contracts/client.ts';
import type { NextOperationRequest, OperationSource } from '../../../src/contracts/workload.ts';
import type { SeededRandomGenerator } from '../../../src/lib/prng.ts';
import { SOURCE_DONE_INSTRUCTION, invokeInstruction, WAIT_FOR_COMPLETION } from '../base.ts';

export function endlessSource(
  draw: (request: NextOperationRequest) => Invocation,
): OperationSource {
  return { next: (request) => invokeInstruction(draw(request)) };
}

/** Spaces operations by a random time from 0 to twice `meanNs`. */
export function staggerOperations(
  meanNs: number,
  source: OperationSource,
  random: SeededRandomGenerator,
): OperationSource {
  let untilNs = -Infinity;
  return {
    next(request) {
      if (request.nowNs < untilNs) return { type: 'wait', untilNs, orCompletion: false };
      untilNs = request.nowNs + Math.round(2 * meanNs * random.float());
      return source.next(request);
    },
  };
}

/** Runs the sources in order, each after all operations of the previous one have completed. */
export function runSourcesInSequence(...sources: OperationSource[]): OperationSource {
  let pending = 0;
  return {
    next(request) {
      for (; sources.length > 0; sources.shift()) {
        const draw = sources[0]?.next(request) ?? SOURCE_DONE_INSTRUCTION;
        if (draw.type === 'invoke') pending++;
        if (draw.type !== 'done') return draw;
        if (pending > 0) return WAIT_FOR_COMPLETION;
      }
      return SOURCE_DONE_INSTRUCTION;
    },
    onCompletion(...args) {
      pending--;
      sources[0]?.onCompletion?.(...args);
    },
  };
}

/** Draws from `source` until an operation succeeds. */
export function repeatUntilOk(source: OperationSource): OperationSource {
  let isOk = false;
  return {
    next: (request) => (isOk ? SOURCE_DONE_INSTRUCTION : source.next(request)),
    onCompletion: (_process, _invocation, { type }) => void (isOk ||= type === 'ok'),
  };
}
