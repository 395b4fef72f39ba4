import { expect, test } from 'vitest';
import { makeSuspendAwareClock } from './node-clock.ts';

/** Returns fake machine clocks, since a test cannot suspend the real machine. */
function machine() {
  let [monotonic, wall, boot, uptimeReads] = [5_000, 1_700_000_000_000, 90_000, 0];
  return {
    clocks: {
      monotonicMs: () => monotonic,
      wallMs: () => wall,
      sinceBootMs: () => {
        uptimeReads += 1;
        return boot;
      },
    },
    runs: (ms: number): void => {
      [monotonic, wall, boot] = [monotonic + ms, wall + ms, boot + ms];
    },
    sleeps: (ms: number): void => {
      [wall, boot] = [wall + ms, boot + ms];
    },
    isSet: (ms: number): void => {
      wall += ms;
    },
    looks: () => uptimeReads,
  };
}

test('the node clock includes the time in which the machine was suspended', () => {
  const { clocks, runs, sleeps } = machine();
  const now = makeSuspendAwareClock(clocks);
  const start = now();
  runs(10);
  sleeps(3_000);
  expect(now() - start).toBe(3_010e6);
  runs(10);
  sleeps(100);
  runs(10);
  expect(now() - start).toBe(3_130e6);
});

test('setting the wall clock forward or back does not affect the node clock', () => {
  const { clocks, runs, isSet, looks: uptimeReads } = machine();
  const now = makeSuspendAwareClock(clocks);
  const start = now();
  for (const ms of [3_600_000, -7_200_000, 500]) {
    isSet(ms);
    runs(1);
  }
  expect(now() - start).toBe(3e6);
  const readsBefore = uptimeReads();
  runs(1_000);
  expect(now() - start).toBe(1_003e6);
  expect(uptimeReads(), 'the uptime is read only after a wall clock jump').toBe(readsBefore);
});

test('the node clock advances on the real machine', async () => {
  const now = makeSuspendAwareClock();
  const start = now();
  await new Promise((resolve) => setTimeout(resolve, 2));
  expect(now()).toBeGreaterThan(start);
});
