import type { AnomalyKind } from '../contracts/anomaly.ts';

/** A known violation: one entry of the `--expect` file. */
export interface KnownViolationEntry {
  readonly target: string;
  /** `*` stands for every workload. */
  readonly workload: string;
  /** The check that is expected to fail. Gates and thresholds cannot be excused. */
  readonly check: 'linearizable';
  /** The anomaly kinds that the entry excuses. Default: all except `value-never-written`. */
  readonly kinds?: readonly AnomalyKind[];
  /** Restricts the entry to runs with one of these faults or effects, such as `kill:all`. */
  readonly faults?: readonly string[];
  /** See `Weakness.windowNs`. */
  readonly windowNs?: number;
  /** Restricts the entry to this key. */
  readonly key?: string;
  /** Restricts the entry to the invariant of this name. */
  readonly invariant?: string;
  /** Restricts the entry to violations whose non-linearizable operation has this function. */
  readonly f?: string;
  readonly reason: string;
  /** The last day (UTC) on which the entry applies, such as `2026-12-31`. */
  readonly expires: string;
}

export function coversWorkload({ workload }: KnownViolationEntry, name: string): boolean {
  return workload === '*' || workload === name;
}

/**
 * The outcome of an entry. `seen`: it covers a violation. `expired`: it would, but has expired.
 * `not-seen`: the check was complete and found no match. `undecided`: no match in an incomplete
 * check.
 */
export type KnownViolationStatus = 'seen' | 'expired' | 'not-seen' | 'undecided';

export interface KnownViolationResult {
  readonly expectation: KnownViolationEntry;
  readonly outcome: KnownViolationStatus;
  readonly isExpired: boolean;
  /** Present if violations of the entry's kinds lie outside its windows. */
  readonly isExceeded?: true;
  /** The number of invalid keys on which the entry covers a violation. */
  readonly keys: number;
}

/** The result of applying the `--expect` file to a run. */
export interface KnownViolationsReport {
  /** The path as given on the command line. */
  readonly file: string;
  /** The date (UTC) against which expiry was evaluated. */
  readonly today: string;
  /** The entries for this target and workload, in file order. */
  readonly entries: readonly KnownViolationResult[];
  /** The number of entries for other targets or workloads. */
  readonly others: number;
  /** True if there are violations and all of them are expected. */
  readonly excuses: boolean;
  /** The keys in `failures` whose violations are all expected. Absent in older runs. */
  readonly excusedKeys?: readonly (string | null)[];
}
