import path from 'node:path';
import { EXIT } from '../../lib/exit-codes.ts';
import {
  GRID_COLUMNS_MAX,
  type GridCell,
  linkToExistingFile,
  linkToRun,
  type ResultGrid,
} from '../../report/html/result-grid.ts';
import { HUNT_PAGE_FILE } from '../hunt/stored.ts';
import { PAGE_FILE } from './find-nightly-runs.ts';
import type { NightlyLog } from './log.ts';
import type { LoggedRun } from './log-line.ts';
import { decideNightlyOutcome } from './outcome.ts';
import type { NightlyResult } from './result.ts';
import { listSearches } from './searches.ts';

export interface LoggedNight {
  readonly night: string;
  readonly startedAt: string;
  readonly runs: readonly LoggedRun[];
}

/** Returns a nightly run and the earlier ones of its suite, newest first. */
export function listNightsUpTo(
  { suite, night, startedAt }: NightlyResult,
  { runs, marks }: Pick<NightlyLog, 'runs' | 'marks'>,
): readonly [LoggedNight, ...LoggedNight[]] {
  const byNight = Map.groupBy(runs, (run) => run.night);
  const others = marks.filter((mark) => mark.suite === suite && mark.night !== night);
  const earlier = [...Map.groupBy(others, (mark) => mark.night)]
    .map(([name, own]) => ({
      night: name,
      startedAt: own.map(({ at }) => at).toSorted()[0] ?? '',
      runs: byNight.get(name) ?? [],
    }))
    .filter((other) => other.startedAt <= startedAt)
    .toSorted((a, b) => b.startedAt.localeCompare(a.startedAt));
  return [{ night, startedAt, runs: byNight.get(night) ?? [] }, ...earlier];
}

export function linkToNight(folder: string, night: string): string | undefined {
  return linkToExistingFile(folder, [path.join(folder, '..', night, PAGE_FILE)]);
}

/**
 * Builds the grid of the page in `folder`. A cell links to the page of its worst run. Passed runs
 * keep no page and old ones are deleted, so the fallbacks are the page of that nightly run, and then
 * a section of this page.
 */
export function buildNightlyGrid(
  result: NightlyResult,
  [current, ...earlier]: readonly [LoggedNight, ...LoggedNight[]],
  folder: string,
): ResultGrid {
  const names = new Set(result.cells.map(({ cell }) => cell));
  // Another shard on this machine has no combination in common with this one.
  const shown = earlier
    .filter(({ runs }) => runs.some(({ cell }) => names.has(cell)))
    .slice(0, GRID_COLUMNS_MAX - 1);
  const linkToRunPage = (directory: string | undefined): string | undefined =>
    linkToRun(folder, directory, ['report.html', 'trace.txt', HUNT_PAGE_FILE]);
  const columns = shown.map(({ night, runs }) => {
    const { reasons } = decideNightlyOutcome(runs, []);
    const page = linkToNight(folder, night);
    return (name: string): GridCell | undefined => {
      const own = listSearches(runs.filter(({ cell }) => cell === name));
      if (own.length === 0) return undefined;
      const worst = reasons.find(({ subject }) => subject === name);
      const href = linkToRunPage((worst ?? own.at(-1))?.directory) ?? page ?? '#earlier';
      return { exit: worst?.exit ?? EXIT.pass, runs: own.length, href };
    };
  });
  const rows = result.cells.map(({ cell: name, exit, runs }, i) => {
    const worst = result.reasons.find(({ subject }) => subject === name);
    const last = current.runs.findLast(
      ({ cell, purpose }) => cell === name && purpose === 'search',
    );
    const href = linkToRunPage((worst ?? last)?.directory) ?? `#combination-${i + 1}`;
    const newest = exit === null ? undefined : { exit, runs, href };
    return { name, cells: [newest, ...columns.map((cellOf) => cellOf(name))] };
  });
  return { dates: [current, ...shown].map(({ startedAt }) => startedAt), rows };
}
