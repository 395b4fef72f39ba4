import type { TransactionHistory } from './history.ts';

/** Drops the reads of nil, following Knossos, for which such a read has no result. */
export function withoutNilReads(history: TransactionHistory): TransactionHistory {
  const { version, detail, key, inRange } = history;
  const isRetained = (row: number): boolean => (version[row] as number) < 0 || detail[row] !== 0;
  /** The new number of each row, with a final sentinel entry. */
  const moved = new Int32Array(version.length + 1);
  for (let row = 0; row < version.length; row++) {
    moved[row + 1] = (moved[row] as number) + Number(isRetained(row));
  }
  const retained = (column: Int32Array): Int32Array => column.filter((_, row) => isRetained(row));
  return {
    ...history,
    begin: history.begin.map((row) => moved[row] as number),
    end: history.end.map((row) => moved[row] as number),
    version: retained(version),
    detail: retained(detail),
    key: retained(key),
    ...(inRange && { inRange: inRange.filter((_, row) => isRetained(row)) }),
  };
}
