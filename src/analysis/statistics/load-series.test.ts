import { expect, test } from 'vitest';
import { addCommonTime, chooseSeriesStepMs, LoadSeriesRecorder } from './load-series.ts';

/** Records one success every 10 ms, and one more after the interval. */
function record(startMs: number, lengthMs: number, latencyMs: number) {
  const recorder = new LoadSeriesRecorder(100, 10e9);
  for (let atMs = 5; atMs < lengthMs + 10; atMs += 10) {
    recorder.advanceTo(atMs, lengthMs);
    recorder.recordSuccess(latencyMs * 1e6);
  }
  return recorder.finish(startMs, lengthMs);
}

test('a series has a step for each 100 ms, including empty ones, and one for late completions', () => {
  const recorder = new LoadSeriesRecorder(100, 10e9);
  recorder.advanceTo(20, 350);
  recorder.recordSuccess(4e6);
  recorder.advanceTo(310, 350);
  recorder.counter.recordError('HTTP 503', 1e6);
  recorder.advanceTo(900, 350);
  recorder.recordSuccess(600e6);
  expect(recorder.finish(0, 350).steps).toMatchObject([
    { atMs: 0, durationMs: 100, succeeded: 1, p50Ns: 4e6 },
    { atMs: 100, started: 0 },
    { atMs: 200, started: 0 },
    { atMs: 300, durationMs: 50, failed: 1 },
    { atMs: 350, durationMs: 0, succeeded: 1, maxNs: 600e6 },
  ]);
});

test('a long measurement gets longer steps', () => {
  expect([50, 60_000, 60_001, 3_600_000].map(chooseSeriesStepMs)).toEqual([100, 100, 1000, 10_000]);
});

test('series of the same interval add up completely, and their percentiles are not averaged', () => {
  const sum = addCommonTime([2, 2, 2, 50].map((latencyMs) => record(7000, 1050, latencyMs)));
  expect(sum).toMatchObject({ seconds: 1.05, completed: 420, counts: { started: 424 } });
  expect(sum?.excluded.started).toBe(0);
  expect(sum?.latency.quantileNs(0.5)).toBeCloseTo(2e6, -5);
  expect(sum?.latency.quantileNs(0.9)).toBeCloseTo(50e6, -6);
});

test('a late start or an early end of one series limits the common time', () => {
  const sum = addCommonTime([record(7000, 1000, 2), record(7300, 700, 2), record(7000, 850, 2)]);
  expect(sum).toMatchObject({ seconds: 0.5, completed: 150, series: { startMs: 7300 } });
  expect(sum?.excluded.started).toBe(101 + 71 + 86 - 150);
  expect(addCommonTime([record(7000, 1000, 2), record(8000, 1000, 2)])).toBeUndefined();
});
