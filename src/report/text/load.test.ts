import { expect, test } from 'vitest';
import type { LoadGenerationStats } from '../../analysis/statistics/load.ts';
import { describeLoad } from './result.ts';

const OPEN: LoadGenerationStats = {
  askedPerSecond: 5_000,
  due: 50_000,
  started: 49_990,
  startedPerSecond: 4_999,
  neverStarted: 10,
  lateNs: { p50: 800_000, p99: 1_200_000, max: 1_400_000 },
  clientsBusyShare: 0.3,
  concurrency: 64,
  generatorCpuShare: 0.41,
};
const CLOSED: LoadGenerationStats = {
  ...OPEN,
  askedPerSecond: null,
  due: null,
  neverStarted: 0,
  lateNs: { p50: 0, p99: 0, max: 0 },
};

test('a load that reached its rate is described in one line with rate, start delay and CPU use', () => {
  expect(describeLoad(OPEN)).toEqual([
    'load  4999/s started, start delay p50 800 µs, max 1.40 ms; the generator used 41 % of a core',
  ]);
  expect(describeLoad(CLOSED)).toEqual(['load  4999/s started; the generator used 41 % of a core']);
});

test('a missed rate is reported with the utilization of the clients', () => {
  const short = { ...OPEN, started: 31_200, startedPerSecond: 3_120, neverStarted: 18_800 };
  expect(describeLoad({ ...short, clientsBusyShare: 0.99 })[1]).toBe(
    '  requested 5000/s, started 3120/s: all clients were busy (99 % of the time), so a ' +
      'higher --concurrency (now 64) may help if the store has spare capacity; 18800 scheduled ' +
      'operations never started and are missing from the latencies',
  );
  expect(describeLoad({ ...short, clientsBusyShare: 0.5 })[1]).toContain('busy 50 % of the time;');
  expect(describeLoad({ ...short, clientsBusyShare: 0.99 }, 10_000)[1]).toContain(
    '(99 % of the time), because 10000 operations got no response;',
  );
  const slow = { ...short, generatorCpuShare: 0.97 };
  expect(describeLoad(slow)[0]).toContain('97 % of a core');
  expect(describeLoad(slow)[2]).toContain('bottleneck');
});

test('a closed-loop generator that uses a whole core is reported as the bottleneck', () => {
  expect(describeLoad({ ...CLOSED, generatorCpuShare: 0.95 })[1]).toContain('bottleneck');
});
