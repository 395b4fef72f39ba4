import { EXIT, toKnownExitCode } from '../../lib/exit-codes.ts';
import type { ChartGuide } from '../../report/browser/chart-data.ts';
import { escapedHtml } from '../../report/html/html.ts';
import { formatUtcMinute, linkToRun } from '../../report/html/result-grid.ts';
import {
  renderCharts,
  renderFolded,
  renderLink,
  renderResultPage,
  renderTable,
} from '../../report/html/result-page.ts';
import {
  buildStaleProbabilityChart,
  chartStaleCurves,
  formatBinRange,
} from '../../report/html/stale-probability.ts';
import { exitCodeName } from '../../report/index.ts';
import {
  figureTable,
  type Block,
  type ResultPage,
  type TableBlock,
} from '../../report/result-page.ts';
import { toneOfExit } from '../../report/text/exit.ts';
import { listThresholdLines } from '../../report/thresholds.ts';
import { type MeasuredHistory, readStaleReport, type StoredStaleReport } from './stored.ts';
import { buildVisibilityCharts } from '../../report/html/visibility-charts.ts';
import {
  buildVisibilityTable,
  describeResolution,
  describeVisibility,
} from '../../report/text/visibility.ts';
import { formatPageAsMarkdown } from '../../report/text/result-page.ts';

/** @throws UserError (`usage`, GONG-E294) if `stale.json` cannot be read */
export async function renderStoredStalePage(directory: string): Promise<string> {
  return renderResultPage(buildStalePage(readStaleReport(directory), directory));
}

export function staleMarkdown(report: StoredStaleReport): string {
  // Markdown shows neither charts nor links.
  return formatPageAsMarkdown(buildStalePage(report, '.'));
}

function buildStalePage(report: StoredStaleReport, directory: string): ResultPage {
  const {
    subject,
    summary,
    answers = [],
    store,
    startedAt,
    exit,
    notes,
    comparison,
    histories,
    thresholds = [],
  } = report;
  const byMode = chartStaleCurves(
    'Probability of a stale read, by read mode',
    histories.map(({ readMode, timeSinceWrite: [all] }) => ({
      name: readMode ?? 'unknown',
      bins: all?.bins ?? [],
    })),
  );
  // A stale read is at least as late as the time since the newest write.
  const guides = listThresholdLines(thresholds).map(({ limit, text, kept }): ChartGuide => ({
    axis: 'x',
    from: limit,
    label: kept ? text : `${text} (broken)`,
  }));
  return {
    headline: `Stale reads: ${exit === EXIT.pass ? '' : `${exitCodeName(exit)} in ${comparison ? 'a comparison of ' : ''}`}${store?.program ?? subject}`,
    // A measurement that succeeded is no verdict on the store.
    ...(exit !== EXIT.pass && { tone: toneOfExit(toKnownExitCode(exit)) }),
    summary,
    facts: [
      ...answers,
      store?.endpoints.length
        ? `Endpoints: ${store.endpoints.map((url, i) => `n${i + 1} ${url}`).join(', ')}`
        : undefined,
      `Measured ${formatUtcMinute(startedAt)} UTC${store ? ` in ${subject}` : ''}; gong stale exited with ${exit}, ${exitCodeName(exit)}.`,
      ...notes,
    ],
    sections: [
      {
        id: 'modes',
        title: 'Read modes',
        content: comparison
          ? [renderCharts([byMode]), buildFigures('Comparison of the read modes', comparison)]
          : [],
      },
      {
        id: 'visibility',
        title: 'Visibility',
        content: comparison ? [] : histories.flatMap((one) => buildVisibility(one, guides)),
      },
      ...histories.map((history, i) => ({
        id: `history-${i + 1}`,
        title: history.readMode === null ? 'Reads' : `Read mode ${history.readMode}`,
        content: [
          history.headline === summary ? undefined : history.headline,
          ...(comparison ? buildVisibility(history, guides) : []),
          ...buildHistory(history, directory, guides),
        ],
      })),
    ],
  };
}

function buildVisibility(
  { visibility = [], charts, readMode }: MeasuredHistory,
  guides: readonly ChartGuide[],
): readonly Block[] {
  if (charts === undefined || describeVisibility({ visibility }).length === 0) return [];
  const mode = readMode === null ? '' : `, read mode ${readMode}`;
  return [
    renderCharts(buildVisibilityCharts({ visibility, charts }, guides)),
    buildFigures(`Time to visibility by node${mode}`, buildVisibilityTable({ visibility })),
    ...describeResolution({ visibility }),
  ];
}

function buildHistory(
  history: MeasuredHistory,
  folder: string,
  guides: readonly ChartGuide[],
): readonly Block[] {
  const { readMode, directory, header, rows, properties, worst, timeSinceWrite } = history;
  const mode = readMode === null ? '' : `, read mode ${readMode}`;
  const href = linkToRun(folder, directory);
  const counts = renderTable(
    buildFigures(`Stale reads by time since the write${mode}`, listBins(history)),
  );
  return [
    renderCharts([{ ...buildStaleProbabilityChart({ timeSinceWrite }), guides }]) ??
      escapedHtml`<p>There is no chart, because the history has no timestamps or too few reads after a write.</p>`,
    counts && renderFolded('Counts by time since the write', [counts]),
    buildFigures(`Stale reads by node${mode}`, [header, ...rows]),
    ...buildTitledList('Guarantees', properties),
    ...buildTitledList('Stalest reads', worst),
    href && escapedHtml`<p>${renderLink('Report of the run', href)}</p>`,
  ];
}

/** Returns a header, and a row with the counts of all nodes for each bin. */
function listBins({ timeSinceWrite: curves }: MeasuredHistory): readonly (readonly string[])[] {
  const rows = (curves[0]?.bins ?? []).map((bin) => [
    formatBinRange(bin),
    ...curves.map(({ bins }) => {
      const own = bins.find(({ toNs }) => toNs === bin.toNs);
      return own === undefined ? '-' : `${own.stale} of ${own.reads}`;
    }),
  ]);
  return [['time since the write', ...curves.map(({ node }) => node ?? 'all')], ...rows];
}

function buildFigures(
  label: string,
  [header = [], ...rows]: readonly (readonly string[])[],
): TableBlock {
  return figureTable(label, header, rows);
}

function buildTitledList(title: string, items: readonly string[]): readonly Block[] {
  return items.length === 0
    ? []
    : [
        { type: 'heading', title },
        { type: 'list', items },
      ];
}
