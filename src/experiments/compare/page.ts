import { EXIT } from '../../lib/exit-codes.ts';
import { renderChartsFolded, renderResultPage } from '../../report/html/result-page.ts';
import { exitCodeName } from '../../report/index.ts';
import { type Block, figureTable } from '../../report/result-page.ts';
import { toneOfExit } from '../../report/text/exit.ts';
import { outcomeBlock } from '../outcome/render.ts';
import { describeDifference } from './answer.ts';
import { describeViolationCounts } from './correctness.ts';
import { buildDifferenceCharts, toneOfDifference } from './difference-chart.ts';
import { formatErrorRate } from './error-rate.ts';
import { isMedianOfOneType } from './metrics.ts';
import { createRunLinker } from './run-links.ts';
import { buildDistributionChart, metricCell, renderRunTable, type RunSet } from './run-views.ts';
import {
  readStoredComparison,
  type StoredComparison,
  type StoredMetricComparison,
} from './stored-comparison.ts';

const OPEN_CHART_COUNT = 6;
/** Any other exit code reports something more important than the answer, such as a violation. */
const ANSWER_EXIT_CODES: ReadonlySet<number> = new Set([EXIT.pass, EXIT.unknown, EXIT.regression]);

/** @throws UserError (`usage`, GONG-E354) if `comparison.json` is missing or corrupt */
export async function renderStoredComparisonPage(directory: string): Promise<string> {
  return renderComparisonPage(await readStoredComparison(directory), directory);
}

/** Renders `comparison.html`, with links that are relative to `directory`. */
export function renderComparisonPage(
  comparison: StoredComparison,
  directory: string,
): Promise<string> {
  const {
    headline,
    sentence,
    exit,
    primary,
    variants,
    method,
    decision = [],
    setup = [],
  } = comparison;
  const names = variants.map(({ name }) => name);
  const set: RunSet = {
    names,
    runs: comparison.runs.map((run) => ({ ...run, variant: names.indexOf(run.variant) })),
    noun: comparison.ended === 'benchmarks' ? 'repetition' : 'pair',
    linkTo: createRunLinker({ writtenAt: comparison.directory, directory }),
  };
  const compared = listShownComparisons(comparison);
  const metrics = compared.map((one) => ({ ...one, name: one.metric }));
  const distributions = metrics.map((metric) =>
    buildDistributionChart(metric, set, 'variant', metric.estimates),
  );
  const { outcome, estimates, details } = buildComparisonBlocks(comparison);
  const isAnswer = ANSWER_EXIT_CODES.has(exit);
  return renderResultPage({
    headline: isAnswer ? headline : `Comparison: ${exitCodeName(exit)}`,
    summary: [isAnswer ? `${names[1]} against ${names[0]}` : sentence, decision.join(' ')]
      .filter(Boolean)
      .join('. '),
    tone: toneOfExit(exit),
    facts: [
      `Comparison by ${primary.title}: ${variants.map(({ name, runs }) => `${runs} × ${name}`).join(', ')}${method === undefined ? '' : `; ${method}`}`,
      ...setup,
      `Exit ${exit} (${exitCodeName(exit)})`,
    ],
    sections: [
      {
        id: 'differences',
        title: 'Differences',
        content: [
          outcome,
          ...renderChartsFolded(buildDifferenceCharts(comparison, compared), OPEN_CHART_COUNT),
          estimates,
        ],
      },
      {
        id: 'distributions',
        title: 'Distributions',
        content: renderChartsFolded(distributions, OPEN_CHART_COUNT),
      },
      { id: 'details', title: 'Details', content: [details] },
      { id: 'runs', title: 'Runs', content: [renderRunTable(metrics, set)] },
    ],
  });
}

/** Omits the secondary counts that are 0 everywhere, and types of operation that never succeeded. */
function listShownComparisons({
  primary,
  others,
  runs,
}: StoredComparison): readonly StoredMetricComparison[] {
  const isInformative = ({ metric, unit }: StoredMetricComparison): boolean =>
    (unit !== 'count' && !isMedianOfOneType(metric)) ||
    runs.some(({ values }) => (values[metric] ?? 0) > 0);
  return [primary, ...others.filter(isInformative)];
}

/** Returns the content that every format shows. */
export function buildComparisonBlocks(
  comparison: StoredComparison,
): Record<'decision' | 'outcome' | 'estimates' | 'setup' | 'details', Block> {
  const { variants, details } = comparison;
  const [base, other] = variants;
  const lower = base?.failsMoreOften === true ? 'clearly lower' : '';
  const header = ['estimate', ...variants.map(({ name }) => name), 'difference'];
  const violations = variants.map((one) => `${one.name}: ${describeViolationCounts(one)}`);
  return {
    decision: comparison.decision?.join(' ') || undefined,
    outcome: outcomeBlock(comparison),
    estimates: {
      isStacked: true,
      ...figureTable('Estimates and differences', header, [
        ...listShownComparisons(comparison).map((one) => [
          one.title,
          ...one.estimates.map((value) => metricCell(one, value)),
          { content: describeDifference(one), tone: toneOfDifference(one) },
        ]),
        [
          'error rate of all runs',
          ...variants.map(({ operations = null }) => formatErrorRate(operations)),
          other?.failsMoreOften === true ? 'clearly higher' : lower,
        ],
      ]),
    },
    setup: { type: 'list', items: comparison.setup ?? [] },
    details: { type: 'list', items: details ?? violations },
  };
}
