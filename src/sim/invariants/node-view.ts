import type { RestoredState } from '../../raft/core/core.ts';
import type { LogPosition, NodeId, Role, Configuration } from '../../raft/core/types.ts';
import type { Incarnation } from '../observer.ts';
import { NO_CONFIGURATION } from '../../raft/core/configuration.ts';
import { DurableDiskState } from './disk-view.ts';
import { LogMirror } from './log-view.ts';

/** An observer's model of one node: its current incarnation and its disk. */
export class NodeStateMirror {
  readonly node: NodeId;
  disk: DurableDiskState;
  /**
   * The disks that the node lost. Their entries and votes still count until a leader has brought
   * the node up to date, because it cannot vote until then.
   */
  #lost: readonly DurableDiskState[] = [];
  /** The log as the Raft core holds it in memory. */
  readonly log: LogMirror;
  incarnation = 0;
  role: Role = 'follower';
  term = 0;
  commitIndex = 0;
  applied = 0;

  readonly #first: Configuration;

  /** @param initial - the initial configuration, which only its voters know at the start */
  constructor(node: NodeId, initial: Configuration) {
    const first = initial.voters.includes(node) ? initial : NO_CONFIGURATION;
    this.node = node;
    this.#first = first;
    this.disk = new DurableDiskState(first);
    this.log = new LogMirror(first);
  }

  onDirectoryLost(): void {
    this.#lost = [...this.#lost, this.disk];
    this.disk = new DurableDiskState(this.#first);
  }

  get hasLostDirectory(): boolean {
    return this.#lost.length > 0;
  }

  /** Drops the lost disks once the node may vote again, and returns whether it just did. */
  dropLostDisksIfCaughtUp(): boolean {
    if (!this.hasLostDirectory || !this.disk.isSettled) return false;
    this.#lost = [];
    return true;
  }

  /** See `DurableDiskState.hasDurableEntry`. */
  hasDurableEntry(position: LogPosition): boolean {
    return (
      this.disk.hasDurableEntry(position) ||
      this.#lost.some((disk) => disk.hasDurableEntry(position))
    );
  }

  /** A voter that has moved to a later term may have granted the vote earlier. */
  mayHaveVotedFor(candidate: NodeId, term: number): boolean {
    return [this.disk, ...this.#lost].some(
      ({ hard }) => hard.term > term || (hard.term === term && hard.votedFor === candidate),
    );
  }

  onNodeStarted(
    incarnation: Incarnation,
    { hardState, base, configuration, entries, snapshot = base }: RestoredState,
  ): void {
    this.incarnation = incarnation.number;
    this.role = 'follower';
    this.term = hardState.term;
    this.commitIndex = snapshot.index;
    this.applied = snapshot.index;
    this.log.reset(base, entries, configuration ?? this.#first);
  }
}
