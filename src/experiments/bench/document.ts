import { stringify } from 'csv-stringify/sync';
import {
  type OperationCounts,
  sumCounts,
  OPERATION_COUNT_COLUMNS,
} from '../../analysis/statistics/operation-counts.ts';
import {
  type LoadMeasurement,
  type ThroughputKnee,
  withOperationCounts,
} from '../../analysis/statistics/load-measurement.ts';
import type { MeasurementSummary } from '../../analysis/statistics/bench-summary.ts';
import type { ThresholdResult } from '../../analysis/statistics/snapshot.ts';
import type { OwnEntry, OwnLoadOf } from './load/own-load.ts';
import type { LoadPhase } from './load/populate.ts';
import type { WrongReads } from './load/read-verifier.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { UserError } from '../../lib/user-error.ts';
import { readBenchmark } from '../../report/documents.ts';
import { escapeSpreadsheetFormula } from '../../report/csv-cells.ts';
import type { SanityCheckFailure } from '../../results/cluster-log.ts';
import type { FootprintRecord } from '../../results/manifest.ts';
import type { RunPaths } from '../../results/paths.ts';
import type { TestedProgram } from '../../results/program.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import type { OverallOutcome } from '../outcome/outcome.ts';
import type { StalenessSummary } from '../../analysis/staleness/report.ts';
import { findSlowestNode } from '../../analysis/staleness/visibility-summary.ts';
import type { DataSet } from './data-set.ts';
import type { Shard } from '../../lib/shard.ts';

export const BENCH_SCHEMA_VERSION = 1;

export interface BenchResults {
  readonly figures: readonly LoadMeasurement[];
  readonly knees: readonly ThroughputKnee[];
  /** The operations outside any measurement: initial writes, response samples and the warm-up. */
  readonly unmeasured: OperationCounts;
  /** The operations of the canary clients, excluding their final reads. */
  readonly canaries: OperationCounts;
  /** Null without initial writes. Absent in older results. */
  readonly loadPhase?: LoadPhase | null;
  /** Absent if there were none. */
  readonly wrongReads?: WrongReads | undefined;
  /** Present if every read of the written keys at the end failed: the error of the last read. */
  readonly readBackError?: string | undefined;
}

/** The place of a benchmark among the shards that load one cluster. */
export interface BenchShard extends Shard {
  /** `--start-at` in ISO 8601 format. */
  readonly startAt: string;
  /** The `--threshold` options, which apply to the merged result. */
  readonly thresholds: readonly string[];
}

export type StoredOwnLoad = OwnLoadOf<string, OwnEntry>;

/** The content of `bench.json` and `--json`. Durations are nanoseconds; missing is null. */
export interface BenchJson extends BenchResults, DataSet, Partial<OverallOutcome> {
  /** The file of `--workload`, which replaces the key space and its values. */
  readonly workload?: string;
  /** The user's own load. Its entries are the `functions` of each measurement. */
  readonly ownLoad?: StoredOwnLoad;
  /** Present if the load has no model. No canary clients ran, and `verdict` is null. */
  readonly isUnchecked?: true;
  readonly schema: typeof BENCH_SCHEMA_VERSION;
  readonly exit: ExitCode;
  readonly meaning: string;
  readonly interrupted: boolean;
  readonly directory: string;
  readonly seed: string;
  readonly target: string;
  /** Absent in older results. */
  readonly program?: TestedProgram | null;
  readonly nodes: number;
  readonly plantedBug: string | null;
  /** Present if the store has isolation levels. */
  readonly isolation?: string | undefined;
  /** Describes the times of `--rtt`. */
  readonly rtt?: string | undefined;
  /** The properties of a YCSB file that did not apply. */
  readonly warnings?: readonly string[];
  /** See `LOAD_VERSION`. Results of version 1 lack this field and `workers`. */
  readonly loadVersion?: number;
  readonly workers?: number;
  /** A fraction from 0 to 1. */
  readonly maxErrorRate: number;
  /** The reasons for exit code 5. */
  readonly gateFailures: readonly SanityCheckFailure[];
  /** The verdict on the canary clients' history; null if it was not checked. */
  readonly verdict: Pick<JudgeVerdict, 'valid' | 'completed'> | null;
  /** The commit of the tested project. This and the following fields are absent in older results. */
  readonly commit?: string | null;
  /** The reads of the canary clients, in the last repetition with anomalies that the target documents. */
  readonly staleReads?: StalenessSummary | undefined;
  /** The estimate for each load over all repetitions. */
  readonly summary?: readonly MeasurementSummary[];
  readonly thresholds?: readonly ThresholdResult[];
  readonly shard?: BenchShard | null;
  /** For the result of `gong merge`: the directories of the shards. */
  readonly mergedFrom?: readonly string[];
  /** For the result of `gong merge`: one sentence for each measurement that omits some time. */
  readonly omissions?: readonly string[];
  /** With `--endpoints`: the data that the last repetition wrote. */
  readonly footprint?: FootprintRecord | undefined;
  /** True if further repetitions were planned. `exit` is then 75. */
  readonly unfinished?: boolean;
}

/** A broken threshold judges the figures of a benchmark, but does not make them invalid. */
export function hasValidFigures(exit: ExitCode): boolean {
  return exit === EXIT.pass || exit === EXIT.thresholdBroken;
}

/**
 * Reads `bench.json`, and fills in the counts that older results lack.
 *
 * @throws UserError (`usage`, GONG-E319) if the file is missing, corrupt or of a later version
 */
