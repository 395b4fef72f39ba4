import { EXIT } from '../../lib/exit-codes.ts';
import { formatSize } from '../../lib/size.ts';
import { plural, capitalize } from '../../lib/text.ts';
import { escapedHtml } from '../../report/html/html.ts';
import { formatUtcMinute, renderExitCell } from '../../report/html/result-grid.ts';
import {
  renderFolded,
  renderLink,
  renderResultPage,
  renderTable,
} from '../../report/html/result-page.ts';
import type { Markup } from '../../report/result-page.ts';
import {
  DirectoryCache,
  type ListedResult,
  listResults,
  nameOfResult,
  readResultsIn,
} from './catalog.ts';
import { RESULT_KINDS, type ResultKind } from './result-kinds.ts';
import { urlOfResultFile } from './run-table.ts';
import { renderTrends } from './trend-section.ts';
import { buildTrends, readTrendBenchmark, type Trend } from './trends.ts';

/** Older results of each kind are folded, so that every kind stays near the top of the page. */
const UNFOLDED_RESULTS_MAX = 5;

/** The contents of the index page other than the runs. */
export interface ResultsOverview {
  readonly results: readonly ListedResult[];
  readonly trends: readonly Trend[];
}

/** Returns a function that reads the overview. It rereads only the directories that changed. */
export function createOverviewReader(resultsDir: string): () => Promise<ResultsOverview> {
  const listed = new DirectoryCache(readResultsIn);
  const measured = new DirectoryCache(readTrendBenchmark);
  return async () => {
    const results = await listResults(resultsDir, listed);
    const benchmarks = [];
    for (const { kind, directory } of results) {
      if (kind === 'benchmark') benchmarks.push(await measured.get(directory));
    }
    return { results, trends: buildTrends(benchmarks.filter((one) => one !== undefined)) };
  };
}

/** Renders the index page of `gong serve` and of a static site. */
export function renderIndexPage(
  { results, trends }: ResultsOverview,
  runs: { readonly total: number; readonly content: readonly Markup[] },
): Promise<string> {
  const byKind = Map.groupBy(results, ({ kind }) => kind);
  const counts = [
    ...RESULT_KINDS.map(({ name, noun }) => ({ noun, count: byKind.get(name)?.length ?? 0 })),
    { noun: 'run', count: runs.total },
  ].flatMap(({ noun, count }) => (count === 0 ? [] : [plural(count, noun)]));
  const trendContent = renderTrends(trends, (directory) =>
    urlOfResultFile(directory, 'bench.html'),
  );
  const sections = RESULT_KINDS.flatMap((kind) => [
    {
      id: kind.name,
      title: titleOf(kind),
      content: renderResults(kind, byKind.get(kind.name) ?? []),
    },
    ...(kind.name === 'benchmark'
      ? [{ id: 'trends', title: 'Benchmark trends', content: trendContent }]
      : []),
  ]);
  return renderResultPage({
    headline: 'Results',
    summary: counts.join(', ') || 'There are no results yet. Start with gong run.',
    sections: [
      ...sections,
      { id: 'runs', title: 'Runs', content: runs.total === 0 ? [] : runs.content },
    ],
  });
}

function titleOf({ noun }: ResultKind): string {
  return `${capitalize(noun)}s`;
}

function renderResults(kind: ResultKind, results: readonly ListedResult[]): readonly Markup[] {
  const renderSome = (label: string, some: readonly ListedResult[]): Markup => {
    const table = renderTable({
      label,
      columns: ['verdict', 'headline', 'started (UTC)', 'directory'].map((title) => ({ title })),
      rows: some.map(({ directory, page, startedAt, exit, meaning, summary }) => {
        // The page of an unreadable result cannot be rendered.
        const href = meaning === 'unreadable' ? undefined : urlOfResultFile(directory, page);
        return [
          // A measurement of stale reads that succeeded is no verdict on the store.
          kind.name === 'stale-reads' && exit === EXIT.pass
            ? 'measured'
            : renderExitCell(exit, meaning === 'unreadable' ? meaning : undefined),
          renderLink(summary, href),
          startedAt === null ? 'unknown' : formatUtcMinute(startedAt),
          escapedHtml`<span class="fact">${nameOfResult(directory)}</span>`,
        ];
      }),
    });
    return table && escapedHtml`<div class="listing">${table}</div>`;
  };
  const older = results.slice(UNFOLDED_RESULTS_MAX);
  const folded = renderSome(`Older ${kind.noun}s`, older);
  return [
    renderSome(`Latest ${kind.noun}s`, results.slice(0, UNFOLDED_RESULTS_MAX)),
    folded && renderFolded(plural(older.length, `older ${kind.noun}`), [folded]),
  ];
}

/** Renders the file list of a directory. `address` is its URL path, with a trailing slash. */
export function renderFileListPage(
  address: string,
  files: readonly { readonly name: string; readonly bytes: number | undefined }[],
): Promise<string> {
  const table = renderTable({
    label: 'List of files',
    columns: [{ title: 'name' }, { title: 'size', isNumeric: true }, { title: 'download' }],
    rows: files.map(({ name, bytes }) => {
      const href = encodeURIComponent(name);
      if (bytes === undefined) return [renderLink(name, `${href}/`), 'directory', ''];
      const size = { content: formatSize(bytes), sortValue: bytes };
      return [renderLink(name, href), size, renderLink('download', `${href}?download`)];
    }),
    isSortable: true,
  });
  return renderResultPage({
    headline: address,
    summary: renderLink('All results', '/'),
    sections: [{ id: 'files', title: 'Files', content: [table ?? 'The directory is empty.'] }],
  });
}
