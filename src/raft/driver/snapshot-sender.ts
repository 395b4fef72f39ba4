import type {
  InstallSnapshot,
  LogPosition,
  NodeId,
  FollowerNeedingSnapshot,
  SnapshotResponse,
  Term,
} from '../core/types.ts';
import type { Disk } from './ports.ts';
import type { StoredSnapshot } from './snapshot-files.ts';

const CHUNK_BYTES = 64 * 1024;
/** The limit on unacknowledged snapshot bytes per follower. */
const SEND_WINDOW_BYTES = 256 * 1024;

export interface SnapshotSenderOptions {
  readonly disk: Disk;
  readonly chunkBytes: number | undefined;
  readonly windowBytes: number | undefined;
  /** Unacknowledged data is resent after this time without a response. */
  readonly retryNs: number;
  readonly now: () => number;
  /** Returns false if the chunk was definitely not sent. */
  readonly send: (to: NodeId, chunk: InstallSnapshot) => boolean;
  /** Called when a transfer starts, or resumes at `offset`. */
  readonly onStarted: (to: NodeId, last: LogPosition, offset: number) => void;
  /** Called when a snapshot is unreadable or a follower reports it as corrupt. */
  readonly onUnusable: (snapshot: StoredSnapshot) => void;
}

interface SnapshotTransfer {
  readonly to: NodeId;
  readonly snapshot: StoredSnapshot;
  /** The number of bytes that the follower has acknowledged. */
  acknowledged: number;
  /** The offset of the next chunk to send. */
  sent: number;
  /** Whether the follower has reported its offset since the transfer started or was interrupted. */
  isOffsetKnown: boolean;
  isReading: boolean;
  /** Whether the follower has never responded. */
  isNew: boolean;
  /** Whether chunks in flight may have been lost. */
  isInterrupted: boolean;
  retryAtNs: number;
}

/**
 * Sends snapshots to followers whose next entries were compacted (§7). Chunks are read from the
 * file within a small window, which bounds memory use and leaves bandwidth for other messages.
 */
export class SnapshotSender {
  readonly #options: SnapshotSenderOptions;
  readonly #transfers = new Map<NodeId, SnapshotTransfer>();
  /** The term as of the last step. */
  #term: Term | undefined;

  constructor(options: SnapshotSenderOptions) {
    this.#options = options;
  }

