import { makeConfiguration } from '../configuration.ts';
import {
  type AppendEntries,
  type AppendResponse,
  type RaftCoreInput,
  type InstallSnapshot,
  logIndex,
  type LogPosition,
  type Message,
  nodeId,
  type Ready,
  type RequestVote,
  toTerm,
  type VoteResponse,
} from '../types.ts';
import { ELECTION_TIMEOUT_RANGE_NS } from './network.ts';

export function messageFrom(sender: string, message: Message): RaftCoreInput {
  return { type: 'message', from: nodeId(sender), message };
}

/** Returns a proposal whose data is its id. */
export function makeProposalInput(id: number): RaftCoreInput {
  return { type: 'propose', id, data: Uint8Array.of(id) };
}

/** Returns acknowledgements of index `match` and of the latest round from the named followers. */
export function acknowledgementsFrom(
  one: { readonly ready: Ready },
  match: number,
  ...names: string[]
): RaftCoreInput[] {
  return names.map((name) => {
    const rounds = one.ready.messages.flatMap(({ to, message }) =>
      to === nodeId(name) && message.type === 'append-entries' ? [message.round] : [],
    );
    return messageFrom(name, makeAppendSuccess(one.ready.term, match, Math.max(0, ...rounds)));
  });
}

export function makeMembershipChangeInput(id: number, ...voters: readonly string[]): RaftCoreInput {
  const named = voters.map((voter) => nodeId(voter));
  return { type: 'change-configuration', id, voters: named, addresses: new Map() };
}

export function makeRequestVote(
  at: number,
  lastTerm: number,
  lastIndex: number,
  preVote = false,
): RequestVote {
  return {
    type: 'request-vote',
    preVote,
    term: toTerm(at),
    lastLog: { term: toTerm(lastTerm), index: logIndex(lastIndex) },
  };
}

export function voteResponse(at: number, granted: boolean, preVote = false): VoteResponse {
  return { type: 'vote-response', preVote, term: toTerm(at), granted };
}

/** @param prev - index and term */
export function makeAppendEntries(
  at: number,
  prev: [number, number],
  rest: Partial<AppendEntries>,
): AppendEntries {
  return {
    type: 'append-entries',
    term: toTerm(at),
    prev: { index: logIndex(prev[0]), term: toTerm(prev[1]) },
    entries: [],
    leaderCommit: logIndex(0),
    round: 0,
    ...rest,
  };
}

export function makeAppendSuccess(at: number, matchIndex: number, round = 0): AppendResponse {
  return {
    type: 'append-response',
    term: toTerm(at),
    round,
    result: { success: true, matchIndex: logIndex(matchIndex) },
    patienceNs: ELECTION_TIMEOUT_RANGE_NS.minNs,
  };
}

/** Returns the first chunk of a multi-chunk snapshot. */
export function makeFirstSnapshotChunk(
  at: number,
  last: LogPosition,
  rest: Partial<InstallSnapshot> = {},
): InstallSnapshot {
  return {
    type: 'install-snapshot',
    term: toTerm(at),
    last,
    configuration: makeConfiguration(['n1', 'n2'].map(nodeId)),
    offset: 0,
    data: Uint8Array.of(1),
    done: false,
    ...rest,
  };
}
