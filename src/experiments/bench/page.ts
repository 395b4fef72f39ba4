import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { summarizeWithEntries } from '../../analysis/statistics/bench-summary.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { capitalize, errorMessage, plural } from '../../lib/text.ts';
import {
  describeBenchHeadline,
  describeKneeCoverage,
  describeRepetitions,
  listUncheckedReadModes,
  NO_CONSISTENCY_CLAIM,
} from '../../report/bench.ts';
import { escapedHtml } from '../../report/html/html.ts';
import {
  renderCharts,
  renderChartsFolded,
  renderFindingBox,
  renderFolded,
  renderLink,
  renderList,
  renderResultPage,
  renderTable,
} from '../../report/html/result-page.ts';
import { exitCodeName } from '../../report/index.ts';
import type { Block, Markup, ResultPage } from '../../report/result-page.ts';
import { toneOfExit } from '../../report/text/exit.ts';
import { type Manifest, readManifest } from '../../results/manifest.ts';
import { type RunPaths, runPaths } from '../../results/paths.ts';
import {
  buildCpuCharts,
  buildLatencyCharts,
  buildSpectrumCharts,
  buildThroughputCharts,
  buildTimeSeriesCharts,
} from './charts.ts';
import { type BenchJson, readBenchJson, unreadableBenchError } from './document.ts';
import {
  buildBenchVisibilityTable,
  buildMeasurementTables,
  buildSummaryTable,
  listBenchNotes,
  toNotesBlock,
} from './text.ts';
import { describeDocumentedResults } from './documented.ts';
import { describeEntries } from './own-entries.ts';
import { describeDataSet } from './data-set.ts';
import { describeSubject } from '../../report/subject-facts.ts';

/** More notes than this are folded. */
const OPEN_NOTE_COUNT_MAX = 8;

/** @throws UserError (`usage`, GONG-E319) if `bench.json` is missing or corrupt */
export async function renderStoredBenchPage(directory: string): Promise<string> {
  const paths = runPaths(directory);
  const json = await readBenchJson(paths);
  const manifest = await readOptionalManifest(paths);
  let page: ResultPage;
  try {
    page = buildBenchPage(json, paths, manifest);
  } catch (error) {
    // Reading checks only the fields of the summary. A damaged histogram, for example, fails here.
    throw unreadableBenchError(paths, `bench.json is corrupt: ${errorMessage(error)}`);
  }
  return renderResultPage(page);
}

/** Renders `bench.html`. It links only to the files that exist in `paths`. */
export async function renderBenchPage(json: BenchJson, paths: RunPaths): Promise<string> {
  return renderResultPage(buildBenchPage(json, paths, await readOptionalManifest(paths)));
}

function readOptionalManifest(paths: RunPaths): Promise<Manifest | undefined> {
  return readManifest(paths.manifest).catch(() => undefined);
}

function buildBenchPage(
  json: BenchJson,
  paths: RunPaths,
  manifest: Manifest | undefined,
): ResultPage {
  return {
    headline: describeFailure(json) ?? describeBenchHeadline(json, manifest),
    tone: json.unfinished === true && json.exit === EXIT.pass ? 'doubt' : toneOfExit(json.exit),
    summary: renderVerdict(json, paths, listUncheckedReadModes(json, manifest)),
    facts: describeSetup(json),
    sections: [
      {
        id: 'result',
        title: 'Result',
        content: [renderProblems(json), renderThresholds(json), ...renderSummary(json)],
      },
      {
        id: 'throughput',
        title: 'Throughput and latency',
        content: [renderCharts([...buildThroughputCharts(json), ...buildLatencyCharts(json)])],
      },
      {
        id: 'percentiles',
        title: 'Percentiles',
        content: renderChartsFolded(buildSpectrumCharts(json)),
      },
      {
        id: 'time',
        title: 'Time series',
        content: renderChartsFolded(buildTimeSeriesCharts(json)),
      },
      { id: 'cpu', title: 'CPU', content: renderChartsFolded(buildCpuCharts(json)) },
      {
        id: 'measurements',
        title: 'Measurements',
        content: [...renderMeasurements(json), renderFiles(paths)],
      },
    ],
  };
}

/** Returns the reason for the exit code; undefined if the benchmark passed. */
function describeFailure({ exit, verdict, thresholds = [] }: BenchJson): string | undefined {
  if (verdict?.valid === false && exit === EXIT.violation)
    return 'No result: the store violated linearizability under this load';
  if (exit === EXIT.pass) return undefined;
  const broken = thresholds.find(({ kept }) => !kept);
  return exit === EXIT.thresholdBroken && broken !== undefined
    ? `Threshold ${broken.text} broken: ${broken.shown}`
    : `Benchmark: ${exitCodeName(exit)}`;
}

