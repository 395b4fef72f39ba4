import { expect, test } from 'vitest';
import { SECOND } from '../lib/duration.ts';
import { makeRandom } from '../lib/prng.ts';
import { NodeClock } from './node-clock.ts';
import { Simulation } from './simulation.ts';

test('the drifts of a node clock add up until each one is removed', async () => {
  const sim = new Simulation('drift');
  const clock = new NodeClock(sim, 5 * SECOND);
  const pass = (ns: number) => sim.runUntilSettled(sim.sleep(ns));
  await pass(SECOND);
  expect(clock.now()).toBe(6 * SECOND);
  const first = clock.addDrift(1000);
  const second = clock.addDrift(-400);
  await pass(10 * SECOND);
  expect(clock.now()).toBe(16 * SECOND + 6_000_000);
  first();
  first();
  await pass(10 * SECOND);
  expect(clock.now()).toBe(26 * SECOND + 2_000_000);
  second();
  await pass(SECOND);
  expect(clock.now()).toBe(27 * SECOND + 2_000_000);
});

test('a node clock stays monotonic and reaches the predicted time under any drifts and jumps', async () => {
  for (let seed = 1; seed <= 50; seed++) {
    const random = makeRandom(`clock/${seed}`);
    const sim = new Simulation(String(seed));
    const clock = new NodeClock(sim, random.integer(0, 1e12));
    let shownNs = clock.now();
    for (let step = 0; step < 100; step++) {
      const what = random.integer(0, 3);
      if (what === 0) clock.jumpAhead(random.integer(0, SECOND));
      if (what === 1) clock.addDrift(random.integer(-600_000, 600_000));
      const dueNs = clock.now() + random.integer(0, SECOND);
      const atNs = clock.toSimulationTime(dueNs);
      await sim.runUntilSettled(sim.sleep(atNs - sim.now()));
      expect(sim.now(), `seed ${seed}`).toBe(atNs);
      expect(clock.now(), `seed ${seed}`).toBeGreaterThanOrEqual(Math.max(dueNs, shownNs));
      shownNs = clock.now();
    }
  }
});

test('a node clock rejects a backward jump', () => {
  const clock = new NodeClock(new Simulation('back'), 0);
  expect(() => clock.jumpAhead(-1)).toThrow('cannot jump backwards');
});

test('a bounded node clock limits its total drift and rejects jumps', async () => {
  const sim = new Simulation('bound');
  const clock = new NodeClock(sim, 0, 1000);
  clock.addDrift(-700);
  clock.addDrift(-700);
  await sim.runUntilSettled(sim.sleep(SECOND));
  expect(clock.now()).toBe(SECOND - SECOND / 1000);
  expect(() => clock.jumpAhead(1)).toThrow('cannot jump');
});
