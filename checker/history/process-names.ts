import type { Columns } from './table.ts';

/** The process name of events that do not name a process. */
export const ANONYMOUS_PROCESS_NAME = '';

/** Returns the original name of a process, or undefined if that is just its number. */
export function processNameOf(
  { processNames, furtherProcesses }: Pick<Columns, 'processNames' | 'furtherProcesses'>,
  process: number,
): string | undefined {
  const namesake = furtherProcesses?.of[process - furtherProcesses.from] ?? process;
  return processNames?.get(namesake) ?? (namesake === process ? undefined : `process ${namesake}`);
}
