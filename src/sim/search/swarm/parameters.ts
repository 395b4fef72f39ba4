/** The parts of a scenario that the caller fixes instead of drawing them. */
export interface ScenarioConstraints {
  /** The simulated time for which clients and faults run. Defaults to 60 s. */
  readonly simTimeNs?: number | undefined;
  /** The cluster size, from 1 to 7. */
  readonly nodes?: number | undefined;
  readonly workload?: string | undefined;
  /** Gives every seed membership changes. */
  readonly changesMembers?: boolean | undefined;
  /** Gives restarted nodes a much shorter `raft.electionTimeout`. */
  readonly changesTimeout?: boolean | undefined;
  /** Makes logs retain so few entries that a briefly absent node needs a snapshot. */
  readonly compactsOften?: boolean | undefined;
  /** Makes the network slow and the disks fast. */
  readonly isFar?: boolean | undefined;
  /** Limits logs by bytes and makes clients write large values. */
  readonly boundsLog?: boolean | undefined;
  /** Sets `raft.fsync` to `interval` or `never`. */
  readonly syncsLazily?: boolean | undefined;
  /** The names of fault families that every seed includes. */
  readonly faults?: readonly string[] | undefined;
  /** Makes all reads use leases, with clock drift up to the configured bound. */
  readonly readsByLease?: boolean | undefined;
  /** Makes all reads use leases under drift beyond the bound, which must be detected. */
  readonly driftsBeyondBound?: boolean | undefined;
}

/** The properties of a scenario that influence its faults. */
export interface ScenarioFaultParameters {
  readonly nodes: number;
  readonly durationNs: number;
  /** The maximum election timeout, which is the unit of fault durations. */
  readonly electionNs: number;
  /** The length of a fault-free interval, within which the cluster should make progress. */
  readonly calmNs: number;
  /** `bounded` clocks never jump. With `drifting` clocks, the faults target leases. */
  readonly clocks: 'any' | 'bounded' | 'drifting';
  readonly changesMembers: boolean;
  /** Whether logs are compacted so often that snapshots are sent frequently. */
  readonly compactsOften: boolean;
  /** Whether restarted nodes use a different election timeout. */
  readonly changesTimeout: boolean;
  /** Whether clients write large values, to exercise the byte limit of logs. */
  readonly writesLongValues: boolean;
  /** The names of fault families that must be included. */
  readonly requiredFamilies?: readonly string[] | undefined;
}
