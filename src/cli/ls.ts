import path from 'node:path';
import { styleText } from 'node:util';
import { formatDuration } from '../lib/duration.ts';
import { type ListedRun, listRuns } from '../report/index.ts';
import { markVacuousVerdictUnknown } from '../results/nothing-proved.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { parseIntegerFlag } from '../experiments/run/flag-values.ts';
import { formatForTerminal, type OutputStream } from '../report/text/terminal.ts';
import { formatTable } from '../report/text/table.ts';

export interface ListFlags {
  readonly resultsDir: string;
  readonly limit: string;
  readonly json?: boolean;
  readonly verbose?: boolean;
}

export async function runListCommand(flags: ListFlags): Promise<ExitCode> {
  const limit = parseIntegerFlag('--limit', flags.limit, { min: 1, max: 1_000_000 });
  const list = await listRuns(flags.resultsDir, limit);
  if (flags.json === true) {
    process.stdout.write(
      `${JSON.stringify({ ...list, runs: list.runs.map(markVacuousVerdictUnknown) })}\n`,
    );
    return EXIT.pass;
  }
  process.stdout.write(formatRunTable(list.runs, process.stdout, flags.resultsDir));
  const { runs, total } = list;
  if (total === 0) process.stderr.write(`no runs in ${flags.resultsDir}\n`);
  if (total > runs.length) {
    process.stderr.write(`${runs.length} of ${total} runs; --limit ${total} shows all\n`);
  }
  return EXIT.pass;
}

interface RunListColumn {
  readonly title: string;
  readonly cell: (run: ListedRun) => string;
  readonly isNumber?: boolean;
  /** A narrow terminal drops the columns with the highest value first, but never 0. */
  readonly dropPriority: number;
}

const RUN_LIST_COLUMNS: readonly RunListColumn[] = [
  { title: 'started (UTC)', cell: formatStartTime, dropPriority: 4 },
  { title: 'verdict', cell: formatVerdictCell, dropPriority: 0 },
  { title: 'exit', cell: formatExitCell, dropPriority: 1 },
  { title: 'workload', cell: ({ workload }) => workload ?? '?', dropPriority: 3 },
  { title: 'target', cell: ({ target }) => target ?? '?', dropPriority: 7 },
  { title: 'nodes', cell: ({ nodes }) => String(nodes ?? '?'), isNumber: true, dropPriority: 8 },
  { title: 'nemesis', cell: ({ nemesis }) => nemesis ?? '?', dropPriority: 2 },
  {
    title: 'ok/s',
    cell: ({ okPerSecond }) => (okPerSecond === null ? '?' : String(Math.round(okPerSecond))),
    isNumber: true,
    dropPriority: 5,
  },
  { title: 'p99', cell: ({ p99Ns }) => formatDurationCell(p99Ns), isNumber: true, dropPriority: 6 },
  {
    title: 'ran',
    cell: ({ durationNs }) => formatDurationCell(durationNs),
    isNumber: true,
    dropPriority: 9,
  },
  { title: 'seed', cell: ({ seed }) => seed ?? '?', isNumber: true, dropPriority: 10 },
];

/** This column is shown only if a listed run has a planted bug. */
const PLANTED_BUG_COLUMN: RunListColumn = {
  title: 'planted bug',
  cell: ({ plantedBug }) => plantedBug ?? '',
  dropPriority: 0,
};

/** On a terminal, settings get a separate line instead, because they rarely fit in a column. */
const SETTING_OVERRIDES_COLUMN: RunListColumn = {
  title: 'set',
  cell: ({ set }) => set.join(' '),
  dropPriority: 0,
};

/**
 * Formats runs as a table. To fit a terminal, it drops optional columns, truncates long lines and
 * shows paths relative to the results directory. Other streams get the complete table.
 */
