import type { Brand } from '../../lib/brand.ts';

/** An election term, counted from 1; 0 before the first election (§5.1). */
export type Term = Brand<number, 'Term'>;

/**
 * The cluster membership. Quorums are always computed from a configuration, never from a node
 * count, so that joint consensus (§6) applies everywhere.
 */
export interface Configuration {
  /** The voters (C_new during joint consensus). Empty only on a node that waits to join. */
  readonly voters: readonly NodeId[];
  /** C_old during joint consensus, of which a majority is also required. Otherwise empty. */
  readonly outgoing: readonly NodeId[];
  /** Members that receive the log but do not vote. */
  readonly learners: readonly NodeId[];
  /** The peer address (`HOST:PORT`) of each member whose address is known. */
  readonly addresses: ReadonlyMap<NodeId, string>;
}

export function toTerm(value: number): Term {
  return value as Term;
}

/** A log index, counted from 1; 0 is the position before the first entry (§5.3). */
export type LogIndex = Brand<number, 'LogIndex'>;
export function logIndex(value: number): LogIndex {
  return value as LogIndex;
}

export type NodeId = Brand<string, 'NodeId'>;
export function nodeId(name: string): NodeId {
  return name as NodeId;
}

export interface LogPosition {
  readonly term: Term;
  readonly index: LogIndex;
}

/**
 * A `noop` starts a leader's term (§8), a `command` goes to the state machine, and a
 * `configuration` changes the membership (§6; see `encodeConfiguration`).
 */
export type EntryKind = 'noop' | 'command' | 'configuration';

export interface Entry extends LogPosition {
  readonly kind: EntryKind;
  /** The session id and sequence number, if the request belongs to a session. */
  readonly client?: { readonly id: number; readonly sequence: number };
  readonly data: Uint8Array;
}

/** The persistent state other than the log (Figure 2). */
export interface HardState {
  readonly term: Term;
  readonly votedFor: NodeId | undefined;
}

/** RequestVote (§5.2). Granting a pre-vote changes no state (thesis §9.6). */
export interface RequestVote {
  readonly type: 'request-vote';
  readonly preVote: boolean;
  /** The candidate's term; for a pre-vote the term that it would start. */
  readonly term: Term;
  readonly lastLog: LogPosition;
  /** Set for a leadership transfer, which bypasses the vote refusal period (thesis §3.10). */
  readonly transfer?: true;
}

export interface VoteResponse {
  readonly type: 'vote-response';
  readonly preVote: boolean;
  /** The voter's term; for a granted pre-vote the proposed term. */
  readonly term: Term;
  readonly granted: boolean;
}

/** AppendEntries (§5.3). Without entries it is a heartbeat and a probe of the log at `prev`. */
export interface AppendEntries {
  readonly type: 'append-entries';
  readonly term: Term;
  readonly prev: LogPosition;
  readonly entries: readonly Entry[];
  readonly leaderCommit: LogIndex;
  /** The leader's newest heartbeat round, which the response echoes (thesis §6.4). */
  readonly round: number;
}

export interface AppendResponse {
  readonly type: 'append-response';
  readonly term: Term;
  /** The acknowledged heartbeat round, which confirms the sender's leadership. */
  readonly round: number;
  readonly result:
    | {
        readonly success: true;
        /** The last index that matches the leader's log *and* is durable on the follower. */
        readonly matchIndex: LogIndex;
      }
    | {
        readonly success: false;
        /** The index that did not match. */
        readonly prevIndex: LogIndex;
        /** The follower's last position that may match, from which the leader continues probing. */
        readonly hint: LogPosition;
      };
  /**
   * The vote refusal period: how long the follower promises to reject other candidates. Leases rely
   * on it (thesis §6.4.1). Older versions omit it.
   */
  readonly patienceNs?: number | undefined;
}

/** Makes the target of a leadership transfer start an election immediately (thesis §3.10). */
export interface TimeoutNow {
  readonly type: 'timeout-now';
  readonly term: Term;
}

