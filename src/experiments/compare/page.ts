import {
  type Markup,
  renderChartsFolded,
  renderList,
  renderResultPage,
  renderTable,
} from '../../report/html/result-page.ts';
import { exitCodeName } from '../../report/index.ts';
import { toneOfExit } from '../../report/text/exit.ts';
import { renderOutcomeBox } from '../outcome/render.ts';
import { describeDifference } from './answer.ts';
import { describeViolationCounts } from './correctness.ts';
import { buildDifferenceCharts, toneOfDifference } from './difference-chart.ts';
import { formatErrorRate } from './error-rate.ts';
import { isThroughputMetric } from './metrics.ts';
import { createRunLinker } from './run-links.ts';
import {
  buildDistributionChart,
  metricCell,
  renderRunTable,
  type RunSet,
  type ShownMetric,
} from './run-views.ts';
import {
  readStoredComparison,
  type StoredComparison,
  type StoredMetricComparison,
} from './stored-comparison.ts';

const OPEN_CHART_COUNT = 6;

/** @throws UserError (`usage`, GONG-E354) if `comparison.json` is missing or corrupt */
export async function renderStoredComparisonPage(directory: string): Promise<string> {
  return renderComparisonPage(await readStoredComparison(directory), directory);
}

/** Renders `comparison.html`, with links that are relative to `directory`. */
export function renderComparisonPage(
  comparison: StoredComparison,
  directory: string,
): Promise<string> {
  const { sentence, exit, primary, variants, details, method } = comparison;
  const names = variants.map(({ name }) => name);
  const set: RunSet = {
    names,
    runs: comparison.runs.map((run) => ({ ...run, variant: names.indexOf(run.variant) })),
    noun: comparison.ended === 'benchmarks' ? 'repetition' : 'pair',
    linkTo: createRunLinker({ writtenAt: comparison.directory, directory }),
  };
  const others = comparison.others.filter(({ metric }) =>
    set.runs.some(({ values }) => (values[metric] ?? 0) > 0),
  );
  const compared = [primary, ...others];
  const metrics = compared.map(toShownMetric);
  const distributions = metrics.map((metric) => buildDistributionChart(metric, set, 'variant'));
  const violations = variants.map((one) => `${one.name}: ${describeViolationCounts(one)}`);
  const subject = `${names[1]} against ${names[0]}`;
  const answer = sentence.replace(`${subject}: `, '');
  return renderResultPage({
    headline: answer.replace(
      /^(?:better|worse|no difference|cannot tell)/,
      (verdict) => verdict.charAt(0).toUpperCase() + verdict.slice(1),
    ),
    summary: subject,
    tone: toneOfExit(exit),
    facts: [
      `Comparison by ${primary.title}: ${variants.map(({ name, runs }) => `${runs} × ${name}`).join(', ')}${method === undefined ? '' : `; ${method}`}`,
      `Exit ${exit} (${exitCodeName(exit)})`,
    ],
    sections: [
      {
        id: 'differences',
        title: 'Differences',
        content: [
          renderOutcomeBox(comparison),
          ...renderChartsFolded(buildDifferenceCharts(comparison, compared), OPEN_CHART_COUNT),
          renderMedians(comparison, compared),
        ],
      },
      {
        id: 'distributions',
        title: 'Distributions',
        content: renderChartsFolded(distributions, OPEN_CHART_COUNT),
      },
      { id: 'details', title: 'Details', content: [renderList(details ?? violations)] },
      { id: 'runs', title: 'Runs', content: [renderRunTable(metrics, set)] },
    ],
  });
}

function toShownMetric({ metric: name, title, unit }: StoredMetricComparison): ShownMetric {
  // The document does not store the direction.
  return { name, title, unit, isLowerBetter: !isThroughputMetric(name) && !/^ok\b/.test(name) };
}

function renderMedians(
  { variants }: StoredComparison,
  compared: readonly StoredMetricComparison[],
): Markup {
  const errorRates = variants.map(({ operations = null }) => formatErrorRate(operations));
  return renderTable({
    label: 'Medians and differences',
    columns: [
      { title: 'median of runs' },
      ...variants.map(({ name }) => ({ title: name, isNumeric: true })),
      { title: 'difference', isNumeric: true },
    ],
    rows: [
      ...compared.map((one) => [
        one.title,
        ...one.medians.map((median) => metricCell(toShownMetric(one), median)),
        { content: describeDifference(one), tone: toneOfDifference(one) },
      ]),
      ...(variants.some(({ operations }) => operations)
        ? [['error rate of all runs', ...errorRates, '']]
        : []),
    ],
  });
}
