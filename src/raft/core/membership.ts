import { isJoint, isSameSet, isVoter, members } from './configuration.ts';
import { encodeConfiguration } from './configuration-codec.ts';
import { startHeartbeatRound } from './lease.ts';
import {
  appendAsLeader,
  currentConfiguration,
  type CoreState,
  type PlannedMembershipChange,
  type HeartbeatRoundStart,
} from './state.ts';
import type {
  MembershipChangeRefusal,
  Entry,
  RaftCoreInput,
  NodeId,
  Configuration,
} from './types.ts';

/**
 * Membership changes by joint consensus, one at a time (Raft §6; thesis §4.2.1, §4.3):
 *
 * 1. New members join as learners.
 * 2. When they have caught up and a majority of C_new responds, the leader appends `C_old,new`.
 * 3. When `C_old,new` is committed, the current leader appends `C_new`.
 * 4. When `C_new` is committed, a leader that is not part of it steps down.
 *
 * If the learners do not catch up, or too few new voters respond, the change is aborted before step
 * 2 and the learners are removed. If the leader fails before step 2, they remain learners until the
 * next change.
 */

/** A membership change is aborted after this many catch-up rounds (thesis §4.2.1). */
const CATCH_UP_ROUNDS_MAX = 10;

export function onChangeConfiguration(
  state: CoreState,
  { id, voters, addresses }: Extract<RaftCoreInput, { readonly type: 'change-configuration' }>,
): void {
  const why = findRefusalReason(state, voters);
  if (why !== undefined) return void state.out.changes.push({ type: 'refused', id, why });
  const current = currentConfiguration(state);
  const known = new Map([...current.addresses, ...addresses]);
  const learners = voters.filter((voter) => !current.voters.includes(voter));
  if (learners.length > 0) appendConfiguration(state, { ...current, learners, addresses: known });
  state.plannedChange = {
    id,
    voters,
    addresses: known,
    deadlineNs: state.nowNs + state.config.catchUpTimeoutNs,
    round: 1,
    roundStartNs: state.nowNs,
    targetIndex: state.log.lastIndex,
    livenessCheck: learners.length > 0 ? undefined : startVoterLivenessRound(state),
  };
}

function findRefusalReason(
  state: CoreState,
  voters: readonly NodeId[],
): MembershipChangeRefusal | undefined {
  if (state.role !== 'leader') return 'not-leader';
  if (voters.length === 0 || new Set(voters).size !== voters.length) return 'bad-voters';
  if (state.plannedChange !== undefined) return 'change-under-way';
  const { configurations, commitIndex, log, rules } = state;
  const mayBegin = rules.mayChangeMembership({
    configuration: configurations.current,
    configurationIndex: configurations.currentIndex,
    commitIndex,
    currentTerm: state.hard.term,
    committedTerm: log.termAt(commitIndex),
  });
  if (mayBegin) return undefined;
  return log.termAt(commitIndex) === state.hard.term ? 'change-under-way' : 'too-early';
}

/** Advances a membership change in each leader step, after the commit index is updated. */
export function advanceMembershipChange(state: CoreState): void {
  const { configurations, commitIndex, rules, plannedChange } = state;
  if (plannedChange?.livenessCheck !== undefined)
    checkNewVotersQuorum(state, plannedChange, plannedChange.livenessCheck);
  const { current, currentIndex } = configurations;
  if (isJoint(current)) {
    if (rules.mayEndJointConsensus({ configurationIndex: currentIndex, commitIndex })) {
      appendConfiguration(state, { ...current, outgoing: [], learners: [] });
    }
    return;
  }
  if (plannedChange === undefined || plannedChange.livenessCheck !== undefined) return;
  if (currentIndex <= commitIndex) advanceLearnerCatchUp(state, plannedChange);
}

/**
 * Learners catch up in rounds, each of which replicates the entries appended during the previous
 * one. They are ready when a round takes less than an election timeout (thesis §4.2.1).
 */
