import type { Json } from '../../checker/index.ts';
import type {
  ClientControl,
  ClockControl,
  ResourceControl,
  RestartControl,
  NodeVersionSelector,
} from './machine.ts';
import type { MessageNetwork } from './messages.ts';
import type { Link, NodeId } from './names.ts';
import type {
  DataSearch,
  SiteFaultRequest,
  SiteHit,
  StorageObservation,
  StorageUsage,
  StoredData,
} from './storage.ts';

/** Kills, stops, pauses and starts the processes of nodes. */
export interface ProcessControl {
  /** Returns the process id of a node, or undefined while the node is down. */
  pid(node: NodeId): number | undefined;
  /** Sends SIGKILL and resolves when the process has exited. */
  kill(node: NodeId): Promise<void>;
  /**
   * Sends SIGTERM, then SIGKILL after `graceNs`. Resolves after the exit, with true if SIGTERM
   * sufficed. Absent if the cluster cannot stop nodes gracefully.
   */
  stop?(node: NodeId, graceNs: number): Promise<boolean>;
  /** Starts a stopped node with the same data and ports. Resolves when its process is running. */
  start(node: NodeId): Promise<void>;
  /**
   * Sends SIGSTOP and resolves when the process is stopped. Rejects if the node is down. Pauses do
   * not nest: one `resume` or `kill` ends them all.
   */
  pause(node: NodeId): Promise<void>;
  /** Sends SIGCONT and resolves when the process runs. Does nothing unless the node is paused. */
  resume(node: NodeId): Promise<void>;
}

/**
 * The delay of each chunk on a link: `delayNs` plus or minus a random amount up to `jitterNs`,
 * which is at most `delayNs`. Chunks are not reordered.
 */
export interface LinkDelay {
  readonly delayNs: number;
  readonly jitterNs: number;
}

/** The strength of `LinkControl.addNoise`. */
export interface LinkNoise {
  /** The chance that a chunk starts a hold or a reset of its connection. */
  readonly probability: number;
  readonly holdNsMax: number;
  readonly seed: string;
}

/** The cumulative traffic counters of a link since the cluster started. */
export interface LinkTraffic {
  readonly forwardedBytes: number;
  /** The bytes that a cut held back, whether or not they were delivered later. */
  readonly heldBytes: number;
  /** The forwarded bytes that a slow link delayed for the full time. */
  readonly delayedBytes: number;
  /** The number of connections accepted from the dialing node. */
  readonly connections: number;
  /** The number of connections that `reset` ended. */
  readonly resets: number;
  /** The number of responses that `loseResponses` withheld. Absent without link proxies. */
  readonly lostResponses?: number;
  /** The holds and the resets that `addNoise` started. Absent without link proxies. */
  readonly noiseHolds?: number;
  readonly noiseResets?: number;
  /** The number of packets that `dropPackets` dropped. Absent if the cluster cannot drop packets. */
  readonly lostPackets?: number;
  /** The bytes that `throttle` queued. Absent if the cluster cannot throttle. */
  readonly throttledBytes?: number;
  /** The effects of `disturbMessages`. Absent unless the links carry messages. */
  readonly duplicatedMessages?: number;
  readonly reorderedMessages?: number;
}

