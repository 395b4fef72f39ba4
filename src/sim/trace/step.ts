import { assertNever } from '../../lib/assert.ts';
import type {
  Entry,
  Envelope,
  RaftCoreInput,
  NodeId,
  Ready,
  Role,
  VoteResponse,
} from '../../raft/core/types.ts';
import {
  formatEntries,
  formatIndexRange,
  formatNodeNames,
  formatPosition,
  formatEntryRangesByTerm,
  formatRaftMessage,
  formatReadIndexResponse,
  formatTransferOutcome,
} from './format.ts';

/** The state of a node that a trace tracks in order to report what each step changed. */
export interface TracedNodeState {
  role: Role;
  term: number;
  leader: NodeId | undefined;
  commitIndex: number;
  lastIndex: number;
  /** The latest round that the node started as leader, for reads or for probing logs. */
  round: number;
  /** The highest index that the node acknowledged in this term. */
  acknowledged: number;
}

const ROLE_LETTERS: Readonly<Record<Role, string>> = {
  follower: 'F',
  'pre-candidate': 'P',
  candidate: 'C',
  leader: 'L',
};

/** Formats a node's lane: `L3 12/14` leads term 3 with commit index 12 and last index 14. */
export function formatRoleTermAndIndexes({
  role,
  term,
  commitIndex,
  lastIndex,
}: TracedNodeState): string {
  return `${ROLE_LETTERS[role]}${term} ${commitIndex}/${lastIndex}`;
}

/** Describes the effects of a step, except for heartbeat traffic, and updates `known`. */
export function describeStepEffects(node: NodeId, known: TracedNodeState, ready: Ready): string[] {
  const descriptions = [
    ...describeRoleChanges(node, known, ready),
    ...describeLogChanges(known, ready),
    ...describeMessageEffects(known, ready),
    ...describeClientEffects(ready),
  ];
  known.role = ready.role;
  known.term = ready.term;
  known.leader = ready.leader;
  known.commitIndex = ready.commitIndex;
  known.lastIndex = ready.lastIndex;
  return descriptions;
}

function describeRoleChanges(
  node: NodeId,
  known: TracedNodeState,
  { role, term, leader, hardState }: Ready,
): string[] {
  const descriptions: string[] = [];
  const isNew = role !== known.role || term !== known.term;
  switch (role) {
    case 'follower':
      if (known.role === 'leader') descriptions.push('STEPS DOWN');
      if (leader !== undefined && (isNew || leader !== known.leader)) {
        descriptions.push(`follows ${leader} in t${term}`);
      } else if (term !== known.term) descriptions.push(`enters t${term}`);
      break;
    case 'pre-candidate':
      if (isNew) descriptions.push('hears no leader');
      break;
    case 'candidate':
      if (isNew) descriptions.push(`STANDS in t${term}`);
      break;
    case 'leader':
      if (isNew) descriptions.push(`LEADS t${term}`);
      break;
    default:
      assertNever(role);
  }
  const vote = hardState?.votedFor;
  if (vote !== undefined && vote !== node) descriptions.push(`votes for ${vote} in t${term}`);
  return descriptions;
}

function describeLogChanges(
  known: TracedNodeState,
  { entries, committed, role, logChange }: Ready,
): string[] {
  const descriptions: string[] = [];
  if (logChange?.type === 'compacted') descriptions.push(`compacts up to ${logChange.base.index}`);
  if (logChange?.type === 'replaced') {
    descriptions.push(`resets its log to start after ${formatPosition(logChange.base)}`);
    known.lastIndex = logChange.base.index;
  }
  const first = entries[0];
  if (first !== undefined) {
    if (first.index <= known.lastIndex) {
      descriptions.push(`TRUNCATES ${formatIndexRange(first.index, known.lastIndex)}`);
    }
    // A follower's entries are already shown in the message that delivered them.
    descriptions.push(
      `appends ${role === 'leader' ? formatEntries(entries) : formatEntryRangesByTerm(entries)}`,
    );
  }
  if (committed.length > 0) descriptions.push(`commits ${formatEntryRangesByTerm(committed)}`);
  return descriptions;
}

