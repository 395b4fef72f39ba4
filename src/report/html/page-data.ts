import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { VerdictSeverity } from '../browser/chart-data.ts';
import type { SuggestedCommand, PageData, SettingsTableRow, Table } from '../browser/data.ts';
import { formatDuration } from '../../lib/duration.ts';
import { runHeadline } from '../cluster-findings.ts';
import {
  formatRunCommand,
  formatSingleClientCommand,
  formatFaultsAndSettings,
  formatManifestOptionValue,
  withoutDefectFlag,
  readRecordedOptions,
} from '../command-line.ts';
import type { LoadedRunDirectory } from '../record.ts';
import { cachedRunStaleness } from '../run-staleness.ts';
import { describeStoredStaleness } from '../text/staleness.ts';
import { readClusterLogForPage } from './cluster-pass.ts';
import { buildDiagnosisBoxes } from './diagnoses.ts';
import { readNodeLogsForPage } from './node-logs.ts';
import { listTimelineSubjects, SHOWN_KEYS_MAX } from './timeline-subjects.ts';
import { listKeyFigures } from './key-figures.ts';
import { buildChartData } from './charts.ts';
import { buildNonVerdictFindings } from './findings.ts';
import { readHistoryForPage } from './history-pass.ts';
import { buildStaleReadsSection } from './stale-reads.ts';
import { truncateAndSanitize } from './texts.ts';
import type { Json } from '../../../checker/index.ts';
import { describeNodes, type Manifest } from '../../results/manifest.ts';
import { renderMessageDiagram } from '../failure/message-diagram.ts';
import { serializeElement } from '../xml.ts';
import { describeOptionalCounts } from '../text/messages.ts';
import { toneOfExit } from '../text/exit.ts';
import { formatVerdictLines } from '../text/run-summary.ts';
import { toKnownExitCode } from '../../lib/exit-codes.ts';
import { describeRunExit } from '../text/run-details.ts';
import { RUN_PHASES } from '../../analysis/statistics/phase.ts';
import { replaceFaults } from '../../lib/options/values.ts';
import { buildConvergenceCharts } from './eventual.ts';
import { viewVerdict } from '../verdicts/index.ts';
import { readExcuseDecision } from '../../results/excuses.ts';
import { describeSubject } from '../subject-facts.ts';

const TABLE_ROWS_MAX = 100;

/** Builds the data of the report page. `problem` is set if the history is partly unreadable. */
export async function buildPageData(
  record: LoadedRunDirectory,
  defaults: DefaultSettings,
): Promise<{ readonly data: PageData; readonly problem: string | undefined }> {
  const { verdict, paths, historyBytes, manifest } = record;
  const history = historyBytes === undefined ? undefined : paths.history;
  const cluster = await readClusterLogForPage(paths.cluster);
  const clients = { concurrency: manifest?.config['concurrency'], ...cluster };
  const pass = await readHistoryForPage(history, listTimelineSubjects(record), clients);
  const { violations, problem } = pass;
  const { staleness } = await cachedRunStaleness(record);
  const diagram = await renderMessageDiagram(paths, verdict);
  const verdictText = chooseHeadline(record);
  const [diagnosis] = record.outcome?.diagnoses ?? [];
  const observer =
    diagnosis?.operations.find(({ line }) => line === diagnosis.line) ??
    diagnosis?.operations.at(-1);
  const charts = buildChartData(record, pass, cluster, staleness);
  const convergence = await buildConvergenceCharts(record);
  const [shown, exit] = [
    verdict && viewVerdict(verdict).describeForPage(record),
    describeRunExit(record),
  ];
  const warning = manifest && describeSubject(manifest).warning;
  const data: PageData = {
    title: `${truncateAndSanitize(verdictText)}: Gong`,
    headline: truncateAndSanitize(verdictText),
    tone: verdictSeverityOf(record),
    explanation: shown ? `${shown.sentence} (${exit}).` : `The history was not checked: ${exit}.`,
    ...(warning !== undefined && { warning: truncateAndSanitize(warning) }),
    figures: listKeyFigures(record),
    facts: formatRunHeaderFacts(record),
    diagnoses: buildDiagnosisBoxes(record),
    ...(shown?.section && { verdictSection: shown.section }),
    ...(diagram && { messagesSvg: serializeElement(diagram) }),
    violations,
    violationsLeftOut: countKeysWithoutTimeline(record),
    findings: buildNonVerdictFindings(record),
    charts: charts && {
      ...charts,
      ...(await readNodeLogsForPage(record, cluster)),
      ...(convergence && { staleReads: convergence.points }),
      violationNs: observer?.invokeTime,
    },
    staleReads:
      staleness === undefined ? (convergence?.section ?? null) : buildStaleReadsSection(staleness),
    // If the history was not measured, the staleness that the run stored is shown.
    tables: buildStatisticsTables(record, staleness === undefined),
    settings: record.manifest === undefined ? [] : listSettings(record.manifest, defaults),
    commands: listReproduceCommands(record),
    files: listLinkedFiles(record),
  };
  return { data, problem };
}