/** Injects faults into the links between nodes. Client connections are not affected. */
export interface LinkControl {
  /**
   * Cuts the links until disposal, and resolves when the cut is active. Nothing crosses a cut: no
   * data, FIN, RST or new connection. Data in flight is held; on healing it is delivered or its
   * connection is reset. Cuts may overlap, and a link reopens when all its cuts have healed.
   */
  cut(links: readonly Link[]): Promise<AsyncDisposable>;
  /**
   * Delays all traffic on the links in both directions, including FIN and RST, until disposal,
   * which delivers the queued data immediately and in order. The delay counts from arrival at the
   * link. If delays overlap, the longest applies; a cut still holds data whose delay has passed.
   */
  delayTraffic(links: readonly Link[], delay: LinkDelay): Promise<AsyncDisposable>;
  /**
   * Resets every connection on the links (RST to both sides; data in flight is lost) and returns
   * how many were reset now. New connections are accepted immediately. Connections on a cut link
   * are reset when it heals, so that nothing crosses the cut.
   */
  reset(links: readonly Link[]): Promise<number>;
  /** Calls `reset` now and then every `everyNs` until disposal. */
  resetEvery(links: readonly Link[], everyNs: number): Promise<AsyncDisposable>;
  /**
   * Until disposal, resets a connection instead of forwarding the start of a response: the first
   * bytes from the dialed node after it has received bytes. A link that has lost a response spares
   * those of the next `everyNs`, so that handshakes and retries can succeed. Absent without link
   * proxies.
   */
  loseResponses?(links: readonly Link[], everyNs: number): Promise<AsyncDisposable>;
  /**
   * Until disposal, each chunk in either direction may hold its direction of its connection, or reset
   * that connection before or after its delivery. Each side receives a prefix of the bytes of the
   * other, and no reset crosses a cut. Overlapping faults draw independently, and disposal ends the
   * holds of its own fault. Absent without link proxies.
   */
  addNoise?(links: readonly Link[], noise: LinkNoise): Promise<AsyncDisposable>;
  /**
   * Drops packets on the links in both directions until disposal. TCP retransmits them, so data is
   * delayed but not lost. Overlapping faults drop independently. Absent if the cluster has no
   * packet-level control.
   *
   * @param probability - the loss probability per packet, strictly between 0 and 1
   */
  dropPackets?(links: readonly Link[], probability: number): Promise<AsyncDisposable>;
  /**
   * Limits the bandwidth of each link in each direction until disposal; short bursts may pass.
   * Excess data is queued in order. If limits overlap, the lowest applies. Absent if unsupported.
   *
   * @param bytesPerSecond - a positive integer
   */
  throttle?(links: readonly Link[], bytesPerSecond: number): Promise<AsyncDisposable>;
  /**
   * Delivers messages twice, or after the next one, until disposal. Absent unless the links carry
   * messages.
   */
  disturbMessages?(
    links: readonly Link[],
    type: 'duplicate' | 'reorder',
    probability: number,
  ): Promise<AsyncDisposable>;
  /**
   * Returns true if the nodes have served clients without ever sending each other anything. Absent
   * if nodes could bypass the links.
   */
  isUnused?(): boolean;
  /** Heals every fault on the links. */
  healAll(): Promise<void>;
  traffic(link: Link): Promise<LinkTraffic>;
}

/** The result of one invocation of a user's fault script. */
export interface FaultScriptCallResult {
  /** The script's arguments: `start 4711` or `heal`. */
  readonly words: readonly string[];
  /** The exit code; undefined if a signal ended the script, as on a timeout. */
  readonly code: number | undefined;
  /** Standard output and error, at most 64 KiB. */
  readonly output: string;
  readonly startedNs: number;
  readonly endedNs: number;
}

/** An active script fault. Disposal runs the script's `heal`, and rejects if that fails. */
export interface ActiveScriptFault extends AsyncDisposable {
  /** The `start` call and, after disposal, the `heal` call. */
  readonly calls: readonly FaultScriptCallResult[];
}

/** Injects faults with a user's script, by running `SCRIPT start SEED` and later `SCRIPT heal`. */
export interface FaultScriptControl {
  /**
   * Runs the executable `script` with `start`, and resolves when it exits with 0.
   *
   * @throws UserError (`infrastructure`) if it cannot run, fails or times out; `heal` has then been
   *   run
   */
  start(script: string, seed: string): Promise<ActiveScriptFault>;
  /** Runs `heal` for every script of the run, started or not. Throws a UserError if one fails. */
  healAll(): Promise<void>;
}

/** The membership configuration of a cluster, as one node knows it. */
export interface MembershipConfig {
  /** The voting members; during a change, those of the new configuration. */
  readonly voters: readonly NodeId[];
  /** During a change, the voters of the old configuration; otherwise empty. */
  readonly outgoing: readonly NodeId[];
  /** The non-voting members, which only replicate the log. */
  readonly learners: readonly NodeId[];
  /** False while the configuration is uncommitted and a new leader could still discard it. */
  readonly isCommitted?: boolean;
}

export interface MembersReport extends MembershipConfig {
  /** The leader, or one of the members that agree. */
  readonly node: NodeId;
}

/** The outcome of an admin operation, such as a membership change. */
export type AdminOutcome =
  | { readonly type: 'done' }
  /** The change certainly did not happen. */
  | { readonly type: 'refused'; readonly error: string }
  /** The change may have happened or may happen later. */
  | { readonly type: 'unknown'; readonly error: string };

/** An admin operation (a membership change or leadership transfer) and its outcome. */
export interface AdminOperationRecord {
  /** The requested voters, such as `["n1","n2","n6"]`, or the requested leader, such as `"n3"`. */
  readonly asked: Json;
  /** For a leadership transfer, the terms of the new and the previous leader. */
  readonly led?: { readonly term: number; readonly termBefore: number };
  readonly outcome: AdminOutcome;
  /** The number of attempts. A node may reject the request, as a former leader does. */
  readonly attempts: number;
  readonly startedNs: number;
  readonly endedNs: number;
}

