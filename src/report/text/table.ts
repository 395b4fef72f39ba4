export interface TableOptions {
  /** Returns whether the column with this index is aligned to the right. */
  readonly alignRight?: (column: number) => boolean;
  readonly indent?: string;
  /** The text between columns. Default: two spaces. */
  readonly separator?: string;
}

/** Formats rows as aligned columns, without trailing spaces. */
export function formatTable(
  rows: readonly (readonly string[])[],
  { alignRight, indent = '', separator = '  ' }: TableOptions = {},
): string[] {
  const widths: number[] = [];
  for (const row of rows) {
    row.forEach((cell, column) => (widths[column] = Math.max(widths[column] ?? 0, cell.length)));
  }
  const pad = (cell: string, column: number): string =>
    alignRight?.(column) === true
      ? cell.padStart(widths[column] ?? 0)
      : cell.padEnd(widths[column] ?? 0);
  return rows.map((row) => `${indent}${row.map(pad).join(separator)}`.trimEnd());
}
