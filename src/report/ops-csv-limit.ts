/**
 * The largest history, in bytes, for which a run writes `ops.csv`. For a larger one it would cost
 * too much time and disk space. `gong report` has no such limit.
 */
export const OPS_CSV_HISTORY_BYTES_MAX: number = 64 * 1024 * 1024;

/** Returns a note if a run omits `ops.csv` for a history of this size. */
export function opsCsvSkippedNote(historyBytes: number | undefined): string | undefined {
  if (historyBytes === undefined || historyBytes <= OPS_CSV_HISTORY_BYTES_MAX) return undefined;
  const mib = (bytes: number): string => `${Math.round(bytes / 1024 ** 2)} MiB`;
  return (
    `ops.csv was skipped because the history (${mib(historyBytes)}) exceeds ` +
    `${mib(OPS_CSV_HISTORY_BYTES_MAX)}; run gong report DIR to write it`
  );
}