  /**
   * Starts and stops transfers to match the followers that need a snapshot.
   *
   * @param newest - undefined if there is no usable snapshot
   */
  reconcileTransfers(
    needs: readonly FollowerNeedingSnapshot[],
    term: Term,
    newest: StoredSnapshot | undefined,
  ): void {
    this.#term = term;
    if (needs.length === 0 && this.#transfers.size === 0) return;
    for (const [to, { snapshot }] of this.#transfers) {
      const need = needs.find((one) => one.to === to);
      // A transfer continues even if a newer snapshot exists; otherwise a slow one might never
      // finish.
      if (need === undefined || need.matchIndex >= snapshot.last.index) this.#transfers.delete(to);
    }
    if (newest === undefined) return;
    for (const { to, matchIndex } of needs) {
      if (this.#transfers.has(to) || matchIndex >= newest.last.index) continue;
      const transfer: SnapshotTransfer = {
        to,
        snapshot: newest,
        acknowledged: 0,
        sent: 0,
        isOffsetKnown: false,
        isReading: false,
        isNew: true,
        isInterrupted: false,
        retryAtNs: this.#options.now() + this.#options.retryNs,
      };
      this.#transfers.set(to, transfer);
      this.#sendNextChunk(transfer);
    }
  }

  /** Handles a response of the current term. */
  onResponse(from: NodeId, { last, nextOffset, isDamaged }: SnapshotResponse): void {
    const transfer = this.#transfers.get(from);
    if (transfer === undefined || !isSamePosition(transfer.snapshot.last, last)) return;
    transfer.retryAtNs = this.#options.now() + this.#options.retryNs;
    if (isDamaged) {
      this.#transfers.delete(from);
      return this.#options.onUnusable(transfer.snapshot);
    }
    const next = Math.min(nextOffset, transfer.snapshot.bytes);
    if (!transfer.isOffsetKnown) {
      // The first response sets the offset: the follower may have kept or lost earlier chunks.
      if (next > 0 && (transfer.isInterrupted || next > transfer.sent)) {
        this.#options.onStarted(from, last, next);
      }
      transfer.isInterrupted = false;
      transfer.isNew = false;
      transfer.isOffsetKnown = true;
      transfer.acknowledged = next;
      transfer.sent = next;
    } else if (next < transfer.acknowledged) {
      // The response is stale, or the follower lost its data. A probe decides.
      return this.#probeFollowerOffset(transfer);
    } else {
      transfer.acknowledged = next;
      if (next > transfer.sent) transfer.sent = next;
    }
    this.#sendNextChunk(transfer);
  }

  onDisconnected(peer: NodeId): void {
    const transfer = this.#transfers.get(peer);
    if (transfer !== undefined) this.#probeFollowerOffset(transfer);
  }

  retryOverdueTransfers(): void {
    const now = this.#options.now();
    for (const transfer of this.#transfers.values()) {
      if (now >= transfer.retryAtNs) this.#probeFollowerOffset(transfer);
    }
  }

  get isBusy(): boolean {
    return this.#transfers.size > 0;
  }

  /** The time at which `tick` is due; Infinity if there is no transfer. */
  get deadlineNs(): number {
    let deadline = Infinity;
    for (const { retryAtNs } of this.#transfers.values()) {
      if (retryAtNs < deadline) deadline = retryAtNs;
    }
    return deadline;
  }

  isSendingSnapshotFile(name: string): boolean {
    for (const { snapshot } of this.#transfers.values()) if (snapshot.name === name) return true;
    return false;
  }

  /** The last index of the oldest snapshot being sent. Its follower will need the log after it. */
  get oldestSendingSnapshotIndex(): number {
    let oldest = Infinity;
    for (const { snapshot } of this.#transfers.values()) {
      if (snapshot.last.index < oldest) oldest = snapshot.last.index;
    }
    return oldest;
  }

  /** Resends one chunk to learn the follower's offset. */
  #probeFollowerOffset(transfer: SnapshotTransfer): void {
    const { bytes } = transfer.snapshot;
    transfer.isOffsetKnown = false;
    transfer.isInterrupted = true;
    // At least one byte must be sent, even if everything was acknowledged.
    transfer.sent = Math.min(transfer.acknowledged, bytes - 1);
    transfer.retryAtNs = this.#options.now() + this.#options.retryNs;
    this.#sendNextChunk(transfer);
  }

  #sendNextChunk(transfer: SnapshotTransfer): void {
    const { chunkBytes = CHUNK_BYTES, windowBytes = SEND_WINDOW_BYTES } = this.#options;
    const { snapshot, sent, acknowledged, isOffsetKnown } = transfer;
    if (transfer.isReading || sent >= snapshot.bytes) return;
    const isFirst = sent <= acknowledged;
    // Only one chunk is in flight until the follower's offset is known.
    if (!isFirst && (!isOffsetKnown || sent - acknowledged >= windowBytes)) return;
    transfer.isReading = true;
    this.#options.disk
      .readAt(snapshot.name, sent, chunkBytes)
      .then((data) => this.#onChunkRead(transfer, sent, data))
      .catch(() => this.#abortTransfer(transfer));
  }

  #onChunkRead(transfer: SnapshotTransfer, offset: number, data: Uint8Array): void {
    transfer.isReading = false;
    const { to, snapshot, sent } = transfer;
    if (this.#transfers.get(to) !== transfer || this.#term === undefined) return;
    // A response changed the offset during the read.
    if (sent !== offset) return this.#sendNextChunk(transfer);
    const { last, configuration, bytes } = snapshot;
    if (data.length === 0) return this.#abortTransfer(transfer);
    if (offset === 0 && transfer.isNew) this.#options.onStarted(to, last, 0);
    const end = offset + data.length;
    const isSent = this.#options.send(to, {
      type: 'install-snapshot',
      term: this.#term,
      last,
      configuration,
      offset,
      data,
      done: end >= bytes,
    });
    // The connection is full or down. The retry timer resumes the transfer.
    if (!isSent) return;
    transfer.sent = end;
    this.#sendNextChunk(transfer);
  }

  /** Aborts a transfer whose file is unreadable or shorter than expected. */
  #abortTransfer(transfer: SnapshotTransfer): void {
    transfer.isReading = false;
    if (this.#transfers.get(transfer.to) === transfer) this.#transfers.delete(transfer.to);
    this.#options.onUnusable(transfer.snapshot);
  }
}

function isSamePosition(a: LogPosition, b: LogPosition): boolean {
  return a.index === b.index && a.term === b.term;
}
