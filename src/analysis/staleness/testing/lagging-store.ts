import { pair, type HistoryEvent, type Operation } from '../../../../checker/index.ts';
import { mulberry32 } from '../../../../checker/testing/generate.ts';

export interface LaggingStoreOptions {
  readonly seed: number;
  /** The maximum duration of a request. */
  readonly requestNs: number;
  /** The lag of the slowest replica; with 0, all reads are fresh. */
  readonly lagNs: number;
  /** The time that a writer waits between two writes. */
  readonly writePauseNs?: number;
  readonly writers: number;
  readonly readers: number;
  readonly durationNs: number;
}

/** A simulated history with the store's ground truth. */
export interface LaggingStoreRun {
  readonly operations: readonly Operation[];
  /** The time at which each value was overwritten; absent for the last value. */
  readonly overwrittenAt: ReadonlyMap<number | null, number>;
  /** The values in write order. */
  readonly log: readonly (number | null)[];
}

interface SimulatedRequest {
  readonly process: number;
  readonly f: 'read' | 'write';
  readonly beginNs: number;
  readonly effectNs: number;
  readonly endNs: number;
  value: number | null;
}

/**
 * Simulates closed-loop clients of a replicated register. Each write takes effect at a random
 * instant during its request, and each read is served by a lagging replica.
 */
export function runLaggingStore(options: LaggingStoreOptions): LaggingStoreRun {
  const { seed, requestNs, lagNs, writePauseNs = 0, writers, readers, durationNs } = options;
  const random = mulberry32(seed);
  const requests: SimulatedRequest[] = [];
  for (let process = 0; process < writers + readers; process++) {
    for (let beginNs = 1 + random(); beginNs < durationNs;) {
      const endNs = beginNs + requestNs * (0.1 + 0.9 * random());
      const effectNs = beginNs + (endNs - beginNs) * random();
      const f = process < writers ? 'write' : 'read';
      requests.push({ process, f, beginNs, effectNs, endNs, value: null });
      beginNs = endNs + random() / 1e3 + (f === 'write' ? writePauseNs : 0);
    }
  }
  const writes = requests
    .filter(({ f }) => f === 'write')
    .toSorted((a, b) => a.effectNs - b.effectNs);
  const log: (number | null)[] = [null];
  const overwrittenAt = new Map<number | null, number>();
  for (const [i, write] of writes.entries()) {
    write.value = i + 1;
    overwrittenAt.set(log.at(-1) ?? null, write.effectNs);
    log.push(write.value);
  }
  for (const read of requests) {
    if (read.f === 'write') continue;
    const shownNs = read.effectNs - lagNs * random();
    read.value = writes.findLast(({ effectNs }) => effectNs <= shownNs)?.value ?? null;
  }
  return { operations: requestsToOperations(requests), overwrittenAt, log };
}

function requestsToOperations(requests: readonly SimulatedRequest[]): readonly Operation[] {
  const events = requests
    .flatMap(({ process, f, beginNs, endNs, value }) => [
      { time: beginNs, type: 'invoke' as const, process, f, value: f === 'read' ? null : value },
      { time: endNs, type: 'ok' as const, process, f, value },
    ])
    .toSorted((a, b) => a.time - b.time)
    .map((event, index): HistoryEvent => ({ index, ...event }));
  const paired = pair(events);
  if (!paired.ok) throw new Error(paired.error.message);
  return paired.history.operations;
}