function advanceLearnerCatchUp(state: CoreState, change: PlannedMembershipChange): void {
  const { nowNs, config, progress } = state;
  const { current } = state.configurations;
  const isBehind = current.learners.some(
    (learner) => (progress.get(learner)?.matchIndex ?? 0) < change.targetIndex,
  );
  if (isBehind) {
    if (nowNs >= change.deadlineNs) abortChange(state, change, 'behind');
    return;
  }
  if (nowNs - change.roundStartNs < config.electionTimeout.minNs) {
    change.livenessCheck = startVoterLivenessRound(state);
    return;
  }
  if (change.round === CATCH_UP_ROUNDS_MAX) return abortChange(state, change, 'behind');
  change.round += 1;
  change.roundStartNs = nowNs;
  change.targetIndex = state.log.lastIndex;
}

/** Starts a heartbeat round, because a recently seen node may have failed since. */
function startVoterLivenessRound(state: CoreState): HeartbeatRoundStart {
  startHeartbeatRound(state);
  return { round: state.round, openedNs: state.nowNs };
}

function checkNewVotersQuorum(
  state: CoreState,
  change: PlannedMembershipChange,
  livenessCheck: HeartbeatRoundStart,
): void {
  const canDecide = state.rules.newVotersRespond({
    voters: change.voters,
    answers: (voter) =>
      voter === state.config.id ||
      (state.progress.get(voter)?.acknowledgedRound ?? 0) >= livenessCheck.round,
  });
  if (canDecide) return appendNewVoters(state, change);
  if (state.nowNs - livenessCheck.openedNs < state.config.electionTimeout.minNs) return;
  abortChange(state, change, 'unheard');
}

function abortChange(
  state: CoreState,
  { id }: PlannedMembershipChange,
  why: MembershipChangeRefusal,
): void {
  state.plannedChange = undefined;
  const current = currentConfiguration(state);
  if (current.learners.length > 0) appendConfiguration(state, { ...current, learners: [] });
  state.out.changes.push({ type: 'refused', id, why });
}

/** Appends the entry that decides the change: `C_old,new`, unless the voters stay the same. */
function appendNewVoters(
  state: CoreState,
  { id, voters, addresses }: PlannedMembershipChange,
): void {
  state.plannedChange = undefined;
  const current = currentConfiguration(state);
  const isSame = isSameSet(voters, current.voters);
  const outgoing = isSame ? [] : current.voters;
  const { index, term } = appendConfiguration(state, { voters, outgoing, learners: [], addresses });
  state.out.changes.push({ type: 'appended', id, index, term });
}

function appendConfiguration(state: CoreState, configuration: Configuration): Entry {
  const { addresses } = configuration;
  const all = members(configuration);
  const memberAddresses = new Map([...addresses].filter(([node]) => all.includes(node)));
  const data = encodeConfiguration({ ...configuration, addresses: memberAddresses });
  return appendAsLeader(state, { kind: 'configuration', data });
}

export function mayStartElection(state: CoreState): boolean {
  const { config, configurations, commitIndex, rules } = state;
  const { current, currentIndex } = configurations;
  return rules.mayCampaign({
    isVoter: isVoter(current, config.id),
    wasVoter: isVoter(configurations.previous, config.id),
    configurationIndex: currentIndex,
    commitIndex,
  });
}

/**
 * Whether the leader must step down because its removal is committed. Until then it manages a
 * cluster of which it is not a member, and does not count itself (§6).
 */
export function leaderMustStepDown(state: CoreState): boolean {
  const { config, configurations, commitIndex, rules } = state;
  return rules.mustStepDownOnRemoval({
    isVoter: isVoter(configurations.current, config.id),
    configurationIndex: configurations.currentIndex,
    commitIndex,
  });
}

export function mayAppendCommands({ config, configurations, rules }: CoreState): boolean {
  return rules.mayAppendCommands({ isVoter: isVoter(configurations.current, config.id) });
}