/** InstallSnapshot (§7): one snapshot chunk, for a follower whose next entry was compacted. */
export interface InstallSnapshot {
  readonly type: 'install-snapshot';
  readonly term: Term;
  /** The paper's `lastIncludedIndex` and `lastIncludedTerm`. */
  readonly last: LogPosition;
  /** The configuration in effect at `last`. */
  readonly configuration: Configuration;
  readonly offset: number;
  readonly data: Uint8Array;
  readonly done: boolean;
}

export interface SnapshotResponse {
  readonly type: 'snapshot-response';
  readonly term: Term;
  readonly last: LogPosition;
  /** The byte offset from which the leader should continue. */
  readonly nextOffset: number;
  /** Whether the complete snapshot failed its checksum verification. */
  readonly isDamaged: boolean;
}

/** A follower's request for the index that it must apply before serving its reads (thesis §6.4). */
export interface ReadIndexRequest {
  readonly type: 'read-index';
  readonly term: Term;
  /** The request id. A follower never reuses one, even after a restart. */
  readonly ask: number;
  /** Whether the leader may confirm the read by its lease (thesis §6.4.1). */
  readonly lease: boolean;
}

export interface ReadIndexResponse {
  readonly type: 'read-index-response';
  readonly term: Term;
  readonly ask: number;
  /** Undefined if the responding node is not the leader. */
  readonly readIndex: LogIndex | undefined;
  /** Whether the leader confirmed the read by its lease instead of a heartbeat round. */
  readonly lease: boolean;
}

export type Message =
  | RequestVote
  | VoteResponse
  | AppendEntries
  | AppendResponse
  | TimeoutNow
  | InstallSnapshot
  | SnapshotResponse
  | ReadIndexRequest
  | ReadIndexResponse;

export interface Envelope {
  readonly to: NodeId;
  readonly message: Message;
}

/** Identifies a request between the core and its driver. */
export type RequestId = number;

export type RaftCoreInput =
  /** Makes the core check its deadlines. */
  | { readonly type: 'tick' }
  | { readonly type: 'message'; readonly from: NodeId; readonly message: Message }
  | {
      readonly type: 'propose';
      readonly id: RequestId;
      readonly data: Uint8Array;
      readonly client?: { readonly id: number; readonly sequence: number };
    }
  /** A linearizable read on any node that knows a leader. `lease` allows a lease read. */
  | { readonly type: 'read'; readonly id: RequestId; readonly lease?: true }
  /** Sets the voters; all other members are removed (§6). */
  | {
      readonly type: 'change-configuration';
      readonly id: RequestId;
      readonly voters: readonly NodeId[];
      readonly addresses: ReadonlyMap<NodeId, string>;
    }
  /** Transfers leadership, by default to the most up-to-date voter (thesis §3.10). */
  | { readonly type: 'transfer'; readonly id: RequestId; readonly to: NodeId | undefined }
  /** A durable local snapshot covers the entries up to `upTo`, so they can be discarded (§7). */
  | { readonly type: 'compact'; readonly upTo: LogIndex }
  /** A snapshot from the leader, received through `Ready.chunks`, is complete and durable (§7). */
  | {
      readonly type: 'snapshot-received';
      readonly last: LogPosition;
      readonly configuration: Configuration;
    }
  /** All writes up to this `Ready.write` number are durable. */
  | { readonly type: 'synced'; readonly write: number }
  /** Recent messages to this peer may have been lost. */
  | { readonly type: 'disconnected'; readonly peer: NodeId };

/** The local outcome of a membership change request. */
export type MembershipRequestOutcome =
  /**
   * The leader appended the deciding entry (`C_old,new`, unless the voters are unchanged). The
   * change happens if and only if that entry commits.
   */
  | ({ readonly type: 'appended'; readonly id: RequestId } & LogPosition)
  /** The voters were not changed and will not be changed by this request. */
  | { readonly type: 'refused'; readonly id: RequestId; readonly why: MembershipChangeRefusal };

export type MembershipChangeRefusal =
  | 'not-leader'
  /** Another change is uncommitted, or its new members are still catching up. */
  | 'change-under-way'
  /** The leader has not yet committed an entry of its term. */
  | 'too-early'
  /** The voter list is empty or has duplicates. */
  | 'bad-voters'
  /** The new members did not catch up in time. */
  | 'behind'
  /** No majority of the new voters responded, so the new configuration could not commit. */
  | 'unheard'
  /** The node lost leadership before it appended the deciding entry. */
  | 'leadership-lost';

