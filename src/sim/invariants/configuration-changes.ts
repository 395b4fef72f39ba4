import {
  hasQuorum,
  isJoint,
  isSameSet,
  isVoter,
  allVoters,
} from '../../raft/core/configuration.ts';
import { decodeConfiguration } from '../../raft/core/configuration-codec.ts';
import type { Ready, NodeId, Configuration } from '../../raft/core/types.ts';
import type { NodeStateMirror } from './node-view.ts';
import { formatConfiguration } from '../trace/format.ts';
import type { ViolationCallback } from './report.ts';
import type { MembershipChangeResponse, RequestedVoterSet } from '../../raft/driver/membership.ts';
import type { CommittedEntries } from './state-machine-safety.ts';

/**
 * Checks that a leader starts a change only from a committed configuration and after committing an
 * entry of its own term, and that the quorums of consecutive configurations overlap: C_old, then
 * C_old,new, and once that is committed C_new (Raft §6). A leader elected by both majorities may
 * finish a change without a commit of its own, because one of its voters would have had a committed
 * C_new.
 *
 * @param view - the state before the step
 */
export function checkOneChangeAtATime(
  report: ViolationCallback,
  view: NodeStateMirror,
  ready: Ready,
): void {
  if (ready.role !== 'leader') return;
  const { node, log } = view;
  let { index, configuration: before } = log.configurationAt(Infinity);
  for (const entry of ready.entries) {
    if (entry.kind !== 'configuration') continue;
    const after = decodeConfiguration(entry.data);
    const inStep = ready.entries.find((one) => one.index === ready.commitIndex)?.term;
    const committedTerm = inStep ?? log.termAt(ready.commitIndex);
    const change = `${node}, leader of term ${ready.term}, changed the configuration from ${formatConfiguration(before)} to ${formatConfiguration(after)}`;
    if (!isValidNextConfiguration(before, after)) {
      report(
        'one-change-at-a-time',
        [node],
        `${change}, but the quorums of the two configurations need not overlap`,
      );
    } else if (index > ready.commitIndex) {
      const explanation = `${change}, though the previous configuration at index ${index} is not committed`;
      report('one-change-at-a-time', [node], explanation);
    } else if (!isJoint(before) && committedTerm !== ready.term) {
      const explanation = `${change}, though the leader has committed no entry in its term`;
      report('one-change-at-a-time', [node], explanation);
    }
    before = after;
    index = entry.index;
  }
}

function isValidNextConfiguration(before: Configuration, after: Configuration): boolean {
  if (isJoint(before)) return !isJoint(after) && isSameSet(before.voters, after.voters);
  return isSameSet(before.voters, isJoint(after) ? after.outgoing : after.voters);
}

/**
 * Checks that a new leader has durable votes from a quorum of the configuration in its log (Raft
 * §5.2, §6).
 *
 * @param view - the state after the election
 */
export function checkElectedByQuorum(
  report: ViolationCallback,
  view: NodeStateMirror,
  views: readonly NodeStateMirror[],
): void {
  const { node, term, log } = view;
  const { configuration } = log;
  const mayHaveVoted = (voter: string): boolean => {
    if (voter === node) return true;
    return views.find((one) => one.node === voter)?.mayHaveVotedFor(node, term) !== false;
  };
  if (hasQuorum(configuration, mayHaveVoted)) return;
  const explanation =
    `${node} leads in term ${term} without the votes of a quorum of ${formatConfiguration(configuration)}, ` +
    `the configuration in its log`;
  report('elected-by-quorum', [node], explanation);
}

/**
 * Checks that a leader steps down once it has committed a configuration that excludes it (Raft §6).
 *
 * @param view - the state before the step
 */
export function checkRemovedLeaderStepsDown(
  report: ViolationCallback,
  view: NodeStateMirror,
  ready: Ready,
): void {
  const { node, role, term, log, commitIndex } = view;
  if (role !== 'leader' || ready.role !== 'leader' || ready.term !== term) return;
  const { index, configuration } = log.configurationAt(Infinity);
  if (index > commitIndex || isVoter(configuration, node)) return;
  const explanation =
    `${node} still leads in term ${term}, though the configuration ` +
    `${formatConfiguration(configuration)} that it committed at index ${index} excludes it`;
  report('who-left-leads-no-more', [node], explanation);
}

interface PendingMembershipChange {
  readonly voters: readonly NodeId[];
  /** The highest committed index at the time of the request. */
  readonly committedIndex: number;
}

/**
 * Checks that a confirmed membership change was committed, by any leader, after it was requested
 * (Raft §6). Operators decommission machines based on that confirmation.
 */
export function makeConfirmedChangeCheck(
  report: ViolationCallback,
  committed: CommittedEntries,
): {
  onChangeRequest(node: NodeId, request: number, change: RequestedVoterSet): void;
  onChangeResponse(node: NodeId, request: number, answer: MembershipChangeResponse): void;
  onNodeStopped(node: NodeId): void;
} {
  const open = new Map<NodeId, Map<number, PendingMembershipChange>>();
  return {
    onChangeRequest(node, request, { voters }) {
      const pending = open.get(node) ?? new Map<number, PendingMembershipChange>();
      open.set(node, pending.set(request, { voters, committedIndex: committed.lastIndex }));
    },
    onChangeResponse(node, request, answer) {
      const pending = open.get(node)?.get(request);
      open.get(node)?.delete(request);
      if (pending === undefined || answer.type !== 'ok') return;
      const { voters, committedIndex } = pending;
      const { index } = answer;
      const entry = committed.entryAt(index);
      const made = entry?.kind === 'configuration' ? decodeConfiguration(entry.data) : undefined;
      const isMade = made !== undefined && !isJoint(made) && isSameSet(voters, allVoters(made));
      if (isMade && index > committedIndex) return;
      const there = made === undefined ? 'no configuration' : formatConfiguration(made);
      const explanation =
        `${node} confirmed the voters ${voters.join(' ')} at index ${index}, ` +
        (isMade ? 'which was committed before the request' : `where ${there} is committed`);
      report('confirmed-change-was-made', [node], explanation);
    },
    onNodeStopped(node) {
      open.delete(node);
    },
  };
}