function countKeysWithoutTimeline({ verdict }: LoadedRunDirectory): number {
  if (verdict === undefined || verdict.failures.length === 0) return 0;
  return verdict.keys.invalid - Math.min(SHOWN_KEYS_MAX, verdict.failures.length);
}

/** Returns the last line of the terminal output, which names the reason for the exit code. */
function chooseHeadline(record: LoadedRunDirectory): string {
  const reason = record.outcome && formatVerdictLines(record, record.outcome.exit).at(-1);
  return reason ?? runHeadline(record);
}

function verdictSeverityOf({ findings, verdict, outcome }: LoadedRunDirectory): VerdictSeverity {
  if (findings.some(({ severity }) => severity !== 'warning')) return 'bad';
  if (verdict?.valid === false && !readExcuseDecision(outcome).isApplied) return 'bad';
  return outcome === undefined ? 'doubt' : toneOfExit(toKnownExitCode(outcome.exit));
}

function formatRunHeaderFacts({ manifest, statistics }: LoadedRunDirectory): readonly string[] {
  const facts: string[] = [];
  if (manifest !== undefined) {
    const { workload, config, startedAt, gong } = manifest;
    const { line } = describeSubject(manifest);
    facts.push(
      `${workload} on ${describeNodes(manifest)} for ${formatManifestOptionValue(config, 'duration')}, ` +
        `reads ${formatManifestOptionValue(config, 'readMode')}, ${formatFaultsAndSettings(manifest)}`,
      `${line}, started ${startedAt}, Gong ${gong}`,
    );
  }
  const counts = statistics === undefined ? [] : describeOptionalCounts(statistics);
  facts.push(...counts.map(({ label, text }) => `${label}: ${text}`));
  return facts.map((fact) => truncateAndSanitize(fact, 1_000));
}

function buildStatisticsTables(
  { statistics }: LoadedRunDirectory,
  hasAges: boolean,
): readonly Table[] {
  if (statistics === undefined) return [];
  const header = ['operation', 'count', 'per s', 'p50', 'p99', 'max'];
  const rows = statistics.rows.map(({ f, outcome, perSecond, latency }) => [
    `${truncateAndSanitize(f, 40)} ${outcome}`,
    String(latency.count),
    perSecond.toFixed(1),
    ...[latency.p50Ns, latency.p99Ns, latency.maxNs].map(formatDuration),
    ...RUN_PHASES.map((phase) => {
      const own = statistics.phases.find(
        (row) => row.f === f && row.outcome === outcome && row.phase === phase,
      );
      if (own === undefined) return '–';
      const { p50Ns, p99Ns, count } = own.latency;
      return `${formatDuration(p50Ns)}, ${formatDuration(p99Ns)} (${count})`;
    }),
  ]);
  const phases = RUN_PHASES.map((phase) => `${phase}: p50, p99 (count)`);
  const { steady, fault, recovery } = statistics.phaseNs;
  const note =
    `Time per phase: ${formatDuration(steady)} steady, ${formatDuration(fault)} fault, ` +
    `${formatDuration(recovery)} recovery. Latency is measured from the scheduled start.`;
  const stale = describeStoredStaleness(hasAges ? statistics : undefined).map((table) => ({
    title: 'Stale reads',
    header: table.header,
    rows: table.rows,
    note: `${table.headline}.`,
  }));
  return [
    { title: 'Phases', header: [...header, ...phases], rows: rows.slice(0, TABLE_ROWS_MAX), note },
    ...stale,
  ];
}

