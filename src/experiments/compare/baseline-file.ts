import { existsSync } from 'node:fs';
import { z } from 'zod';
import type { MeasuredRun } from './comparison-report.ts';
import type { Manifest } from '../../results/manifest.ts';
import { readAsUtf8 } from '../../results/text-file.ts';
import { usageError } from '../../lib/failure-message.ts';
import { errorMessage } from '../../lib/text.ts';

export interface BaselineRuns {
  /** Records the load and the versions that the runs used. */
  readonly manifest: Manifest;
  /** Later runs reuse this seed to get the same operations and faults. */
  readonly seed: string;
  readonly runs: readonly MeasuredRun[];
}

export interface BaselineFile {
  readonly schema: 1;
  /** The key is the machine type. */
  readonly machines: Readonly<Record<string, BaselineRuns>>;
}

const BASELINE_RUNS_SCHEMA = z.object({
  manifest: z.object({ startedAt: z.string() }),
  runs: z.array(z.any()),
});
const BASELINE_FILE_SCHEMA = z.object({
  schema: z.literal(1),
  machines: z.record(z.string(), BASELINE_RUNS_SCHEMA).or(z.array(BASELINE_RUNS_SCHEMA)),
});

/**
 * Reads a baseline file. Returns undefined if the file does not exist.
 *
 * @throws UserError (`usage`, GONG-E352) if the file is not a baseline
 */
export function readBaseline(file: string): BaselineFile | undefined {
  if (!existsSync(file)) return undefined;
  let why = 'expected an object with "schema": 1 and "machines"';
  try {
    const found: unknown = JSON.parse(readAsUtf8(file).toString());
    if (BASELINE_FILE_SCHEMA.safeParse(found).success) return found as BaselineFile;
  } catch (error) {
    why = errorMessage(error);
  }
  throw usageError({
    code: 'GONG-E352',
    what: `${file} is not a baseline file`,
    why,
    fix: 'pass a file that --baseline wrote, or the path of a new file',
  });
}
