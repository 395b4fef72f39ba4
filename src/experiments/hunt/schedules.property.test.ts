import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { drawSchedule, mutateSchedule, type ScheduleLimits, separateOutages } from './schedules.ts';
import { drawTakeoverSchedule } from './scenarios/outdated-minority.ts';
import { ScheduleSearch } from './search.ts';
import { lookUpEffects, nemeses } from '../../../nemesis/index.ts';
import { defined } from '../../lib/assert.ts';
import type { DrawableFault } from '../../plan/faults/drawable-faults.ts';

function makeFault(name: string): DrawableFault {
  const [kind = '', shape = ''] = name.split(':');
  const { requires } = defined(nemeses.get(kind), kind);
  const effects = lookUpEffects({ kind, shape });
  return { kind, shape, requires, effects, hitsLeader: shape === 'leader', isRestricted: false };
}

const FAULTS = ['kill:one', 'kill:leader', 'partition:one', 'pause:one', 'membership:add'].map(
  makeFault,
);
const LIMITS: ScheduleLimits = {
  faults: FAULTS,
  unitNs: SECOND,
  endNs: 12 * SECOND,
  faultsAtOnce: 3,
};

test('drawn and mutated schedules stay within their limits', () => {
  const limits = fc.record({
    faults: fc.subarray(FAULTS, { minLength: 1 }),
    unitNs: fc.integer({ min: 500, max: 3_000 }).map((ms) => ms * MILLISECOND),
    endNs: fc.integer({ min: 5, max: 30 }).map((seconds) => seconds * SECOND),
    faultsAtOnce: fc.integer({ min: 1, max: 4 }),
  });
  fc.assert(
    fc.property(limits, fc.nat(), (some, seed) => {
      const random = makeRandom(seed);
      const drawn = drawSchedule(some, seed, random);
      expect(drawn).not.toEqual([]);
      for (const schedule of [drawn, mutateSchedule(drawn, some, random)]) {
        for (const { kind, shape, atNs, durationNs } of schedule) {
          expect(some.faults).toContainEqual(expect.objectContaining({ kind, shape }));
          expect(atNs + durationNs).toBeLessThanOrEqual(some.endNs);
          const active = schedule.filter(
            (one) => one.atNs <= atNs && atNs < one.atNs + one.durationNs,
          );
          expect(active.length).toBeLessThanOrEqual(some.faultsAtOnce);
        }
      }
    }),
  );
});

test('schedules use every kind and every trigger', () => {
  const random = makeRandom(1);
  const faults = Array.from({ length: 40 }, (_, i) => drawSchedule(LIMITS, i, random)).flat();
  expect(new Set(faults.map(({ kind }) => kind)).size).toBe(4);
  expect(new Set(faults.flatMap(({ on }) => on ?? [])).size).toBe(4);
});

test('a takeover restarts nodes during a partition, and kills the leader as it heals', () => {
  const faults = [...FAULTS, makeFault('kill:all')];
  const limits = { ...LIMITS, faults, endNsMax: 60 * SECOND };
  const [, , cut, inner, last, final] = drawTakeoverSchedule(limits, makeRandom(1));
  const healNs = (cut?.atNs ?? NaN) + (cut?.durationNs ?? NaN);
  expect([cut?.kind, inner?.kind, last?.shape, final?.shape]).toEqual([
    'partition',
    'kill',
    'leader',
    'all',
  ]);
  expect((inner?.atNs ?? NaN) + (inner?.durationNs ?? NaN)).toBeLessThan(healNs - 2 * SECOND);
  expect(Math.abs((last?.atNs ?? NaN) - healNs)).toBeLessThanOrEqual(MILLISECOND);
  const short = drawTakeoverSchedule({ ...limits, endNsMax: 12 * SECOND }, makeRandom(1));
  expect(short).toEqual([]);
});

test('the search varies the schedules that reached new states, and no others', () => {
  const search = new ScheduleSearch();
  const random = makeRandom(1);
  const scheduleOf = (seed: string) =>
    drawSchedule(LIMITS, 1, random).map((fault) => ({ ...fault, seed }));
  for (const state of 'abcdef') search.remember(scheduleOf('novel'), [state]);
  expect(search.remember(scheduleOf('known'), ['a', 'b'])).toEqual([]);
  const drawn = Array.from({ length: 100 }, () => search.drawSchedule(LIMITS, random));
  const countFrom = (parent: string) =>
    drawn.filter((faults) => faults.some(({ seed }) => seed === parent)).length;
  expect(countFrom('novel')).toBeGreaterThan(20);
  expect([countFrom('known'), search.stateCount]).toEqual([0, 6]);
});

test('a single node acknowledges a write and serves for a while before each fault', () => {
  fc.assert(
    fc.property(fc.nat(), (seed) => {
      const random = makeRandom(seed);
      const faults = separateOutages(drawSchedule(LIMITS, seed, random), LIMITS, random);
      expect(faults).not.toEqual([]);
      for (const { lane, on, afterNs } of faults) {
        expect([lane, on]).toEqual([0, 'write']);
        expect(afterNs).toBeGreaterThanOrEqual(SECOND / 2);
      }
    }),
  );
});