export function formatRunTable(
  runs: readonly ListedRun[],
  stream: OutputStream,
  resultsDir: string,
): string {
  if (runs.length === 0) return '';
  const isTerminal = stream.isTTY === true;
  const directoryColumn: RunListColumn = {
    title: isTerminal ? `in ${resultsDir}` : 'directory',
    cell: ({ directory }) => (isTerminal ? path.relative(resultsDir, directory) : directory),
    dropPriority: 0,
  };
  const columns = [
    ...(runs.some(({ plantedBug }) => plantedBug !== null) ? [PLANTED_BUG_COLUMN] : []),
    ...RUN_LIST_COLUMNS,
    ...(!isTerminal && runs.some(({ set }) => set.length > 0) ? [SETTING_OVERRIDES_COLUMN] : []),
    directoryColumn,
  ];
  const columnsMax = isTerminal ? (stream.columns ?? 80) : Infinity;
  const [head = '', ...rows] = fitTableToWidth(runs, columns, columnsMax);
  const body = runs.flatMap((run, i) => [
    colourByOutcome(rows[i] ?? '', run, stream),
    ...formatSettingLines(run, stream).map((text) => truncateMiddle(text, columnsMax)),
  ]);
  return `${[styleText('dim', head, { stream }), ...body].join('\n')}\n`;
}

function fitTableToWidth(
  runs: readonly ListedRun[],
  columns: readonly RunListColumn[],
  width: number,
): string[] {
  const rows = runs.map((run) => columns.map(({ cell }) => sanitizeCell(cell(run))));
  const alignRight = (i: number): boolean => columns[i]?.isNumber === true;
  const lines = formatTable([columns.map(({ title }) => title), ...rows], { alignRight });
  const drop = Math.max(...columns.map(({ dropPriority }) => dropPriority));
  const rest = columns.filter(({ dropPriority }) => dropPriority !== drop);
  const isTooWide = lines.some((line) => line.length > width);
  return isTooWide && drop > 0
    ? fitTableToWidth(runs, rest, width)
    : lines.map((l) => truncateMiddle(l, width));
}

function formatSettingLines({ set }: ListedRun, stream: OutputStream): readonly string[] {
  return set.length === 0 || stream.isTTY !== true
    ? []
    : formatForTerminal(`  set ${sanitizeCell(set.join(' '))}`, stream).split('\n');
}

function colourByOutcome(line: string, run: ListedRun, stream: NodeJS.WritableStream): string {
  if (run.exit === 0) return line;
  const isBad = run.valid === false && run.meaning !== 'known';
  return styleText(isBad ? 'red' : 'yellow', line, { stream });
}

/** Truncates a line in the middle, because its start and end are the most informative. */
function truncateMiddle(line: string, width: number): string {
  if (line.length <= width) return line;
  const end = Math.floor((width - 1) / 2);
  return `${line.slice(0, width - 1 - end)}…${line.slice(line.length - end)}`;
}

/** An empty history is linearizable but proves nothing, so it is not shown as valid. */
function formatVerdictCell({ valid, completed, isolation }: ListedRun): string {
  if (valid === true && completed === 0) return 'nothing';
  if (valid === null) return 'none';
  if (valid === 'unknown') return 'unknown';
  if (isolation !== undefined) return valid ? isolation : `NOT ${isolation}`;
  return valid ? 'valid' : 'INVALID';
}

function formatExitCell({ exit, meaning }: ListedRun): string {
  return exit === null ? meaning : `${exit} ${meaning}`;
}

function formatStartTime({ startedAt }: ListedRun): string {
  return startedAt === null ? '?' : startedAt.slice(0, 19).replace('T', ' ');
}

function formatDurationCell(ns: number | null): string {
  return ns === null ? '?' : formatDuration(ns);
}

/** Replaces control characters, because names come from untrusted files. */
function sanitizeCell(cell: string): string {
  // oxlint-disable-next-line no-control-regex -- the pattern must match control characters
  return cell.replaceAll(/[\u0000-\u001F\u007F-\u009F]/g, '?').slice(0, 200);
}
