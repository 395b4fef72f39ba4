import { describeMethodChoice } from './method.ts';
import type { ComparisonResult } from './result.ts';
import { escapeMarkdown } from '../../report/markdown.ts';
import { formatBlocksAsMarkdown, formatBlocksAsText } from '../../report/text/result-page.ts';
import type { OverallOutcome } from '../outcome/outcome.ts';
import { buildComparisonDocument } from './document.ts';
import { buildComparisonBlocks } from './page.ts';
import type { ComparisonPlan } from './plan.ts';
import { describeRunLoad, listLoadLines } from './load-text.ts';
import type { VariantRunOptions } from './series.ts';
import { benchSettingsForManifest } from '../bench/config.ts';
import { collectEffectiveSettings } from '../run/recorded-settings.ts';
import { findPlannedIsolation } from '../../plan/run-plan.ts';
import { outcomeHeading } from '../outcome/render.ts';

export function describeComparisonPlan(
  { variants, metrics, ...choice }: ComparisonPlan,
  { precision, maxTime }: { readonly precision: string; readonly maxTime: string },
): string {
  const [base, other] = variants;
  return [
    `gong compare  ${other.name} against ${base.name}`,
    ...listPlannedLoadLines([base.name, other.name], variants).map((line) => `  ${line}`),
    `  method: ${describeMethodChoice(choice)}`,
    `  metric: ${metrics[0].title}, precision ${precision}, time limit ${maxTime}`,
    '',
  ].join('\n');
}

export function listPlannedLoadLines(
  names: readonly string[],
  variants: readonly VariantRunOptions[],
): readonly string[] {
  const runs = variants.map(({ config, flags, bench }, variant) => ({
    variant,
    setup: describeRunLoad({
      workload: config.workloads[0].workload.name,
      nodes: config.system.nodes,
      plan: config.faults.planned,
      ...(config.system.roundTrips && { rtt: config.system.roundTrips.description }),
      clientIsolation: findPlannedIsolation(config) ?? config.workloads[0].isolation,
      config: {
        ...collectEffectiveSettings(flags, config),
        ...(bench && benchSettingsForManifest(bench.config)),
      },
    }),
  }));
  return listLoadLines(names, runs);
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

/** Returns `comparison.md`, which is also the job summary. */
export function formatComparisonSummary(
  result: ComparisonResult,
  outcome: OverallOutcome,
  command: string | undefined,
): string {
  return outcomeHeading('comparison', outcome) + formatComparisonMarkdown(result, outcome, command);
}
