import { describeMethodChoice } from './method.ts';
import type { ComparisonResult } from './result.ts';
import { escapeMarkdown } from '../../report/markdown.ts';
import { formatDuration } from '../../lib/duration.ts';
import { formatBlocksAsMarkdown, formatBlocksAsText } from '../../report/text/result-page.ts';
import type { OverallOutcome } from '../outcome/outcome.ts';
import { buildComparisonDocument } from './document.ts';
import { buildComparisonBlocks } from './page.ts';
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
  const document = buildComparisonDocument(result, { directory: null, outcome });
  const blocks = Object.values(buildComparisonBlocks(document));
  return formatBlocksAsText([document.sentence, ...blocks], { indent: '  ' });
}

/** Formats the result for a pull request. `command` repeats the comparison, if any command can. */
export function formatComparisonMarkdown(
  result: ComparisonResult,
  outcome: OverallOutcome,
  command: string | undefined,
): string {
  const document = buildComparisonDocument(result, { directory: null, outcome });
  const blocks = Object.values(buildComparisonBlocks(document));
  if (command !== undefined) blocks.push({ type: 'command', command });
  return `**${escapeMarkdown(document.sentence)}**\n\n${formatBlocksAsMarkdown(blocks)}`;
}
