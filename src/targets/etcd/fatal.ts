/**
 * Lines that no fault excuses. A plain `panic:` is not among them: a member that was removed may panic
 * while it ends (etcd#21966). Any other panic ends the process, and is reported for that.
 */
export const FATAL_PATTERNS: readonly RegExp[] = [
  // Go's runtime, for example after concurrent writes to a map.
  /^fatal error: /,
  // Raft has lost entries that it had acknowledged.
  /tocommit\(\d+\) is out of range/,
  /entry \d+ conflict with committed entry/,
  // Members hold different data at the same revision.
  /found data inconsistency with peers/,
  /alarm CORRUPT raised|"alarm raised".*"CORRUPT"/,
];
