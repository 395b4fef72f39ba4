import { expect, test } from 'vitest';
import type { Cluster, LinkControl, LinkNoise } from '../contracts/cluster.ts';
import type { Link } from '../contracts/names.ts';
import type { PlannedFault } from '../contracts/nemesis.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import { planFault, runOnFakeStore } from './testing/fake-run.ts';
import type { FakeStore } from './testing/fake-store.ts';

const HEALED = { [Symbol.asyncDispose]: async () => {} };
const NO_TRAFFIC = { forwardedBytes: 0, heldBytes: 0, delayedBytes: 0, connections: 0, resets: 0 };

function runWithLinks(
  plan: readonly PlannedFault[],
  change: (links: LinkControl) => Partial<LinkControl>,
) {
  const withLinks = (store: FakeStore): Cluster => ({
    ...store.cluster(),
    hasLinkProxies: true,
    links: { ...store.links, ...change(store.links) },
  });
  return runOnFakeStore(plan, (store) => ({ up: async () => withLinks(store) }));
}

const useOnly = (isUsed: (link: Link) => boolean) => (links: LinkControl) => ({
  traffic: async (link: Link) => (isUsed(link) ? links.traffic(link) : NO_TRAFFIC),
});

/** Two sequences of cuts of 50 ms, 100 ms apart. */
function planDenseCuts(...shapes: readonly string[]): readonly PlannedFault[] {
  return Array.from({ length: 60 }, (_, i) =>
    planFault(`partition:${shapes[i % shapes.length]}`, 1 + i * 0.075, 0.05, {
      lane: i % 2,
      seed: `${i}`,
    }),
  );
}

test('dense cuts of 50 ms keep their times, hit only links with traffic, and pass', async () => {
  const { faults, gateFailures, findings } = await runWithLinks(
    planDenseCuts('link', 'sender', 'receiver'),
    useOnly(({ from, to }) => from === 'n1' && to !== 'n5'),
  );
  expect([gateFailures, findings]).toEqual([[], []]);
  expect(faults.map(({ durationNs }) => Math.round(durationNs / MILLISECOND))).toEqual(
    Array(60).fill(50),
  );
  expect(faults.filter(({ links }) => (links?.heldBytes ?? 0) === 0)).toEqual([]);
});

test('one effective cut among dense cuts of idle links suffices, but none does not', async () => {
  const links = useOnly(({ from }) => from === 'n1');
  const idle = planDenseCuts('link=n2->n3', 'sender=n4');
  const effective = planFault('partition:link=n1->n2', 6, 0.05, { lane: 0 });
  expect((await runWithLinks([...idle, effective], links)).gateFailures).toEqual([]);
  expect((await runWithLinks(idle, links)).gateFailures).toMatchObject([
    { gate: 'fault-1-directed-links-cut', sentence: expect.stringContaining('held nothing') },
  ]);
});

test('a single leak among dense cuts fails the run', async () => {
  let cuts = 0;
  const plan = planDenseCuts('link').map((one) => ({ ...one, lane: 0 }));
  const { gateFailures } = await runWithLinks(plan, (links) => ({
    cut: async (cut) => (++cuts === 30 ? HEALED : links.cut(cut)),
  }));
  expect(gateFailures).toMatchObject([
    { gate: 'fault-30-directed-links-cut', sentence: expect.stringContaining('leaked') },
  ]);
});

test('noise has the planned strength, overlaps kills and other noise, and records its counters', async () => {
  const applied: LinkNoise[] = [];
  const { faults, gateFailures, findings } = await runWithLinks(
    [
      planFault('noise:all', 1, 6, { lane: 0, probability: 0.01, delayNs: 3 * SECOND }),
      planFault('noise:link', 2, 1, { lane: 1 }),
      planFault('kill:one', 3, 1, { lane: 2 }),
    ],
    (links) => ({
      addNoise: async (noisy, noise) => {
        applied.push(noise);
        return (await links.addNoise?.(noisy, noise)) ?? HEALED;
      },
    }),
  );
  expect([gateFailures, findings]).toEqual([[], []]);
  expect(applied).toMatchObject([{ probability: 0.01, holdNsMax: 3e9 }, { holdNsMax: 1e9 }]);
  expect(faults.map(({ atNs }) => Math.round(atNs / SECOND))).toEqual([1, 2, 3]);
  expect(faults[0]).toMatchObject({ value: { probability: 0.01 }, links: { links: 20 } });
  expect(faults[0]?.links?.noiseHolds).toBeGreaterThan(0);
});
