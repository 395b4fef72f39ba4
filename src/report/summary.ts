import { plural, capitalize } from '../lib/text.ts';
import { formatDuration, formatTimeSinceStart } from '../lib/duration.ts';
import type { StalenessReport } from '../analysis/staleness/report.ts';
import { formatErrorSummary } from '../analysis/statistics/operation-counts.ts';
import type { LatencyRow } from '../analysis/statistics/snapshot.ts';
import { summarizeWithEntries } from '../analysis/statistics/bench-summary.ts';
import {
  buildBenchSummaryTable,
  describeBenchHeadline,
  describeRepetitions,
  isUncheckedBench,
  NO_CONSISTENCY_CLAIM,
  type StoredBenchmark,
} from './bench.ts';
import { describeFault } from './text/faults.ts';
import { describeFailurePlace, describeStorageUsage } from './text/storage.ts';
import { describeOptionalCounts } from './text/messages.ts';
import { describeDiagnosis, formatDiagnosisCounts } from './text/diagnosis.ts';
import { suggestAllowDocumented } from './text/excuses.ts';
import { describeAnomaly, describeLossCheck } from './text/anomalies.ts';
import { codeBlock, escapeMarkdown, markdownTable, escapeWholeMarkdown } from './markdown.ts';
import { opsCsvSkippedNote } from './ops-csv-limit.ts';
import type { ReportFileWriter } from './format.ts';
import { writeAtomically } from '../results/atomic-file.ts';
import type { LoadedRunDirectory } from './record.ts';
import {
  formatFaultsAndSettings,
  formatRunCommand,
  formatManifestOptionValue,
  withoutDefectFlag,
} from './command-line.ts';
import { describeNodes } from '../results/manifest.ts';
import { runHeadline } from './cluster-findings.ts';
import { cachedRunStaleness } from './run-staleness.ts';
import { formatStalenessReport, deviatesFromSingleCopy } from './text/stale-reads.ts';
import { describeStoredStaleness } from './text/staleness.ts';
import { describeRunExit } from './text/run-details.ts';
import { type CheckResult, listLines, selectSuite } from './check-result.ts';
import { listCheckResults } from './check-results.ts';
import { viewVerdict } from './verdicts/index.ts';
import { formatPageAsMarkdown } from './text/result-page.ts';
import { buildWorkloadsPage } from './workloads-page.ts';
import { nameAppliedExcuse, readExcuseDecision } from '../results/excuses.ts';
import { describeSubject } from './subject-facts.ts';

/** These limits keep the summary readable and far below GitHub's limit of 1 MiB per step. */
const LISTED_FAULTS_MAX = 100;
const SECTION_ITEMS_MAX = 50;
const TABLE_ROWS_MAX = 50;

export const summary: ReportFileWriter = {
  name: 'summary.md',
  write: async (path, record) =>
    writeAtomically(path, summaryMarkdown(record, (await cachedRunStaleness(record)).staleness)),
};

/** Formats a run as Markdown of bounded size for GitHub's job summary. */
export function summaryMarkdown(
  record: LoadedRunDirectory,
  measuredReads?: StalenessReport,
): string {
  if (record.workloads) return formatPageAsMarkdown(buildWorkloadsPage(record, record.workloads));
  const results = listCheckResults(record);
  const { isApplied } = readExcuseDecision(record.outcome);
  const { head = [], section = [] } =
    (record.verdict && viewVerdict(record.verdict).formatMarkdown(measuredReads === undefined)) ??
    {};
  const sections = [
    [...headlineSection(record), ...head],
    bulletSection(
      'Diagnosis',
      (record.outcome?.diagnoses ?? []).map(
        (one) => `${describeDiagnosis(one)} (${formatDiagnosisCounts(one, record)})`,
      ),
    ),
    bulletSection('Violations by kind', [
      ...(record.outcome?.anomalies ?? []).map((one) => describeAnomaly(one, isApplied)),
      ...suggestAllowDocumented(record),
    ]),
    bulletSection('Loss windows', describeLossCheck(record.outcome?.losses)),
    section,
    bulletSection('Protocol and progress', listLines(results, 'protocol')),
    crashesSection(selectSuite(results, 'nodes')),
    bulletSection('Storage', [...describeFailurePlace(record), ...describeStorageUsage(record)]),
    bulletSection('Known failures', listLines(results, 'known failures'), SECTION_ITEMS_MAX),
    sanityChecksSection(results),
    bulletSection('Other problems', listLines(results, 'run', 'history'), SECTION_ITEMS_MAX),
    record.bench === undefined
      ? measurementsSection(record)
      : benchmarkSection(record.bench, isUncheckedBench(record.manifest)),
    measuredReads === undefined ? storedStalenessSection(record) : staleReadsSection(measuredReads),
    bulletSection('Thresholds', listLines(results, 'thresholds'), SECTION_ITEMS_MAX),
    bulletSection('Faults', record.faults.map(describeFault), LISTED_FAULTS_MAX),
    formatReproduceCommands(record),
    bulletSection('Missing data', record.missing),
  ].filter((lines) => lines.length > 0);
  return `${sections.map((lines) => lines.join('\n')).join('\n\n')}\n`;
}

