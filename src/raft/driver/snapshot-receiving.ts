import type { Configuration } from '../core/configuration.ts';
import type {
  InstallSnapshot,
  LogIndex,
  LogPosition,
  NodeId,
  SnapshotResponse,
  Term,
} from '../core/types.ts';
import type { StateMachine } from '../kv/state-machine.ts';
import type { Disk } from './ports.ts';
import { Restoring, type SnapshotOwner, type StoredSnapshot } from './snapshot-files.ts';
import { partName, SnapshotDamage, snapshotName } from './snapshot-format.ts';
import { DiskFull, SnapshotPart } from './snapshot-part.ts';

export interface ReceivingParts {
  readonly disk: Disk;
  readonly owner: SnapshotOwner;
  readonly answer: (to: NodeId, response: Omit<SnapshotResponse, 'type' | 'term'>) => void;
  /** Called when the snapshot is complete and durable, and its state is restored. */
  readonly onReceived: (snapshot: StoredSnapshot) => void;
  /** Called when the received snapshot is corrupt. The leader is informed too. */
  readonly onDamaged: (last: LogPosition, why: string) => void;
  /** Called when an incomplete snapshot is superseded or the disk is full. */
  readonly onAbandoned: (last: LogPosition, why: string) => void;
  /** Called after a disk failure; the node must stop. */
  readonly onFailure: (error: unknown) => void;
}

interface Arriving {
  readonly last: LogPosition;
  readonly part: SnapshotPart;
  readonly restoring: Restoring;
  /** The term of the latest chunk. */
  term: Term;
  /** The sender of the latest chunk. */
  from: NodeId;
  isSyncing: boolean;
  /** The restored state, once all chunks have arrived. */
  whole: { readonly machine: StateMachine; readonly configuration: Configuration } | undefined;
}

/**
 * Receives a snapshot from the leader, writing it to a file and restoring a new state machine as
 * records are verified. An out-of-order chunk is answered with the expected offset. A partial
 * snapshot survives a leader change, since chained checksums detect any mismatch.
 */
export class SnapshotReceiving {
  readonly #parts: ReceivingParts;
  #arriving: Arriving | undefined;
  #files = 0;

  constructor(parts: ReceivingParts) {
    this.#parts = parts;
  }

  /** Handles a chunk that the core has accepted. */
  take(from: NodeId, chunk: InstallSnapshot): void {
    const arriving = this.#arrivingOf(from, chunk);
    if (arriving === undefined) {
      return this.#parts.answer(from, { last: chunk.last, nextOffset: 0, isDamaged: false });
    }
    if (arriving.whole === undefined && chunk.offset === arriving.part.bytes) {
      const isTaken = this.#append(arriving, chunk);
      if (!isTaken) return;
    }
    this.#answer(arriving);
  }

  /** Whether a snapshot is partly received. */
  get isBusy(): boolean {
    return this.#arriving !== undefined && this.#arriving.whole === undefined;
  }

  /** Drops the incoming snapshot if the commit index has caught up with it. */
  settle(commitIndex: LogIndex): void {
    const arriving = this.#arriving;
    if (arriving === undefined || arriving.last.index > commitIndex) return;
    // A complete snapshot still gets its final name and is retained like a local one.
    if (arriving.whole !== undefined) this.#arriving = undefined;
    else this.#abandon(arriving, 'the log has caught up');
  }

  /** Hands over the restored state machine, or returns undefined if `last` does not match. */
  takeMachine(last: LogPosition): StateMachine | undefined {
    const arriving = this.#arriving;
    if (arriving?.whole === undefined || arriving.last.index !== last.index) return undefined;
    this.#arriving = undefined;
    return arriving.whole.machine;
  }

  #arrivingOf(from: NodeId, { last, offset, term }: InstallSnapshot): Arriving | undefined {
    const arriving = this.#arriving;
    if (arriving !== undefined) {
      const isSame = arriving.last.index === last.index && arriving.last.term === last.term;
      if (isSame) {
        arriving.term = term;
        arriving.from = from;
        return arriving;
      }
      // This is a late chunk of a snapshot that the leader has since abandoned.
      const isOlder = term === arriving.term && last.index < arriving.last.index;
      if (offset !== 0 || isOlder || arriving.whole !== undefined) return undefined;
      this.#abandon(arriving, `superseded by a snapshot at index ${last.index}`);
    }
    if (offset !== 0) return undefined;
    this.#files += 1;
    this.#arriving = {
      last,
      part: new SnapshotPart(this.#parts.disk, partName('received', this.#files)),
      restoring: new Restoring(this.#parts.owner, last),
      term,
      from,
      isSyncing: false,
      whole: undefined,
    };
    return this.#arriving;
  }

  /** Returns false if the snapshot was abandoned. */
  #append(arriving: Arriving, { data, done }: InstallSnapshot): boolean {
    const { part, restoring, last, from } = arriving;
    try {
      restoring.push(data);
      if (done) arriving.whole = restoring.finish();
    } catch (error) {
      if (!(error instanceof SnapshotDamage)) throw error;
      this.#forget(arriving);
      this.#parts.onDamaged(last, error.message);
      this.#parts.answer(from, { last, nextOffset: 0, isDamaged: true });
      return false;
    }
    try {
      part.append(data);
    } catch (error) {
      // The disk is full. Without a response the leader retries later.
      this.#abandon(arriving, String(error));
      return false;
    }
    if (arriving.whole !== undefined) this.#finish(arriving, arriving.whole.configuration);
    return true;
  }

  /** Responds after any required sync, so the leader sends no faster than the disk writes. */
  #answer(arriving: Arriving): void {
    const { part, last, from } = arriving;
    if (arriving.isSyncing) return;
    if (part.mustSync && arriving.whole === undefined) {
      arriving.isSyncing = true;
      part
        .sync()
        .then(() => {
          arriving.isSyncing = false;
          if (this.#arriving === arriving) this.#answer(arriving);
        })
        .catch((error: unknown) => this.#onSyncFailed(arriving, error));
      return;
    }
    this.#parts.answer(from, { last, nextOffset: part.bytes, isDamaged: false });
  }

  #finish(arriving: Arriving, configuration: Configuration): void {
    const { last, part } = arriving;
    const name = snapshotName(last);
    part
      .finish(name)
      .then(() => this.#parts.onReceived({ name, last, configuration, bytes: part.bytes }))
      .catch((error: unknown) => this.#onSyncFailed(arriving, error));
  }

  /** If the disk is full, the leader retries later. */
  #onSyncFailed(arriving: Arriving, error: unknown): void {
    if (!(error instanceof DiskFull)) return this.#parts.onFailure(error);
    if (this.#arriving === arriving) this.#abandon(arriving, String(error));
  }

  #abandon(arriving: Arriving, why: string): void {
    this.#forget(arriving);
    this.#parts.onAbandoned(arriving.last, why);
  }

  #forget({ part }: Arriving): void {
    this.#arriving = undefined;
    void part.discard();
  }
}
