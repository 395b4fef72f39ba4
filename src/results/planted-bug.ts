import type { HistoryEvent } from '../../checker/index.ts';

/** `f` of the first event of a history that nodes with a planted bug have answered; its value is the name. */
export const PLANTED_BUG = 'planted-bug';

/** What every file of such a run says, each in the place that its format has for it. */
export function describePlantedBug(name: string): string {
  const who = name.startsWith('client-') ? 'every client' : 'every node';
  return `PLANTED BUG ${name}: ${who} of this run has it, on purpose`;
}

/** The bug that an event tells of; undefined for any other event. */
export function plantedBugIn({ process, f, value }: HistoryEvent): string | undefined {
  return process === 'nemesis' && f === PLANTED_BUG && typeof value === 'string'
    ? value
    : undefined;
}
