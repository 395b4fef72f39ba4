import type { RestoredState } from '../core/core.ts';
import type { Entry, RaftCoreInput, LogPosition, NodeId, Ready } from '../core/types.ts';
import type { ApplyOutcome, StateMachine } from '../kv/state-machine.ts';
import type { AtomicWalUpdate } from './wal-records.ts';

/**
 * The files of one directory. Appended data is durable only after `sync`, and a file name only
 * after `syncDirectory`. A failed `sync` is fatal and must not be retried.
 */
export interface Disk {
  list(): Promise<readonly string[]>;
  read(name: string): Promise<Uint8Array>;
  /** Reads `length` bytes at `offset`, or fewer at the end of the file. */
  readAt(name: string, offset: number, length: number): Promise<Uint8Array>;
  /**
   * Appends after the existing data, overwriting zeros from `allocate`. Creates a missing file and
   * throws on failure.
   *
   * @param bytes - must not change afterwards, since the implementation may retain them
   */
  append(name: string, bytes: Uint8Array): void;
  /** Extends or creates a file with durable zeros. The file name is not synced. */
  allocate(name: string, bytes: number): Promise<void>;
  sync(name: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  remove(name: string): Promise<void>;
  syncDirectory(): Promise<void>;
}

/**
 * An unreliable network that may delay, reorder or drop messages. It may duplicate Raft messages,
 * but never forwarded requests.
 */
export interface Network {
  /**
   * @param bytes - must not change afterwards, since the implementation may retain them
   * @returns false if the message was definitely not sent
   */
  send(to: NodeId, bytes: Uint8Array): boolean;
  /** Sends buffered messages now instead of slightly later. */
  flush?(): void;
  /** Whether the node's address is known. If omitted, all addresses are. */
  knowsAddressOf?(node: NodeId): boolean;
  /**
   * Whether the node can decode `AppendResponse.patienceNs`; true if omitted. An older version
   * would close the connection.
   */
  supportsVoteRefusalField?(node: NodeId): boolean;
}

/** Timers and turns of the event loop. */
export interface Scheduler {
  /** Returns monotonic nanoseconds with any origin. */
  now(): number;
  /** Calls `run` once at `atNs` or later, replacing the previous timer. */
  wakeAt(atNs: number, run: () => void): void;
  /**
   * Calls `run` once after the I/O of the current event loop turn has been delivered.
   *
   * @param waiting - returns the number of queued requests; `run` may be deferred briefly while it
   *   grows
   */
  soon(run: () => void, waiting: () => number): void;
}

export type SnapshotEvent =
  /** The state machine was restored at startup; `last` is undefined if there was no snapshot. */
  | {
      readonly type: 'restored';
      readonly last: LogPosition | undefined;
      readonly machine: StateMachine;
      /** Descriptions of newer snapshots that were corrupt. */
      readonly damages: readonly string[];
      /** Whether the log lacked the snapshot's last entry and was discarded. */
      readonly isLogReplaced: boolean;
    }
  /** The state was frozen in order to take a snapshot. */
  | { readonly type: 'begun'; readonly last: LogPosition; readonly machine: StateMachine }
  /** A local snapshot is complete and durable. */
  | { readonly type: 'taken'; readonly last: LogPosition; readonly bytes: number }
  /** Taking or receiving a snapshot was aborted. */
  | {
      readonly type: 'abandoned';
      readonly was: 'taken' | 'received';
      readonly last: LogPosition;
      readonly why: string;
    }
  /** A transfer to a follower started, or resumed at `offset`. */
  | {
      readonly type: 'sent';
      readonly last: LogPosition;
      readonly to: NodeId;
      readonly offset: number;
    }
  /** A received snapshot was corrupt. */
  | { readonly type: 'damaged'; readonly last: LogPosition; readonly why: string }
  /** A received snapshot is complete and durable. */
  | { readonly type: 'received'; readonly last: LogPosition }
  /** A received snapshot replaced the state machine. */
  | { readonly type: 'installed'; readonly last: LogPosition; readonly machine: StateMachine }
  /** A WAL segment that a snapshot covers was removed. */
  | { readonly type: 'segment-removed'; readonly name: string };

/** Read-only hooks into a driver, for simulations and tests. */
export interface DriverObserver {
  /** Called with the recovered state, before the first step. */
  onRestored?(restored: RestoredState, tornBytes: number): void;
  /** Called after each step of the core, before its Ready is processed. */
  onStep?(inputs: readonly RaftCoreInput[], ready: Ready): void;
  /** Called when a batch has been written, but not yet synced, up to byte `end` of a file. */
  onBatchWritten?(file: string, end: number, records: readonly AtomicWalUpdate[]): void;
  onSnapshotEvent?(event: SnapshotEvent): void;
  /** @param applied - the result, if the entry is a command */
  onEntryApplied?(entry: Entry, applied: ApplyOutcome | undefined): void;
}
