import type { CoreConfig } from '../core/core-config.ts';
import { isUpToDate, type RaftSafetyRules } from '../core/rules.ts';
import { logIndex, type LogPosition, type Message, type Ready, type Term } from '../core/types.ts';

/**
 * Restricts the voting of a node that started with an empty directory and may have lost its disk.
 *
 * SAFETY (Raft §5.2, §5.4): a voter that lost its disk has forgotten its acknowledgements, so its
 * vote could elect a candidate that lacks a committed entry. At first it therefore votes only in a
 * cluster's first election, in which all logs are empty. A leader that sends it entries was elected
 * without it, has every committed entry, and knows that this node's log is empty, so anything
 * forgotten is committed by then. From then on the node votes for candidates that have that much of
 * the log, and the restriction ends once it has that much itself. It cannot postpone voting until
 * then, because a leader promotes new members that lag slightly, and under load they keep lagging.
 *
 * Two cases are not covered: the loss of a majority of disks, and a forgotten vote that the leader
 * does not know of. That vote could later elect a candidate that lacks entries acknowledged in the
 * meantime.
 */
export class EmptyDiskVotingGuard {
  readonly #config: Pick<CoreConfig, 'id' | 'preVote'>;
  readonly #rules: Pick<RaftSafetyRules, 'newNodeMayVoteFor'>;
  /** The term of the newest leader; `#leaderCommit` is its highest reported commit index. */
  #term: Term | undefined;
  #leaderCommit = 0;
  /** The last position that this node may have lost; undefined until a leader sends entries. */
  #forgotten: LogPosition | undefined;

  constructor(
    config: Pick<CoreConfig, 'id' | 'preVote'>,
    rules: Pick<RaftSafetyRules, 'newNodeMayVoteFor'>,
  ) {
    this.#config = config;
    this.#rules = rules;
  }

  /** Whether to drop an incoming message because it would make the core vote or campaign. */
  mustDropIncoming(message: Message): boolean {
    if (message.type === 'append-entries')
      this.#recordLeaderCommit(message.term, message.leaderCommit);
    if (message.type === 'timeout-now') return true;
    return this.isForbiddenVoteRequest(message);
  }

  /** Whether to drop a vote request, in or out, because its log may lack forgotten entries. */
  isForbiddenVoteRequest(message: Message): boolean {
    if (message.type !== 'request-vote') return false;
    const forgotten = this.#forgotten;
    return !this.#rules.newNodeMayVoteFor({ candidateLog: message.lastLog, forgotten });
  }

  /**
   * Whether this step ends the restriction. The caller must persist that together with the step's
   * writes.
   *
   * @param lastApplied - the last applied position after this step
   */
  shouldLiftVoteRestriction(ready: Ready, lastApplied: LogPosition): boolean {
    if (ready.role === 'leader' || this.#votesInFirstElection(ready)) return true;
    // The term was implausibly high, so the core dropped that message.
    if (this.#term !== undefined && this.#term > ready.term) this.#term = undefined;
    const receivedEntries = ready.entries.length > 0 || ready.installed !== undefined;
    if (receivedEntries && this.#term === ready.term && this.#forgotten?.term !== ready.term) {
      this.#forgotten = { term: ready.term, index: logIndex(this.#leaderCommit) };
    }
    // SAFETY (Raft §5.4.2): an entry of the leader's own term follows all entries committed
    // earlier.
    return this.#forgotten !== undefined && isUpToDate(lastApplied, this.#forgotten);
  }

  /**
   * Whether the node votes in a first election: for another node with an empty log, or for itself
   * after a majority of pre-votes.
   */
  #votesInFirstElection({ hardState, lastIndex }: Ready): boolean {
    if (hardState?.votedFor === undefined || lastIndex > 0) return false;
    return hardState.votedFor !== this.#config.id || this.#config.preVote;
  }

  #recordLeaderCommit(at: Term, leaderCommit: number): void {
    if (this.#term !== undefined && at < this.#term) return;
    this.#leaderCommit =
      at === this.#term ? Math.max(this.#leaderCommit, leaderCommit) : leaderCommit;
    this.#term = at;
  }
}
