import type { LoggedRun } from './log-line.ts';

/**
 * A hunt logs each finding at once, as a search that took no time, and then its own line. Returns a key
 * that these lines share, or undefined for a line that is a whole run.
 */
export function identifyHunt(run: LoggedRun): string | undefined {
  const { purpose, hunt, finding, seconds, night, cell, seed } = run;
  const isOfHunt = hunt !== undefined || (finding !== undefined && seconds === 0);
  return purpose === 'search' && isOfHunt ? JSON.stringify([night, cell, seed]) : undefined;
}

/** Returns one line for each search run. A hunt has its last line. */
export function listSearches(runs: readonly LoggedRun[]): readonly LoggedRun[] {
  const searches = runs.filter(({ purpose }) => purpose === 'search');
  return [...new Map(searches.map((run) => [identifyHunt(run) ?? run, run])).values()];
}
