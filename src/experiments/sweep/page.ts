import { errorRateOf } from '../../analysis/statistics/operation-counts.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { plural, shellQuote } from '../../lib/text.ts';
import {
  type Markup,
  renderChartsFolded,
  renderList,
  renderResultPage,
  renderTable,
  type TableCell,
} from '../../report/html/result-page.ts';
import { exitCodeName } from '../../report/index.ts';
import { toneOfExit } from '../../report/text/exit.ts';
import { formatErrorRate } from '../compare/error-rate.ts';
import { createRunLinker } from '../compare/run-links.ts';
import {
  buildDistributionChart,
  metricCell,
  renderRunTable,
  type RunSet,
} from '../compare/run-views.ts';
import { renderOutcomeBox } from '../outcome/render.ts';
import { type FinishedSweep, readFinishedSweep } from './stored-sweep.ts';
import type { CombinationReport } from './sweep-report.ts';
import { includeFailedReferences } from './sweep-run.ts';
import {
  buildDifferenceTables,
  describeSweepDetails,
  listShownMetrics,
  type SweepResult,
} from './text.ts';
import {
  buildTradeOffCharts,
  findTradeOff,
  numberCombination,
  type TradeOff,
} from './trade-off.ts';

/** @throws UserError (`usage`) if `sweep.json` or `result.json` is missing or corrupt */
export async function renderStoredSweepPage(directory: string): Promise<string> {
  return renderSweepPage(await readFinishedSweep(directory), directory);
}

/** Renders `sweep.html`, with links that are relative to `directory`. */
export function renderSweepPage(sweep: FinishedSweep, directory: string): Promise<string> {
  const { definition, result, outcome, runs, writtenAt } = sweep;
  const { combinations, done, cells } = result;
  const { shard, words, machine } = definition;
  const metrics = listShownMetrics(result).map(({ metric }) => metric);
  const tradeOff = findTradeOff(result);
  const set: RunSet = {
    // The values identify a combination, and the names of its settings would not fit on an axis.
    names: combinations.map(
      (one) => `${numberCombination(result, one)} ${one.name.replaceAll(/[^\s=]+=/g, '')}`,
    ),
    runs,
    noun: 'repetition',
    linkTo: createRunLinker({ writtenAt, directory }),
  };
  return renderResultPage({
    headline: `Sweep of ${plural(combinations.length, 'combination')}${outcome.exit === EXIT.pass ? '' : `: ${exitCodeName(outcome.exit)}`}`,
    summary: describeWinner(result),
    tone: toneOfExit(outcome.exit),
    facts: [
      `${done} of ${plural(cells, 'run')}${shard ? ` of shard ${shard.index}/${shard.count}` : ''} on ${machine}; exit ${outcome.exit} (${exitCodeName(outcome.exit)})`,
      `Options of every run: ${omitOverriddenDefaults(words).map(shellQuote).join(' ')}`,
    ],
    sections: [
      {
        id: 'combinations',
        title: 'Combinations',
        content: [renderOutcomeBox(outcome), renderCombinations(result, tradeOff)],
      },
      { id: 'trade-off', title: 'Trade-off', content: renderTradeOff(result, tradeOff) },
      { id: 'differences', title: 'Differences', content: renderDifferences(result) },
      {
        id: 'distributions',
        title: 'Distributions',
        content: renderChartsFolded(
          metrics.map((metric) => buildDistributionChart(metric, set, 'combination')),
        ),
      },
      { id: 'details', title: 'Details', content: [renderList(describeSweepDetails(result))] },
      {
        id: 'runs',
        title: 'Runs',
        content: [renderRunTable(metrics, { ...set, runs: includeFailedReferences(runs) })],
      },
    ],
  });
}

function describeWinner({ combinations, metrics: [deciding] }: SweepResult): Markup {
  if (deciding === undefined) return undefined;
  const winners = combinations.filter(({ isWinner }) => isWinner).map(({ name }) => name);
  return winners.length === 0
    ? `No combination is significantly better than its rivals in ${deciding.title}.`
    : `Significantly better than all rivals in ${deciding.title}: ${winners.join('; ')}`;
}

/** The arguments begin with the defaults of a sweep, which the user's options may repeat. */
function omitOverriddenDefaults(words: readonly string[]): readonly string[] {
  const isOverridden = (i: number): boolean =>
    ['--duration', '--rate'].some((flag) => words[i] === flag && words.includes(flag, i + 1));
  return words.filter(
    (word, i) => word !== '--no-html' && !isOverridden(i) && !isOverridden(i - 1),
  );
}

function renderCombinations(result: SweepResult, { front }: TradeOff): Markup {
  const shown = listShownMetrics(result);
  const numeric = ['runs', 'errors', ...shown.map(({ metric }) => metric.title)];
  return renderTable({
    label: 'Medians of each combination',
    isSortable: true,
    columns: [
      { title: 'combination' },
      { title: 'status' },
      ...numeric.map((title) => ({ title, isNumeric: true })),
    ],
    rows: result.combinations.map((one) => [
      `${numberCombination(result, one)} ${one.name}`,
      describeStatus(one, front.has(one)),
      { content: String(one.correctness.runs), sortValue: one.correctness.runs },
      {
        content: formatErrorRate(one.operations),
        sortValue: one.operations === null ? undefined : errorRateOf(one.operations),
      },
      ...shown.map(({ metric, index }) => metricCell(metric, one.spreads[index]?.middle)),
    ]),
  });
}

function describeStatus(one: CombinationReport, isOnFront: boolean): TableCell {
  const { correctness, failed, disqualified, isWinner } = one;
  const merits = [isWinner && 'winner', isOnFront && 'Pareto front'].filter(
    (mark) => mark !== false,
  );
  const flaws = [
    correctness.violated > 0 && `${correctness.violated} VIOLATED`,
    failed > 0 && `${failed} FAILED`,
    disqualified !== null && 'disqualified',
  ].filter((mark) => mark !== false);
  const content = correctness.runs === 0 ? 'not run' : [...merits, ...flaws].join(', ');
  if (flaws.length > 0) return { content, tone: 'bad' };
  return { content, tone: merits.length > 0 ? 'good' : undefined };
}

function renderTradeOff(result: SweepResult, tradeOff: TradeOff): readonly Markup[] {
  const charts = buildTradeOffCharts(result, tradeOff);
  if (charts.length === 0) return [];
  const titles = new Intl.ListFormat('en').format(tradeOff.metrics.map(({ title }) => title));
  return [
    `The Pareto front has the combinations that no other one beats in one metric without losing in another: ${titles}. It is based on the medians, and is not tested for significance.`,
    ...renderChartsFolded(charts),
  ];
}

function renderDifferences(result: SweepResult): readonly Markup[] {
  const isMeasured = result.combinations.some(({ ratios }) =>
    ratios.some(({ ratio }) => ratio !== null),
  );
  return (isMeasured ? buildDifferenceTables(result) : []).map(([header = [], ...rows]) =>
    renderTable({
      label: `Differences ${header[0]}`,
      columns: header.map((title, i) => ({ title, isNumeric: i > 0 })),
      rows,
    }),
  );
}
