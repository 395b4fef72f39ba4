import { expect, test } from 'vitest';
import { partition } from '../../../nemesis/partition.ts';
import { SimulatedClock } from '../testing/simulated-clock.ts';
import { chooseVictims } from './victims.ts';

const NODES = ['n0', 'n1', 'n2', 'n3', 'n4'];

/** Returns the bridges that 40 seeds choose if only the links of n0 have carried any bytes. */
async function chooseBridges(countBytes: (nowNs: number) => number): Promise<unknown[]> {
  const clock = new SimulatedClock();
  const traffic = async (link: object) => ({
    forwardedBytes: Object.values(link).includes('n0') ? countBytes(clock.now()) : 0,
  });
  const view = () => ({ nodes: NODES, voters: NODES, hasLeader: false });
  const observer = { view, probeAllNodes: async () => {} };
  const context = { clock, observer, cluster: { links: { traffic } } };
  const shape = partition.shapes.find((one) => one.shape === 'bridge');
  const bridges = new Set();
  for (let seed = 0; seed < 40; seed++) {
    const step = { planned: { seed: `${seed}` }, nemesis: partition, shape, effects: [] };
    const chosen = await clock.drive(
      chooseVictims(step as never, context as never, new AbortController().signal),
    );
    bridges.add(NODES.find((node) => !chosen?.resolved.victims.some((one) => one === node)));
  }
  return NODES.filter((node) => bridges.has(node));
}

test('an unreported leader is never the bridge', async () => {
  expect(await chooseBridges((nowNs) => nowNs)).toEqual(NODES.slice(1));
});

test('an unreported leader is not the bridge while all clients wait', async () => {
  expect(await chooseBridges(() => 100)).toEqual(NODES.slice(1));
});

test('without any traffic, every node can be the bridge', async () => {
  expect(await chooseBridges(() => 0)).toEqual(NODES);
});
