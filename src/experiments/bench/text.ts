import {
  describeCounts,
  type OperationCounts,
  SLOW_ERROR_THRESHOLD_NS,
  sumCounts,
} from '../../analysis/statistics/operation-counts.ts';
import { formatPercent, plural } from '../../lib/text.ts';
import {
  describeMeasurement,
  fellBehindTargetRate,
  findMissShare,
  findThroughputLimit,
  type LoadMeasurement,
  type OverloadReason,
  splitByFunction,
  type ThroughputKnee,
  type ResourceUse,
} from '../../analysis/statistics/load-measurement.ts';
import {
  findKneeLimit,
  findKneeMeasurement,
  type MeasurementSummary,
  summarizeWithEntries,
} from '../../analysis/statistics/bench-summary.ts';
import {
  buildBenchSummaryTable,
  describeKneeCoverage,
  describeRepetitions,
  KNEE_LIMIT_TEXTS,
} from '../../report/bench.ts';
import { formatDuration } from '../../lib/duration.ts';
import { formatSize } from '../../lib/size.ts';
import type { BenchConfig } from './config.ts';
import type { BenchResults } from './document.ts';
import { assertNever } from '../../lib/assert.ts';
import { type Block, figureTable, type Note, type TableBlock } from '../../report/result-page.ts';
import { formatBlocksAsText } from '../../report/text/result-page.ts';
import { describeWrites } from '../guards/footprint.ts';
import { findLongestErrorStallNs } from './thresholds.ts';
import { findSlowestNode } from '../../analysis/staleness/visibility-summary.ts';
import { buildVisibilityTable, formatVisibility } from '../../report/text/visibility.ts';
import { describeEntries } from './own-entries.ts';
import { describeDataSet } from './data-set.ts';
import { describeDrift, findDrift } from '../../analysis/statistics/drift.ts';
import { describeRoundTrips } from '../../plan/flags/round-trips.ts';
import { findPlannedIsolation } from '../../plan/run-plan.ts';
import { describeTopology } from '../../plan/topology.ts';

/** Above this CPU use by other programs, the results get a warning. */
const BACKGROUND_LOAD_WARNING_CORES = 0.35;
const LATENCY_COLUMNS = ['p50', 'p90', 'p99', 'p999', 'max'] as const;

export function describeBenchPlan(config: BenchConfig, isDryRun = false): string {
  const { run, operations, connections, data, measuredMs, ratePerSecond, knee } = config;
  const { warmUpMs, repetitions, shard, startAtMs } = config;
  const { system, seed } = run;
  const { nodes, target, clusterKind } = system;
  const isolation = findPlannedIsolation(run);
  const pace =
    knee !== undefined
      ? `open loop, raising the rate until it violates ${knee.text}${knee.connectionsMax === undefined ? '' : `, with up to ${knee.connectionsMax} connections if they help`}`
      : ratePerSecond === undefined
        ? 'closed loop'
        : `open loop at ${ratePerSecond}/s`;
  return [
    `gong bench  seed ${seed}`,
    `  cluster   ${clusterKind.describe(plural(nodes, `${target.name} node`), system)}, no faults`,
    ...describeTopology(system.topology),
    ...describeRoundTrips(system),
    `  load      ${operations.map(({ name }) => name).join(', ')}; ${pace}; ${connections.join(', ')} connections to ${describeLoadedNodes(config)}`,
    ...describeEntries(config.own?.entries ?? []).map((line) => `  entry     ${line}`),
    ...(config.own?.usesData === false
      ? []
      : [
          config.workloadFile === undefined
            ? `  data      ${describeDataSet(data)}`
            : `  workload  ${config.workloadFile}`,
        ]),
    ...(isolation === undefined ? [] : [`  isolation ${isolation}`]),
    ...describeWrites(system, !isDryRun && repetitions === 1),
    `  each      ${formatDuration(measuredMs * 1e6)}${config.hasCeiling ? ', and half as long on a bare HTTP server' : ''}`,
    `  warm-up   ${warmUpMs === 0 ? 'none' : `${formatDuration(warmUpMs * 1e6)} for each operation`}`,
    ...(config.workers === 1 ? [] : [`  workers   ${config.workers} processes`]),
    ...(repetitions === 1 ? [] : [`  repeat    ${repetitions} times`]),
    ...(shard === undefined
      ? []
      : [`  shard     ${shard.index} of ${shard.count}; each shard generates this load`]),
    ...(startAtMs === undefined ? [] : [`  start     ${new Date(startAtMs).toISOString()}`]),
    ...config.warnings.map((text) => `warning: ${text}`),
    '',
  ].join('\n');
}

