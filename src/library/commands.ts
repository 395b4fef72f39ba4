import type { BenchJson } from '../experiments/bench/document.ts';
import type { ComparisonDocument } from '../experiments/compare/document.ts';
import type { HuntResult } from '../experiments/hunt/result.ts';
import type { ThresholdResult } from '../analysis/statistics/snapshot.ts';
import type { StalenessJson } from '../experiments/stale/publish.ts';
import type { RunJson } from '../report/json.ts';
import type { CheckCommandJsonLine } from '../results/check-line.ts';
import { callCommand } from './call.ts';
import type {
  BenchOptions,
  CheckOptions,
  CompareOptions,
  HuntOptions,
  RunOptions,
  StaleOptions,
} from './options.ts';

/** The object that the command prints with `--json`, and its exit code. */
type Result<Json> = Promise<Json & { readonly exit: number }>;

/** Performs `gong run`. A violation is a result, and a usage error rejects with its `code`. */
export function run(options: RunOptions = {}): Result<RunJson> {
  return callCommand('run', options);
}

/** Performs `gong hunt`, like `run`. */
export function hunt(options: HuntOptions = {}): Result<HuntResult> {
  return callCommand('hunt', options);
}

/** Performs `gong bench`, like `run`. */
export function bench(options: BenchOptions = {}): Result<BenchJson> {
  return callCommand('bench', options);
}

/** Performs `gong compare`, like `run`. */
export function compare(options: CompareOptions): Result<ComparisonDocument> {
  return callCommand('compare', options);
}

/** Performs `gong stale`: the probe of a store, or with `file` the measurement of a history or a run. */
export function stale(
  options: StaleOptions,
): Result<StalenessJson & { readonly thresholds: readonly ThresholdResult[] }> {
  return callCommand('stale', options);
}

/** Performs `gong check` for a history file or a run directory, or with `merge` for several logs. */
export function check(
  file: string | readonly string[],
  options: CheckOptions = {},
): Result<CheckCommandJsonLine> {
  return callCommand('check', options, file);
}
