import { errorRateOf } from '../../analysis/statistics/operation-counts.ts';
import { figureTable, type TableBlock, type TableCell } from '../../report/result-page.ts';
import { describeChange, formatMetricValue } from '../compare/answer.ts';
import { formatErrorRate } from '../compare/error-rate.ts';
import { metricCell } from '../compare/run-views.ts';
import type { CombinationEstimate, CombinationReport } from './sweep-report.ts';
import { listShownMetrics, type SweepResult } from './text.ts';
import { findTradeOff, numberCombination } from './trade-off.ts';
import { pairEstimates } from './decision.ts';
import type { MetricDefinition } from '../compare/metrics.ts';

export function buildEstimateTable(result: SweepResult): TableBlock {
  const shown = listShownMetrics(result);
  const { front } = findTradeOff(result);
  const numeric = ['rank', 'runs', 'errors', ...shown.map(({ metric }) => metric.title)];
  return {
    type: 'table',
    label: 'Estimates of each combination',
    isSortable: true,
    isStacked: true,
    columns: [
      { title: 'estimate' },
      { title: 'status', isHtmlOnly: true },
      ...numeric.map((title) => ({ title, isNumeric: true })),
    ],
    rows: result.combinations.map((one) => {
      const { runs } = one.correctness;
      return [
        { content: `${numberCombination(result, one)} ${one.name}`, text: markWinner(one) },
        describeStatus(one, front.has(one)),
        { content: String(one.rank ?? '-'), sortValue: one.rank ?? undefined },
        { content: String(runs), text: [runs, ...listFailures(one)].join(', '), sortValue: runs },
        {
          content: formatErrorRate(one.operations),
          sortValue: one.operations === null ? undefined : errorRateOf(one.operations),
        },
        ...shown.map(({ metric, index }) => estimateCell(metric, one.estimates[index])),
      ];
    }),
  };
}

function estimateCell(
  metric: MetricDefinition,
  { value, interval, limitedBy }: Partial<CombinationEstimate> = {},
): TableCell {
  const range = interval === undefined ? '' : ` (${interval.map(Math.round).join(' to ')})`;
  return {
    ...metricCell(metric, value),
    content: `${limitedBy === undefined ? '' : 'at least '}${formatMetricValue(metric, value)}${range}`,
  };
}

function listFailures({ correctness: { violated }, failed }: CombinationReport): readonly string[] {
  const marks = [violated > 0 && `${violated} VIOLATED`, failed > 0 && `${failed} FAILED`];
  return marks.filter((mark) => mark !== false);
}

function describeStatus(one: CombinationReport, isOnFront: boolean): TableCell {
  const merits = [...(one.isWinner ? ['winner'] : []), ...(isOnFront ? ['Pareto front'] : [])];
  const flaws = [...listFailures(one), ...(one.disqualified === null ? [] : ['disqualified'])];
  const content = one.correctness.runs === 0 ? 'not run' : [...merits, ...flaws].join(', ');
  if (flaws.length > 0) return { content, tone: 'bad' };
  return { content, tone: merits.length > 0 ? 'good' : undefined };
}

/** Returns one table for each reference, or none if no difference was measured. */
export function buildDifferenceTables(result: SweepResult): readonly TableBlock[] {
  const shown = listShownMetrics(result);
  const compared = result.combinations.filter(({ reference }) => reference !== null);
  if (compared.every(({ ratios }) => ratios.every(({ ratio }) => ratio === null))) return [];
  return [...Map.groupBy(compared, ({ reference }) => reference)].map(([reference, alike]) => ({
    isStacked: true,
    ...figureTable(
      `Differences against ${reference}`,
      [`against ${reference}`, ...shown.map(({ metric }) => metric.title)],
      alike.map((one) => [
        markWinner(one),
        ...shown.map(({ metric, index }) => {
          const base = result.combinations.find(({ name }) => name === reference);
          const ratio = one.ratios[index];
          return ratio === undefined
            ? '-'
            : describeChange({ ...metric, ...ratio, ...pairEstimates(base, one, index) }, '');
        }),
      ]),
    ),
  }));
}

function markWinner({ name, isWinner }: CombinationReport): string {
  return `${isWinner ? '* ' : '  '}${name}`;
}