/** A compaction or replacement of the stored log, which precedes `entries` (§7). */
export interface LogCompactionOrReset {
  /**
   * `compacted`: entries up to the base may be discarded. `replaced`: all stored entries are
   * obsolete, and `entries` contains the whole log.
   */
  readonly type: 'compacted' | 'replaced';
  readonly base: LogPosition;
  /** The configuration in effect at the base. */
  readonly configuration: Configuration;
}

/** A follower whose next entry was compacted. */
export interface FollowerNeedingSnapshot {
  readonly to: NodeId;
  /** The follower's match index. Only a snapshot beyond it is useful. */
  readonly matchIndex: LogIndex;
}

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** A read that may be answered as soon as `readIndex` is applied. */
export interface ConfirmedRead {
  readonly id: RequestId;
  readonly readIndex: LogIndex;
  /** For a lease read, the expiry of this node's lease. Check it again just before responding. */
  readonly leaseEndNs?: number;
}

export type TransferOutcome = { readonly id: RequestId } & (
  | { readonly type: 'done'; readonly leader: NodeId }
  /** The target is not the leader and will not become leader through this transfer. */
  | { readonly type: 'refused'; readonly why: string }
  /** The target was sent TimeoutNow, but no new leader is known. */
  | { readonly type: 'unknown'; readonly why: string }
);

/** A message that was ignored because it contradicts a committed entry. */
export interface CommitConflictRejection {
  readonly from: NodeId;
  readonly reason: string;
}

/**
 * The work that the driver must do after a step: send `messages` and start persisting, in any
 * order; then apply `committed` and respond to clients. `messagesAfterSync` are sent once all
 * writes so far are durable.
 */
export interface Ready {
  readonly hardState: HardState | undefined;
  /** Entries to persist. They replace any stored entries from their first index on. */
  readonly entries: readonly Entry[];
  /** Must be persisted before `entries`, in the same write. */
  readonly logChange?: LogCompactionOrReset | undefined;
  /** The write number to pass to `synced`; undefined if the log did not change. */
  readonly write: number | undefined;
  readonly messages: readonly Envelope[];
  readonly messagesAfterSync: readonly Envelope[];
  readonly committed: readonly Entry[];
  /** A received snapshot that must replace the state machine before `committed` is applied. */
  readonly installed?: LogPosition | undefined;
  /** Snapshot chunks from the leader, which the driver stores and acknowledges. */
  readonly chunks: readonly { readonly from: NodeId; readonly chunk: InstallSnapshot }[];
  /** Leader: all followers that currently need a snapshot. */
  readonly needSnapshot: readonly FollowerNeedingSnapshot[];
  /** Proposals that the leader appended to its log. They may or may not commit. */
  readonly accepted: readonly (LogPosition & { readonly id: RequestId })[];
  /** Proposals that were not appended and therefore have no effect. */
  readonly refused: readonly RequestId[];
  readonly reads: readonly ConfirmedRead[];
  /** Reads rejected because there was no leader or the leader was lost. */
  readonly refusedReads: readonly RequestId[];
  /** The leadership transfers that ended in this step. */
  readonly transfers: readonly TransferOutcome[];
  /** The target of the leadership transfer in progress, during which proposals are rejected. */
  readonly transferee: NodeId | undefined;
  /** The outcomes of membership change requests, in order. */
  readonly changes: readonly MembershipRequestOutcome[];
  /** The latest configuration in the log, committed or not. A change gives a new object. */
  readonly configuration: Configuration;
  /** The index of the configuration's entry, or the log base if that entry was compacted. */
  readonly configurationIndex: LogIndex;
  /** Always empty unless a node is faulty. */
  readonly rejected: readonly CommitConflictRejection[];
  readonly role: Role;
  readonly term: Term;
  readonly leader: NodeId | undefined;
  readonly commitIndex: LogIndex;
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  /** The time at which the next `tick` is due. */
  readonly deadlineNs: number;
}
