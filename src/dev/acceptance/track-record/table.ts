import type { TrackRecordCase } from './cases.ts';
import type { TrackRecordRun } from './trials.ts';

const TABLE_START_MARKER = '<!-- npm run track-record writes this table. -->';
const TABLE_END_MARKER = '<!-- End of the track record. -->';

/** Builds a header and one row for each case. */
export function buildRows(
  cases: readonly TrackRecordCase[],
  trials: readonly TrackRecordRun[],
): readonly (readonly string[])[] {
  const rows = cases.map((of) => {
    const own = trials.filter((trial) => trial.of === of);
    return [of.name, of.promise, formatFaults(of), formatFindings(own, of)];
  });
  return [['system, setting', 'guarantee', 'faults', 'found'], ...rows];
}

function formatFaults({ flags }: TrackRecordCase): string {
  const faults = /--nemesis (\S+)/.exec(flags)?.[1];
  return faults === undefined ? 'none' : `\`${faults}\``;
}

function formatFindings(trials: readonly TrackRecordRun[], { finding }: TrackRecordCase): string {
  const expected = trials.filter(({ mismatch }) => mismatch === undefined);
  const operations = expected.reduce((sum, trial) => sum + trial.operations, 0);
  const what = finding?.name ?? `nothing in ${operations.toLocaleString('en')} operations`;
  const mark = expected.length === trials.length ? '' : ': UNEXPECTED';
  return `${what}, ${expected.length} of ${trials.length}${mark}`;
}

/** Replaces the table in the page, and throws if the markers around it are missing. */
export function replaceTable(page: string, rows: readonly (readonly string[])[]): string {
  const [begin, end] = [page.indexOf(TABLE_START_MARKER), page.indexOf(TABLE_END_MARKER)];
  if (begin < 0 || end < begin)
    throw new Error(`the page needs the lines ${TABLE_START_MARKER} and ${TABLE_END_MARKER}`);
  const [header = [], ...body] = rows;
  const lines = [header, header.map(() => '---'), ...body].map((row) => `| ${row.join(' | ')} |`);
  return `${page.slice(0, begin)}${TABLE_START_MARKER}\n\n${lines.join('\n')}\n\n${page.slice(end)}`;
}

/** Completes the new rows with the page's rows for the cases that did not run. */
export function fillInRowsFromPage(
  page: string,
  cases: readonly TrackRecordCase[],
  rows: readonly (readonly string[])[],
): readonly (readonly string[])[] {
  const lines = page
    .slice(page.indexOf(TABLE_START_MARKER), page.indexOf(TABLE_END_MARKER))
    .split('\n');
  const existing = lines.map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );
  const all = [...rows, ...existing];
  const body = cases.map(({ name }) => all.find(([first]) => first === name));
  return [rows[0], ...body].filter((row) => row !== undefined);
}
