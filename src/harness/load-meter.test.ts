import { expect, test } from 'vitest';
import { nodeId } from '../contracts/names.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import { createClosedLoopPacer, createOpenLoopPacer } from './interpreter/pace.ts';
import { LoadMeter } from './load-meter.ts';
import type { FinishedOperation } from './recorder.ts';

const clock = { now: () => 0, sleep: async () => undefined };
const cpu = (): number => 0.25;

function finished(intendedNs: number, invokedNs: number, completedNs: number): FinishedOperation {
  return {
    process: 0,
    node: nodeId('n1'),
    invocation: { f: 'read', key: 'k', value: null },
    completion: { type: 'ok', value: null },
    intendedNs,
    invokedNs,
    completedNs,
  };
}

test('the load meter counts due and started operations until the clients stop', () => {
  const pace = createOpenLoopPacer(clock, 10);
  const meter = new LoadMeter({ concurrency: 2, ratePerSecond: 10, pace, beganNs: 0 }, cpu);
  for (let i = 0; i < 6; i++) {
    const intendedNs = i * 100 * MILLISECOND;
    meter.recordOperationTiming(
      finished(intendedNs, intendedNs + 50 * MILLISECOND, intendedNs + SECOND),
    );
  }
  meter.markEnd(SECOND);
  meter.markEnd(2 * SECOND);
  const report = meter.computeLoadStats(3 * SECOND);
  expect(report).toMatchObject({
    askedPerSecond: 10,
    due: 10,
    started: 6,
    startedPerSecond: 6,
    neverStarted: 4,
    generatorCpuShare: 0.25,
  });
  expect(report.lateNs.max).toBe(50 * MILLISECOND);
  // Two clients ran six operations of 950 ms in three seconds.
  expect(report.clientsBusyShare).toBeCloseTo((6 * 0.95) / 6, 5);
});

test('a closed loop reports no due, late or skipped operations', () => {
  const meter = new LoadMeter(
    { concurrency: 1, ratePerSecond: undefined, pace: createClosedLoopPacer(), beganNs: 0 },
    cpu,
  );
  meter.recordOperationTiming(finished(5, 5, SECOND));
  expect(meter.computeLoadStats(SECOND)).toMatchObject({
    askedPerSecond: null,
    due: null,
    started: 1,
    neverStarted: 0,
    lateNs: { p50: 0, p99: 0, max: 0 },
  });
});

test('the load meter measures the CPU share of its own thread', () => {
  const meter = new LoadMeter({
    concurrency: 1,
    ratePerSecond: undefined,
    pace: createClosedLoopPacer(),
    beganNs: 0,
  });
  for (let spun = 0, sink = 0; spun < 5e6; spun++) sink += Math.sqrt(spun + sink);
  const { generatorCpuShare } = meter.computeLoadStats(SECOND);
  expect(generatorCpuShare).toBeGreaterThan(0);
  expect(generatorCpuShare).toBeLessThan(1.5);
});
