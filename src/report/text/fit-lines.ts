/** A line of a summary that may have to be omitted. Lines of priority 0 never are. */
export interface SummaryLine {
  readonly text: string;
  readonly priority: number;
}

export function withPriority(priority: number, texts: readonly string[]): readonly SummaryLine[] {
  return texts.map((text) => ({ text, priority }));
}

/**
 * Omits the lines with the highest priority numbers, the last ones first, until the rest fits.
 *
 * @param heightOf - the number of terminal rows that a line takes
 */
export function fitLines(
  lines: readonly SummaryLine[],
  rowsMax: number,
  heightOf: (text: string) => number,
): readonly string[] {
  let rows = lines.reduce((sum, { text }) => sum + heightOf(text), 0);
  const omitted = new Set<SummaryLine>();
  for (const line of lines.toReversed().toSorted((a, b) => b.priority - a.priority)) {
    if (rows <= rowsMax || line.priority === 0) break;
    omitted.add(line);
    rows -= heightOf(line.text);
  }
  return lines.filter((line) => !omitted.has(line)).map(({ text }) => text);
}

/** Keeps the first `countMax` lines of a list, and replaces the others by one line that counts them. */
export function limitLines(
  lines: readonly string[],
  countMax: number,
  indent = '  ',
): readonly string[] {
  if (lines.length <= countMax + 1) return lines;
  return [
    ...lines.slice(0, countMax),
    `${indent}… and ${lines.length - countMax} more (--verbose)`,
  ];
}

/** The width of the labels that start the lines of a summary. */
const LABEL_COLUMNS = 12;

/** Starts the first line with the label, and aligns the other lines below the first. */
export function labelLines(label: string, ...texts: readonly string[]): readonly string[] {
  return texts.map((text, i) => `${(i === 0 ? label : '').padEnd(LABEL_COLUMNS)}${text}`);
}
