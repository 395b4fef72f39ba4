import { existsSync } from 'node:fs';
import path from 'node:path';
import { toKnownExitCode } from '../../lib/exit-codes.ts';
import { plural } from '../../lib/text.ts';
import { SEVERITY_SYMBOLS } from '../browser/data.ts';
import type { TableCell } from '../result-page.ts';
import { exitCodeName, toneOfExit } from '../text/exit.ts';
import { escapedHtml, type SafeHtml } from './html.ts';
import { renderTable } from './result-page.ts';

/** The number of dates that a grid shows. */
export const GRID_COLUMNS_MAX = 14;

/** The results of each combination by date. */
export interface ResultGrid {
  /** The start time of each column in ISO 8601 format, newest first. */
  readonly dates: readonly string[];
  readonly rows: readonly {
    readonly name: string;
    /** One entry per date; undefined if the combination did not run. */
    readonly cells: readonly (GridCell | undefined)[];
  }[];
}

export interface GridCell {
  /** The worst exit code of the runs. */
  readonly exit: number;
  readonly runs: number;
  readonly href: string;
}

/** @param unit - the name of what the cells count, such as `run` */
export function renderResultGrid({ dates, rows }: ResultGrid, unit: string): SafeHtml | undefined {
  const days = dates.map((date) => date.slice(5, 10));
  const hasTimes = new Set(days).size < days.length;
  const titles = hasTimes ? dates.map((date) => formatUtcMinute(date).slice(5)) : days;
  const renderCell = (cell: GridCell | undefined, where: string): TableCell => {
    if (cell === undefined) return { content: '–' };
    const tone = toneOfExit(toKnownExitCode(cell.exit));
    const label = `${where}: ${exitCodeName(cell.exit)}, ${plural(cell.runs, unit)}`;
    const content = escapedHtml`<a href="${cell.href}" title="${label}">${SEVERITY_SYMBOLS[tone]} ${cell.runs}</a>`;
    return { content, tone };
  };
  const table = renderTable({
    label: 'Combinations by date',
    columns: ['combination', ...titles].map((title) => ({ title })),
    rows: rows.map(({ name, cells }) => [
      name,
      ...cells.map((cell, i) => renderCell(cell, `${name}, ${titles[i]}`)),
    ]),
  });
  const { good, bad, doubt } = SEVERITY_SYMBOLS;
  return (
    table &&
    escapedHtml`<p class="fact">Each cell shows the worst result and the number of ${unit}s: ${good} passed, ${bad} failed, ${doubt} inconclusive, – not run. The newest date (UTC) comes first.</p>
<div class="result-grid">${table}</div>`
  );
}

/** Returns a table cell such as `✗ violation`. */
export function renderExitCell(exit: number | null, text?: string): TableCell {
  const tone = toneOfExit(toKnownExitCode(exit));
  const name = text ?? (exit === null ? 'unfinished' : exitCodeName(exit));
  return {
    content: escapedHtml`<span class="unbroken">${SEVERITY_SYMBOLS[tone]} ${name}</span>`,
    tone,
  };
}

/** Shortens an ISO 8601 time to `2026-12-21 03:00`. */
export function formatUtcMinute(time: string): string {
  return time.slice(0, 16).replace('T', ' ');
}

function encodePath(file: string): string {
  return file.split(path.sep).map(encodeURIComponent).join('/');
}

/** Returns the URL of the first of these files that exists, relative to the directory `from`. */
export function linkToExistingFile(from: string, files: readonly string[]): string | undefined {
  const file = files.find((each) => existsSync(each));
  return file && encodePath(path.relative(from, file));
}

/**
 * Links the page in `from` to a file of a run. A recorded path may refer to another machine or
 * working directory, so the run is first looked up in the results directory that contains `from`.
 *
 * @param names - the files to link to, in order of preference
 */
export function linkToRun(
  from: string,
  recorded: string | null | undefined,
  names: readonly string[] = ['report.html', 'trace.txt', 'summary.md'],
): string | undefined {
  if (recorded === null || recorded === undefined) return undefined;
  const files = listRunLocations(from, recorded).flatMap((run) =>
    names.map((name) => path.join(run, name)),
  );
  return linkToExistingFile(from, files);
}

/** Returns the directories in which a page in `from` looks for a recorded run. */
export function listRunLocations(from: string, recorded: string): readonly string[] {
  return [path.join(from, '../..', ...recorded.split(/[/\\]/).slice(-2)), recorded];
}
