import { expect, test } from 'vitest';
import type { Client, Completion } from '../../contracts/client.ts';
import { nodeId } from '../../contracts/names.ts';
import { endlessSource } from '../../../workloads/generator/testing/waiting-sources.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { LatencyHistogram } from '../../analysis/statistics/latency.ts';
import { LoadMeter } from '../load-meter.ts';
import { type FinishedOperation, HistoryRecorder } from '../recorder.ts';
import { SimulatedClock } from '../testing/simulated-clock.ts';
import { runGeneratorOnClients } from './interpreter.ts';
import { createClosedLoopPacer, createOpenLoopPacer, type OperationPacer } from './pace.ts';

/** The server performs one operation at a time, so a closed loop reaches 1,000 per second. */
const SERVICE_NS = MILLISECOND;
/** The server stalls for two seconds out of every ten. */
const PERIOD_NS = 10 * SECOND;
const WORKING_NS = 8 * SECOND;
const DURATION_NS = 30 * SECOND;
const HALF_RATE = 500;

/** Returns when the server finishes an operation that it starts at `ns`, including stalls. */
function completionTimeNs(ns: number): number {
  const phaseNs = ns % PERIOD_NS;
  const startNs = phaseNs < WORKING_NS ? ns : ns - phaseNs + PERIOD_NS;
  const leftNs = WORKING_NS - (startNs % PERIOD_NS);
  return leftNs >= SERVICE_NS ? startNs + SERVICE_NS : startNs + SERVICE_NS + 2 * SECOND;
}

/** Returns the latencies that the schedule implies: each operation waits for all earlier ones. */
function impliedLatencies(): number[] {
  const latencies: number[] = [];
  let freeNs = 0;
  for (let i = 0; (i * SECOND) / HALF_RATE < DURATION_NS; i++) {
    const dueNs = (i * SECOND) / HALF_RATE;
    freeNs = completionTimeNs(Math.max(dueNs, freeNs));
    latencies.push(freeNs - dueNs);
  }
  return latencies;
}

async function measure(concurrency: number, paceOf: (clock: SimulatedClock) => OperationPacer) {
  const clock = new SimulatedClock();
  const lines: string[] = [];
  const finished: FinishedOperation[] = [];
  const recorder = new HistoryRecorder({
    clock,
    sink: { append: (line) => void lines.push(line) },
    onFinished: (operation) => void finished.push(operation),
  });
  const ok: Completion = { type: 'ok', value: null };
  let freeNs = 0;
  const connect = (): Client => ({
    async invoke() {
      freeNs = completionTimeNs(Math.max(clock.now(), freeNs));
      await clock.sleep(freeNs - clock.now());
      return ok;
    },
    [Symbol.asyncDispose]: async () => undefined,
  });
  const pace = paceOf(clock);
  const meter = new LoadMeter({ concurrency, ratePerSecond: HALF_RATE, pace, beganNs: 0 });
  const stop = new AbortController();
  void clock.sleep(DURATION_NS).then(() => {
    meter.markEnd(clock.now());
    stop.abort();
  });
  await clock.drive(
    runGeneratorOnClients({
      clock,
      recorder,
      connect,
      deadlineNs: 10 * SECOND,
      pauseAfterFailNs: 0,
      generator: {
        ...endlessSource(() => ({ f: 'read', key: 'k', value: null })),
        finalReads: () => [],
        takeFinishedKeys: () => [],
      },
      pace,
      nodes: [nodeId('n1')],
      concurrency,
      signal: stop.signal,
    }),
  );
  for (const operation of finished) meter.recordOperationTiming(operation);
  const load = meter.computeLoadStats(clock.now());
  const latencies = finished
    .toSorted((a, b) => a.intendedNs - b.intendedNs || a.completedNs - b.completedNs)
    .map(({ intendedNs, completedNs }) => completedNs - intendedNs);
  return { latencies, load, lines, finished };
}

function p99(latencies: readonly number[]): number {
  const histogram = new LatencyHistogram();
  for (const ns of latencies) histogram.record(ns);
  return histogram.quantileNs(0.99);
}

const open = (clock: SimulatedClock): OperationPacer => createOpenLoopPacer(clock, HALF_RATE);

test('an open loop measures exactly the latencies that stalls of the server cause', async () => {
  const implied = impliedLatencies();
  // Every ten seconds have two of stall and two of backlog. The worst 1 % are due within a tenth of
  // a second.
  expect(p99(implied) / SECOND).toBeCloseTo(1.95, 2);
  const { latencies, load } = await measure(1_200, open);
  expect(latencies).toEqual(implied);
  expect(load).toMatchObject({ due: implied.length, started: implied.length, neverStarted: 0 });
  expect(load.lateNs.max).toBe(0);
});

test('an open loop with too few clients starts operations late but measures the same latencies', async () => {
  const implied = impliedLatencies();
  const { latencies, load, lines, finished } = await measure(10, open);
  // The run ends during a stall. Operations that were due by then never start, and are counted.
  expect(load.neverStarted).toBe(implied.length - latencies.length);
  expect(load.neverStarted).toBeGreaterThan(900);
  expect(latencies).toEqual(implied.slice(0, latencies.length));
  expect(load.lateNs.max / SECOND).toBeGreaterThan(1.9);
  // The history records the intended start of each late operation.
  const invokes = lines
    .map((line): { type: string; time: number; intended?: number } => JSON.parse(line))
    .filter(({ type }) => type === 'invoke');
  const intendedTimes = invokes.map(({ time, intended = time }) => intended);
  expect(intendedTimes.toSorted((a, b) => a - b)).toEqual(
    finished.map(({ intendedNs }) => intendedNs).toSorted((a, b) => a - b),
  );
  expect(invokes.filter(({ intended }) => intended !== undefined).length).toBeGreaterThan(1_000);
});

test('the 99th percentile of a closed loop does not show the stalls of the server', async () => {
  const { latencies } = await measure(10, createClosedLoopPacer);
  expect(latencies.length).toBeGreaterThan(20_000);
  expect(p99(latencies)).toBeLessThanOrEqual(10.1 * MILLISECOND);
  expect(Math.max(...latencies)).toBeGreaterThan(2 * SECOND);
});

test('an open loop that starts operations in pairs maintains its rate and then returns to even intervals', async () => {
  const clock = { now: () => 0, sleep: async () => {} };
  const dueMs: number[] = [];
  const pace = createOpenLoopPacer(clock, 100, (index) => index < 4 && index % 2 === 1);
  while (dueMs.length < 7) {
    dueMs.push(((await pace.waitForNextStart(new AbortController().signal)) ?? NaN) / MILLISECOND);
  }
  expect(dueMs).toEqual([0, 0, 20, 20, 40, 50, 60]);
});

test('operations that are due together share a timer, and count as due together', async () => {
  let timers = 0;
  const clock = { now: () => 0, sleep: async () => void timers++ };
  const pace = createOpenLoopPacer(clock, 100, (index) => index === 2);
  for (let i = 0; i < 4; i++) await pace.waitForNextStart(new AbortController().signal);
  expect(timers).toBe(2);
  expect(pace.countDueBy(15 * MILLISECOND)).toBe(3);
});
