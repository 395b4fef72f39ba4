import { summarizeMeasurements } from '../../../analysis/statistics/bench-summary.ts';
import type { BenchJson } from '../document.ts';
import { EMPTY_COUNTS, makeMeasurement } from '../load/testing/figures.ts';

/** Builds a benchmark of three repetitions, in which a connection adds about 100 operations/s. */
export function sampleBench(
  operations: readonly string[],
  connectionCounts: readonly number[] = [1, 16],
): BenchJson {
  const figures = [1, 2, 3].flatMap((repetition) =>
    operations.flatMap((operation, i) =>
      connectionCounts.map((connections) => {
        const [perSecond, latencyNs] = [
          (100 + 10 * i + repetition) * connections,
          1e5 * (connections + repetition),
        ];
        const latencies = { p50Ns: latencyNs, p99Ns: latencyNs, maxNs: latencyNs, histogram: '' };
        const steps = [500, 500, 0].map((durationMs, step) => ({
          ...EMPTY_COUNTS,
          ...latencies,
          atMs: 500 * step,
          durationMs,
          succeeded: perSecond / 2,
        }));
        const series = { startMs: 0, stepMs: 500, steps };
        return makeMeasurement(
          { operation, connections, repetition, perSecond, series },
          latencyNs,
        );
      }),
    ),
  );
  return {
    schema: 1,
    exit: 0,
    meaning: 'pass',
    interrupted: false,
    directory: 'results/bench/sample',
    seed: '1',
    target: 'raft',
    nodes: 1,
    plantedBug: null,
    keys: 10,
    distribution: 'uniform',
    valueBytes: 100,
    maxErrorRate: 0.05,
    gateFailures: [],
    verdict: { valid: true, completed: 5 },
    figures,
    knees: [],
    summary: summarizeMeasurements({ figures, knees: [] }),
    unmeasured: EMPTY_COUNTS,
    canaries: EMPTY_COUNTS,
  };
}
