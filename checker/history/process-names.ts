import type { Columns } from './table.ts';

/** The name of the process of events that name none. */
export const ANONYMOUS = '';

/**
 * Where operations of one process overlap, each at a time is by a process of its own. Such a one has another's
 * name. A history may have as many of them as operations, so no text is kept for each.
 */
export interface FurtherProcesses {
  /** They are numbered from here without gaps. */
  readonly from: number;
  /** Whose name each has; its own number where it has none. */
  readonly of: Float64Array;
}

/** What the source calls a process; undefined where it goes by its number. */
export function processNameOf(
  { processNames, furtherProcesses }: Pick<Columns, 'processNames' | 'furtherProcesses'>,
  process: number,
): string | undefined {
  const namesake = furtherProcesses?.of[process - furtherProcesses.from] ?? process;
  return processNames?.get(namesake) ?? (namesake === process ? undefined : `process ${namesake}`);
}
