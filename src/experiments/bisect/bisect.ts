import { statSync } from 'node:fs';
import { copyFile, realpath, rm } from 'node:fs/promises';
import path from 'node:path';
import { readScheduleFile } from '../../harness/faults/schedule-file.ts';
import { EXIT, interruptExit } from '../../lib/exit-codes.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { createScratchDirectory } from '../../lib/processes/scratch-directory.ts';
import { UserError } from '../../lib/user-error.ts';
import { namesRunningCluster } from '../../plan/flags/endpoints-flag.ts';
import { readReplayFile } from '../../plan/replay-file.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  sendNote,
  sendResult,
  sendStart,
  waitFor,
} from '../control.ts';
import { type CheckoutJudgement, type Judge, judgeCheckout } from '../hunt/bisect.ts';
import { runScheduleFile } from '../hunt/trial.ts';
import { runBuild } from './build.ts';
import { rangeError, Repository, REPOSITORY_ENV_VARS } from './clone.ts';
import { type CommitTester, searchCommits, type SearchResult } from './search.ts';
import { collectTestFiles } from './test-files.ts';
import { describeSearch, describeTestedCommit, shortenCommit } from './text.ts';

export interface BisectFlags {
  readonly good: string;
  readonly bad: string;
  readonly build?: string;
  readonly json?: boolean;
  readonly verbose?: boolean;
}

/** The output of `gong bisect --json`. */
export interface BisectResult extends SearchResult {
  readonly schema: 1;
  readonly exit: number;
  readonly firstBadCommit: string | null;
}

type FindingReplay = Parameters<typeof judgeCheckout>[0];

/**
 * `gong bisect`: finds the commit that introduced a finding. It only reads the user's checkout, and
 * tests every commit with this installation of Gong.
 *
 * @returns 0 if it names the commit, and otherwise 5
 * @throws UserError (`usage`, GONG-E418; `infrastructure`, GONG-E419)
 */
export async function runBisectCommand(
  file: string,
  flags: BisectFlags,
  control: ExperimentControl,
  run: typeof runScheduleFile = runScheduleFile,
): Promise<ExperimentResult<BisectResult>> {
  const replay = readFindingReplay(file, flags);
  sendStart(control, 'healing faults, then removing the temporary clone');
  try {
    return await bisectInClone({ file, replay, flags, run }, control);
  } catch (error) {
    const exit = interruptExit(control.signal);
    if (exit === undefined) throw error;
    return { exit };
  }
}

function readFindingReplay(file: string, { build }: BisectFlags): FindingReplay {
  const replay = statSync(file, { throwIfNoEntry: false })?.isFile()
    ? readReplayFile(file)
    : undefined;
  if (replay?.finding === undefined)
    throw rangeError(
      `${file} is no replay file of a finding`,
      'the file is missing, or names no finding',
      "pass the replay file of a hunt or a nightly run; for a run in CI, first download the job's results",
    );
  if (namesRunningCluster(replay.options) && build === undefined)
    throw rangeError(
      `${file} tests a running cluster`,
      'every commit would test the same deployment',
      'pass --build with a command that deploys the commit',
    );
  return { ...replay, finding: replay.finding };
}

interface Request {
  readonly file: string;
  readonly replay: FindingReplay;
  readonly flags: BisectFlags;
  readonly run: typeof runScheduleFile;
}

async function bisectInClone(
  { file, replay, flags, run }: Request,
  control: ExperimentControl,
): Promise<ExperimentResult<BisectResult>> {
  const { signal } = control;
  const report = (text: string): void => sendNote(control, `${text}\n`);
  for (const name of REPOSITORY_ENV_VARS) delete process.env[name];
  const project = process.cwd();
  const source = await Repository.find(signal);
  await using scratch = await createScratchDirectory('gong-bisect-');
  using restore = new DisposableStack();
  restore.defer(() => enter(project));
  const home = await realpath(scratch.path);
  const [schedule, resultsDir] = [path.join(home, 'replay.json'), path.join(home, 'results')];
  await copyFile(file, schedule);
  // A build may derive a name from its folder.
  const clone = await waitFor(
    control,
    'cloning the repository',
    source.cloneTo(path.join(home, 'clone', path.basename(source.root))),
  );
  // Names such as HEAD have their meaning in the user's repository.
  const good = (await source.resolve(flags.good)) ?? flags.good;
  const bad = (await source.resolve(flags.bad)) ?? flags.bad;
  const range = await clone.findRange({ good, bad }, report);
  await clone.checkOut(range.bad);
  await waitFor(control, 'copying the installed packages', source.copyPackagesTo(clone));
  const kinds = readScheduleFile(file).faults.map(({ kind }) => kind);
  const places = { source, clone, project };
  const provideFiles = await collectTestFiles(replay.options, kinds, places, range);

  const judgeOne = async (commit: string, judge: Judge): Promise<CheckoutJudgement> => {
    const skip = (why: string) =>
      ({ verdict: 'skip', runs: 0, passed: 0, failed: 0, why }) as const;
    enter(home);
    try {
      await clone.checkOut(commit);
    } catch (error) {
      // A submodule may have lost the commit that this one names.
      if (error instanceof UserError) return skip(`${error.message}: ${error.why}`);
      throw error;
    }
    enter((await provideFiles(commit)).directory);
    const failure =
      flags.build &&
      (await waitFor(
        control,
        'running the command of --build',
        runBuild(flags.build, `${home}/build.log`, signal),
      ));
    if (failure) return skip(failure);
    // The build may have deleted the untracked files.
    const { options } = await provideFiles(commit);
    await rm(resultsDir, { recursive: true, force: true });
    return judgeCheckout(replay, { ...options, schedule, resultsDir }, judge, control, run);
  };
  const describeCommits = (format: string, ids: readonly string[]): Promise<string> =>
    clone.git(['log', '--no-walk', '--no-show-signature', `--format=${format}`, ...ids, '--']);
  const test: CommitTester = async (commit, role, judge) => {
    const subject = escapeToOneLine(await describeCommits('%s', [commit]));
    report(`testing ${shortenCommit(commit)} (${role}): ${subject}`);
    const tested = {
      commit,
      ...(await waitFor(control, `testing ${shortenCommit(commit)}`, judgeOne(commit, judge))),
    };
    signal.throwIfAborted();
    report(`${describeTestedCommit(tested)}\n`);
    return tested;
  };

  const search = await searchCommits(range, replay.reproduction, test);
  const { outcome, suspects } = search;
  const exit = outcome === 'found' ? EXIT.pass : EXIT.provedNothing;
  const firstBadCommit = outcome === 'found' ? (suspects[0] ?? null) : null;
  const json = { schema: 1, exit, firstBadCommit, ...search } as const;
  const commits = suspects.length === 0 ? '' : await describeCommits('%h %as %an: %s', suspects);
  sendResult(control, json, `${describeSearch(search, commits, flags.build !== undefined)}\n`);
  return { exit, json };
}

/** A Compose file or a start command may read PWD. */
function enter(directory: string): void {
  process.chdir(directory);
  process.env['PWD'] = directory;
}
