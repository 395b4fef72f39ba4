import { expect, test } from 'vitest';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { allVoters } from '../../raft/core/configuration.ts';
import type { RaftSafetyRules } from '../../raft/core/rules.ts';
import { logIndex } from '../../raft/core/types.ts';
import { SimCluster } from '../cluster.ts';
import { findQuorumLeader } from './liveness.ts';
import type { Simulation } from '../simulation.ts';
import {
  guaranteesStableLeader,
  checkLivenessAfterLeaderKill,
  checkStableLeader,
} from './stable-leader.ts';
import { QUICK_RESTART_PROFILE } from '../testing/test-profile.ts';
import { startTestCluster } from '../testing/small-cluster.ts';

async function runCheck(
  rules: Partial<RaftSafetyRules>,
  what: (sim: Simulation, cluster: SimCluster) => Promise<unknown>,
): Promise<SimCluster> {
  const { sim, cluster, play } = startTestCluster({
    seed: 'steadiness',
    profile: QUICK_RESTART_PROFILE,
    rules,
  });
  return play(async () => {
    await sim.sleep(SECOND);
    await what(sim, cluster);
    // Let one more event pass, so that a reported violation ends the run.
    await sim.sleep(1);
    return cluster;
  });
}

const forSeconds = (sim: Simulation, cluster: SimCluster): Promise<void> =>
  checkStableLeader(sim, cluster, 5 * SECOND);

test('a leader stays in office while there are no faults (thesis §6.2)', async () => {
  await expect(runCheck({}, forSeconds)).resolves.toBeInstanceOf(SimCluster);
});

test('a leader that steps down without cause violates liveness-steady', async () => {
  // A response can take longer than this limit.
  const mustStepDown: RaftSafetyRules['mustStepDown'] = ({ nowNs, quorumHeardNs }) =>
    nowNs - quorumHeardNs >= 8 * MILLISECOND;
  const checking = runCheck({ mustStepDown }, async (sim, cluster) => {
    while (findQuorumLeader(cluster) === undefined) await sim.sleep(MILLISECOND);
    await forSeconds(sim, cluster);
  });
  await expect(checking).rejects.toMatchObject({ violation: { invariant: 'liveness-steady' } });
});

test('a profile with late heartbeats, no PreVote or no CheckQuorum does not guarantee a stable leader', () => {
  expect(guaranteesStableLeader(QUICK_RESTART_PROFILE)).toBe(true);
  const slow = { minNs: SECOND, maxNs: SECOND };
  expect(guaranteesStableLeader({ ...QUICK_RESTART_PROFILE, latency: slow })).toBe(false);
  expect(guaranteesStableLeader({ ...QUICK_RESTART_PROFILE, driftPpmMax: 900_000 })).toBe(false);
  for (const off of [{ preVote: false }, { checkQuorum: false }]) {
    expect(
      guaranteesStableLeader({
        ...QUICK_RESTART_PROFILE,
        node: { ...QUICK_RESTART_PROFILE.node, ...off },
      }),
    ).toBe(false);
  }
});

test('the remaining quorum serves while the leader is down, and the leader is restarted afterwards', async () => {
  const cluster = await runCheck({}, checkLivenessAfterLeaderKill);
  expect(cluster.nodes.filter((node) => !cluster.node(node).isUp())).toEqual([]);
});

test('a commit or read rule that needs all nodes violates liveness-progress while one is down', async () => {
  const leaderCommitIndex: RaftSafetyRules['leaderCommitIndex'] = ({
    configuration,
    matchIndex,
    commitIndex,
  }) => logIndex(Math.max(commitIndex, Math.min(...allVoters(configuration).map(matchIndex))));
  await expect(runCheck({ leaderCommitIndex }, checkLivenessAfterLeaderKill)).rejects.toMatchObject(
    {
      violation: { invariant: 'liveness-progress' },
    },
  );
  const isReadConfirmed: RaftSafetyRules['isReadConfirmed'] = ({
    configuration,
    round,
    acknowledgedRound,
  }) => allVoters(configuration).every((voter) => acknowledgedRound(voter) >= round);
  await expect(runCheck({ isReadConfirmed }, checkLivenessAfterLeaderKill)).rejects.toMatchObject({
    violation: { invariant: 'liveness-progress' },
  });
});