function listReproduceCommands({
  manifest,
  historyBytes,
  faults,
  outcome,
}: LoadedRunDirectory): readonly SuggestedCommand[] {
  const commands: SuggestedCommand[] = [];
  const suggest = (about: string, run: Pick<Manifest, 'argv' | 'options' | 'seed'>): void => {
    commands.push({ about, command: truncateAndSanitize(formatRunCommand(run), 4_000) });
  };
  if (manifest !== undefined) suggest('repeat the run with the same fault plan', manifest);
  if (manifest !== undefined && faults.length > 0) {
    const options = readRecordedOptions(manifest);
    const about = 'repeat the run with the same faults, nodes and times; DIR is this directory';
    suggest(about, { ...manifest, options: replaceFaults(options, 'DIR') });
    suggest('repeat the run without faults', { ...manifest, options: replaceFaults(options) });
  }
  if (manifest !== undefined && outcome?.diagnoses?.[0]?.isClientSuspected === true) {
    const command = truncateAndSanitize(formatSingleClientCommand(manifest), 4_000);
    commands.push({ about: 'repeat the run with one client, which rules out a race', command });
  }
  if (manifest?.plantedBug !== undefined)
    suggest('repeat the run without the planted bug', withoutDefectFlag(manifest));
  if (historyBytes === undefined) return commands;
  return [...commands, { about: 'check the history again', command: 'npx gong check DIR' }];
}

/** `failure/` is written after the page. */
function listLinkedFiles({ verdict, historyBytes, paths }: LoadedRunDirectory): readonly string[] {
  const names = [
    'history.jsonl',
    'verdict.json',
    'messages.jsonl',
    'cluster.jsonl',
    'summary.md',
    'run.log',
    'logs/',
    'data/',
  ];
  return [
    ...(verdict?.valid === false && historyBytes !== undefined ? ['failure/explain.md'] : []),
    ...names.filter((name) => existsSync(join(paths.root, name))),
  ];
}

const LISTED_SETTINGS_MAX = 300;

/** The default value of each option, by its name in `manifest.json`. */
export type DefaultSettings = Readonly<Record<string, Json>>;

/** Lists every option with its value. Options that differ from their defaults come first. */
function listSettings(
  { config }: Manifest,
  defaults: DefaultSettings,
): readonly SettingsTableRow[] {
  const settings = Object.entries(flattenWorkloadOptions(config)).map(
    ([name, value]): SettingsTableRow => {
      const before = flattenWorkloadOptions(defaults)[name];
      const isDefault =
        before === undefined || formatSettingValue(before) === formatSettingValue(value);
      const setting = { name: truncateAndSanitize(name, 80), value: formatSettingValue(value) };
      return isDefault ? setting : { ...setting, defaultValue: formatSettingValue(before) };
    },
  );
  return settings
    .toSorted((a, b) => Number(b.defaultValue !== undefined) - Number(a.defaultValue !== undefined))
    .slice(0, LISTED_SETTINGS_MAX);
}

/** Flattens the nested workload options to `workload.NAME`. */
function flattenWorkloadOptions(config: DefaultSettings): DefaultSettings {
  const { workload, ...rest } = config;
  if (typeof workload !== 'object' || workload === null || Array.isArray(workload)) return config;
  const own = Object.entries(workload).map(([name, value]) => [`workload.${name}`, value]);
  return { ...rest, ...(Object.fromEntries(own) as DefaultSettings) };
}

function formatSettingValue(value: Json): string {
  if (value === null || (Array.isArray(value) && value.length === 0)) return '–';
  return truncateAndSanitize(typeof value === 'string' ? value : JSON.stringify(value));
}
