import { expect, test } from 'vitest';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { planFault, runOnFakeStore } from '../testing/fake-run.ts';

const START_NS = 20 * MILLISECOND;

/** Runs kills of 1 ms in a row. A node responds to probes `START_NS` after its restart. */
async function crashInARow(count: number, more: Partial<PlannedFault>) {
  const plan = Array.from({ length: count }, (_, i) =>
    planFault('kill:one', 1 + i / 500, 0.001, { seed: String(i), ...more }),
  );
  let killsOfStartingNodes = 0;
  const result = await runOnFakeStore(plan, (store, clock) => {
    const processes: typeof store.processes = {
      ...store.processes,
      kill(node) {
        killsOfStartingNodes += store.unresponsive.size;
        return store.processes.kill(node);
      },
      start(node) {
        store.unresponsive.add(node);
        void clock.sleep(START_NS).then(() => store.unresponsive.delete(node));
        return store.processes.start(node);
      },
    };
    const target = { ...store.createFakeTarget(), hasLeader: false };
    return { target, up: async () => ({ ...store.cluster(), processes }) };
  });
  const injected = result.faults.filter(({ outcome }) => outcome === 'injected');
  const gapsNs = injected.slice(1).map((one, i) => one.startedNs - (injected[i]?.healedNs ?? NaN));
  return { ...result, injected, gapsNs, killsOfStartingNodes };
}

test('a fault follows a short crash as soon as the node responds again, and no sooner', async () => {
  const { injected, gapsNs, killsOfStartingNodes } = await crashInARow(20, {});
  expect([injected.length, killsOfStartingNodes]).toEqual([20, 0]);
  expect(Math.max(...gapsNs)).toBeLessThan(3 * START_NS);
});

test('200 crashes in one lane each wait only for the next acknowledged write', async () => {
  const { injected, gapsNs, gateFailures } = await crashInARow(200, { lane: 0, on: 'write' });
  expect([injected.length, gateFailures]).toEqual([200, []]);
  expect(gapsNs.toSorted((a, b) => a - b)[100]).toBeLessThan(SECOND / 10);
});
