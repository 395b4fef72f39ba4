import { describeMethodChoice } from './method.ts';
import { describeDifference, formatMetricValue } from './answer.ts';
import { isInformative, runsOfVariant } from './comparison-report.ts';
import { sumOperations, failsMoreOften, formatErrorRate } from './error-rate.ts';
import { type ComparisonResult, describeResult } from './result.ts';
import { codeBlock, escapeMarkdown, markdownTable } from '../../report/markdown.ts';
import { formatDuration } from '../../lib/duration.ts';
import { formatTable } from '../../report/text/table.ts';
import type { OverallOutcome } from '../outcome/outcome.ts';
import { outcomeMarkdown, outcomeText } from '../outcome/render.ts';
import type { ComparisonPlan } from './plan.ts';

export function describeComparisonPlan(
  { variants, metrics, ...choice }: ComparisonPlan,
  { precision, maxTime }: { readonly precision: string; readonly maxTime: string },
): string {
  const [base, other] = variants;
  const { workload, durationNs, load, plan } = base.config;
  const pace = load.ratePerSecond === undefined ? 'closed loop' : `${load.ratePerSecond}/s`;
  const faults = plan.length === 0 ? 'no faults' : `${plan.length} faults`;
  return [
    `gong compare  ${other.name} against ${base.name}`,
    `  runs     ${workload.name}, ${pace}, ${formatDuration(durationNs)} each, ${faults}`,
    `  method   ${describeMethodChoice(choice)}`,
    `  metric   ${metrics[0].title}, precision ${precision}, time limit ${maxTime}`,
    '',
  ].join('\n');
}

export function formatComparisonText(result: ComparisonResult, outcome: OverallOutcome): string {
  const lines = [
    describeResult(result).headline,
    ...formatTable(buildMetricTable(result)).map((line) => `  ${line}`),
    ...listDetailLines(result),
  ];
  return `${lines.join('\n')}\n${outcomeText(outcome)}`;
}

/** Formats the result for a pull request. `command` repeats the comparison, if any command can. */
export function formatComparisonMarkdown(
  result: ComparisonResult,
  outcome: OverallOutcome,
  command: string | undefined,
): string {
  const [header = [], ...rows] = buildMetricTable(result);
  return [
    `**${escapeMarkdown(describeResult(result).headline)}**`,
    '',
    ...outcomeMarkdown(outcome),
    ...markdownTable(header, rows),
    '',
    ...listDetailLines(result).map((line) => `- ${escapeMarkdown(line)}`),
    ...(command === undefined ? [] : ['', ...codeBlock([command], 'sh')]),
    '',
  ].join('\n');
}

/** Returns the lines that every report format prints below the metrics. */
export function listDetailLines(result: ComparisonResult): readonly string[] {
  const { errors, correctness, disturbances, programs, method, ending } = describeResult(result);
  const warnings = (result.warnings ?? []).map((text) => `Warning: ${text}.`);
  return [...warnings, ...errors, ...correctness, ...disturbances, ...programs, ...method, ending];
}

/** Returns the header and one row per metric. */
function buildMetricTable({ names, report, runs }: ComparisonResult): string[][] {
  const [base, other] = [runsOfVariant(runs, 0), runsOfVariant(runs, 1)];
  const lower = failsMoreOften(base, other) ? 'clearly lower' : '';
  const others = report.others.filter(({ metric }) => isInformative(metric, runs));
  return [
    ['median of runs', ...names, 'difference'],
    ...[report.primary, ...others].map((one) => [
      one.metric.title,
      ...one.medians.map((median) => formatMetricValue(one.metric, median)),
      describeDifference(one.comparison),
    ]),
    [
      'error rate of all runs',
      ...[base, other].map((each) => formatErrorRate(sumOperations(each))),
      failsMoreOften(other, base) ? 'clearly higher' : lower,
    ],
  ];
}
