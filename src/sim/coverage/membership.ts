import { isJoint, isMember, isVoter, members } from '../../raft/core/configuration.ts';
import { decodeConfiguration } from '../../raft/core/configuration-codec.ts';
import type { RaftCoreInput, Ready } from '../../raft/core/types.ts';
import type { CoverageCounts } from './names.ts';
import type { NodeCoverageState } from './node-state.ts';

/** Counts the membership events of a step. `seen` is the node's state before the step. */
export function countMembershipEvents(
  counts: CoverageCounts,
  seen: NodeCoverageState,
  inputs: readonly RaftCoreInput[],
  ready: Ready,
): void {
  for (const input of inputs) {
    if (input.type === 'message' && input.message.type === 'request-vote') {
      countNonMemberVote(counts, seen, input.from, ready);
    }
  }
  const first = ready.entries[0];
  if (first !== undefined) countConfigurationEntries(counts, seen, first.index, ready);
  if (ready.role === 'leader') countLeaderMembershipEvents(counts, seen, ready);
  else if (seen.role === 'leader' && isRemovedFromVoters(seen, ready))
    counts['leader-removed-itself'] += 1;
  for (const change of ready.changes) {
    if (change.type === 'refused') {
      counts[change.why === 'behind' ? 'learner-given-up' : 'change-refused'] += 1;
    }
  }
  seen.configuration = ready.configuration;
  seen.configurationIndex = ready.configurationIndex;
}

/** Returns whether the node's configuration is committed and excludes the node as a voter. */
export function isRemovedFromVoters({ node }: NodeCoverageState, ready: Ready): boolean {
  const { configuration, configurationIndex, commitIndex } = ready;
  return !isVoter(configuration, node) && configurationIndex <= commitIndex;
}

function countNonMemberVote(
  counts: CoverageCounts,
  seen: NodeCoverageState,
  from: NodeCoverageState['node'],
  ready: Ready,
): void {
  const { configuration } = ready;
  if (isMember(configuration, from)) return;
  // A node without a configuration cannot know that the candidate was removed.
  if (members(configuration).length > 0) counts['removed-node-asked-for-vote'] += 1;
  const isGranted = ready.messagesAfterSync.some(
    ({ to, message }) =>
      to === from && message.type === 'vote-response' && message.granted && !message.preVote,
  );
  if (isGranted && !isMember(seen.configuration, from)) counts['vote-for-unknown-candidate'] += 1;
}

function countConfigurationEntries(
  counts: CoverageCounts,
  seen: NodeCoverageState,
  firstIndex: number,
  { entries, role, configuration }: Ready,
): void {
  if (firstIndex <= seen.configurationIndex) counts['configuration-rolled-back'] += 1;
  if (members(seen.configuration).length === 0 && members(configuration).length > 0) {
    counts['node-joined-empty'] += 1;
  }
  if (role !== 'leader') return;
  let [before, beforeIndex] = [seen.configuration, seen.configurationIndex];
  for (const entry of entries) {
    if (entry.kind !== 'configuration') continue;
    counts['configuration-appended'] += 1;
    const after = decodeConfiguration(entry.data);
    if (after.learners.length > 0) counts['learner-added'] += 1;
    if (isJoint(after) && before.learners.length > 0) counts['learner-caught-up'] += 1;
    const began = seen.terms[beforeIndex] ?? entry.term;
    if (isJoint(before) && began < entry.term) counts['change-finished-by-new-leader'] += 1;
    before = after;
    beforeIndex = entry.index;
  }
}

function countLeaderMembershipEvents(
  counts: CoverageCounts,
  seen: NodeCoverageState,
  ready: Ready,
): void {
  const isElected = seen.role !== 'leader' || seen.term !== ready.term;
  if (isElected && isJoint(ready.configuration)) counts['elected-while-joint'] += 1;
  if (isElected && !isVoter(ready.configuration, seen.node))
    counts['elected-without-own-vote'] += 1;
  for (const entry of ready.committed) {
    if (entry.kind === 'configuration') {
      const isHalfWay = isJoint(decodeConfiguration(entry.data));
      counts[isHalfWay ? 'joint-committed' : 'configuration-committed'] += 1;
    } else if (!isElected && isJoint(seen.configuration)) {
      counts['committed-by-both-majorities'] += 1;
    }
  }
}
