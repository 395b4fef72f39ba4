import type {
  InstallSnapshot,
  LogIndex,
  LogPosition,
  NodeId,
  SnapshotResponse,
  Term,
  Configuration,
} from '../core/types.ts';
import type { StateMachine } from '../kv/state-machine.ts';
import type { Disk } from './ports.ts';
import {
  SnapshotRestorer,
  type SnapshotRestoreOptions,
  type StoredSnapshot,
} from './snapshot-files.ts';
import { partialSnapshotName, CorruptSnapshotError, snapshotName } from './snapshot-format.ts';
import { DiskFullError, TemporarySnapshotFile } from './partial-snapshot.ts';

export interface SnapshotReceiverOptions {
  readonly disk: Disk;
  readonly owner: SnapshotRestoreOptions;
  readonly respond: (to: NodeId, response: Omit<SnapshotResponse, 'type' | 'term'>) => void;
  /** Called when the snapshot is complete and durable, and its state is restored. */
  readonly onReceived: (snapshot: StoredSnapshot) => void;
  /** Called when the received snapshot is corrupt. The leader is informed too. */
  readonly onDamaged: (last: LogPosition, why: string) => void;
  /** Called when an incomplete snapshot is superseded or the disk is full. */
  readonly onAbandoned: (last: LogPosition, why: string) => void;
  /** Called after a disk failure; the node must stop. */
  readonly onFailure: (error: unknown) => void;
}

interface IncomingSnapshot {
  readonly last: LogPosition;
  readonly part: TemporarySnapshotFile;
  readonly restoring: SnapshotRestorer;
  /** The term of the latest chunk. */
  term: Term;
  /** The sender of the latest chunk. */
  from: NodeId;
  isSyncing: boolean;
  /** The restored state, once all chunks have arrived. */
  complete: { readonly machine: StateMachine; readonly configuration: Configuration } | undefined;
}

/**
 * Receives a snapshot from the leader, writing it to a file and restoring a new state machine as
 * records are verified. An out-of-order chunk is answered with the expected offset. A partial
 * snapshot survives a leader change, since chained checksums detect any mismatch.
 */
export class SnapshotReceiver {
  readonly #options: SnapshotReceiverOptions;
  #incoming: IncomingSnapshot | undefined;
  #files = 0;

  constructor(options: SnapshotReceiverOptions) {
    this.#options = options;
  }

  /** Handles a chunk that the core has accepted. */
  receiveChunk(from: NodeId, chunk: InstallSnapshot): void {
    const incoming = this.#findOrStartIncoming(from, chunk);
    if (incoming === undefined) {
      return this.#options.respond(from, { last: chunk.last, nextOffset: 0, isDamaged: false });
    }
    if (incoming.complete === undefined && chunk.offset === incoming.part.bytes) {
      const isTaken = this.#appendChunk(incoming, chunk);
      if (!isTaken) return;
    }
    this.#acknowledgeChunk(incoming);
  }

  get isReceiving(): boolean {
    return this.#incoming !== undefined && this.#incoming.complete === undefined;
  }

  /** Drops the incoming snapshot if the commit index has caught up with it. */
  dropIfCommitted(commitIndex: LogIndex): void {
    const incoming = this.#incoming;
    if (incoming === undefined || incoming.last.index > commitIndex) return;
    // A complete snapshot still gets its final name and is retained like a local one.
    if (incoming.complete !== undefined) this.#incoming = undefined;
    else this.#abandonSnapshot(incoming, 'the commit index has reached the snapshot');
  }

  /** Hands over the restored state machine, or returns undefined if `last` does not match. */
  takeRestoredMachine(last: LogPosition): StateMachine | undefined {
    const incoming = this.#incoming;
    if (incoming?.complete === undefined || incoming.last.index !== last.index) return undefined;
    this.#incoming = undefined;
    return incoming.complete.machine;
  }

  #findOrStartIncoming(
    from: NodeId,
    { last, offset, term }: InstallSnapshot,
  ): IncomingSnapshot | undefined {
    const incoming = this.#incoming;
    if (incoming !== undefined) {
      const isSame = incoming.last.index === last.index && incoming.last.term === last.term;
      if (isSame) {
        incoming.term = term;
        incoming.from = from;
        return incoming;
      }
      // This is a late chunk of a snapshot that the leader has since abandoned.
      const isOlder = term === incoming.term && last.index < incoming.last.index;
      if (offset !== 0 || isOlder || incoming.complete !== undefined) return undefined;
      this.#abandonSnapshot(incoming, `the leader sent another snapshot, at index ${last.index}`);
    }
    if (offset !== 0) return undefined;
    this.#files += 1;
    this.#incoming = {
      last,
      part: new TemporarySnapshotFile(
        this.#options.disk,
        partialSnapshotName('received', this.#files),
      ),
      restoring: new SnapshotRestorer(this.#options.owner, last),
      term,
      from,
      isSyncing: false,
      complete: undefined,
    };
    return this.#incoming;
  }

  /** Returns false if the snapshot was abandoned. */
  #appendChunk(incoming: IncomingSnapshot, { data, done }: InstallSnapshot): boolean {
    const { part, restoring, last, from } = incoming;
    try {
      restoring.push(data);
      if (done) incoming.complete = restoring.finishStateMachine();
    } catch (error) {
      if (!(error instanceof CorruptSnapshotError)) throw error;
      this.#discardPartialSnapshot(incoming);
      this.#options.onDamaged(last, error.message);
      this.#options.respond(from, { last, nextOffset: 0, isDamaged: true });
      return false;
    }
    try {
      part.append(data);
    } catch (error) {
      // The disk is full. Without a response the leader retries later.
      this.#abandonSnapshot(incoming, String(error));
      return false;
    }
    if (incoming.complete !== undefined)
      this.#finalizeSnapshot(incoming, incoming.complete.configuration);
    return true;
  }

  /** Responds after any required sync, so the leader sends no faster than the disk writes. */
  #acknowledgeChunk(incoming: IncomingSnapshot): void {
    const { part, last, from } = incoming;
    if (incoming.isSyncing) return;
    if (part.isUnsyncedLimitReached && incoming.complete === undefined) {
      incoming.isSyncing = true;
      part
        .sync()
        .then(() => {
          incoming.isSyncing = false;
          if (this.#incoming === incoming) this.#acknowledgeChunk(incoming);
        })
        .catch((error: unknown) => this.#onSyncFailed(incoming, error));
      return;
    }
    this.#options.respond(from, { last, nextOffset: part.bytes, isDamaged: false });
  }

  #finalizeSnapshot(incoming: IncomingSnapshot, configuration: Configuration): void {
    const { last, part } = incoming;
    const name = snapshotName(last);
    part
      .syncAndRename(name)
      .then(() => this.#options.onReceived({ name, last, configuration, bytes: part.bytes }))
      .catch((error: unknown) => this.#onSyncFailed(incoming, error));
  }

  /** If the disk is full, the leader retries later. */
  #onSyncFailed(incoming: IncomingSnapshot, error: unknown): void {
    if (!(error instanceof DiskFullError)) return this.#options.onFailure(error);
    if (this.#incoming === incoming) this.#abandonSnapshot(incoming, String(error));
  }

  #abandonSnapshot(incoming: IncomingSnapshot, why: string): void {
    this.#discardPartialSnapshot(incoming);
    this.#options.onAbandoned(incoming.last, why);
  }

  #discardPartialSnapshot({ part }: IncomingSnapshot): void {
    this.#incoming = undefined;
    void part.discard();
  }
}
