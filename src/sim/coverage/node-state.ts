import type { NodeId, Role, Configuration } from '../../raft/core/types.ts';

/** The state of a node that coverage tracks between steps. */
export interface NodeCoverageState {
  readonly node: NodeId;
  role: Role;
  term: number;
  leader: NodeId | undefined;
  votedFor: NodeId | undefined;
  /** The term of each log entry, by index. Entries before a snapshot are missing. */
  terms: (number | undefined)[];
  /** The number of non-empty appends sent to each follower since its last response. */
  unanswered: Map<NodeId, number>;
  /** The leader's latest read round, or -1 before its first message. */
  round: number;
  /** The number of reads at the leader that are waiting for a round to start. */
  waitingReads: number;
  /** The target of the current leadership transfer. */
  transferee: NodeId | undefined;
  /** The last term in which the node campaigned as a transfer target. */
  transferTerm: number;
  /** The terms of the node's unapplied proposals, by index. */
  proposals: Map<number, number>;
  /** The active configuration and its log index. */
  configuration: Configuration;
  configurationIndex: number;
}
