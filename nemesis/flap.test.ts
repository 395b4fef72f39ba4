import { expect, test } from 'vitest';
import type { Cluster } from '../src/contracts/cluster.ts';
import type { InjectedFault } from '../src/contracts/evidence.ts';
import type { Link } from '../src/contracts/names.ts';
import { MILLISECOND } from '../src/lib/duration.ts';
import { SimulatedClock } from '../src/harness/testing/simulated-clock.ts';
import { flap } from './flap.ts';

const value = {
  groups: [['n1'], ['n2', 'n3']],
  cutNs: 100 * MILLISECOND,
  openNs: 50 * MILLISECOND,
};
const fault = { victims: [], leader: undefined, value };

/** Creates fake links that record each cut and heal with its time in milliseconds. */
function scene(cutsMax = Infinity) {
  const clock = new SimulatedClock();
  const seen: string[] = [];
  const note = (what: string): void => void seen.push(`${clock.now() / MILLISECOND} ${what}`);
  const cluster = {
    nodes: ['n1', 'n2', 'n3'],
    links: {
      async cut(links: readonly Link[]) {
        if (seen.length >= 2 * cutsMax) throw new Error('out of reach');
        note(`cut ${links.length}`);
        return { [Symbol.asyncDispose]: async () => note('heal') };
      },
    },
  };
  const inForce = async (ms: number): Promise<void> => {
    await using _ = await flap.inject(cluster as unknown as Cluster, fault, 'one', clock);
    await clock.sleep(ms * MILLISECOND);
  };
  return { seen, inForce: (ms: number) => clock.drive(inForce(ms)) };
}

test.for([
  { ms: 320, ended: 'while the links are cut' },
  { ms: 280, ended: 'while they are open' },
])(
  'flapping links alternate between cut and healed, and stay healed when the fault ends $ended',
  async ({ ms }) => {
    const { seen, inForce } = scene();
    await inForce(ms);
    const turns = ['0 cut 4', '100 heal', '150 cut 4', '250 heal'];
    expect(seen).toEqual(ms < 300 ? turns : [...turns, '300 cut 4', '320 heal']);
  },
);

test('the heal of a flap fault throws if a repeated cut failed', async () => {
  await expect(scene(1).inForce(500)).rejects.toThrow('out of reach');
});

test.for([
  {
    heldBytes: 0,
    forwardedBytes: 9,
    missing: 'expected traffic to be held while the links were cut',
  },
  {
    heldBytes: 9,
    forwardedBytes: 0,
    missing: 'expected traffic to cross the links between two cuts',
  },
  { heldBytes: 9, forwardedBytes: 9, missing: undefined },
])(
  'flap evidence with $heldBytes bytes held and $forwardedBytes forwarded reports as missing: $missing',
  ({ missing, ...links }) => {
    const [evidence] = flap.shapes[0]?.evidence ?? [];
    const record = { links } as unknown as InjectedFault;
    const context = { word: undefined, isScheduled: false, electionTimeoutNsMax: 1 };
    expect(evidence?.describeMissing(record, context)?.split(',')[0]).toBe(missing);
  },
);
