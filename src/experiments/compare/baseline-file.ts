import { existsSync } from 'node:fs';
import type { MeasuredRun } from './comparison-report.ts';
import type { Manifest } from '../../results/manifest.ts';
import { readAsUtf8 } from '../../results/text-file.ts';
import { usageError } from '../../lib/failure-message.ts';

/** Runs of one kind of machine, to be compared with later ones. */
export interface KeptRuns {
  /** The load and the versions of the runs. */
  readonly manifest: Manifest;
  /** Later runs get the same operations and faults. */
  readonly seed: string;
  readonly runs: readonly MeasuredRun[];
}

export interface BaselineFile {
  readonly schema: 1;
  /** By the kind of machine. */
  readonly machines: Readonly<Record<string, KeptRuns>>;
}

/**
 * @returns undefined if the file does not exist
 * @throws UserError (`usage`, GONG-E352) for a file that is no baseline
 */
export function readBaseline(file: string): BaselineFile | undefined {
  if (!existsSync(file)) return undefined;
  let why = 'it has no "machines" of schema 1';
  try {
    const found: unknown = JSON.parse(readAsUtf8(file).toString());
    if (isBaseline(found)) return found;
  } catch (error) {
    why = error instanceof Error ? error.message : String(error);
  }
  throw usageError({
    code: 'GONG-E352',
    what: `${file} is no baseline`,
    why,
    fix: 'name a file that --baseline has written, or one that is not there yet',
  });
}

function isBaseline(found: unknown): found is BaselineFile {
  const { schema, machines } = (found ?? {}) as Partial<BaselineFile>;
  if (schema !== 1 || typeof machines !== 'object') return false;
  return Object.values(machines).every(
    ({ manifest, runs }) => typeof manifest.startedAt === 'string' && Array.isArray(runs),
  );
}