function describeMessageEffects(known: TracedNodeState, ready: Ready): string[] {
  const descriptions: string[] = [];
  const requested = { vote: [] as NodeId[], preVote: [] as NodeId[] };
  if (ready.term !== known.term) known.acknowledged = 0;
  let round = known.round;
  for (const { to, message } of [...ready.messages, ...ready.messagesAfterSync]) {
    switch (message.type) {
      case 'request-vote':
        (message.preVote ? requested.preVote : requested.vote).push(to);
        break;
      case 'vote-response':
        if (!message.granted)
          descriptions.push(`refuses ${to} a ${message.preVote ? 'pre-vote' : 'vote'}`);
        else if (message.preVote) descriptions.push(`grants ${to} a pre-vote`);
        break;
      case 'append-entries':
        round = Math.max(round, message.round);
        break;
      case 'append-response':
        if (!message.result.success)
          descriptions.push(`rejects ${to} at ${message.result.prevIndex}`);
        else if (message.result.matchIndex > known.acknowledged) {
          known.acknowledged = message.result.matchIndex;
          descriptions.push(`acks ${message.result.matchIndex} to ${to}`);
        }
        break;
      case 'timeout-now':
        descriptions.push(`asks ${to} to take over the leadership`);
        break;
      case 'install-snapshot':
        descriptions.push(
          `sends ${to} a chunk of the snapshot up to ${formatPosition(message.last)} at byte ${message.offset}`,
        );
        break;
      case 'read-index':
        descriptions.push(`asks ${to} for a read index`);
        break;
      case 'read-index-response':
        descriptions.push(formatReadIndexResponse(to, message));
        break;
      case 'snapshot-response':
        break;
      default:
        assertNever(message);
    }
  }
  if (requested.preVote.length > 0)
    descriptions.push(`asks ${formatNodeNames(requested.preVote)} for pre-votes`);
  if (requested.vote.length > 0)
    descriptions.push(`asks ${formatNodeNames(requested.vote)} for votes`);
  if (round > known.round) descriptions.push(`opens round ${round}`);
  known.round = round;
  return descriptions;
}

function describeClientEffects(ready: Ready): string[] {
  const { reads, refused, refusedReads, changes, transfers } = ready;
  const descriptions = reads.map(({ readIndex, leaseEndNs }) => {
    return `may read at ${readIndex}${leaseEndNs === undefined ? '' : ' by its lease'}`;
  });
  for (const end of transfers) descriptions.push(formatTransferOutcome(end));
  if (refused.length > 0) descriptions.push(`refuses ${refused.length} proposals`);
  if (refusedReads.length > 0) descriptions.push(`refuses ${refusedReads.length} reads`);
  for (const change of changes) {
    if (change.type === 'refused') descriptions.push(`rejects a membership change: ${change.why}`);
  }
  return [...new Set(descriptions)];
}

/** Returns whether the `story` level shows this input even if it had no effect. */
export function isShownInBriefTrace(input: RaftCoreInput, known: TracedNodeState): boolean {
  if (input.type !== 'message') return false;
  const { message } = input;
  switch (message.type) {
    case 'request-vote':
      return true;
    case 'vote-response':
      return message.term > known.term || isVoteForCurrentElection(message, known);
    case 'append-entries':
      return message.entries.length > 0 || message.term !== known.term;
    case 'append-response':
      return !message.result.success;
    case 'timeout-now':
    case 'read-index':
    case 'read-index-response':
      return true;
    case 'install-snapshot':
    case 'snapshot-response':
      return false;
    default:
      return assertNever(message);
  }
}

function isVoteForCurrentElection({ preVote }: VoteResponse, { role }: TracedNodeState): boolean {
  return role === (preVote ? 'pre-candidate' : 'candidate');
}

/** Returns whether the input caused the step's effects. Other inputs are omitted. */
export function didInputCauseEffects(
  input: RaftCoreInput,
  known: TracedNodeState,
  ready: Ready,
): boolean {
  if (input.type === 'propose') return ready.accepted.length === 0;
  if (input.type !== 'message') return false;
  const { message } = input;
  if (message.type === 'vote-response') return isShownInBriefTrace(input, known);
  if (message.type !== 'append-response' || !message.result.success) return true;
  // Show only the acknowledgements that advanced the commit index or confirmed a read.
  if (ready.reads.length > 0) return true;
  return ready.commitIndex > known.commitIndex && message.result.matchIndex > known.commitIndex;
}

/** Describes the messages that a step sends, grouping equal messages to several nodes. */
export function describeSentMessages(envelopes: readonly Envelope[]): string[] {
  const groups = Map.groupBy(envelopes, ({ message }) => formatRaftMessage(message));
  return Array.from(groups, ([text, group]) => `>${group.map(({ to }) => to).join(' ')} ${text}`);
}

/** Merges the entries of several writes. Later entries replace earlier ones at the same index. */
export function mergeWrittenEntries(lists: readonly (readonly Entry[])[]): readonly Entry[] {
  const all: Entry[] = [];
  for (const entries of lists) {
    const first = entries[0];
    if (first === undefined) continue;
    while ((all.at(-1)?.index ?? 0) >= first.index) all.pop();
    all.push(...entries);
  }
  return all;
}