export function formatProgressLine({
  operation,
  connections,
  ...figures
}: LoadMeasurement): string {
  const { perSecond, latency, askedPerSecond, errorRate } = figures;
  const requested = askedPerSecond === null ? '' : ` of ${askedPerSecond}/s`;
  const p99 = latency.count === 0 ? '-' : formatDuration(latency.p99Ns);
  return `${operation}, connections ${connections}: ${Math.round(perSecond)}/s${requested}, p99 ${p99}, error rate ${formatPercent(errorRate)}\n`;
}

/** Formats the performance table, the resource table and the notes below them. */
export function describeBenchResults(results: BenchResults): string {
  const { figures } = results;
  if (figures.length === 0) return 'nothing was measured\n';
  const isRepeated = figures.some(({ repetition = 1 }) => repetition > 1);
  const summaries = summarizeWithEntries(results);
  const tables = isRepeated
    ? [buildSummaryTable(summaries), buildBenchVisibilityTable(figures)]
    : buildMeasurementTables(figures);
  const repeat: readonly Note[] = isRepeated ? [['repeat', describeRepetitions(summaries)]] : [];
  const notes = toNotesBlock([...repeat, ...listBenchNotes(results)]);
  return formatBlocksAsText([...tables, notes], { alignRight: (column) => column > 0 });
}

export function toNotesBlock(notes: readonly Note[]): Block {
  return { type: 'notes', notes, labelWidth: 9 };
}

/** Returns the bottlenecks, knees, errors and caveats. */
export function listBenchNotes({
  figures,
  knees,
  unmeasured,
  canaries,
}: BenchResults): readonly Note[] {
  return [
    ...describeBottlenecks(figures),
    ...describeStartDelay(figures),
    ...knees.map((knee): Note => ['knee', describeKnee(knee, figures)]),
    ...describeKneeCoverage({ figures, knees }).map((text): Note => ['covers', text]),
    ...figures.flatMap((one) => [
      ...describeErrors(describeMeasurement(one), one),
      ...(one.ceiling === null
        ? []
        : describeErrors(`bare server, ${describeMeasurement(one)}`, one.ceiling)),
    ]),
    ...describeErrors(
      'before the measurements',
      sumCounts([unmeasured, ...figures.map(({ leadIn }) => leadIn)]),
    ),
    ...describeErrors('checked clients', canaries),
    ...describeMisses(figures),
    ...describeCaveats(figures),
    // A search overloads the store on purpose.
    ...(knees.length > 0 ? [] : figures).flatMap((one): Note[] => {
      const drift = findDrift(one);
      return drift ? [['warning', `${describeMeasurement(one)}: ${describeDrift(drift)}`]] : [];
    }),
  ];
}

export function buildSummaryTable(summaries: readonly MeasurementSummary[]): TableBlock {
  const [header = [], ...rows] = buildBenchSummaryTable(summaries);
  const cells = summaries.map(({ perSecond, p50Ns, p99Ns, errorRate }, row) => {
    const values = [undefined, perSecond?.value, p50Ns?.value, p99Ns?.value, errorRate, undefined];
    return values.map((value, i) => ({ content: rows[row]?.[i], sortValue: value ?? undefined }));
  });
  return { ...figureTable('Summary', header, cells), isSortable: true };
}

/** Returns the performance table and the resource table. */
export function buildMeasurementTables(figures: readonly LoadMeasurement[]): readonly TableBlock[] {
  const performance = figures.flatMap((one) => [buildPerformanceRow(one), ...buildTypeRows(one)]);
  return [
    omitEmptyColumns('Measurements', performance),
    omitEmptyColumns('Resources', figures.map(buildResourceRow)),
  ];
}

type TableRow = Readonly<Record<string, string>>;

function buildPerformanceRow(
  figures: LoadMeasurement,
  hasMisses = (figures.misses ?? 0) > 0,
): TableRow {
  const { perSecond, askedPerSecond, ceilingPerSecond, latency, errors, writesPerSync } = figures;
  const stallNs = findLongestErrorStallNs(figures);
  return {
    operation: figures.operation,
    repetition: String(figures.repetition ?? ''),
    connections: String(figures.connections),
    ...(askedPerSecond === null ? {} : { 'requested/s': String(askedPerSecond) }),
    'done/s': formatInteger(perSecond),
    ...(ceilingPerSecond !== null && {
      'ceiling/s': formatInteger(ceilingPerSecond),
      '% of ceiling': `${Math.round((100 * perSecond) / ceilingPerSecond)} %`,
    }),
    ...buildLatencyCells(latency),
    ...(stallNs === undefined ? {} : { 'max ms': `>${Math.floor(stallNs / 1e6)}` }),
    ...buildVisibilityCells(figures),
    started: String(figures.started),
    errors: String(errors),
    'error rate': formatPercent(figures.errorRate),
    misses: hasMisses ? formatPercent(findMissShare(figures)) : '',
    'writes/fsync': writesPerSync === null ? '' : writesPerSync.toFixed(1),
  };
}

