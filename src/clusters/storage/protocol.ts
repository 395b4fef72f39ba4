import type { DiskFailureMode } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import type {
  DiscardedChanges,
  SiteError,
  SiteHit,
  SiteMoment,
  StorageModel,
  StoragePoint,
  StorageUsage,
} from '../../contracts/storage.ts';
import type { DataLayout } from '../data-layout.ts';
import type { SeccompFilter } from '../native/launch-command.ts';
import type { DurableChange } from './durable-files.ts';

/** The condition under which the watcher stops a node at a site, or fails its call. */
export interface Trap {
  /** Undefined to stop the node for a crash. */
  readonly error?: SiteError | undefined;
  /** If set, no other point fires the trap. */
  readonly only?: StoragePoint | undefined;
  /** The formatted points that do not fire the trap. */
  readonly skipped: readonly string[];
  /** If set, only these file operations fire the trap. */
  readonly operations?: readonly string[];
  /** The moments to try at each site, in order. */
  readonly moments: readonly SiteMoment[];
  /** The number of operations that run before the trap can fire. */
  readonly passes?: number;
}

/** What the plan of a run needs from the watcher. */
export interface StorageSetup {
  /** Undefined if the plan has no power failure. The watcher then keeps no undo log. */
  readonly model: StorageModel | undefined;
  readonly firstStart?: { readonly node: NodeId; readonly trap: Trap } | undefined;
}

export type WatcherSetup = StorageSetup & DataLayout;

export interface NodeStorageState {
  readonly node: NodeId;
  readonly hit: SiteHit | undefined;
  /** The site of the operation that ran last. */
  readonly lastSite: SiteHit | undefined;
  readonly operations: number;
  readonly lastOperations: readonly string[];
  readonly affectedCalls: number;
  /** See `StorageObservation.files`. */
  readonly files: readonly string[];
  readonly writes: number;
  readonly unreadable: string | undefined;
  /** Whether a process under one of the node's filters still exists. */
  readonly isRunning: boolean;
  readonly discarded: DiscardedChanges | undefined;
}

/** What one node has done with its files in the whole run. */
export interface NodeFileUsage {
  readonly node: NodeId;
  /** `file` is the pattern of a file in the data directory, and the path of any other. */
  readonly durable: readonly (DurableChange & { readonly file: string })[];
  readonly renames: readonly (readonly [from: string, to: string])[];
  /** Whether the filter may have failed a call with EINTR. */
  readonly wasInterrupted: boolean;
}

export interface WatcherUsage extends Pick<StorageUsage, 'sites' | 'activeNodes' | 'hasOnlyGrown'> {
  readonly nodes: readonly NodeFileUsage[];
}

/** Sent on a port of its own whenever the value changes, and before the call proceeds. */
export interface ExitDoubt {
  readonly node: NodeId;
  readonly mayHaveCausedExit: boolean;
}

/** A command for each of the listed nodes. The response has their states afterwards. */
export type NodeCommand =
  /** Clears the results of the previous fault. */
  | { readonly type: 'begin' }
  /** Replaces the trap of the nodes that have not fired. The first hit selects the point for all. */
  | { readonly type: 'arm'; readonly trap: Trap | undefined }
  | { readonly type: 'fail-disk'; readonly mode: DiskFailureMode | undefined }
  /** Holds every further file operation of the current processes. Only a kill may follow. */
  | { readonly type: 'freeze' }
  /** Kills the frozen processes that the node's kill has missed. */
  | { readonly type: 'kill-frozen' }
  /** Without a seed, no unsynced change survives. */
  | { readonly type: 'lose-power'; readonly tearSeed: string | undefined }
  | { readonly type: 'sync-all' }
  | { readonly type: 'mark-load-start' }
  | { readonly type: 'read' };

export interface WatcherRequest {
  readonly nodes: readonly NodeId[];
  readonly command: NodeCommand | { readonly type: 'read-usage' };
}

export interface WatcherResponse {
  readonly states: readonly NodeStorageState[];
  /** Only in the response to `read-usage`. */
  readonly usage?: WatcherUsage;
}

/** The first message of the watcher's thread, with what the launcher of a node needs. */
export interface WatcherGreeting {
  /** The descriptor over which the launcher sends the listener of its filter. */
  readonly socket: number;
  readonly filter: SeccompFilter;
}

export type WatcherMessage =
  | WatcherGreeting
  | { readonly response: WatcherResponse }
  | { readonly error: string };
