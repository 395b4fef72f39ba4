import type { HistoryEvent } from '../../checker/index.ts';

/**
 * The `f` of the first event in the history of a run with a planted bug. Its value is the bug's
 * name.
 */
export const PLANTED_BUG_EVENT_NAME = 'planted-bug';

/** Returns the warning that every output file of a run with a planted bug contains. */
export function describePlantedBug(name: string): string {
  const who = name.startsWith('client-') ? 'every client' : 'every node';
  return `PLANTED BUG ${name}: ${who} of this run has this bug on purpose`;
}

/** Returns the name of the planted bug if the event announces one. */
export function findPlantedBug({ process, f, value }: HistoryEvent): string | undefined {
  return process === 'nemesis' && f === PLANTED_BUG_EVENT_NAME && typeof value === 'string'
    ? value
    : undefined;
}
