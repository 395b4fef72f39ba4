import { cpSync } from 'node:fs';
import { LatencyHistogram } from '../../../analysis/statistics/latency.ts';
import {
  deriveFigures,
  type LoadMeasurement,
} from '../../../analysis/statistics/load-measurement.ts';
import { LoadSeriesRecorder } from '../../../analysis/statistics/load-series.ts';
import { sumCounts } from '../../../analysis/statistics/operation-counts.ts';
import { readRunRecord } from '../../../report/index.ts';
import { createSampleRunDirectory } from '../../../report/testing/sample-run.ts';
import { makeFileWriteError } from '../../../results/write-error.ts';
import type { ExecuteRepetition } from '../bench.ts';
import { makeMeasurement } from '../load/testing/figures.ts';
import { defined } from '../../../lib/assert.ts';

/** The options that the scripted measurements correspond to. */
export const SCRIPTED_BENCH_ARGS: readonly string[] = [
  ...'bench --operations write --connections 16 --duration 1s --commit abc'.split(' '),
  '--threshold=p99 < 50ms',
];

/** The exit code that each script causes. `late` starts after the time of `stall` and `timeouts`. */
export const REPETITION_EXITS: Readonly<Record<string, number>> = {
  pass: 0,
  late: 0,
  stall: 3,
  timeouts: 3,
  refusals: 5,
  violation: 1,
  infrastructure: 75,
  interrupted: 130,
};

/** Returns a substitute for the repetitions of a benchmark. Those after the last script pass. */
export function scriptRepetitions(scripts: readonly string[]): ExecuteRepetition {
  const left = [...scripts];
  return async ({ paths, plan }, measured) => {
    const script = left.shift() ?? 'pass';
    using sample = await createSampleRunDirectory({ isStale: script === 'violation' });
    cpSync(sample.paths.history, paths.history);
    const { verdict } = await readRunRecord(sample.paths.root);
    measured.figures.push(measure(script));
    if (script === 'interrupted') process.listeners('SIGINT').at(-1)?.('SIGINT');
    const errors =
      script === 'infrastructure' ? [makeFileWriteError('log', new Error('full'))] : [];
    const recorded = {
      plan,
      checker: { verdict: async () => defined(verdict, 'the sample has no verdict') },
      [Symbol.asyncDispose]: async () => {},
      exits: [],
      findings: [],
      errors,
      notes: [],
      omittedRequests: [],
    };
    return { plan, workloads: [recorded] };
  };
}

/** Measures one operation every 10 ms, until the Unix time of one second. */
function measure(script: string): LoadMeasurement {
  const startMs = script === 'late' ? 400 : 0;
  const lengthMs = 1000 - startMs;
  const recorder = new LoadSeriesRecorder(100, 10e9);
  const latency = new LatencyHistogram();
  for (let atMs = 0; atMs < lengthMs; atMs += 10) {
    recorder.advanceTo(atMs, lengthMs);
    if (script === 'timeouts' && atMs < 30) recorder.counter.recordError('silence', 10e9);
    else if (script === 'refusals' && atMs < 200) recorder.counter.recordError('refused', 1e6);
    else {
      const latencyNs = script === 'stall' && atMs < 30 ? 80e6 : 1e6;
      recorder.recordSuccess(latencyNs);
      latency.record(latencyNs);
    }
  }
  const series = recorder.finish(startMs, lengthMs);
  const figures = deriveFigures(latency, sumCounts(series.steps));
  return makeMeasurement({ ...figures, series, seconds: lengthMs / 1000, perSecond: 100 });
}
