import type { Tally } from '../../analysis/statistics/operation-counts.ts';
import type { Generator, Workload } from '../../contracts/workload.ts';
import { MILLISECOND } from '../../lib/duration.ts';

/** The number of canary clients, whose operations are checked for linearizability. */
export const CANARY_CLIENTS = 5;
/** The interval between canary bursts. At this rate, 1.5 s of warm-up suffice for a verdict. */
const BURST_NS = 25 * MILLISECOND;
/** While measuring, one burst in this many runs: each canary fsync delays the load. */
const ONE_OF = 40;

/**
 * Throttles a workload so that it can run beside the measured load. All clients start their
 * operations together, because operations that do not overlap prove little.
 *
 * @param tally - counts the outcomes of the operations
 */
export function canariesOf(workload: Workload, isCounting: () => boolean, tally: Tally): Workload {
  return {
    ...workload,
    // A separate name keeps reports from presenting this as a run of the original workload.
    name: 'bench-canaries',
    generator: (options, random) =>
      inBursts(withTally(workload.generator(options, random), tally), isCounting),
  };
}

function withTally(generator: Generator, tally: Tally): Generator {
  /** The start time of each process's pending operation. */
  const startedMs = new Map<number, number>();
  return {
    ...generator,
    next(asked) {
      const draw = generator.next(asked);
      if (draw.type === 'invoke') startedMs.set(asked.process, performance.now());
      return draw;
    },
    completed(process, invocation, completion) {
      const waitedMs = performance.now() - (startedMs.get(process) ?? performance.now());
      startedMs.delete(process);
      if (completion.type === 'ok') tally.recordSuccess();
      else tally.recordError(completion.error, waitedMs * MILLISECOND);
      generator.completed?.(process, invocation, completion);
    },
  };
}

function inBursts(generator: Generator, isCounting: () => boolean): Generator {
  /** The last burst in which each client took part. */
  const last = new Map<number, number>();
  return {
    ...generator,
    next(asked) {
      const burst = Math.floor(asked.nowNs / BURST_NS);
      const step = isCounting() ? ONE_OF : 1;
      if (last.get(asked.client) === burst || burst % step !== 0) {
        const next = (Math.floor(burst / step) + 1) * step;
        return { type: 'wait', untilNs: next * BURST_NS, orCompletion: false };
      }
      const draw = generator.next(asked);
      if (draw.type === 'invoke') last.set(asked.client, burst);
      return draw;
    },
  };
}
