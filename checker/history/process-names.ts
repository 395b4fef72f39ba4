import type { Columns } from './table.ts';

/** The process name of events that do not name a process. */
export const ANONYMOUS_PROCESS_NAME = '';

/**
 * The extra processes created for a client's overlapping operations. Each refers to the process
 * whose name it shares, because storing a string each could cost one per operation.
 */
export interface FurtherProcesses {
  /** The first extra process number. The others follow without gaps. */
  readonly from: number;
  /** For each extra process, the process whose name it shares, or its own number. */
  readonly of: Float64Array;
}

/** Returns the original name of a process, or undefined if that is just its number. */
export function processNameOf(
  { processNames, furtherProcesses }: Pick<Columns, 'processNames' | 'furtherProcesses'>,
  process: number,
): string | undefined {
  const namesake = furtherProcesses?.of[process - furtherProcesses.from] ?? process;
  return processNames?.get(namesake) ?? (namesake === process ? undefined : `process ${namesake}`);
}
