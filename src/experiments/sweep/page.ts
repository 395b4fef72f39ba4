import { EXIT } from '../../lib/exit-codes.ts';
import { plural, shellQuote } from '../../lib/text.ts';
import {
  hasSeveralPoints,
  renderChartsFolded,
  renderList,
  renderResultPage,
} from '../../report/html/result-page.ts';
import { exitCodeName } from '../../report/index.ts';
import type { Block, Markup } from '../../report/result-page.ts';
import { toneOfExit } from '../../report/text/exit.ts';
import { formatBlocksAsMarkdown, formatBlocksAsText } from '../../report/text/result-page.ts';
import { createRunLinker } from '../compare/run-links.ts';
import { buildDistributionChart, renderRunTable, type RunSet } from '../compare/run-views.ts';
import type { OverallOutcome } from '../outcome/outcome.ts';
import { outcomeBlock } from '../outcome/render.ts';
import { type FinishedSweep, readFinishedSweep } from './stored-sweep.ts';
import { buildDifferenceTables, buildEstimateTable } from './tables.ts';
import { describeSweepDetails, listShownMetrics, type SweepResult } from './text.ts';
import { buildTradeOffCharts, findTradeOff, numberCombination } from './trade-off.ts';
import type { Chart } from '../../report/browser/chart-data.ts';
import { findReferences } from './sweep-report.ts';

export function formatSweepText(result: SweepResult, outcome: OverallOutcome): string {
  return formatBlocksAsText(listSummaryBlocks(result, outcome));
}

export function formatSweepTable(result: SweepResult): readonly string[] {
  return formatBlocksAsText([buildEstimateTable(result)])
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

function listWarnings({ warnings }: SweepResult): Block {
  return { type: 'list', items: warnings.map((text) => `Warning: ${text}.`) };
}

function listSummaryBlocks(result: SweepResult, outcome: OverallOutcome): readonly Block[] {
  const tables = [buildEstimateTable(result), ...buildDifferenceTables(result)];
  return [
    ...result.decision,
    listWarnings(result),
    outcomeBlock(outcome),
    ...tables,
    { type: 'list', items: [...result.setup, ...describeSweepDetails(result)] },
  ];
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
    summary: result.decision.join(' ') || undefined,
    tone: toneOfExit(outcome.exit),
    facts: [
      `${done} of ${plural(cells, 'run')}${shard ? ` of shard ${shard.index}/${shard.count}` : ''} on ${machine}; exit ${outcome.exit} (${exitCodeName(outcome.exit)})`,
      ...result.setup,
      `Options of every run: ${omitOverriddenDefaults(words).map(shellQuote).join(' ')}`,
    ],
    sections: [
      {
        id: 'combinations',
        title: 'Combinations',
        content: [outcomeBlock(outcome), listWarnings(result), buildEstimateTable(result)],
      },
      { id: 'trade-off', title: 'Trade-off', content: renderTradeOff(result) },
      { id: 'differences', title: 'Differences', content: buildDifferenceTables(result) },
      {
        id: 'distributions',
        title: 'Distributions',
        content: [
          result.method === 'simultaneous'
            ? 'Each run is scaled by the run of the reference that shared the machine with it. The table of runs has the unscaled values.'
            : undefined,
          ...renderChartsFolded(buildDistributionCharts(sweep, set)),
        ],
      },
      { id: 'details', title: 'Details', content: [renderList(describeSweepDetails(result))] },
      {
        id: 'runs',
        title: 'Runs',
        content: [renderRunTable(metrics, addReferenceRuns(sweep, set))],
      },
    ],
  });
}

/** A simultaneous run is plotted relative to the reference beside it, as the estimates are. */
function buildDistributionCharts({ result, runs }: FinishedSweep, set: RunSet): readonly Chart[] {
  const references = findReferences(result.combinations);
  return listShownMetrics(result).map(({ metric, index }) => {
    const estimates = result.combinations.map((one) => one.estimates[index]);
    const scaled = runs.map((run) => {
      const reference = references[run.variant] ?? run.variant;
      const { value: center, isAbsolute } = estimates[reference] ?? {};
      const [own, beside] = [run.values[metric.name], run.reference?.values[metric.name]];
      if (reference === run.variant || isAbsolute === true || !own || !beside || !center)
        return run;
      return { ...run, values: { [metric.name]: (center * own) / beside } };
    });
    return buildDistributionChart(
      metric,
      { ...set, runs: scaled },
      'combination',
      estimates.map((one) => one?.value),
    );
  });
}

/** Lists each run of the reference below the run that it accompanied. */
function addReferenceRuns({ runs }: FinishedSweep, set: RunSet): RunSet {
  const { names } = set;
  return {
    ...set,
    names: [...names, ...names.map((name) => `reference beside ${name}`)],
    runs: runs.flatMap((run) =>
      run.reference ? [run, { ...run.reference, variant: names.length + run.variant }] : run,
    ),
  };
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
  if (!charts.some(hasSeveralPoints)) return [];
  const titles = new Intl.ListFormat('en').format(tradeOff.metrics.map(({ title }) => title));
  return [
    `The Pareto front has the combinations that no other one beats in one metric without losing in another: ${titles}. A combination with a weaker promise beats none with a stronger one. The front is based on the estimates, and is not tested for significance.`,
    ...renderChartsFolded(charts),
  ];
}
