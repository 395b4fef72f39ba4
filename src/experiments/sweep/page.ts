import { EXIT } from '../../lib/exit-codes.ts';
import { plural, shellQuote } from '../../lib/text.ts';
import { renderChartsFolded, renderList, renderResultPage } from '../../report/html/result-page.ts';
import { exitCodeName } from '../../report/index.ts';
import type { Block, Markup } from '../../report/result-page.ts';
import { toneOfExit } from '../../report/text/exit.ts';
import { formatBlocksAsMarkdown, formatBlocksAsText } from '../../report/text/result-page.ts';
import { createRunLinker } from '../compare/run-links.ts';
import { buildDistributionChart, renderRunTable, type RunSet } from '../compare/run-views.ts';
import type { OverallOutcome } from '../outcome/outcome.ts';
import { outcomeBlock } from '../outcome/render.ts';
import { type FinishedSweep, readFinishedSweep } from './stored-sweep.ts';
import { includeFailedReferences } from './sweep-run.ts';
import { buildDifferenceTables, buildMedianTable } from './tables.ts';
import { describeSweepDetails, listShownMetrics, type SweepResult } from './text.ts';
import { buildTradeOffCharts, findTradeOff, numberCombination } from './trade-off.ts';

export function formatSweepText(result: SweepResult, outcome: OverallOutcome): string {
  return formatBlocksAsText(listSummaryBlocks(result, outcome));
}

export function formatSweepTable(result: SweepResult): readonly string[] {
  return formatBlocksAsText([buildMedianTable(result)])
    .trimEnd()
    .split('\n');
}

export function formatSweepMarkdown(
  result: SweepResult,
  outcome: OverallOutcome,
  command: string,
): string {
  return formatBlocksAsMarkdown([
    ...listSummaryBlocks(result, outcome),
    { type: 'command', command },
  ]);
}

function listSummaryBlocks(result: SweepResult, outcome: OverallOutcome): readonly Block[] {
  const tables = [buildMedianTable(result), ...buildDifferenceTables(result)];
  return [outcomeBlock(outcome), ...tables, { type: 'list', items: describeSweepDetails(result) }];
}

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
        content: [outcomeBlock(outcome), buildMedianTable(result)],
      },
      { id: 'trade-off', title: 'Trade-off', content: renderTradeOff(result) },
      { id: 'differences', title: 'Differences', content: buildDifferenceTables(result) },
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

function renderTradeOff(result: SweepResult): readonly Markup[] {
  const tradeOff = findTradeOff(result);
  const charts = buildTradeOffCharts(result, tradeOff);
  if (charts.length === 0) return [];
  const titles = new Intl.ListFormat('en').format(tradeOff.metrics.map(({ title }) => title));
  return [
    `The Pareto front has the combinations that no other one beats in one metric without losing in another: ${titles}. It is based on the medians, and is not tested for significance.`,
    ...renderChartsFolded(charts),
  ];
}
