import { defined } from '../../lib/assert.ts';
import { highestReachedByQuorum } from './configuration.ts';
import type { CoreConfig } from './core-config.ts';
import { currentConfiguration, type CoreState } from './state.ts';

/** How often round start times are sampled per heartbeat interval. Rounding shortens leases. */
const LEASE_TIMESTAMPS_PER_HEARTBEAT = 16;

/**
 * Returns the vote refusal period: how long after contact with a leader this node promises to
 * reject votes. Leader leases rely on it.
 */
export function voteRefusalPeriodNs(
  config: Pick<CoreConfig, 'checkQuorum' | 'electionTimeout'>,
): number {
  return config.checkQuorum ? config.electionTimeout.minNs : 0;
}

/** Starts a heartbeat round with a fresh number, which is sent to every follower. */
export function startHeartbeatRound(state: CoreState): void {
  state.round += 1;
  state.wantedRound = state.round;
  const { roundTimes, nowNs } = state;
  const { heartbeatIntervalNs } = state.config;
  const lastNs = roundTimes.at(-1)?.openedNs ?? -Infinity;
  if (nowNs - lastNs < heartbeatIntervalNs / LEASE_TIMESTAMPS_PER_HEARTBEAT) return;
  roundTimes.push({ round: state.round, openedNs: nowNs });
  while (roundTimes.length > 1 && isTooOldForLease(state, roundTimes[0]?.openedNs ?? nowNs))
    roundTimes.shift();
}

/** Whether no response to a round that started at `sentNs` could still grant a lease. */
function isTooOldForLease({ config, rules, nowNs }: CoreState, sentNs: number): boolean {
  const { minNs } = config.electionTimeout;
  const longest = { patienceNs: minNs, electionTimeoutNsMin: minNs, clockDriftPpm: 0 };
  return rules.leaseEndNs({ sentNs, ...longest }) < nowNs;
}

/**
 * Returns the time until which this leader may serve reads without a heartbeat round.
 *
 * SAFETY (thesis §6.4.1): a response to a round proves that the follower heard from this leader
 * after the round started, and states how long it rejects votes from then on. That period is the
 * follower's own minimum election timeout, which may be shorter than the leader's during a rolling
 * change.
 */
export function leaderLeaseEndNs(state: CoreState): number {
  const { config, rules, nowNs } = state;
  const { leaseDriftPpm: clockDriftPpm } = config;
  const electionTimeoutNsMin = config.electionTimeout.minNs;
  return highestReachedByQuorum(currentConfiguration(state), (voter) => {
    if (voter === config.id) {
      const patienceNs = voteRefusalPeriodNs(config);
      return rules.leaseEndNs({ sentNs: nowNs, patienceNs, electionTimeoutNsMin, clockDriftPpm });
    }
    const { acknowledgedRound, patienceNs } = defined(
      state.progress.get(voter),
      'a leader must track the progress of every other voter',
    );
    const sentNs = roundStartNs(state, acknowledgedRound);
    return rules.leaseEndNs({ sentNs, patienceNs, electionTimeoutNsMin, clockDriftPpm });
  });
}

/** Returns the start time of the round or of an earlier one, so the result is never too late. */
function roundStartNs({ roundTimes }: CoreState, round: number): number {
  for (let at = roundTimes.length - 1; at >= 0; at--) {
    const time = roundTimes[at];
    if (time !== undefined && time.round <= round) return time.openedNs;
  }
  return -Infinity;
}

/** Renews the lease with each heartbeat as long as there have been recent lease reads. */
export function renewLease(state: CoreState): void {
  const { nowNs, config } = state;
  if (!config.checkQuorum || nowNs - state.leaseWantedNs >= config.electionTimeout.minNs) return;
  const lastNs = state.roundTimes.at(-1)?.openedNs ?? -Infinity;
  if (nowNs - lastNs >= config.heartbeatIntervalNs) startHeartbeatRound(state);
}
