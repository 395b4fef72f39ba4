import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { HistoryReadSettings } from '../../analysis/histories/read.ts';
import { loadOperations } from '../../analysis/judge/analyze.ts';
import type { UserError } from '../../lib/user-error.ts';
import type { Manifest } from '../../results/manifest.ts';
import { NodeStates } from '../../analysis/staleness/files/node-states.ts';
import {
  findRegisterModel,
  reportStaleness,
} from '../../analysis/staleness/files/report-staleness.ts';
import type { StalenessReport } from '../../analysis/staleness/report.ts';
import { locateHistory } from '../check/locate.ts';
import { usageError } from '../../lib/failure-message.ts';

export interface MeasuredHistory {
  readonly staleness: StalenessReport;
  /** Undefined unless the history belongs to a run. */
  readonly manifest: Manifest | undefined;
  /** The run directory. Undefined for a plain history file or an archive. */
  readonly directory: string | undefined;
  /** Notes on input that was skipped or was ambiguous. */
  readonly notes: readonly string[];
}

/**
 * Loads a history file or run directory and measures the staleness of its reads.
 *
 * @throws UserError (`usage`) as `gong check` does; GONG-E290 if the model is not a register
 */
export async function measureHistoryFile(
  file: string,
  options: { readonly model: string | undefined; readonly reading: HistoryReadSettings },
): Promise<MeasuredHistory> {
  const { path, manifestPath, manifest, run } = await locateHistory(file, options);
  const directory =
    manifestPath !== undefined && existsSync(manifestPath) ? dirname(manifestPath) : undefined;
  // `gong stale` has no --budget option.
  const limits = { budgetNs: Infinity, memoryBytesMax: Infinity };
  const loaded = await loadOperations({ ...options, ...limits, name: path, paths: [path], run });
  if (typeof loaded === 'string') throw notMeasurableError(file, loaded);
  const { history, model: checked } = loaded.modelled;
  const model = findRegisterModel(checked);
  if (model === undefined) throw notMeasurableError(file, checked.name);
  const readMode = manifest?.config['readMode'];
  const staleness = reportStaleness(history, model, {
    readMode: typeof readMode === 'string' ? readMode : null,
    nodes:
      directory === undefined ? undefined : await NodeStates.read(join(directory, 'cluster.jsonl')),
    firstStates: options.reading.firstStates,
  });
  return { staleness, manifest, directory, notes: history.remarks };
}

function notMeasurableError(file: string, model: string): UserError {
  return usageError({
    code: 'GONG-E290',
    what: `cannot measure read staleness in ${file}`,
    why: `staleness is defined only for registers, and the history uses the model ${model}`,
    fix: 'use the register, kv or staleness workload, or check this history with gong check',
  });
}
