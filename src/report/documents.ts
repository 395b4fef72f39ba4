import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { errorMessage } from '../lib/text.ts';
import { UserError } from '../lib/user-error.ts';
import type { RunPaths } from '../results/paths.ts';
import { fromStoredVerdict, type StoredVerdict } from '../results/nothing-proved.ts';
import type { LoadGenerationStats } from '../analysis/statistics/load.ts';
import type { RunStatisticsSnapshot } from '../analysis/statistics/run-statistics.ts';
import { summarizeMeasurements } from '../analysis/statistics/bench-summary.ts';
import type { StoredBenchmark } from './bench.ts';
import type { JudgeVerdict } from '../results/verdict.ts';

/** A parsed JSON file of a run directory, or the reason why it is unavailable. */
export type DocumentReadResult<T> =
  | { readonly document: T; readonly missing?: undefined }
  | { readonly document?: undefined; readonly missing: string };

const REQUIRED_VERDICT_FIELDS = [
  'valid',
  'keys',
  'failures',
  'stale',
  'unknown',
  'completed',
] as const;
const REQUIRED_STATISTICS_FIELDS = [
  'rows',
  'phases',
  'thresholds',
  'operations',
  'unavailability',
  'startNs',
  'endNs',
] as const;

export async function readVerdict({
  verdict,
}: RunPaths): Promise<DocumentReadResult<JudgeVerdict>> {
  const read = await tryReadRunJsonFile<StoredVerdict>(
    verdict,
    REQUIRED_VERDICT_FIELDS,
    'the history was not checked',
  );
  return read.document === undefined ? read : { document: fromStoredVerdict(read.document) };
}

/** The contents of `stats.json`: the statistics and the load report. */
export type StoredStatistics = RunStatisticsSnapshot & { readonly load?: LoadGenerationStats };

export function readStatistics({ stats }: RunPaths): Promise<DocumentReadResult<StoredStatistics>> {
  return tryReadRunJsonFile(
    stats,
    REQUIRED_STATISTICS_FIELDS,
    'the clients never started, or the run was killed',
  );
}

export async function readBenchmark({
  benchJson,
}: RunPaths): Promise<DocumentReadResult<StoredBenchmark>> {
  const read = await tryReadRunJsonFile<StoredBenchmark>(
    benchJson,
    ['figures', 'knees'],
    'the benchmark did not finish',
  );
  try {
    if (read.document !== undefined) summarizeMeasurements(read.document);
    return read;
  } catch (error) {
    return { missing: `bench.json is corrupt: ${errorMessage(error)}` };
  }
}

async function tryReadRunJsonFile<T>(
  path: string,
  fields: readonly (keyof T & string)[],
  whyMissing: string,
): Promise<DocumentReadResult<T>> {
  const name = basename(path);
  if (!existsSync(path)) return { missing: `there is no ${name}: ${whyMissing}` };
  try {
    const parsed: unknown = JSON.parse(await readFile(path, 'utf8'));
    if (typeof parsed !== 'object' || parsed === null) {
      return { missing: `${name} is corrupt: it is not a JSON object` };
    }
    const absent = fields.find((field) => !(field in parsed));
    return absent === undefined
      ? { document: parsed as T }
      : { missing: `${name} is corrupt: it has no "${absent}"` };
  } catch (error) {
    return { missing: `${name} is corrupt: ${describeReadError(error)}` };
  }
}

/** Describes an error without its path, so that reports do not depend on their location. */
export function describeReadError(error: unknown): string {
  if (error instanceof UserError) return error.why;
  if (error instanceof Error && 'code' in error && typeof error.code === 'string') {
    return error.code;
  }
  return errorMessage(error);
}
