import { findBenchmarks, mergeBenchShards } from './bench/merge.ts';
import type { ExperimentControl, ExperimentResult, MergeFlags } from './control.ts';
import { findFirstNightlyRun, mergeShards } from './nightly/merge-shards.ts';
import { sendNightlyResult } from './nightly/save.ts';
import { hasSweep, runMergeCommand } from './sweep/merge.ts';

/** `gong merge`: merges the shards of a nightly run, a benchmark or a sweep. */
export async function mergeResults(
  directories: readonly string[],
  flags: MergeFlags,
  argv: readonly string[],
  control: ExperimentControl,
): Promise<ExperimentResult> {
  // A merge is not interrupted halfway, because it has no partial result.
  control.signal.throwIfAborted();
  using _wait = control.showWait?.('merging the shards');
  if (directories.some((directory) => findFirstNightlyRun(directory) !== undefined))
    return sendNightlyResult(control, await mergeShards(directories, flags, control));
  if (!directories.some(hasSweep) && directories.some((one) => findBenchmarks(one).length > 0))
    return await mergeBenchShards(directories, flags, control);
  return await runMergeCommand(directories, flags, argv, control);
}
