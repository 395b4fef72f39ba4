const BYTES_PER_UNIT: Readonly<Record<string, number>> = {
  B: 1,
  KiB: 1024,
  MiB: 1024 ** 2,
  GiB: 1024 ** 3,
};

/** Parses a size with a unit (`512B`, `256KiB`, `1.5MiB`) into bytes; undefined if invalid. */
export function parseSize(text: string): number | undefined {
  const match = /^(\d+(?:\.\d+)?)(B|KiB|MiB|GiB)$/.exec(text.trim());
  if (match === null) return undefined;
  const unit = BYTES_PER_UNIT[match[2] ?? ''];
  return unit === undefined ? undefined : Math.round(Number(match[1]) * unit);
}

/** Formats a size in binary units: `512 B`, `1.5 MiB`, `25 MiB`. */
export function formatSize(bytes: number): string {
  const [unit, size] =
    Object.entries(BYTES_PER_UNIT).findLast(([, each]) => bytes >= each) ?? (['B', 1] as const);
  const count = bytes / size;
  return `${unit === 'B' || count >= 10 ? Math.round(count) : Number(count.toFixed(1))} ${unit}`;
}