/** A fault that consists of admin operations. Its disposal need not undo them. */
export interface AdminFault extends AsyncDisposable {
  readonly requests: readonly AdminOperationRecord[];
}

/** Reads and changes the membership of a running cluster. */
export interface MembershipControl {
  /** The initial voters. All other nodes are spares. */
  readonly first: readonly NodeId[];
  /**
   * Returns the membership that the leader reports or, if the target has none, that the members
   * agree on. Undefined if it is not known now.
   */
  readonly members: (leader: NodeId | undefined) => Promise<MembersReport | undefined>;
  /** Without a leader: records the voters after a change by other means than `changeVoters`. */
  recordVoters?(voters: readonly NodeId[]): void;
  /**
   * Asks the store to make exactly these nodes the voters, retrying while that may help. Resolves
   * on completion or timeout, and never rejects because of the store.
   */
  changeVoters(voters: readonly NodeId[]): Promise<AdminOperationRecord>;
}

/** Changes the leader of a running cluster. */
export interface LeadershipControl {
  /**
   * Transfers leadership to a node. Resolves when it leads or on timeout; store errors never
   * reject.
   */
  transfer(to: NodeId): Promise<AdminOperationRecord>;
}

/** A way in which a disk fails writes. */
export type DiskFailureMode =
  /** The disk is full: writes fail with ENOSPC. */
  | { readonly type: 'full' }
  /** The disk is read-only: writes fail with EROFS. */
  | { readonly type: 'read-only' }
  /** The disk accepts only this many writes per second, and a sync waits for its writes. */
  | { readonly type: 'slow'; readonly writesPerSecond: number };

/** The sign that a wipe missed the data of a node. */
export interface DataLocation {
  /** True if the node wrote no data to the disk. Diagnostic logs are not data. */
  readonly isUnused?: boolean;
}

/** Finds out whether a store keeps its data on the disks that get the faults. */
export interface DataLocator {
  /**
   * Files that change after this call may hold the workload's data.
   *
   * @param checksElsewhere - whether a user chose the data directory, so that data may lie outside it
   */
  markLoadStart(checksElsewhere: boolean): Promise<void>;
  /** Must be called at most once, after the last operation. */
  findData(search: DataSearch): Promise<StoredData>;
}

/** An observation of a node's disk, made from outside the node. */
export type DiskObservation =
  /** A probe of a few small, synced writes. */
  | {
      readonly type: 'write';
      readonly node: NodeId;
      /** True if the probe ran after the heal, false if it ran during the fault. */
      readonly isHealed: boolean;
      /** The error code, such as `ENOSPC`; null if the writes succeeded. */
      readonly error: string | null;
      readonly tookNs: number;
      /** The writes of the node that a slow disk completed during the fault. */
      readonly storeWrites?: number;
    }
  /** Whether a synced and an unsynced file, written just before a power failure, survived it. */
  | {
      readonly type: 'power-failure';
      readonly node: NodeId;
      readonly hasSynced: boolean;
      readonly hasUnsynced: boolean;
    }
  /** The number of files that a wipe deleted. */
  | ({ readonly type: 'wipe'; readonly node: NodeId; readonly files: number } & DataLocation)
  | DamageObservation
  | StorageObservation;

/** The result of starting a node on a damaged data file. */
export interface DamageObservation {
  readonly type: 'damage';
  readonly node: NodeId;
  /** The requested kind of damage. */
  readonly wanted: string;
  /**
   * The kind of damage applied: a substitute if the requested kind had no target, or null if none
   * had.
   */
  readonly done: string | null;
  /** The file's path in the data directory, followed by `@OFFSET` for a bit flip or a truncation. */
  readonly file: string | null;
  /** Whether the node exited (`refused`), responded (`served`) or timed out (`silent`). */
  readonly answer: 'refused' | 'served' | 'silent';
  /** True if the node need not notice the damage when it starts. */
  readonly mayLinger?: true;
  /** When the node served again with such damage undone. Absent if it may still have the damage. */
  readonly intactNs?: number;
  /** True if the node had not read the damaged file by the heal. */
  readonly isUnread?: true;
}

/** An active disk fault. */
export interface ActiveDiskFault extends AsyncDisposable {
  /** The observations so far. Disposal adds more. */
  readonly looks: readonly DiskObservation[];
}

/**
 * Injects faults into the disks of nodes. A node that exits because it cannot write is expected,
 * and disposal restarts it. If it exits again, it failed to recover, which is an unexpected exit.
 */
