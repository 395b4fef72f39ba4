/**
 * Log lines that count as a crash under any fault. A plain `panic:` is excluded, because a removed
 * member may panic while exiting (etcd#21966). Other panics are reported as process exits.
 */
export const FATAL_PATTERNS: readonly RegExp[] = [
  // A Go runtime error, for example after concurrent writes to a map.
  /^fatal error: /,
  // Raft has lost entries that it had acknowledged.
  /tocommit\(\d+\) is out of range/,
  /entry \d+ conflict with committed entry/,
  // Members hold different data at the same revision.
  /found data inconsistency with peers/,
  /alarm CORRUPT raised|"alarm raised".*"CORRUPT"/,
];
