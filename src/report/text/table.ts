/**
 * Formats rows as aligned columns, two spaces apart.
 *
 * @param options.alignRight - returns whether the column with this index is aligned to the right
 */
export function formatTable(
  rows: readonly (readonly string[])[],
  { alignRight }: { readonly alignRight?: (column: number) => boolean } = {},
): string[] {
  const widths: number[] = [];
  for (const row of rows) {
    row.forEach((cell, column) => (widths[column] = Math.max(widths[column] ?? 0, cell.length)));
  }
  const pad = (cell: string, column: number): string =>
    alignRight?.(column) === true
      ? cell.padStart(widths[column] ?? 0)
      : cell.padEnd(widths[column] ?? 0);
  return rows.map((row) => row.map(pad).join('  ').trimEnd());
}
