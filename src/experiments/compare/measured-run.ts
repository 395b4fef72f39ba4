import { isUnfinishedFailover, measureLeadership } from './elections.ts';
import type { MeasuredRun } from './comparison-report.ts';
import { isLagMetric, type MetricDefinition, type RunMetricInputs } from './metrics.ts';
import { readRunRecord, type LoadedRunDirectory } from '../../report/index.ts';
import { parseClusterLog } from '../../results/cluster-log.ts';
import { formatProgram } from '../../results/program.ts';
import { countUnsentOperations } from '../../analysis/statistics/load.ts';
import {
  NEVER_SENT_ERROR_KIND,
  type OperationCounts,
  OperationCounter,
  sumCounts,
} from '../../analysis/statistics/operation-counts.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { usageError } from '../../lib/failure-message.ts';
import { summarizeRun } from '../outcome/summarize-run.ts';
import { describeRunLoad } from './load-text.ts';
import { measureCoverage } from './coverage.ts';
import { readPromise } from './promises.ts';
import { findDrift } from '../../analysis/statistics/drift.ts';
import { findKneeLimit, findKneeMeasurement } from '../../analysis/statistics/bench-summary.ts';
import {
  findThroughputLimit,
  type LoadMeasurement,
  withOperationCounts,
} from '../../analysis/statistics/load-measurement.ts';

/** Runs with these exit codes still have valid measurements. */
const MEASURABLE_EXIT_CODES: ReadonlySet<number> = new Set([
  EXIT.pass,
  EXIT.violation,
  EXIT.unknown,
  EXIT.thresholdBroken,
  EXIT.provedNothing,
]);

/** Reads a run directory as a row of a comparison. Only a completed run gets metric values. */
export async function readMeasuredRun(
  directory: string,
  position: Pick<MeasuredRun, 'variant' | 'pair'>,
  metrics: readonly MetricDefinition[],
  exitOfRun?: ExitCode,
): Promise<MeasuredRun> {
  const record = await readRunRecord(directory);
  const { manifest, outcome, verdict, statistics, workloads, bench } = record;
  if (workloads !== undefined) {
    throw usageError({
      code: 'GONG-E935',
      what: `cannot compare ${directory}`,
      why: 'the run has several workloads, each with its own measurements',
      fix: `pass the directory of one workload, such as ${workloads[0]?.directory}`,
    });
  }
  const summary = await summarizeRun(record, { honorsPromise: true, exit: exitOfRun });
  const { exit, why = null, excused = [], durability, anomalies } = summary;
  const figures = findDecidingFigures(record);
  const isMeasured = bench === undefined || figures !== undefined || bench.knees.length > 0;
  const isComplete =
    MEASURABLE_EXIT_CODES.has(exit) && outcome?.interrupted === false && isMeasured;
  const isPromised =
    anomalies.length > 0 && anomalies.every(({ excusedBy }) => excusedBy === 'promise');
  const valid = isPromised ? outcome?.losses?.undecided === undefined || 'unknown' : verdict?.valid;
  const [kneeLimitedBy] =
    bench?.knees.flatMap((knee) => findKneeLimit(bench.figures, knee) ?? []) ?? [];
  return {
    ...position,
    seed: manifest?.seed ?? '',
    directory,
    startedAt: manifest?.startedAt ?? null,
    exit,
    // An incomplete run can show a violation, but it cannot show the absence of one.
    kept: valid === false || (valid === true && isComplete) ? valid : null,
    values: isComplete ? await measureMetrics(record, figures, metrics) : {},
    why,
    excused,
    ...(durability && { durability }),
    operations: isComplete ? countOperations(record, figures) : null,
    program: manifest === undefined ? null : formatProgram(manifest),
    ...(manifest?.plantedBug !== undefined && { plantedBug: manifest.plantedBug }),
    ...(statistics?.warmUp && { hasSettled: statistics.warmUp.hasSettled }),
    ...(record.faults.some(isUnfinishedFailover) && { hasUnfinishedFailover: true }),
    setup: manifest && describeRunLoad(manifest),
    promise: readPromise(manifest),
    coverage: isComplete ? measureCoverage(manifest, bench) : undefined,
    kneeLimitedBy,
    ...(figures && {
      emptyReadShare: figures.emptyReadShare ?? findReadMissShare(figures),
      ...(figures.misses !== undefined && { entries: countMisses(figures) }),
      limit: kneeLimitedBy === 'connections' ? kneeLimitedBy : findThroughputLimit(figures),
      drift: bench?.knees.length === 0 ? findDrift(figures) : undefined,
    }),
  };
}

