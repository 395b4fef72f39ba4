import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Reading } from '../../analysis/histories/read.ts';
import { loadOperations } from '../../analysis/judge/analyze.ts';
import type { UserError } from '../../lib/user-error.ts';
import type { Manifest } from '../../results/manifest.ts';
import { NodeStates } from '../../analysis/staleness/files/node-states.ts';
import {
  registerModelOf,
  reportStaleness,
} from '../../analysis/staleness/files/report-staleness.ts';
import type { StalenessReport } from '../../analysis/staleness/report.ts';
import { locate } from '../check/locate.ts';
import { usageError } from '../../lib/failure-message.ts';

/** A history that was named on the command line, and how stale its reads were. */
export interface MeasuredHistory {
  readonly staleness: StalenessReport;
  /** Present where it is that of a run. */
  readonly manifest: Manifest | undefined;
  /** The directory of that run; undefined where it is none, or in an archive. */
  readonly directory: string | undefined;
  /** What was left out of the file, or taken in one of several ways: a sentence each. */
  readonly remarks: readonly string[];
}

/**
 * @param file - as `findHistory` takes it
 * @throws UserError (`usage`) as `gong check`; GONG-E290 where the objects are no registers
 */
export async function measureNamed(
  file: string,
  options: { readonly model: string | undefined; readonly reading: Reading },
): Promise<MeasuredHistory> {
  const { path, manifestPath, manifest, run } = await locate(file, options);
  const directory =
    manifestPath !== undefined && existsSync(manifestPath) ? dirname(manifestPath) : undefined;
  // This command has no --budget.
  const limits = { budgetNs: Infinity, memoryBytesMax: Infinity };
  const loaded = await loadOperations({ ...options, ...limits, name: path, paths: [path], run });
  if (typeof loaded === 'string') throw notMeasurable(file, loaded);
  const { history, model: checked } = loaded.modelled;
  const model = registerModelOf(checked);
  if (model === undefined) throw notMeasurable(file, checked.name);
  const readMode = manifest?.config['readMode'];
  const staleness = reportStaleness(history, model, {
    readMode: typeof readMode === 'string' ? readMode : null,
    nodes:
      directory === undefined ? undefined : await NodeStates.read(join(directory, 'cluster.jsonl')),
    firstStates: options.reading.firstStates,
  });
  return { staleness, manifest, directory, remarks: history.remarks };
}

function notMeasurable(file: string, model: string): UserError {
  return usageError({
    code: 'GONG-E290',
    what: `how stale the reads of ${file} are cannot be measured`,
    why: `its objects (model ${model}) are no registers: a read does not return what one write has left`,
    fix: 'measure the workloads register, kv or staleness; gong check judges all others',
  });
}
