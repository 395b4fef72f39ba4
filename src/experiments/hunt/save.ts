import { randomBytes } from 'node:crypto';
import { cp, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { shellQuote } from '../../lib/text.ts';
import { type LoadedRunDirectory, readRunRecord } from '../../report/index.ts';
import { regenerateReports } from '../../report/write.ts';
import { writeJson } from '../../results/atomic-file.ts';
import { readManifest, writeManifest } from '../../results/manifest.ts';
import { createDiscardableRunDir, createUniqueDirectory } from '../../results/run-dir.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import { readDefaultSettings } from '../run/recorded-settings.ts';
import { TRIAL_FILE_NAME } from '../../plan/replay-file.ts';
import { renderStoredHuntPage, huntMarkdown } from './page.ts';
import { MEASUREMENT_RUNS } from './reproduce.ts';
import type { Reproduction } from './shrink.ts';
import type { HuntResult } from './result.ts';
import { HUNTS_DIRECTORY } from './stored.ts';
import { toReplayFile, type Trial } from './trial.ts';
import { pickOptions } from '../../lib/options/values.ts';
import { optionsToArgs } from '../../lib/options/command-line.ts';
import { runPaths } from '../../results/paths.ts';
import type { FindingIdentity } from '../../results/finding.ts';
import { saveResult } from '../outcome/publish.ts';

/** Returns the arguments of `gong` that replay a file. A planted bug is never part of the file. */
function replayArgs(file: string, defect: string | undefined): readonly string[] {
  return ['run', ...optionsToArgs({ schedule: file }), ...optionsToArgs(defect ? { defect } : {})];
}

/**
 * Copies the run directory of a trial to the directory of a suite, and returns the new directory.
 *
 * @param isLatest - whether `results/latest` points at the copy
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function copyTrial(
  trial: Trial,
  { paths: from, manifest }: LoadedRunDirectory,
  {
    resultsDir,
    suite,
    isLatest,
  }: { readonly resultsDir: string; readonly suite: string; readonly isLatest: boolean },
): Promise<string> {
  const startedAt = new Date(manifest?.startedAt ?? Date.now());
  const location = { resultsDir, suite, seed: trial.options.seed ?? '', startedAt };
  const latest = isLatest ? await createDiscardableRunDir(location) : undefined;
  const root = latest?.root ?? (await createUniqueDirectory(location));
  try {
    await cp(from.root, root, { recursive: true, verbatimSymlinks: true });
    return root;
  } catch (cause) {
    await (latest?.discard() ?? rm(root, { recursive: true, force: true }));
    throw makeFileWriteError(root, cause);
  }
}

/** Moves a trial out of the scratch directory, which needs no free space. Returns the new path. */
export async function keepTrialInTmpdir({ paths }: LoadedRunDirectory): Promise<string> {
  const root = path.join(tmpdir(), `gong-finding-${randomBytes(6).toString('hex')}`);
  await rename(paths.root, root).catch((cause: unknown) => {
    throw makeFileWriteError(root, cause);
  });
  return root;
}

/**
 * Adds `trial.json` to the saved run of a trial, and rewrites its reports.
 *
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function writeTrialReports(
  trial: Trial,
  directory: string,
  html: boolean,
): Promise<void> {
  const record = await readRunRecord(directory);
  const { paths, workloads = [] } = record;
  const schedule = path.join(paths.root, TRIAL_FILE_NAME);
  await writeJson(schedule, toReplayFile(trial));
  for (const { manifest, paths: own } of [record, ...workloads]) {
    if (manifest === undefined) continue;
    const argv = ['gong', ...replayArgs(schedule, manifest.plantedBug)];
    const config = { ...manifest.config, schedule };
    const options = {
      ...trial.options,
      ...pickOptions(manifest.options ?? {}, ['defect']),
      schedule,
    };
    await writeManifest(own.manifest, { ...manifest, argv, options, config });
  }
  const defaultSettings = await readDefaultSettings(record.manifest);
  await regenerateReports(await readRunRecord(paths.root), { html, defaultSettings });
}

export interface Replay extends FindingIdentity {
  readonly trial: Trial;
  readonly reproduction: Reproduction | null;
}

const REPLAY_FILE_NAME = 'replay.json';

export async function writeReplayFile(
  directory: string,
  { trial, ...rest }: Replay,
): Promise<void> {
  const manifest = await readManifest(runPaths(directory).manifest).catch(() => undefined);
  await writeJson(path.join(directory, REPLAY_FILE_NAME), {
    schema: 1,
    ...rest,
    terms: manifest?.terms,
    ...toReplayFile(trial),
  });
}

/** Returns the path of `replay.json` and the command that replays it. */
export function locateReplay(
  directory: string,
  reproduction: Reproduction | null,
  defect: string | undefined,
): { readonly replayFile: string; readonly command: string } {
  const replayFile = path.join(directory, REPLAY_FILE_NAME);
  const repeats = ['--until-failure', String(reproduction?.passesToConfirm ?? MEASUREMENT_RUNS)];
  const args = ['npx', 'gong', ...replayArgs(replayFile, defect), ...repeats];
  return { replayFile, command: args.map(shellQuote).join(' ') };
}

/** @throws UserError (`infrastructure`, GONG-E041) */
export function createHuntDirectory(
  { seed, startedAt }: Pick<HuntResult, 'seed' | 'startedAt'>,
  resultsDir: string,
): Promise<string> {
  return createUniqueDirectory({
    resultsDir,
    suite: HUNTS_DIRECTORY,
    seed,
    startedAt: new Date(startedAt),
  });
}

/**
 * Writes `hunt.json`, the summary and the page, and returns the path of the page.
 *
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export function saveHunt(result: HuntResult, directory: string): Promise<string> {
  return saveResult(directory, 'hunt', {
    json: result,
    markdown: huntMarkdown(result),
    page: () => renderStoredHuntPage(directory),
  });
}
