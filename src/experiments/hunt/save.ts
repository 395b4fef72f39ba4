import { rememberPage } from '../../report/open-page.ts';
import { cp } from 'node:fs/promises';
import path from 'node:path';
import { shellQuote } from '../../lib/text.ts';
import { type LoadedRunDirectory, readRunRecord } from '../../report/index.ts';
import { regenerateReports } from '../../report/write.ts';
import { writeAtomically, writeJson } from '../../results/atomic-file.ts';
import { writeManifest } from '../../results/manifest.ts';
import { createRunDir, createUniqueDirectory } from '../../results/run-dir.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import { readDefaultSettings } from '../run/recorded-settings.ts';
import { TRIAL_FILE_NAME } from '../run/replay-file.ts';
import { renderStoredHuntPage } from './page.ts';
import { MEASUREMENT_RUNS, type Reproduction } from './reproduce.ts';
import type { HuntResult } from './result.ts';
import { HUNT_FILE, HUNT_PAGE_FILE, HUNTS_DIRECTORY } from './stored.ts';
import { toReplayFile, type Trial } from './trial.ts';

/** Returns the arguments of `gong` that replay a file. A planted bug is never part of the file. */
function replayArgs(file: string, defect: string | undefined): readonly string[] {
  return ['run', '--schedule', file, ...(defect === undefined ? [] : ['--defect', defect])];
}

/**
 * Copies the run directory of a trial to `results/hunt`, adds the trial as `trial.json`, and writes
 * all reports. Returns the new directory.
 *
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function saveTrial(
  trial: Trial,
  { paths: from, manifest }: LoadedRunDirectory,
  resultsDir: string,
): Promise<string> {
  const startedAt = new Date(manifest?.startedAt ?? Date.now());
  const seed = trial.options.seed ?? '';
  const paths = await createRunDir({ resultsDir, suite: 'hunt', seed, startedAt });
  await cp(from.root, paths.root, { recursive: true }).catch((cause: unknown) => {
    throw makeFileWriteError(paths.root, cause);
  });
  const schedule = path.join(paths.root, TRIAL_FILE_NAME);
  await writeJson(schedule, toReplayFile(trial));
  if (manifest !== undefined) {
    const argv = ['gong', ...replayArgs(schedule, manifest.plantedBug)];
    const config = { ...manifest.config, schedule };
    await writeManifest(paths.manifest, { ...manifest, argv, config });
  }
  const defaultSettings = await readDefaultSettings(manifest);
  await regenerateReports(await readRunRecord(paths.root), { html: true, defaultSettings });
  return paths.root;
}

/** Writes `replay.json`, and returns its path and the command that replays it. */
export async function writeReplayFile(
  directory: string,
  replay: { trial: Trial; finding: string; reproduction: Reproduction | null },
  defect: string | undefined,
): Promise<{ readonly replayFile: string; readonly command: string }> {
  const { trial, finding, reproduction } = replay;
  const replayFile = path.join(directory, 'replay.json');
  await writeJson(replayFile, { schema: 1, finding, reproduction, ...toReplayFile(trial) });
  const repeats = ['--until-failure', String(reproduction?.passesToConfirm ?? MEASUREMENT_RUNS)];
  const args = ['npx', 'gong', ...replayArgs(replayFile, defect), ...repeats];
  return { replayFile, command: args.map(shellQuote).join(' ') };
}

/**
 * Writes `hunt.json` and the page into a new directory, and returns the path of the page.
 *
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function saveHunt(result: HuntResult, resultsDir: string): Promise<string> {
  const directory = await createUniqueDirectory({
    resultsDir,
    suite: HUNTS_DIRECTORY,
    seed: result.seed,
    startedAt: new Date(result.startedAt),
  });
  await writeJson(path.join(directory, HUNT_FILE), result);
  const page = path.join(directory, HUNT_PAGE_FILE);
  rememberPage(page);
  await writeAtomically(page, await renderStoredHuntPage(directory));
  return page;
}
