import { stringify } from 'csv-stringify/sync';
import type { OperationCounts } from '../../analysis/statistics/operation-counts.ts';
import type { LoadMeasurement } from './load/measurement.ts';
import type { ThroughputKnee } from './load/knee.ts';
import { exitCodeName } from '../../report/index.ts';
import { escapeSpreadsheetFormula } from '../../report/csv-cells.ts';
import type { SanityCheckFailure } from '../../results/cluster-log.ts';
import type { RunPaths } from '../../results/paths.ts';
import type { TestedProgram } from '../../results/program.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { writeJson, writeAtomically } from '../../results/atomic-file.ts';
import type { ExitCode } from '../../lib/exit-codes.ts';
import type { BenchConfig } from './config.ts';
import { OPERATION_COUNT_COLUMNS } from '../compare/runs-csv.ts';

const BENCH_SCHEMA_VERSION = 1;

export interface BenchResults {
  readonly figures: readonly LoadMeasurement[];
  readonly knees: readonly ThroughputKnee[];
  /** The operations outside any measurement: initial writes, response samples and the warm-up. */
  readonly unmeasured: OperationCounts;
  /** The operations of the canary clients, excluding their final reads. */
  readonly canaries: OperationCounts;
}

/** The content of `bench.json` and `--json`. Durations are nanoseconds; missing is null. */
export interface BenchJson extends BenchResults {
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
  readonly keys: number;
  readonly distribution: string;
  readonly valueBytes: number;
  /** A fraction from 0 to 1. */
  readonly maxErrorRate: number;
  /** The reasons for exit code 5. */
  readonly gateFailures: readonly SanityCheckFailure[];
  /** The verdict on the canary clients' history; null if it was not checked. */
  readonly verdict: Pick<JudgeVerdict, 'valid' | 'completed'> | null;
}

export function buildBenchJson(
  { run, data, maxErrorRate }: BenchConfig,
  measured: BenchResults,
  ended: Pick<BenchJson, 'exit' | 'interrupted' | 'directory' | 'program' | 'gateFailures'> & {
    readonly verdict: JudgeVerdict | undefined;
  },
): BenchJson {
  const { exit, interrupted, directory, verdict, gateFailures } = ended;
  return {
    schema: BENCH_SCHEMA_VERSION,
    exit,
    meaning: exitCodeName(exit),
    interrupted,
    directory,
    seed: run.seed,
    target: run.target.name,
    program: ended.program ?? null,
    nodes: run.nodes,
    plantedBug: run.defect?.name ?? null,
    ...data,
    maxErrorRate,
    gateFailures,
    verdict: verdict === undefined ? null : { valid: verdict.valid, completed: verdict.completed },
    ...measured,
  };
}

const LATENCY_COLUMNS = ['mean', 'p50', 'p90', 'p95', 'p99', 'p999', 'max'] as const;

/** Writes `bench.json` and `bench.csv`. @throws UserError (`infrastructure`, GONG-E041) */
export async function saveBenchResults(paths: RunPaths, json: BenchJson): Promise<void> {
  await writeJson(paths.benchJson, json);
  await writeAtomically(paths.benchCsv, formatBenchCsv(json));
}

/**
 * One row for each measurement; latencies in milliseconds, memory in bytes. New columns go last, because
 * programs may read columns by position.
 */
export function formatBenchCsv({ figures, plantedBug, verdict }: BenchJson): string {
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
    ];
  });
  return stringify([header, ...rows]);
}

function formatDecimal(value: number | null | undefined): string {
  return value?.toFixed(2) ?? '';
}
