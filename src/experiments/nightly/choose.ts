import type { Cell } from './cells.ts';
import type { PastRun } from './night-log.ts';

/** A run to be done. */
export interface Choice {
  readonly cell: Cell;
  readonly seed: string;
  /** Why this one, for people. */
  readonly why: string;
}

/** What an exit code says of the store itself: a violation, or a node that crashed. */
const IS_FINDING: ReadonlySet<number | null> = new Set([1, 6]);

/**
 * The run about which there is most doubt: first what failed the last time it was tried, then targets that changed since,
 * then whatever was not run for longest, each with a new seed.
 *
 * @param cells - at least one
 * @param past - of all nights, this one included, in order
 * @param fresh - the seed of a run that repeats none
 */
export function chooseRun(
  cells: readonly Cell[],
  past: readonly PastRun[],
  now: {
    readonly night: string;
    readonly versionOf: (cell: Cell) => string;
    readonly fresh: string;
  },
): Choice | undefined {
  const searches = past.filter(({ purpose }) => purpose === 'search');
  const known = new Map(cells.map((cell) => [cell.id, cell]));
  const tonight = new Set(
    searches.filter(({ night }) => night === now.night).map(({ finding }) => finding),
  );
  for (const run of failing(searches)) {
    const cell = known.get(run.cell);
    // One night is to find out once whether it is still there.
    const isSeen = run.finding !== undefined && tonight.has(run.finding);
    if (cell === undefined || run.night === now.night || isSeen) continue;
    return { cell, seed: run.seed, why: 'it failed before' };
  }
  const last = new Map(searches.map((run) => [run.cell, run]));
  const [next] = cells
    .map((cell, place) => {
      const run = last.get(cell.id);
      const isNew = run === undefined;
      const isChanged = !isNew && run.version !== now.versionOf(cell);
      const why = isNew ? 'it never ran' : isChanged ? 'it changed' : 'not run for longest';
      return { cell, why, place, rank: isNew || isChanged ? 0 : 1, at: run?.at ?? '' };
    })
    .toSorted((a, b) => a.rank - b.rank || compare(a.at, b.at) || a.place - b.place);
  return next && { cell: next.cell, seed: now.fresh, why: next.why };
}

/** Runs that found something, and were not repeated since with another outcome; the newest first. */
function failing(searches: readonly PastRun[]): readonly PastRun[] {
  const last = new Map(searches.map((run) => [`${run.cell} ${run.seed}`, run]));
  return [...last.values()]
    .filter(({ exit, finding }) => IS_FINDING.has(exit) || (exit !== 0 && finding !== undefined))
    .toReversed();
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
