import { expect, test } from 'vitest';
import { SECOND } from '../lib/duration.ts';
import { waitForDiskLimit } from './disk-budget.ts';
import { SimulatedClock } from './testing/simulated-clock.ts';

const MIB = 1024 ** 2;

function setUp(perSecond: number) {
  const clock = new SimulatedClock();
  const usedBytes = async (): Promise<number> => 5 * MIB + (clock.now() / SECOND) * perSecond;
  return { clock, usedBytes };
}

test('the disk limit triggers early enough to leave room for the end of the run', async () => {
  const { clock, usedBytes } = setUp(3 * MIB);
  const budget = { maxBytes: 100 * MIB, usedBytes };
  const used = await clock.drive(waitForDiskLimit(budget, clock, new AbortController().signal));
  expect(used).toBeLessThanOrEqual(100 * MIB - 2 * 3 * MIB);
  expect(used).toBeGreaterThan(100 * MIB - 5 * 3 * MIB);
  expect(used).toBe(await usedBytes());
});

test('a disk limit that is already exceeded triggers immediately', async () => {
  const { clock, usedBytes } = setUp(0);
  const budget = { maxBytes: 5 * MIB, usedBytes };
  expect(await waitForDiskLimit(budget, clock, new AbortController().signal)).toBe(5 * MIB);
});

test('the disk usage watcher stops when its signal aborts', async () => {
  const { clock, usedBytes } = setUp(MIB);
  const stop = new AbortController();
  const spent = waitForDiskLimit({ maxBytes: 1024 * MIB, usedBytes }, clock, stop.signal);
  void clock.sleep(3.5 * SECOND).then(() => stop.abort());
  expect(await clock.drive(spent)).toBeUndefined();
  expect(clock.now()).toBe(3.5 * SECOND);
});
