import { expect, test } from 'vitest';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { allVoters } from '../../raft/core/configuration.ts';
import type { Rules } from '../../raft/core/rules.ts';
import { logIndex } from '../../raft/core/types.ts';
import { SimCluster } from '../cluster.ts';
import { followedLeader } from './liveness.ts';
import type { Simulation } from '../simulation.ts';
import { isSteady, proveLivenessWithoutLeader, proveSteadiness } from './steadiness.ts';
import { QUICK_RESTARTS } from '../testing/plain-profile.ts';
import { smallCluster } from '../testing/small-cluster.ts';

async function ask(
  rules: Partial<Rules>,
  what: (sim: Simulation, cluster: SimCluster) => Promise<unknown>,
): Promise<SimCluster> {
  const { sim, cluster, play } = smallCluster({
    seed: 'steadiness',
    profile: QUICK_RESTARTS,
    rules,
  });
  return play(async () => {
    await sim.sleep(SECOND);
    await what(sim, cluster);
    // The run ends with the event in which something was missed.
    await sim.sleep(1);
    return cluster;
  });
}

const forSeconds = (sim: Simulation, cluster: SimCluster): Promise<void> =>
  proveSteadiness(sim, cluster, 5 * SECOND);

test('who leads, leads on where nothing is wrong (thesis §6.2)', async () => {
  await expect(ask({}, forSeconds)).resolves.toBeInstanceOf(SimCluster);
});

test('a leader that gives up by itself is not steady', async () => {
  // An answer may take longer than that.
  const mustStepDown: Rules['mustStepDown'] = ({ nowNs, quorumHeardNs }) =>
    nowNs - quorumHeardNs >= 8 * MILLISECOND;
  const asked = ask({ mustStepDown }, async (sim, cluster) => {
    while (followedLeader(cluster) === undefined) await sim.sleep(MILLISECOND);
    await forSeconds(sim, cluster);
  });
  await expect(asked).rejects.toMatchObject({ violation: { invariant: 'liveness-steady' } });
});

test('nothing is asked where heartbeats may come late, or anybody may stand', () => {
  expect(isSteady(QUICK_RESTARTS)).toBe(true);
  const slow = { minNs: SECOND, maxNs: SECOND };
  expect(isSteady({ ...QUICK_RESTARTS, latency: slow })).toBe(false);
  expect(isSteady({ ...QUICK_RESTARTS, driftPpmMax: 900_000 })).toBe(false);
  for (const off of [{ preVote: false }, { checkQuorum: false }]) {
    expect(isSteady({ ...QUICK_RESTARTS, node: { ...QUICK_RESTARTS.node, ...off } })).toBe(false);
  }
});

test('a quorum serves without its leader, which is there again afterwards', async () => {
  const cluster = await ask({}, proveLivenessWithoutLeader);
  expect(cluster.nodes.filter((node) => !cluster.node(node).isUp())).toEqual([]);
});

test('what needs everybody is found while one is down', async () => {
  const leaderCommitIndex: Rules['leaderCommitIndex'] = ({
    configuration,
    matchIndex,
    commitIndex,
  }) => logIndex(Math.max(commitIndex, Math.min(...allVoters(configuration).map(matchIndex))));
  await expect(ask({ leaderCommitIndex }, proveLivenessWithoutLeader)).rejects.toMatchObject({
    violation: { invariant: 'liveness-progress' },
  });
  const isReadConfirmed: Rules['isReadConfirmed'] = ({ configuration, round, acknowledgedRound }) =>
    allVoters(configuration).every((voter) => acknowledgedRound(voter) >= round);
  await expect(ask({ isReadConfirmed }, proveLivenessWithoutLeader)).rejects.toMatchObject({
    violation: { invariant: 'liveness-progress' },
  });
});
