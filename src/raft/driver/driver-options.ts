import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { CoreConfig } from '../core/core-config.ts';
import type { RaftSafetyRules } from '../core/rules.ts';
import type { CommitConflictRejection, Configuration } from '../core/types.ts';
import type { SessionAndLockRules } from '../kv/state-rules.ts';
import type { Disk, DriverObserver, Network, Scheduler } from './ports.ts';
import type { SnapshotSettings } from './snapshots.ts';
import type { FsyncMode } from './wal.ts';

export interface DriverOptions {
  readonly config: CoreConfig;
  readonly clusterId: string;
  readonly fsync: FsyncMode;
  /** The time between syncs with `fsync: 'interval'`. */
  readonly fsyncIntervalNs: number;
  readonly requestTimeoutNs: number;
  /** The timeout of a membership change request. It must exceed the catch-up timeout. */
  readonly changeTimeoutNs: number;
  readonly rules: RaftSafetyRules;
  /** Defaults to `STATE_RULES`. */
  readonly stateRules?: SessionAndLockRules | undefined;
  readonly random: SeededRandomGenerator;
  readonly disk: Disk;
  readonly network: Network;
  readonly scheduler: Scheduler;
  /** Called after a disk failure or a bug. The node must stop and leave its data intact. */
  readonly onFatal: (error: unknown) => void;
  /** Called with the initial configuration and with each new one, committed or not. */
  readonly onConfiguration?: (configuration: Configuration) => void;
  readonly observer?: DriverObserver | undefined;
  /** Defaults to `SEGMENT_BYTES_MAX`. */
  readonly segmentBytesMax?: number | undefined;
  /** How long a proposal waits to be batched with others. Defaults to 0. */
  readonly batchDelayNs?: number;
  /** How a follower handles requests that need the leader. Defaults to `forward`. */
  readonly followers?: 'forward' | 'redirect';
  /**
   * Called when a peer message is ignored because it contradicts a committed entry. Without this
   * hook that is fatal, since only a bug can cause it.
   */
  readonly onRejected?: (rejected: CommitConflictRejection) => void;
  /** By default the node takes no snapshots, but it still installs those of a leader. */
  readonly snapshots?: SnapshotSettings | undefined;
  /** Returns this thread's CPU time. Defaults to the scheduler's clock, which is an upper bound. */
  readonly cpuNs?: () => number;
}