function renderVerdict(
  json: BenchJson,
  paths: RunPaths,
  uncheckedReads: readonly string[],
): Markup {
  const { exit, thresholds = [], interrupted, unfinished = false } = json;
  const broken = thresholds.filter(({ kept }) => !kept).length;
  const count = plural(thresholds.length, 'threshold');
  const sentences = [
    unfinished
      ? 'The benchmark is unfinished: later repetitions are missing.'
      : exit !== EXIT.pass && `Exit ${exit} (${exitCodeName(exit)}).`,
    interrupted && 'The benchmark is incomplete.',
    thresholds.length > 0 && (broken === 0 ? `${count} passed.` : `${broken} of ${count} broken.`),
    ...describeKneeCoverage(json),
    describeCanaries(json),
    ...describeDocumentedResults(json),
    uncheckedReads.length > 0 &&
      `The canary clients did not test the read mode of ${uncheckedReads.join(' or ')}.`,
  ];
  const report = existsSync(paths.report)
    ? renderLink('Report on the canary clients', basename(paths.report))
    : '';
  return escapedHtml`${sentences.filter((one) => one !== false).join(' ')} ${report}`;
}

function describeCanaries({ verdict, exit, isUnchecked }: BenchJson): string {
  if (isUnchecked === true) return `${capitalize(NO_CONSISTENCY_CLAIM)}.`;
  if (verdict === null) return 'The history of the canary clients was not checked.';
  if (verdict.valid === false && exit !== EXIT.violation)
    return 'The history of the canary clients is not linearizable, as the target documents.';
  if (verdict.valid === false)
    return 'The history of the canary clients is not linearizable, so the figures below are meaningless.';
  if (verdict.completed === 0) return 'The canary clients completed no operation.';
  if (verdict.valid !== true)
    return 'The checker could not decide the history of the canary clients.';
  return `The ${verdict.completed} operations of the canary clients are linearizable.`;
}

function describeSetup(json: BenchJson): readonly Markup[] {
  const { nodes, workload, ownLoad, isolation, commit, shard, mergedFrom } = json;
  const { warning, line } = describeSubject(json);
  return [
    warning && escapedHtml`<strong>${warning}</strong>`,
    `Benchmark on ${plural(nodes, 'node')}${commit ? `, commit ${commit}` : ''}`,
    line,
    ...describeEntries(ownLoad?.entries ?? []),
    ownLoad?.usesData === false
      ? undefined
      : workload === undefined
        ? describeDataSet(json)
        : `workload ${workload}`,
    isolation && `Isolation level ${isolation}`,
    ...(json.warnings ?? []),
    shard
      ? `This is shard ${shard.index} of ${shard.count}: a part of the load. gong merge adds the shards.`
      : undefined,
    mergedFrom &&
      `The figures are the sum of ${plural(mergedFrom.length, 'shard')}. The CPU use is that seen by the busiest shard.`,
    ...(json.omissions ?? []),
  ];
}

function renderProblems({ gateFailures }: BenchJson): Markup {
  const list = renderList(gateFailures.map(({ gate, sentence }) => `${gate}: ${sentence}`));
  return list && renderFindingBox('doubt', 'Sanity checks failed', [list]);
}

function renderThresholds({ thresholds = [] }: BenchJson): Markup {
  return renderTable({
    label: 'Thresholds',
    columns: [{ title: 'threshold' }, { title: 'worst measurement' }, { title: 'result' }],
    rows: thresholds.map(({ text, shown, kept }) => [
      text,
      shown,
      kept ? { content: 'passed', tone: 'good' } : { content: 'BROKEN', tone: 'bad' },
    ]),
  });
}

function renderSummary(json: BenchJson): readonly Block[] {
  const summaries = summarizeWithEntries(json);
  if (summaries.length === 0) return [];
  const isRepeated = summaries.some(({ repetitions }) => repetitions > 1);
  const notes = listBenchNotes(json);
  const list = toNotesBlock(notes);
  return [
    buildSummaryTable(summaries),
    buildBenchVisibilityTable(json.figures),
    isRepeated
      ? escapedHtml`<p class="fact">${describeRepetitions(summaries)}. Bars in the charts are the same intervals.</p>`
      : undefined,
    notes.length > OPEN_NOTE_COUNT_MAX
      ? renderFolded(`${notes.length} notes on limits and errors`, [list])
      : list,
  ];
}

function renderMeasurements({ figures }: BenchJson): readonly Markup[] {
  if (figures.length === 0) return [];
  const [performance, resources] = buildMeasurementTables(figures);
  return [
    renderFolded(`All percentiles of ${plural(figures.length, 'measurement')}`, [performance]),
    renderFolded('CPU and memory of each process', [resources]),
  ];
}

function renderFiles({ benchJson, benchCsv, benchSeriesCsv, summaryMarkdown }: RunPaths): Markup {
  const names = [benchJson, benchCsv, benchSeriesCsv, summaryMarkdown]
    .filter((path) => existsSync(path))
    .map((path) => basename(path));
  return renderList(names.map((name) => renderLink(name, name)));
}
