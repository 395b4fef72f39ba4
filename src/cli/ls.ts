import path from 'node:path';
import { styleText } from 'node:util';
import { formatTolerance } from '../results/run-isolation.ts';
import { type ListedResult, listResults } from '../experiments/browse/catalog.ts';
import { formatDuration } from '../lib/duration.ts';
import { type ListedRun, listRuns } from '../report/index.ts';
import { markVacuousVerdictUnknown } from '../results/nothing-proved.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { parseIntegerFlag } from '../plan/flags/flag-values.ts';
import { formatForTerminal, type OutputStream } from '../report/text/terminal.ts';
import { formatTable } from '../report/text/table.ts';
import { formatListedExit } from '../report/list.ts';
import { printJson, waitOnStderr } from './output.ts';

export interface ListFlags {
  readonly resultsDir: string;
  readonly limit: string;
  readonly all?: boolean;
  readonly json?: boolean;
  readonly verbose?: boolean;
}

export async function runListCommand(flags: ListFlags): Promise<ExitCode> {
  const limit = parseIntegerFlag('--limit', flags.limit, { min: 1, max: 1_000_000 });
  const list = await waitOnStderr(
    'reading the stored runs',
    flags,
    listRuns(flags.resultsDir, limit),
  );
  const isRunsOnly = flags.json === true && flags.all !== true;
  // A benchmark is a run, and is listed as one.
  const all = isRunsOnly
    ? []
    : await waitOnStderr('reading the other results', flags, listResults(flags.resultsDir));
  const others = all.filter(({ kind }) => kind !== 'benchmark');
  const shown = others.slice(0, limit);
  const { runs, total } = list;
  if (flags.json === true) {
    const added = isRunsOnly ? {} : { others: shown, othersTotal: others.length };
    const document = { ...list, runs: runs.map(markVacuousVerdictUnknown), ...added };
    printJson(document);
    return EXIT.pass;
  }
  const tables = [
    formatRunTable(runs, process.stdout, flags.resultsDir),
    formatResultTable(shown, process.stdout, flags.resultsDir),
  ];
  process.stdout.write(tables.filter((table) => table !== '').join('\n'));
  if (total + others.length === 0) process.stderr.write(`no runs in ${flags.resultsDir}\n`);
  if (total > runs.length) {
    process.stderr.write(`${runs.length} of ${total} runs; --limit ${total} shows all\n`);
  }
  if (others.length > limit) {
    const count = others.length;
    process.stderr.write(`${limit} of ${count} other results; --limit ${count} shows all\n`);
  }
  return EXIT.pass;
}

interface ListColumn<Row> {
  readonly title: string;
  readonly cell: (row: Row) => string;
  readonly isNumber?: boolean;
  /** A narrow terminal drops the columns with the highest value first, but never 0. */
  readonly dropPriority: number;
}

type RunListColumn = ListColumn<ListedRun>;

const RUN_LIST_COLUMNS: readonly RunListColumn[] = [
  { title: 'started (UTC)', cell: formatStartTime, dropPriority: 4 },
  { title: 'verdict', cell: formatVerdictCell, dropPriority: 0 },
  { title: 'exit', cell: formatListedExit, dropPriority: 1 },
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
  const columns = [
    ...(runs.some(({ plantedBug }) => plantedBug !== null) ? [PLANTED_BUG_COLUMN] : []),
    ...RUN_LIST_COLUMNS,
    ...(!isTerminal && runs.some(({ set }) => set.length > 0) ? [SETTING_OVERRIDES_COLUMN] : []),
    makeDirectoryColumn(stream, resultsDir),
  ];
  const columnsMax = isTerminal ? (stream.columns ?? 80) : Infinity;
  const [head = '', ...rows] = fitTableToWidth(runs, columns, columnsMax);
  const body = runs.flatMap((run, i) => [
    colourByOutcome(rows[i] ?? '', run, stream),
    ...formatSettingLines(run, stream).map((text) => truncateMiddle(text, columnsMax)),
  ]);
  return `${[styleText('dim', head, { stream }), ...body].join('\n')}\n`;
}

const RESULT_LIST_COLUMNS: readonly ListColumn<ListedResult>[] = [
  { title: 'started (UTC)', cell: formatStartTime, dropPriority: 2 },
  { title: 'kind', cell: ({ kind }) => kind, dropPriority: 0 },
  { title: 'exit', cell: formatListedExit, dropPriority: 1 },
];

/** Formats the results that are not runs. On a terminal, each summary gets a separate line. */
function formatResultTable(
  results: readonly ListedResult[],
  stream: OutputStream,
  resultsDir: string,
): string {
  if (results.length === 0) return '';
  const isTerminal = stream.isTTY === true;
  const summaryColumn = {
    title: 'summary',
    cell: ({ summary }: ListedResult) => summary,
    dropPriority: 0,
  };
  const columns = [
    ...RESULT_LIST_COLUMNS,
    makeDirectoryColumn(stream, resultsDir),
    ...(isTerminal ? [] : [summaryColumn]),
  ];
  const columnsMax = isTerminal ? (stream.columns ?? 80) : Infinity;
  const [head = '', ...rows] = fitTableToWidth(results, columns, columnsMax);
  const body = results.flatMap(({ exit, summary }, i) => [
    exit === 0
      ? rows[i]
      : styleText(exit === EXIT.violation ? 'red' : 'yellow', rows[i] ?? '', { stream }),
    ...(isTerminal ? [truncateMiddle(`  ${sanitizeCell(summary)}`, columnsMax)] : []),
  ]);
  return `${[styleText('dim', head, { stream }), ...body].join('\n')}\n`;
}

function makeDirectoryColumn(
  { isTTY = false }: OutputStream,
  resultsDir: string,
): ListColumn<{ readonly directory: string }> {
  return {
    title: isTTY ? `in ${resultsDir}` : 'directory',
    cell: ({ directory }) => (isTTY ? path.relative(resultsDir, directory) : directory),
    dropPriority: 0,
  };
}

function fitTableToWidth<Row>(
  runs: readonly Row[],
  columns: readonly ListColumn<Row>[],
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
function formatVerdictCell({ valid, completed, isolation, allow }: ListedRun): string {
  if (valid === true && completed === 0) return 'nothing';
  if (valid === null) return 'none';
  if (valid === 'unknown') return 'unknown';
  if (isolation !== undefined)
    return valid ? isolation + formatTolerance({ allow }) : `NOT ${isolation}`;
  return valid ? 'valid' : 'INVALID';
}

function formatStartTime({ startedAt }: ListedRun | ListedResult): string {
  return startedAt === null ? '?' : startedAt.slice(0, 19).replace('T', ' ');
}

function formatDurationCell(ns: number | null): string {
  return ns === null ? '?' : formatDuration(ns);
}

/** Replaces control characters, because names come from untrusted files. */
function sanitizeCell(cell: string): string {
  // oxlint-disable-next-line no-control-regex -- the pattern must match control characters
  const text = cell.replaceAll(/[\u0000-\u001F\u007F-\u009F]/g, '?');
  return truncateMiddle(text, 200);
}