/** Returns a row for each operation type of a mix or custom workload that has several. */
function buildTypeRows(figures: LoadMeasurement): readonly TableRow[] {
  const rows =
    figures.functions === undefined
      ? Object.entries(figures.latencyByType ?? {}).map(([type, latency]) => ({
          operation: `  ${type}`,
          ...buildLatencyCells(latency),
        }))
      : splitByFunction(figures).map((one) => ({
          ...buildPerformanceRow(
            {
              ...one,
              visibility: [],
              askedPerSecond: null,
              ceilingPerSecond: null,
              writesPerSync: null,
            },
            (figures.misses ?? 0) > 0,
          ),
          operation: `  ${one.operation}`,
        }));
  return rows.length > 1 ? rows : [];
}

function buildVisibilityCells({ visibility = [] }: LoadMeasurement): TableRow {
  const [p50, p99] = (['p50', 'p99'] as const).map((statistic) => {
    const slowest = findSlowestNode(visibility, statistic);
    return slowest === undefined ? '' : formatVisibility(slowest[`${statistic}Ns`], slowest);
  });
  return { 'visible p50': p50 ?? '', 'visible p99': p99 ?? '' };
}

/** Returns the times to visibility of each measurement and node; undefined without replicas. */
export function buildBenchVisibilityTable(
  figures: readonly LoadMeasurement[],
): TableBlock | undefined {
  const tables = figures.map((one) => ({
    name: describeMeasurement(one),
    table: buildVisibilityTable(one),
  }));
  const rows = tables.flatMap(({ name, table }) => table.slice(1).map((row) => [name, ...row]));
  const [header = []] = tables[0]?.table ?? [];
  return rows.length === 0
    ? undefined
    : figureTable('Time to visibility', ['measurement', ...header], rows);
}

function buildLatencyCells(latency: LoadMeasurement['latency']): TableRow {
  return Object.fromEntries(
    LATENCY_COLUMNS.map((name) => [
      `${name} ms`,
      latency.count === 0 ? '-' : (latency[`${name}Ns`] / 1e6).toFixed(2),
    ]),
  );
}

function buildResourceRow(figures: LoadMeasurement): TableRow {
  const shown = ({ cores, memoryBytes }: ResourceUse): string =>
    `${cores.toFixed(2)} ${formatSize(memoryBytes)}`;
  const used = { ...figures.nodes, 'load generator': figures.generator };
  return {
    'CPU cores, memory': figures.operation,
    repetition: String(figures.repetition ?? ''),
    connections: String(figures.connections),
    ...Object.fromEntries(Object.entries(used).map(([name, use]) => [name, shown(use)])),
    others: figures.othersCores?.toFixed(2) ?? '',
  };
}

function omitEmptyColumns(label: string, rows: readonly TableRow[]): TableBlock {
  const names = [...new Set(rows.flatMap((row) => Object.keys(row)))];
  const filled = names.filter((name) => rows.some((row) => (row[name] ?? '') !== ''));
  const cells = rows.map((row) => filled.map((name) => row[name]));
  return figureTable(label, filled, cells);
}

function describeKnee(knee: ThroughputKnee, figures: readonly LoadMeasurement[]): string {
  const { bound, keptPerSecond, brokenPerSecond, brokenBy } = knee;
  const subject = `${describeMeasurement({ ...knee, askedPerSecond: null })}:`;
  const { connections } = findKneeMeasurement(figures, knee, keptPerSecond) ?? knee;
  const added = connections > knee.connections ? ` with ${connections} connections` : '';
  const kept = keptPerSecond === null ? 'not found' : `${keptPerSecond}/s meets ${bound}${added}`;
  const broken = findKneeMeasurement(figures, knee, brokenPerSecond);
  if (broken === undefined) return `${subject} ${kept}, and no rate violated the bound`;
  const reasons: Record<OverloadReason, string> = {
    errors: `has errors (${broken.errors} of ${broken.started} operations)`,
    latency: `violates ${bound}`,
    backlog: `is not reached (${formatInteger(broken.perSecond)}/s completed)`,
  };
  const why = brokenBy.map((reason) => reasons[reason]).join(' and ') || 'is too high';
  const limit = findKneeLimit(figures, knee);
  const hint =
    limit === null ? '' : `; the knee is a lower bound, because ${KNEE_LIMIT_TEXTS[limit]}`;
  return `${subject} ${kept}; ${brokenPerSecond}/s ${why}${hint}`;
}