export async function readBenchJson(paths: RunPaths): Promise<BenchJson> {
  const { document, missing } = await readBenchmark(paths);
  const schema: unknown = document && Reflect.get(document, 'schema');
  if (document === undefined || schema !== BENCH_SCHEMA_VERSION) {
    throw unreadableBenchError(
      paths,
      missing ??
        `bench.json has the schema version ${JSON.stringify(schema)}, but this version of Gong reads ${BENCH_SCHEMA_VERSION}`,
    );
  }
  const defaults: Partial<BenchJson> = {
    unmeasured: sumCounts([]),
    canaries: sumCounts([]),
    gateFailures: [],
  };
  return {
    ...defaults,
    ...(document as BenchJson),
    figures: document.figures.map(withOperationCounts),
    knees: document.knees.map((knee) =>
      Object.hasOwn(knee, 'brokenBy') ? knee : { ...knee, brokenBy: [] },
    ),
  };
}

export function unreadableBenchError({ root }: RunPaths, why: string): UserError {
  return usageError({
    code: 'GONG-E319',
    what: `cannot read the benchmark in ${root}`,
    why,
    fix: 'pass the directory of a finished gong bench, or repeat the benchmark',
  });
}

const LATENCY_COLUMNS = ['mean', 'p50', 'p90', 'p95', 'p99', 'p999', 'max'] as const;
const VISIBILITY_COLUMNS = ['p50', 'p99', 'max'] as const;

/**
 * One row for each measurement; latencies in milliseconds, memory in bytes. New columns go last, because
 * programs may read columns by position.
 */
export function formatBenchCsv(json: BenchJson): string {
  const { figures, plantedBug, verdict, commit, program } = json;
  const nodes = Object.keys(figures[0]?.nodes ?? {});
  const mark = plantedBug === null ? [] : ['planted_bug'];
  const header = [
    'operation',
    'connections',
    'asked_per_second',
    'per_second',
    'ceiling_per_second',
    ...LATENCY_COLUMNS.map((name) => `${name}_ms`),
    'errors',
    'writes_per_sync',
    'limit',
    'linearizable',
    ...[...nodes, 'generator'].flatMap((name) => [`${name}_cores`, `${name}_memory`]),
    ...mark,
    ...OPERATION_COUNT_COLUMNS,
    'error_rate',
    'error_kinds',
    'repetition',
    'commit',
    'protocol',
    ...VISIBILITY_COLUMNS.map((name) => `visibility_${name}_ms`),
  ];
  const rows = figures.map((one) => {
    const used = [...nodes.map((node) => one.nodes[node]), one.generator];
    return [
      escapeSpreadsheetFormula(one.operation),
      String(one.connections),
      formatDecimal(one.askedPerSecond),
      formatDecimal(one.perSecond),
      formatDecimal(one.ceilingPerSecond),
      ...LATENCY_COLUMNS.map((name) =>
        one.latency.count === 0 ? '' : (one.latency[`${name}Ns`] / 1e6).toFixed(3),
      ),
      String(one.errors),
      formatDecimal(one.writesPerSync),
      one.limit.type,
      String(verdict?.valid ?? ''),
      ...used.flatMap((use) => [formatDecimal(use?.cores), String(use?.memoryBytes ?? '')]),
      ...(plantedBug === null ? [] : [escapeSpreadsheetFormula(plantedBug)]),
      ...OPERATION_COUNT_COLUMNS.map((name) => String(one[name])),
      one.errorRate.toFixed(6),
      escapeSpreadsheetFormula(
        one.errorKinds.map(({ count, outcome, kind }) => `${count} ${outcome}: ${kind}`).join('; '),
      ),
      String(one.repetition ?? 1),
      escapeSpreadsheetFormula(commit ?? ''),
      escapeSpreadsheetFormula(program?.protocol ?? ''),
      ...VISIBILITY_COLUMNS.map((name) => {
        const ns = findSlowestNode(one.visibility ?? [], name)?.[`${name}Ns`];
        return formatDecimal(ns && ns / 1e6);
      }),
    ];
  });
  return stringify([header, ...rows]);
}

/** One row for each step of each measurement's time series; latencies in milliseconds. */
export function formatSeriesCsv({ figures }: BenchJson): string {
  const load = ['operation', 'connections', 'asked_per_second', 'repetition'];
  const times = ['time', 'at_ms', 'duration_ms'];
  const latencies = ['p50', 'p99', 'max'] as const;
  const header = [
    ...load,
    ...times,
    'per_second',
    ...OPERATION_COUNT_COLUMNS,
    ...latencies.map((name) => `${name}_ms`),
  ];
  const rows = figures.flatMap(({ series, ...one }) =>
    (series?.steps ?? []).map((step) => [
      escapeSpreadsheetFormula(one.operation),
      one.connections,
      formatDecimal(one.askedPerSecond),
      one.repetition ?? 1,
      new Date((series?.startMs ?? 0) + step.atMs).toISOString(),
      Math.round(step.atMs),
      Math.round(step.durationMs),
      step.durationMs === 0 ? '' : formatDecimal((1000 * step.succeeded) / step.durationMs),
      ...OPERATION_COUNT_COLUMNS.map((name) => step[name]),
      ...latencies.map((name) =>
        step.succeeded === 0 ? '' : (step[`${name}Ns`] / 1e6).toFixed(3),
      ),
    ]),
  );
  return stringify([header, ...rows]);
}

function formatDecimal(value: number | null | undefined): string {
  return value?.toFixed(2) ?? '';
}