function countMisses({ functions = {} }: LoadMeasurement): NonNullable<MeasuredRun['entries']> {
  return Object.fromEntries(
    Object.entries(functions).map(([name, { succeeded, misses = 0 }]) => [
      name,
      { succeeded, misses },
    ]),
  );
}

/** Gong cannot tell which entries of an own load read, so those with a miss count as its reads. */
function findReadMissShare({ misses = 0, functions = {} }: LoadMeasurement): number | undefined {
  const reads = Object.values(functions).filter((one) => (one.misses ?? 0) > 0);
  return misses === 0 ? undefined : misses / sumCounts(reads).succeeded;
}

/** Returns the measurement of a benchmark, or the one at its knee. */
function findDecidingFigures({ bench, manifest }: LoadedRunDirectory): LoadMeasurement | undefined {
  const figures = bench?.figures.map(withOperationCounts) ?? [];
  if (typeof manifest?.config['knee'] !== 'string') return figures[0];
  const knee = bench?.knees[0];
  return knee && findKneeMeasurement(figures, knee, knee.keptPerSecond);
}

function countOperations(
  { statistics, load, bench }: LoadedRunDirectory,
  figures: LoadMeasurement | undefined,
): OperationCounts | null {
  if (bench !== undefined) return figures ? sumCounts([figures]) : null;
  if (statistics === undefined) return null;
  const { counts, closedLoop } = statistics;
  if (counts !== undefined) return closedLoop ? sumCounts([counts, closedLoop.counts]) : counts;
  // Older runs record only the types of the completions.
  const { ok, fail, info } = statistics.operations;
  const errors = [
    { outcome: 'failed', kind: 'fail', count: fail },
    { outcome: 'unanswered', kind: 'info', count: info },
    {
      outcome: 'unanswered',
      kind: NEVER_SENT_ERROR_KIND,
      count: load === undefined ? 0 : countUnsentOperations(load),
    },
  ] as const;
  const tally = new OperationCounter(Infinity);
  const errorKinds = errors.filter(({ count }) => count > 0).map((one) => ({ ...one, maxNs: 0 }));
  tally.add({ succeeded: ok, errorKinds });
  return tally.counts();
}

async function measureMetrics(
  record: LoadedRunDirectory,
  figures: LoadMeasurement | undefined,
  metrics: readonly MetricDefinition[],
): Promise<MeasuredRun['values']> {
  const { statistics, load, paths } = record;
  if (statistics === undefined && record.bench === undefined) return {};
  const leadership = measureLeadership(parseClusterLog(paths.cluster));
  const readsHistory = record.bench === undefined && metrics.some(({ name }) => isLagMetric(name));
  const lag = readsHistory ? await measureLag(record) : figures;
  return Object.fromEntries(
    metrics.map((one) => [one.name, one.of({ statistics, leadership, load, figures, lag })]),
  );
}

async function measureLag({
  statistics,
  reads,
}: LoadedRunDirectory): Promise<RunMetricInputs['lag']> {
  // The history of a stored run may have been removed.
  const report = statistics?.staleReads ?? (await reads.staleness().catch(() => undefined));
  const { rows: [all] = [], visibility = [], missingWrites = [], unserved = [] } = report ?? {};
  // The ages omit the reads of writes that never arrived.
  if (all === undefined || all.reads === 0 || missingWrites.length > 0) return undefined;
  // A node that served no read may be the stalest.
  if (unserved.length > 0) return undefined;
  return { staleness: all, visibility };
}
