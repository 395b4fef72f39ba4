import type { SnapshotSettings } from '../raft/driver/snapshots.ts';

/** A range of nanoseconds from which values are drawn uniformly. */
export interface RangeNs {
  readonly minNs: number;
  readonly maxNs: number;
}

/** The fault-free behaviour of the machines and the network, drawn once per seed. */
export interface SimProfile {
  readonly disk: DiskLatencyProfile;
  /** The one-way latency between nodes, drawn per message. A connection preserves order. */
  readonly latency: RangeNs;
  /** The bytes that a blocked connection buffers before it stalls. Defaults to 64 KiB. */
  readonly bufferBytes?: number;
  /** The largest initial clock drift of a node, in parts per million. Defaults to 0. */
  readonly driftPpmMax?: number;
  /** The optional limit on total clock drift, in parts per million. It also forbids jumps. */
  readonly clockBoundPpm?: number;
  /** The one-way latency between clients and nodes. */
  readonly clientLatency: RangeNs;
  /** The delay before a node handles input. Input that arrives meanwhile joins the turn. */
  readonly turnNs: number;
  /** The delay before a killed or failed process is restarted, unless it is started earlier. */
  readonly restartNs: RangeNs;
  readonly node: SharedNodeSettings;
}

/** The `raft.fsync` modes in which a power failure may lose recent writes. */
export type LazyFsyncMode =
  | { readonly mode: 'interval'; readonly everyNs: number }
  | { readonly mode: 'never' };

/** The settings shared by all nodes. */
export interface SharedNodeSettings {
  readonly electionTimeout: RangeNs;
  /** An optional shorter election timeout for restarted nodes, as in a rolling change. */
  readonly nextElectionTimeout?: RangeNs;
  readonly heartbeatIntervalNs: number;
  readonly maxEntriesPerAppend: number;
  readonly maxBytesPerAppend: number;
  readonly maxInflightAppends: number;
  readonly requestTimeoutNs: number;
  /**
   * The timeout of a membership change, half of which is for new members to catch up. Defaults to
   * 40 election timeouts.
   */
  readonly changeTimeoutNs?: number;
  readonly segmentBytesMax: number;
  /** By default every write is synced before it is acknowledged. */
  readonly fsync?: LazyFsyncMode;
  /** The expiry time of client sessions. Defaults to 60 s. */
  readonly sessionExpiryNs?: number;
  /** How long a proposal waits to be batched with others. Defaults to 0. */
  readonly batchDelayNs?: number;
  /** By default nodes take no snapshots. */
  readonly snapshots?: SnapshotSettings;
  /** Defaults to true. */
  readonly preVote?: boolean;
  /** Defaults to true. */
  readonly checkQuorum?: boolean;
  /** The clock drift that leases assume as the maximum, in parts per million. Defaults to 0. */
  readonly leaseDriftPpm?: number;
}

/** The latencies of a healthy disk. */
export interface DiskLatencyProfile {
  /** The latency of reads, listings, renames and removals. */
  readonly read: RangeNs;
  readonly sync: RangeNs;
  /** The latency that each append adds to the next sync of its file. Defaults to 0. */
  readonly write?: RangeNs;
}
