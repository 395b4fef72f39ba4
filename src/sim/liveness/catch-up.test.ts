import { expect, test } from 'vitest';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { needsSnapshot, type RaftSafetyRules } from '../../raft/core/rules.ts';
import { checkSnapshotCatchUp } from './catch-up.ts';
import type { SimProfile } from '../profile.ts';
import { TEST_PROFILE } from '../testing/test-profile.ts';
import { startTestCluster } from '../testing/small-cluster.ts';

const FAR = { minNs: 20 * MILLISECOND, maxNs: 22 * MILLISECOND };
const QUICK = { minNs: 10_000, maxNs: 100_000 };
const ELECTION = { minNs: 400 * MILLISECOND, maxNs: 800 * MILLISECOND };

/** A profile with high latency and logs that retain almost no entries. */
const PROFILE: SimProfile = {
  ...TEST_PROFILE,
  latency: FAR,
  disk: { read: QUICK, sync: QUICK },
  restartNs: QUICK,
  node: {
    ...TEST_PROFILE.node,
    electionTimeout: ELECTION,
    snapshots: { threshold: 10, trailing: 0, chunkBytes: 16, windowBytes: 16 },
  },
};

async function runCheck(
  rules: Partial<RaftSafetyRules> = {},
  profile: SimProfile = PROFILE,
): Promise<number> {
  const { sim, cluster, play } = startTestCluster({ profile, rules });
  return play(async () => {
    await sim.sleep(3 * SECOND);
    await checkSnapshotCatchUp(sim, cluster);
    // Let one more event pass, so that a reported violation ends the run.
    await sim.sleep(1);
    return Math.max(...cluster.nodeStatuses().map(({ snapshot }) => snapshot.installed));
  });
}

test('a restarted follower receives a snapshot despite fast compaction and rejects reads meanwhile (§7)', async () => {
  expect(await runCheck()).toBeGreaterThan(0);
});

test('a leader that ignores late rejections never sends a snapshot and violates liveness-catch-up', async () => {
  const rule: RaftSafetyRules['needsSnapshot'] = (state) => !state.isLate && needsSnapshot(state);
  await expect(runCheck({ needsSnapshot: rule })).rejects.toMatchObject({
    violation: { invariant: 'liveness-catch-up' },
  });
});

test('a read that waits for an entire snapshot violates liveness-refusal (RATIS-2511)', async () => {
  await expect(runCheck({ mayReadWaitForApply: () => true })).rejects.toMatchObject({
    violation: { invariant: 'liveness-refusal' },
  });
});

test('the catch-up check is skipped if the log is never compacted', async () => {
  const { snapshots: _, ...node } = PROFILE.node;
  expect(await runCheck({}, { ...PROFILE, node })).toBe(0);
});
