import { expect, test } from 'vitest';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { needsSnapshot, type Rules } from '../../raft/core/rules.ts';
import { proveCatchUp } from './catch-up.ts';
import type { SimProfile } from '../profile.ts';
import { PLAIN_PROFILE } from '../testing/plain-profile.ts';
import { smallCluster } from '../testing/small-cluster.ts';

const FAR = { minNs: 20 * MILLISECOND, maxNs: 22 * MILLISECOND };
const QUICK = { minNs: 10_000, maxNs: 100_000 };
const ELECTION = { minNs: 400 * MILLISECOND, maxNs: 800 * MILLISECOND };

/** Messages take long, and logs keep next to nothing. */
const PROFILE: SimProfile = {
  ...PLAIN_PROFILE,
  latency: FAR,
  disk: { read: QUICK, sync: QUICK },
  restartNs: QUICK,
  node: {
    ...PLAIN_PROFILE.node,
    electionTimeout: ELECTION,
    snapshots: { threshold: 10, trailing: 0, chunkBytes: 16, windowBytes: 16 },
  },
};

async function ask(rules: Partial<Rules> = {}, profile: SimProfile = PROFILE): Promise<number> {
  const { sim, cluster, play } = smallCluster({ profile, rules });
  return play(async () => {
    await sim.sleep(3 * SECOND);
    await proveCatchUp(sim, cluster);
    // The run ends with the event in which something was missed.
    await sim.sleep(1);
    return Math.max(...cluster.statuses().map(({ snapshot }) => snapshot.installed));
  });
}

test('who was away gets a snapshot, however fast the log is compacted, and refuses reads (§7)', async () => {
  expect(await ask()).toBeGreaterThan(0);
});

test('a leader that takes no late refusal for the need of a snapshot sends none', async () => {
  const rule: Rules['needsSnapshot'] = (state) => !state.isLate && needsSnapshot(state);
  await expect(ask({ needsSnapshot: rule })).rejects.toMatchObject({
    violation: { invariant: 'liveness-catch-up' },
  });
});

test('a read that waits for a whole snapshot waits too long (RATIS-2511)', async () => {
  await expect(ask({ mayAwaitState: () => true })).rejects.toMatchObject({
    violation: { invariant: 'liveness-refusal' },
  });
});

test('nothing is asked where logs keep enough for whoever was away', async () => {
  const { snapshots: _, ...node } = PROFILE.node;
  expect(await ask({}, { ...PROFILE, node })).toBe(0);
});
