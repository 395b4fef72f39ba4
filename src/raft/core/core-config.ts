import type { NodeId, Configuration } from './types.ts';

export interface CoreConfig {
  readonly id: NodeId;
  /** The initial membership, used until the log or a snapshot contains a configuration. */
  readonly configuration: Configuration;
  /** The range from which followers and candidates draw their random election timeout (§5.2). */
  readonly electionTimeout: { readonly minNs: number; readonly maxNs: number };
  readonly heartbeatIntervalNs: number;
  readonly maxEntriesPerAppend: number;
  /** The limit on entry data per AppendEntries. One entry is always sent, even if it is larger. */
  readonly maxBytesPerAppend: number;
  /** The limit on unacknowledged, non-empty AppendEntries messages per follower. */
  readonly maxInflightAppends: number;
  /** Enables PreVote: a node increments its term only if it could win (thesis §9.6). */
  readonly preVote: boolean;
  /**
   * Enables CheckQuorum: a leader steps down when it loses contact with a quorum, and a voter in
   * contact with a leader rejects vote requests (§6, thesis §6.2). Leases require it. It must be
   * the same on all nodes.
   */
  readonly checkQuorum: boolean;
  /** The maximum clock drift in parts per million, which shortens leases (thesis §6.4.1). */
  readonly leaseDriftPpm: number;
  /** The time that new members have to catch up before a change is aborted (thesis §4.2.1). */
  readonly catchUpTimeoutNs: number;
}
