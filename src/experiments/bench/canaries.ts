import type { Tally } from '../../analysis/statistics/operation-counts.ts';
import type { Generator, Workload } from '../../contracts/workload.ts';
import { MILLISECOND } from '../../lib/duration.ts';

/** How many clients are judged. */
export const CANARY_CLIENTS = 5;
/** All of them do one operation at a time, so often: a second and a half of warming up is enough for a verdict. */
const BURST_NS = 25 * MILLISECOND;
/**
 * While a measurement counts, one burst of so many takes place. A write of theirs is synced apart from those of
 * the load, which wait for it.
 */
const ONE_OF = 40;

/**
 * The same operations, asked for rarely: they run beside a load that is measured. All clients begin at the same
 * moments, for operations that do not overlap prove little.
 *
 * @param tally - counts the outcomes of the operations
 */
export function canariesOf(workload: Workload, isCounting: () => boolean, tally: Tally): Workload {
  return {
    ...workload,
    // Reports and lists must not take them for a run of that workload.
    name: 'bench-canaries',
    generator: (options, random) =>
      inBursts(withTally(workload.generator(options, random), tally), isCounting),
  };
}

function withTally(generator: Generator, tally: Tally): Generator {
  /** By process: when its operation in flight started. */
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
  /** By client: the burst that it took part in last. */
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