export interface DiskControl {
  /** Absent in the simulator, whose nodes have no other storage. */
  readonly locator?: DataLocator;
  /** Makes the disks fail until disposal. Resolves once the failure is observable. */
  injectFailure(nodes: readonly NodeId[], trouble: DiskFailureMode): Promise<ActiveDiskFault>;
  /**
   * Cuts the power of the nodes simultaneously, losing unsynced data. They stay down until
   * disposal.
   *
   * @param tearSeed - if set, a random part of that data survives, where the control can choose it
   */
  failPower(nodes: readonly NodeId[], tearSeed?: string): Promise<ActiveDiskFault>;
  healAll(): Promise<void>;
}

export interface ActiveSiteFault extends ActiveDiskFault {
  readonly hit?: SiteHit;
  /** The formatted points of the `RecoveryCrashes`. The heal adds them. */
  readonly recoveryPoints?: readonly string[];
}

/** Observes the file operations of nodes, and injects faults at their sites. */
export interface StorageControl {
  /**
   * Waits for a site and injects the fault there. If no node reaches one in time, the nodes crash
   * anyway, but get no error. Disposal restarts the nodes.
   */
  injectAtSite(request: SiteFaultRequest): Promise<ActiveSiteFault>;
  /** Crashes and restarts the node that the launch has chosen. Returns it if it reached a site. */
  crashInFirstStart(signal: AbortSignal): Promise<NodeId | undefined>;
  /** Operations before this call belong to the first start. */
  markLoadStart(): Promise<void>;
  readUsage(): Promise<StorageUsage>;
  healAll(): Promise<void>;
}

/** A file in a node's data directory. */
export interface DataFile {
  /** The path relative to the data directory. */
  readonly path: string;
  readonly bytes: number;
}

/** The data files of a stopped node. The node must not be started before disposal. */
export interface NodeFiles extends AsyncDisposable {
  list(): Promise<readonly DataFile[]>;
  /** Reads up to `length` bytes; fewer at the end of the file. */
  read(path: string, at: number, length: number): Promise<Uint8Array>;
  /** Overwrites bytes in place. */
  write(path: string, at: number, bytes: Uint8Array): Promise<void>;
  /** Truncates a file, or extends it with zeros. */
  resize(path: string, bytes: number): Promise<void>;
  /** Moves a file out of the data directory, so that it can be restored later. */
  moveAside(path: string): Promise<void>;
  restore(path: string): Promise<void>;
  /** Empties the data directory. */
  removeAll(): Promise<void>;
}

/** Gives access to the data files of nodes. */
export interface FileControl {
  open(node: NodeId): Promise<NodeFiles>;
  /** The result returns true for as long as the stopped node has certainly not read this changed file. */
  watchReads?(node: NodeId, path: string): Promise<() => Promise<boolean>>;
}

export interface DamageRequest {
  /** Replaces the files that the target names. */
  readonly pattern?: string | undefined;
  readonly seed?: string | undefined;
}

/**
 * A `damaged` node may hold damage that it has not noticed, so it may exit or hang at any time. It has
 * `failed` once that has happened, and is `intact` again once it has started with all damage undone.
 */
export type DamageState = 'intact' | 'damaged' | 'failed';

/** Corrupts the data files of nodes. */
export interface DamageControl {
  /**
   * Stops the nodes, damages one file of each, and restarts them. Resolves when each has responded
   * or exited; such an exit is expected. Disposal repairs and restarts the nodes that refused to
   * start, so that they lose no acknowledged data.
   */
  damage(nodes: readonly NodeId[], kind: string, request?: DamageRequest): Promise<ActiveDiskFault>;
  stateOf(node: NodeId): DamageState;
  healAll(): Promise<void>;
}

/** The exit of a node's process that Gong did not request. */
export interface UnexpectedExit {
  readonly node: NodeId;
  /** Code and signal are both null if the exit was not observed because the supervisor died too. */
  readonly code: number | null;
  readonly signal: string | null;
  /** The id of the process, if the cluster knows it. */
  readonly pid?: number;
  /** The node's last log lines, truncated and safe to print, if its output was captured. */
  readonly lastLines?: readonly string[];
  /** An active fault that may have caused the exit, such as `exec:./cut.sh`. */
  readonly explainedBy?: string;
  /** True if Gong's system call filter may have caused the exit. Code and signal are then null. */
  readonly mayBeInterrupted?: true;
  /** True if the tracer of the clocks has ended, which kills every node. */
  readonly hasTracerEnded?: true;
}

export interface ListeningSocket {
  readonly host: string;
  readonly port: number;
  /** False if the socket is bound to another address than the one that Gong connects to. */
  readonly isReachable: boolean;
}