/** The tables of repeated measurements have no column for the misses. */
function describeMisses(figures: readonly LoadMeasurement[]): readonly Note[] {
  const entries = figures.flatMap(({ functions = {} }) => Object.entries(functions));
  const byName = Map.groupBy(entries, ([name]) => name);
  const shares = Array.from(byName).flatMap(([name, parts]) => {
    const sum = (field: 'misses' | 'succeeded'): number =>
      parts.reduce((total, [, one]) => total + (one[field] ?? 0), 0);
    const share = findMissShare({ misses: sum('misses'), succeeded: sum('succeeded') });
    return share === 0 ? [] : [`${formatPercent(share)} of ${name}`];
  });
  if (shares.length === 0) return [];
  return [['misses', `${shares.join(', ')} found no data; a miss counts as a success`]];
}

function describeCaveats(figures: readonly LoadMeasurement[]): readonly Note[] {
  const errors = figures.reduce((sum, one) => sum + one.errors, 0);
  const othersCores = Math.max(0, ...figures.map((one) => one.othersCores ?? 0));
  const empty = Math.max(0, ...figures.map((one) => one.emptyReadShare ?? 0));
  return [
    empty > 0 &&
      `up to ${formatPercent(empty)} of the reads found no value: the store lags, evicts keys or loses them`,
    errors > 0 && `${errors} operations failed or timed out and are excluded from the percentiles`,
    figures.some(({ leaderChanged }) => leaderChanged) &&
      'the leader changed during a measurement, so the store was briefly unavailable',
    othersCores > BACKGROUND_LOAD_WARNING_CORES &&
      `other programs used up to ${othersCores.toFixed(1)} cores: the store is faster on an idle machine`,
  ].flatMap((note): Note[] => (note === false ? [] : [['note', note]]));
}

function formatInteger(value: number): string {
  return String(Math.round(value));
}

/** One line for each kind of error, below a heading. No lines if all operations succeeded. */
function describeErrors(subject: string, counts: OperationCounts): readonly Note[] {
  if (counts.errorKinds.length === 0) return [];
  const kinds = counts.errorKinds.map(({ outcome, kind, count, maxNs }) => {
    const wait = maxNs < SLOW_ERROR_THRESHOLD_NS ? '' : ` after up to ${formatDuration(maxNs)}`;
    return `${count} ${outcome}${wait}: ${kind}`;
  });
  return [['errors', `${subject}: ${describeCounts(counts)}`, ...kinds]];
}

/** Names the bottleneck of each operation's fastest measurement, grouping equal ones in a line. */
function describeBottlenecks(figures: readonly LoadMeasurement[]): readonly Note[] {
  const fastest = new Map<string, LoadMeasurement>();
  for (const one of figures) {
    const known = fastest.get(one.operation);
    if (known === undefined || one.perSecond > known.perSecond) fastest.set(one.operation, one);
  }
  return Array.from(Map.groupBy(fastest.values(), explainBottleneck), ([why, alike]) => [
    'limit',
    `${alike.map(({ operation }) => operation).join(', ')}: ${why}`,
  ]);
}

function describeStartDelay(figures: readonly LoadMeasurement[]): readonly Note[] {
  const delays = figures.flatMap(({ startDelay }) => (startDelay?.count ? [startDelay] : []));
  if (delays.length === 0) return [];
  const worst = (name: 'p50Ns' | 'p99Ns'): string =>
    formatDuration(Math.max(...delays.map((one) => one[name])));
  const delay = `p50 ${worst('p50Ns')}, p99 ${worst('p99Ns')}`;
  return [['timers', `the latencies include the load generator's start delay of up to ${delay}`]];
}

function explainBottleneck(figures: LoadMeasurement): string {
  const { limit } = figures;
  const type = findThroughputLimit(figures);
  const backlog = fellBehindTargetRate(figures)
    ? 'a backlog built up: the store stalled, or the rate needs more --connections'
    : undefined;
  switch (type) {
    case 'generator':
      return 'the load generator is saturated: throughput is understated and latency overstated. More --workers help if cores are idle';
    case 'server':
      return `the server is saturated: a thread of ${'node' in limit ? limit.node : 'a node'} is always busy`;
    case 'machine':
      return 'the machine is saturated: this or other programs use all cores';
    case 'rate':
      return 'the requested rate was reached';
    case 'waiting':
      return backlog === undefined
        ? 'no process is saturated: operations wait for disk, network or other nodes'
        : `no process is saturated, but ${backlog}`;
    case 'unknown':
      return `unknown: Gong cannot observe the CPU use of the nodes${backlog === undefined ? '' : `; ${backlog}`}`;
    default:
      return assertNever(type);
  }
}

function describeLoadedNodes({ run, usesAllNodes }: BenchConfig): string {
  const nodes = usesAllNodes ? 'all nodes' : 'one node';
  if (run.system.topology?.shards === undefined) return nodes;
  return `${usesAllNodes ? nodes : 'the primaries'}, each request to the shard of its key`;
}