function headlineSection(record: LoadedRunDirectory): readonly string[] {
  const { verdict, outcome, manifest } = record;
  // The performance of a store that violated its guarantee is meaningless.
  const items =
    record.bench === undefined || verdict?.valid === false
      ? runHeadline(record)
      : `${describeBenchHeadline(record.bench, manifest)}; ${isUncheckedBench(manifest) ? '' : 'canary clients: '}${runHeadline(record)}`;
  const excuse = nameAppliedExcuse(outcome);
  const known = excuse
    ? { known: ', known failure', documented: ', documented weakness' }[excuse]
    : '';

  const lines = [`# Gong: ${escapeMarkdown(items)}${known} (${describeRunExit(record)})`];
  if (manifest !== undefined) {
    const { workload, config, startedAt, gong, node } = manifest;
    const { warning, line } = describeSubject(manifest);
    if (warning !== undefined) lines.push('', `**${escapeMarkdown(warning)}.**`);
    const option = (name: string): string =>
      escapeMarkdown(formatManifestOptionValue(config, name));
    lines.push(
      '',
      `${escapeMarkdown(workload)} on ${escapeMarkdown(describeNodes(manifest))} for ${option('duration')}, ` +
        `reads ${option('readMode')}, ${escapeMarkdown(formatFaultsAndSettings(manifest))}.`,
      `${escapeWholeMarkdown(capitalize(line))}.`,
      `Started ${escapeMarkdown(startedAt)}; Gong ${escapeMarkdown(gong)}, Node ${escapeMarkdown(node)}.`,
    );
  }
  return lines;
}

function crashesSection(crashes: readonly CheckResult[]): readonly string[] {
  if (crashes.length === 0) return [];
  const lines = ['## Node crashes'];
  for (const { sentence, log } of crashes) {
    lines.push('', `${escapeMarkdown(sentence)}.`);
    if (log === undefined) continue;
    if (log.lines.length === 0) lines.push('The log of the node is empty.');
    else lines.push(`Last lines of \`${log.file}\`:`, '', ...codeBlock(log.lines));
  }
  return lines;
}

function sanityChecksSection(results: readonly CheckResult[]): readonly string[] {
  const passedCount = selectSuite(results, 'gates', 'passed').length;
  const items = listLines(results, 'gates');
  if (items.length === 0) {
    return passedCount === 0
      ? []
      : ['## Sanity checks', '', `${plural(passedCount, 'sanity check')} passed.`];
  }
  return [
    ...bulletSection('Sanity checks failed: this run proved nothing', items, SECTION_ITEMS_MAX),
    ...(passedCount === 0 ? [] : ['', `${plural(passedCount, 'other check')} passed.`]),
  ];
}

function benchmarkSection(bench: StoredBenchmark, isUnchecked: boolean): readonly string[] {
  const summaries = summarizeWithEntries(bench);
  if (summaries.length === 0) return ['## Benchmark', '', 'Nothing was measured.'];
  const [header = [], ...rows] = buildBenchSummaryTable(summaries);
  return [
    '## Benchmark',
    '',
    ...markdownTable(header, rows.slice(0, TABLE_ROWS_MAX)),
    '',
    isUnchecked
      ? `${capitalize(NO_CONSISTENCY_CLAIM)}.`
      : 'The rest of this summary describes the canary clients, whose history was checked.',
    ...(bench.mergedFrom
      ? [
          `The table is the sum of ${plural(bench.mergedFrom.length, 'shard')}${isUnchecked ? '' : '; the canary clients are those of one shard'}.`,
        ]
      : []),
    ...(bench.omissions ?? []).map((note) => escapeMarkdown(note)),
    ...(summaries.some(({ repetitions }) => repetitions > 1)
      ? [`Measured: ${describeRepetitions(summaries)}.`]
      : []),
    ...(bench.commit ? [`Commit: ${escapeMarkdown(bench.commit)}.`] : []),
  ];
}