/** The TCP ports that Gong assigned to a node, and those on which the node listens. */
export interface NodeSockets {
  readonly clientPort: number;
  readonly peerPort: number;
  readonly listening: readonly ListeningSocket[];
}

/** The start of a Compose stack, whose nodes restart by their own policy until they have served. */
export interface StackStartup {
  /**
   * From this call on, every exit of the node is reported.
   *
   * @returns at the first call for a node that was restarted, the size of its log at its last start
   */
  markServing(node: NodeId): number | undefined;
  /** Returns the error with the names and the states of the services. */
  explainFailedStart(error: unknown): Promise<unknown>;
}

/**
 * A running cluster. Capabilities are optional; a nemesis that needs a missing one is rejected
 * before the run starts. Disposal stops all processes.
 */
export interface Cluster extends AsyncDisposable {
  /** All nodes, including spares. */
  readonly nodes: readonly NodeId[];
  /** The nodes that run from the start but are not members until they are added. */
  readonly spares?: readonly NodeId[];
  /** True if Gong controls nodes that it did not start. Their URLs may change when they restart. */
  readonly isRemote?: boolean;
  /** Returns the base URL for clients of a node, such as `http://127.0.0.1:7101`. */
  url(node: NodeId): string;
  /** Returns the URL for the workload's clients, if they connect through a proxy. Probes use `url`. */
  readonly proxiedUrl?: (node: NodeId) => string;
  readonly processes?: ProcessControl;
  readonly links?: LinkControl;
  /** Present with `proxiedUrl`, or if the cluster itself can disconnect its clients. */
  readonly clients?: ClientControl;
  /** Present if Gong routes the messages of the nodes. */
  readonly messages?: MessageNetwork;
  /** True if `links` acts only on the connections that nodes open to the addresses in `peers`. */
  readonly hasLinkProxies?: boolean;
  /** Further addresses, as `HOST:PORT`, under which the nodes may advertise their client ports. */
  readonly aliases?: ReadonlyMap<string, NodeId>;
  /** Returns undefined if the node is down, or if the platform does not show its sockets. */
  readonly readSockets?: (node: NodeId) => Promise<NodeSockets | undefined>;
  /** With `--compose`: returns a port that the file publishes on the host, if the node tried to reach it. */
  readonly findBlockedHostPort?: (node: NodeId) => Promise<string | undefined>;
  readonly stack?: StackStartup;
  readonly hooks?: FaultScriptControl;
  readonly membership?: MembershipControl;
  readonly leadership?: LeadershipControl;
  readonly disks?: DiskControl;
  /** Present if the nodes run under the system call filter. */
  readonly storage?: StorageControl;
  /** File access for `wipe`, and for `damage`, whose target must name its data files. */
  readonly files?: FileControl;
  readonly damage?: DamageControl;
  readonly clocks?: ClockControl;
  readonly resources?: ResourceControl;
  readonly restarts?: RestartControl;
  /** Version selection for `restarts`, in a run with two versions. */
  readonly versions?: NodeVersionSelector;
  /** Registers a listener that is called at most once for each unexpected exit. */
  onUnexpectedExit(listener: (exit: UnexpectedExit) => void): void;
}

/** A cluster feature that a nemesis may require: a control, or an optional method of one. */
export type Capability =
  | 'processes'
  | 'links'
  /** The cluster has `links.lose`. */
  | 'loss'
  /** The cluster has `links.throttle`. */
  | 'bandwidth'
  | 'messages'
  /** Gong can proxy the connections of its clients, even if it cannot reach the links between the nodes. */
  | 'clients'
  | 'clocks'
  | 'resources'
  | 'disks'
  /** The cluster can observe the file operations of its nodes. */
  | 'storage'
  /** The cluster can stop nodes gracefully and restart them. */
  | 'restarts'
  | 'hooks'
  | 'membership'
  | 'leadership'
  | 'damage'
  /** The cluster has `files`, and the target survives the loss of one node's data. */
  | 'wipe';

/** Returns whether Gong has started the nodes, so that they are complete and need its setup. */
export function hasOwnNodes({ processes, isRemote }: Cluster): boolean {
  return processes !== undefined && isRemote !== true;
}

export function hasCapability(cluster: Cluster, capability: Capability): boolean {
  // A custom fault needs no control, and the scripts of a plan are always attached.
  if (capability === 'hooks') return true;
  if (capability === 'loss') return cluster.links?.dropPackets !== undefined;
  if (capability === 'bandwidth') return cluster.links?.throttle !== undefined;
  if (capability === 'wipe') return cluster.files !== undefined;
  return cluster[capability] !== undefined;
}
