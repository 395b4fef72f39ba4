import { expect, onTestFinished, test, vi } from 'vitest';
import type { LoadControls } from '../../harness/controlled-load.ts';
import { systemClock } from '../../harness/system-clock.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { createPairMembers } from './pair-controller.ts';

interface LoadEvent {
  readonly side: number;
  readonly type: 'slice' | 'turn' | 'operation' | 'settled' | 'unsettled' | 'measure';
  readonly atMs: number;
}

/** Runs a pair in simulated time. `throughputOf` returns the operations of a variant's nth slice. */
async function runPair(options: {
  readonly ratePerSecond?: number;
  readonly throughputOf?: (slice: number) => number;
  readonly secondFailsToStart?: boolean;
}): Promise<readonly LoadEvent[]> {
  const { ratePerSecond, throughputOf = () => 100 } = options;
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'hrtime', 'performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const clock = systemClock();
  const events: LoadEvent[] = [];
  const settings = { clock, random: makeRandom(1), durationNs: SECOND, ratePerSecond };
  const members = createPairMembers({ ...settings, measuresThroughput: true, onPhase: () => {} });
  const runs = members.map(async (member, side) => {
    if (side === 1 && options.secondFailsToStart === true) return member.leave();
    const note = (type: LoadEvent['type']) =>
      void events.push({ side, type, atMs: clock.now() / MILLISECOND });
    let slices = 0;
    const controls: LoadControls = {
      signal: new AbortController().signal,
      async runSlice(busyNs) {
        note('slice');
        await clock.sleep(busyNs);
        return { ok: throughputOf(slices++), busyNs };
      },
      async runTurn({ leadInNs, durationNs }) {
        note('turn');
        await clock.sleep(leadInNs + durationNs);
      },
      scheduleOperation: () => note('operation'),
      drain: async () => {},
      endWarmUp: (hasSettled) => note(hasSettled ? 'settled' : 'unsettled'),
      beginMeasurement: () => note('measure'),
    };
    return member.loadController(controls);
  });
  await vi.runAllTimersAsync();
  await Promise.all(runs);
  return events;
}

const afterMeasure = (events: readonly LoadEvent[]) =>
  events.slice(events.findLastIndex(({ type }) => type === 'measure') + 1);

test.for([
  ['the primary metric', {}, 2000],
  ['a secondary metric', { ratePerSecond: 50 }, 400],
] as const)('throughput as %s is measured in one turn per variant', async ([, load, turnMs]) => {
  const events = await runPair(load);
  const [first, second, ...rest] = events.slice(
    events.findLastIndex(({ type }) => type === 'settled') + 1,
  );
  expect(first).toMatchObject({ type: 'turn' });
  expect(second).toEqual({
    type: 'turn',
    side: 1 - (first?.side ?? NaN),
    atMs: expect.closeTo((first?.atMs ?? NaN) + turnMs, -1),
  });
  expect(rest.filter(({ type }) => type === 'slice' || type === 'turn')).toEqual([]);
});

test('requests at a fixed rate alternate evenly and in random order', async () => {
  const measured = afterMeasure(await runPair({ ratePerSecond: 50 }));
  expect(measured.map(({ type }) => type)).toEqual(Array.from({ length: 100 }, () => 'operation'));
  const firsts = measured.filter((_, i) => i % 2 === 0).map(({ side }) => side);
  expect(measured.filter((_, i) => i % 2 === 1).map(({ side }) => 1 - side)).toEqual(firsts);
  expect(new Set(firsts).size).toBe(2);
  for (const [i, { atMs }] of measured.entries())
    expect(atMs - (measured[0]?.atMs ?? NaN)).toBeCloseTo(i * 10, -0.5);
});

test('the warm-up lasts until the throughput stops growing, and reports if it never does', async () => {
  const end = async (growingSlices: number) => {
    const events = await runPair({
      throughputOf: (slice) => 1.1 ** Math.min(slice, growingSlices),
    });
    return events.find(({ type }) => type.endsWith('settled'));
  };
  expect(await end(0)).toMatchObject({ type: 'settled', atMs: expect.closeTo(1600, -2) });
  expect(await end(16)).toMatchObject({ type: 'settled', atMs: expect.closeTo(4800, -2) });
  expect(await end(Infinity)).toMatchObject({ type: 'unsettled' });
});

test('a run does not wait for a partner that failed to start', async () => {
  const events = await runPair({ ratePerSecond: 50, secondFailsToStart: true });
  expect(afterMeasure(events)).toHaveLength(50);
});