function measurementsSection({ statistics, load }: LoadedRunDirectory): readonly string[] {
  if (statistics === undefined) return [];
  const { operations, okPerSecond, unavailability } = statistics;
  const errors = formatErrorSummary(statistics.counts);
  return [
    '## Measurements',
    '',
    ...markdownTable(
      ['operation', 'outcome', 'count', 'per s', 'p50', 'p90', 'p99', 'max'],
      statistics.rows.slice(0, TABLE_ROWS_MAX).map(formatLatencyRow),
    ),
    '',
    `${operations.ok} ok, ${operations.fail} fail, ${operations.info} info; ` +
      `${Math.round(okPerSecond)} ok/s. Longest unavailability: ` +
      `${formatDuration(unavailability.durationNs)}, from ` +
      `${formatTimeSinceStart(unavailability.startNs)}.`,
    ...(errors === undefined ? [] : [`Errors: ${escapeMarkdown(errors)}.`]),
    ...describeOptionalCounts(statistics).map(({ label, text }) => `Counts of ${label}: ${text}.`),
    ...describeRequestedRate(load),
  ];
}

/** Compares the requested and the achieved rate of an open-loop load. */
function describeRequestedRate(load: LoadedRunDirectory['load']): readonly string[] {
  if (load === undefined || load.askedPerSecond === null) return [];
  const { askedPerSecond, startedPerSecond, neverStarted } = load;
  const short =
    neverStarted === 0
      ? ''
      : `; ${neverStarted} scheduled operations never started and are missing from the latencies`;
  return [
    `Requested ${askedPerSecond.toFixed(1)}/s, started ${startedPerSecond.toFixed(1)}/s${short}.`,
  ];
}

function formatLatencyRow({ f, outcome, perSecond, latency }: LatencyRow): readonly string[] {
  const { count, p50Ns, p90Ns, p99Ns, maxNs } = latency;
  const latencies = [p50Ns, p90Ns, p99Ns, maxNs].map(formatDuration);
  return [f, outcome, String(count), perSecond.toFixed(1), ...latencies];
}

/** Formats the staleness measured from the history, which works for any workload. */
function staleReadsSection(report: StalenessReport): readonly string[] {
  const { headline, header, rows, properties, worst } = formatStalenessReport(report);
  const title = ['## Stale reads', '', `${escapeMarkdown(headline)}.`];
  if (rows.length === 0 || !deviatesFromSingleCopy(report)) return title;
  const items = [...properties, ...worst].map((line) => `- ${escapeMarkdown(line)}`);
  const footer = 'All stale reads are listed in `stale.csv`.';
  return [...title, '', ...markdownTable(header, rows), '', ...items, '', footer];
}

/** Formats the staleness that the run stored. */
function storedStalenessSection({ statistics }: LoadedRunDirectory): readonly string[] {
  const items = describeStoredStaleness(statistics).flatMap(({ headline, header, rows }) => [
    '',
    `${escapeMarkdown(headline)}.`,
    ...(rows.length === 0 ? [] : ['', ...markdownTable(header, rows)]),
  ]);
  return items.length === 0 ? [] : ['## Stale reads', ...items];
}

function formatReproduceCommands({
  manifest,
  verdict,
  historyBytes,
}: LoadedRunDirectory): readonly string[] {
  const lines: string[] = [];
  if (manifest !== undefined) {
    const commands = [formatRunCommand(manifest)];
    if (manifest.plantedBug !== undefined) {
      commands.push(
        `${formatRunCommand(withoutDefectFlag(manifest))}    # without the planted bug`,
      );
    }
    if (historyBytes !== undefined && !isUncheckedBench(manifest))
      commands.push('npx gong check DIR    # DIR: this directory');
    lines.push(
      '## Reproduce',
      '',
      'This command repeats the same fault plan and operations. Timing differs from run to run.',
      '',
      ...codeBlock(commands, 'sh'),
    );
    if (verdict?.valid === false) {
      lines.push('', '`failure/` contains the explanation and the history of each failed key.');
    }
  }
  const note = opsCsvSkippedNote(historyBytes);
  if (note !== undefined) lines.push('', note);
  return lines;
}

/** Formats a heading and a list of the first `max` lines. Without lines, the section is omitted. */
function bulletSection(title: string, lines: readonly string[], max = Infinity): readonly string[] {
  const items = lines.slice(0, max).map((line) => `- ${escapeMarkdown(line)}`);
  if (lines.length > max) items.push(`- … and ${lines.length - max} more`);
  return lines.length === 0 ? [] : [`## ${title}`, '', ...items];
}
