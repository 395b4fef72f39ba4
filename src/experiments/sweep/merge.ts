import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { countSweepRuns } from './matrix.ts';
import { exitOfSweepRun, type SweepRun } from './sweep-run.ts';
import { worstExit } from '../../lib/exit-codes.ts';
import { usageError } from '../../lib/failure-message.ts';
import { makeInfraFailureReason, isRetryableExit } from '../outcome/outcome.ts';
import type { SweepDefinition } from './plan.ts';
import { readSweepDefinition, SweepStore, sweepDirectoryPath } from './folder.ts';
import { changedInputs } from './inputs.ts';
import { decideSweepOutcome, publishSweep } from './results.ts';
import { recoverFinishedRuns } from './resume.ts';
import { defined } from '../../lib/assert.ts';
import { findShards, isSweepDirectory } from '../../results/find-shards.ts';
import { markUnfinished } from '../outcome/unfinished.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  sendNote,
  type MergeFlags,
} from '../control.ts';

type RunsByNumber = Map<number, SweepRun>;
type ShardPathAndDefinition = { readonly root: string; readonly definition: SweepDefinition };

/**
 * Implements `gong merge` for sweeps. The result goes where the unsharded sweep would write it.
 *
 * @returns the worst exit code of the runs; at least 75 if any run is missing
 * @throws UserError (`usage`) unless all directories are shards of the same sweep
 */
export async function runMergeCommand(
  directories: readonly string[],
  flags: MergeFlags,
  argv: readonly string[],
  control: ExperimentControl,
): Promise<ExperimentResult> {
  const shards = [];
  for (const root of directories.flatMap(findSweeps))
    shards.push({ root, definition: await readSweepDefinition(root) });
  const first = defined(shards[0], 'gong merge was called without a directory');
  const definitions = shards.map(({ definition }) => definition);
  requireSameSweep(first, shards);
  requireComparableShards(definitions, flags.force === true, control);
  const isVerified = definitions.every(({ inputs }) => inputs !== undefined);
  const inputs = isVerified ? first.definition.inputs : undefined;
  const definition = { ...first.definition, shard: null, inputs };
  const root = sweepDirectoryPath(flags.resultsDir, definition);
  const folder = new SweepStore(root);
  const done: RunsByNumber = new Map();
  for (const shard of shards)
    mergeRuns(done, await recoverFinishedRuns(new SweepStore(shard.root), shard.definition));
  const isInput = shards.some((shard) => resolve(shard.root) === resolve(root));
  if (!isInput && existsSync(root))
    await continueOrArchiveEarlierMerge(folder, definition, done, control);
  const saveRuns = async (): Promise<void> => {
    await folder.initialize(definition);
    await markUnfinished(root, 'sweep', decideSweepOutcome(definition, done));
    for (const [number, run] of done) await folder.saveRun(number, run);
  };
  const cells = countSweepRuns(definition);
  const missing = `${cells - done.size} of ${cells} runs are missing: a shard was not given, or did not finish`;
  return publishSweep(root, definition, {
    done,
    reused: [...done.values()],
    cells,
    argv,
    control,
    saveRuns,
    problems: done.size < cells ? [makeInfraFailureReason(missing)] : [],
  });
}

/** Returns the sweeps in a directory, searching results directories and CI artifacts below it. */
function findSweeps(directory: string): readonly string[] {
  const found = findShards(directory, isSweepDirectory);
  // Shards that were copied into the directory hide the sweeps of a results directory beside them.
  const copied = found.filter((root) => resolve(root, '..') === resolve(directory));
  return [copied, found].find((roots) => roots.length > 0) ?? [directory];
}

export function hasSweep(directory: string): boolean {
  return findSweeps(directory).some(isSweepDirectory);
}

/** If a run has two results, the worse one counts, but a retry replaces an infrastructure error. */
function mergeRuns(done: RunsByNumber, cells: ReadonlyMap<number, SweepRun>): void {
  for (const [number, run] of cells) {
    const known = done.get(number);
    const [before, exit] = [known && exitOfSweepRun(known), exitOfSweepRun(run)];
    if (before === undefined || isRetryableExit(before)) done.set(number, run);
    else if (!isRetryableExit(exit) && worstExit([before, exit]) !== before) done.set(number, run);
  }
}

/**
 * Adds the runs of an incomplete earlier merge of the same shards. Any other results in the
 * directory are moved away: they must neither stand in for a missing shard nor be overwritten.
 */
async function continueOrArchiveEarlierMerge(
  folder: SweepStore,
  definition: SweepDefinition,
  done: RunsByNumber,
  control: ExperimentControl,
): Promise<void> {
  const earlier = await folder.readRuns();
  const before = await readSweepDefinition(folder.root).catch(() => undefined);
  const numbers = [...earlier.keys()];
  const isSameRun = (number: number): boolean =>
    earlier.get(number)?.startedAt === done.get(number)?.startedAt &&
    earlier.get(number)?.exit === done.get(number)?.exit;
  const isContinued =
    before !== undefined &&
    explainIncomparableShards([before, definition]) === undefined &&
    earlier.size < countSweepRuns(definition) &&
    numbers.every((number) => !done.has(number) || isSameRun(number));
  if (isContinued) mergeRuns(done, earlier);
  else if (!numbers.every(isSameRun)) {
    sendNote(control, `the earlier results were moved to ${await folder.moveToArchive()}\n`);
  }
}

function requireSameSweep(
  first: ShardPathAndDefinition,
  shards: readonly ShardPathAndDefinition[],
): void {
  const other = shards.find(({ definition }) => definition.id !== first.definition.id);
  if (other === undefined) return;
  throw usageError({
    code: 'GONG-E365',
    what: `${first.root} and ${other.root} belong to different sweeps`,
    why: 'the two sweeps have different settings, repetitions or seeds',
    fix: 'merge only shards whose command lines differ in nothing but --shard',
  });
}

function explainIncomparableShards(definitions: readonly SweepDefinition[]): string | undefined {
  const machines = [...new Set(definitions.map(({ machine }) => machine))];
  if (machines.length > 1)
    return `the shards ran on different machine types: ${machines.join(' / ')}`;
  if (new Set(definitions.map(({ method = 'sequential' }) => method)).size > 1)
    return 'some shards are sequential and others are simultaneous';
  const [first = {}, ...others] = definitions.flatMap(({ inputs }) => (inputs ? [inputs] : []));
  const [changed] = others.flatMap((inputs) => changedInputs(first, inputs));
  return changed === undefined
    ? undefined
    : `the shards tested different builds of the store: ${changed} differs`;
}

function requireComparableShards(
  definitions: readonly SweepDefinition[],
  isForced: boolean,
  control: ExperimentControl,
): void {
  const why = explainIncomparableShards(definitions);
  if (why === undefined) return;
  if (isForced) {
    sendNote(control, `warning: merging although ${why}\n`);
    return;
  }
  throw usageError({
    code: 'GONG-E366',
    what: 'these shards are not comparable',
    why,
    fix: 'run all shards with the same options and build of the store on the same machine type, or pass --force',
  });
}
