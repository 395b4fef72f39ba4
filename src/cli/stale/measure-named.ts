import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findMalformed, type Model } from '../../../checker/index.ts';
import { findHistory } from '../../histories/find-history.ts';
import { readHistory, type Reading } from '../../histories/read.ts';
import { textAt } from '../../histories/source.ts';
import { guessModel, modelOfOptions } from '../../judge/judge.ts';
import { isModelFile } from '../../judge/model-file.ts';
import type { UserError } from '../../lib/user-error.ts';
import { type Manifest, parseManifest } from '../../rundir/manifest.ts';
import { NodeStates } from '../../staleness/files/node-states.ts';
import { registerModelOf, reportStaleness } from '../../staleness/files/report-staleness.ts';
import type { StalenessReport } from '../../staleness/report.ts';
import { usageError } from '../failure-message.ts';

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
  const { path, manifest: manifestPath } = await findHistory(file);
  const manifest =
    manifestPath === undefined
      ? undefined
      : parseManifest(manifestPath, await textAt(manifestPath));
  const directory =
    manifestPath !== undefined && existsSync(manifestPath) ? dirname(manifestPath) : undefined;
  const { reading } = options;
  const name = options.model ?? manifest?.model;
  if (name !== undefined && isModelFile(name)) throw notMeasurable(file, name);
  if (manifest?.isolation !== undefined) throw notMeasurable(file, manifest.model);
  const known = modelOfOptions({ model: name });
  // What cannot be measured need not be read.
  if (known !== undefined) requireRegisters(file, known);
  const history = await readHistory(path, { reading });
  const asked = known ?? guessModel(path, history, reading.firstStates);
  const model = requireRegisters(file, asked);
  const malformed = findMalformed(history.columns, asked);
  if (malformed !== undefined) {
    const line = history.lines?.[malformed.line - 1] ?? malformed.line;
    throw usageError({
      code: 'GONG-E104',
      what: `${path}:${line}: ${malformed.message}`,
      why: `the model ${asked.name} has no such operation`,
      fix: 'correct it, or choose another model with --model',
    });
  }
  const readMode = manifest?.config['readMode'];
  const staleness = reportStaleness(history, model, {
    readMode: typeof readMode === 'string' ? readMode : null,
    nodes:
      directory === undefined ? undefined : await NodeStates.read(join(directory, 'cluster.jsonl')),
    firstStates: reading.firstStates,
  });
  return { staleness, manifest, directory, remarks: history.remarks };
}

function requireRegisters(file: string, model: Model): Model {
  const register = registerModelOf(model);
  if (register === undefined) throw notMeasurable(file, model.name);
  return register;
}

function notMeasurable(file: string, model: string): UserError {
  return usageError({
    code: 'GONG-E290',
    what: `how stale the reads of ${file} are cannot be measured`,
    why: `its objects (model ${model}) are no registers: a read does not return what one write has left`,
    fix: 'measure the workloads register, kv or staleness; gong check judges all others',
  });
}
