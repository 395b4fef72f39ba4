import { expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import type { RaftSafetyRules } from '../../raft/core/rules.ts';
import type { SimCluster } from '../cluster.ts';
import { leaderlessTimeBoundNs, checkLeadershipTransfer } from './transfer.ts';
import { checkLivenessDuringReconfiguration } from './membership.ts';
import type { Simulation } from '../simulation.ts';
import { QUICK_RESTART_PROFILE } from '../testing/test-profile.ts';
import { startTestCluster } from '../testing/small-cluster.ts';

/** Runs a liveness check and returns the cluster if it passes. */
async function runCheck(
  what: (sim: Simulation, cluster: SimCluster) => Promise<void>,
  { size, rules }: { readonly size: number; readonly rules?: Partial<RaftSafetyRules> },
): Promise<SimCluster> {
  const profile = QUICK_RESTART_PROFILE;
  const { sim, cluster, play } = startTestCluster({ size, profile, rules: rules ?? {} });
  return play(async () => {
    await sim.sleep(2 * SECOND);
    await what(sim, cluster);
    // Let one more event pass, so that a reported violation ends the run.
    await sim.sleep(1);
    return cluster;
  });
}

test.each([3, 5])(
  'a quorum of %i nodes keeps serving when a change without a live majority is requested (§6)',
  async (size) => {
    const cluster = await runCheck(checkLivenessDuringReconfiguration, { size });
    expect(cluster.configuration.voters).toHaveLength(size);
    expect(cluster.nodes.every((node) => cluster.node(node).isUp())).toBe(true);
  },
);

test('starting a change without a live majority violates liveness-leader (§6)', async () => {
  const checking = runCheck(checkLivenessDuringReconfiguration, {
    size: 3,
    rules: { newVotersRespond: () => true },
  });
  await expect(checking).rejects.toMatchObject({ violation: { invariant: 'liveness-leader' } });
});

test('a leader under load transfers leadership and leaves within an election timeout (thesis §3.10, §4.2.2)', async () => {
  const { configuration, leader } = await runCheck(checkLeadershipTransfer, { size: 4 });
  expect(configuration.voters).toHaveLength(3);
  expect(configuration.voters).toContain(leader);
});

test('a leader that keeps appending while it leaves violates liveness-hand-over', async () => {
  const checking = runCheck(checkLeadershipTransfer, {
    size: 4,
    rules: { mayAppendCommands: () => true },
  });
  await expect(checking).rejects.toMatchObject({ violation: { invariant: 'liveness-hand-over' } });
});

test('there is no transfer bound if network and disk latency exceed the election timeout', () => {
  const sync = { minNs: 0, maxNs: SECOND };
  expect(leaderlessTimeBoundNs(QUICK_RESTART_PROFILE)).toBeGreaterThan(0);
  const slow = { ...QUICK_RESTART_PROFILE, disk: { ...QUICK_RESTART_PROFILE.disk, sync } };
  expect(leaderlessTimeBoundNs(slow)).toBeUndefined();
});
