import { realpathSync } from 'node:fs';
import path from 'node:path';
import { shellQuote } from '../../lib/text.ts';
import { countBisectSteps, countPassesToBisect } from '../hunt/bisect.ts';
import { MEASUREMENT_RUNS } from '../hunt/reproduce.ts';
import type { ReproductionCounts } from '../hunt/shrink.ts';
import { countCommits, findRepositoryPrefix } from './commit.ts';

/** A shallow checkout cannot count the commits of a bisection, so its time assumes this many. */
export const ASSUMED_COMMITS = 32;

interface BisectionInputs {
  readonly good: string;
  readonly bad: string;
  readonly replayFile: string;
  /** The command that builds the store; null if the suite names none. */
  readonly build: string | null;
  /** The path of Gong's entry point, relative to the project if it is installed there. */
  readonly program: string;
  /** The path of the project below the root of its repository. */
  readonly prefix: string;
}

/** The command that finds the commit that introduced a finding. */
export interface Bisection extends BisectionInputs {
  readonly commands: readonly string[];
  /** The commits after `good` up to `bad`; null in a shallow checkout. */
  readonly commits: number | null;
  /** The expected time of the replays, without the builds. */
  readonly seconds: number;
}

/** Returns undefined unless the replay has failed in a measurement. */
export async function planBisection(
  ends: Pick<BisectionInputs, 'good' | 'bad' | 'replayFile' | 'build'>,
  replay: { readonly counts: ReproductionCounts; readonly seconds: number },
): Promise<Bisection | undefined> {
  const commits = (await countCommits(ends.good, ends.bad)) ?? null;
  const passes = countPassesToBisect(replay.counts, commits ?? ASSUMED_COMMITS);
  if (passes === null) return undefined;
  const inputs = { ...ends, program: locateProgram(), prefix: await findRepositoryPrefix() };
  // Half of the commits after the good end are bad, and fail after a few runs.
  const steps = countBisectSteps(commits ?? ASSUMED_COMMITS) - 1;
  const between = (steps / 2) * (passes + replay.counts.runs / replay.counts.failed);
  const runs = MEASUREMENT_RUNS + passes + between;
  return {
    ...inputs,
    commands: listBisectCommands(inputs),
    commits,
    seconds: Math.round(runs * replay.seconds),
  };
}

function locateProgram(): string {
  const program = realpathSync(process.argv[1] ?? '.');
  return program.split(path.sep).includes('node_modules') ? path.relative('.', program) : program;
}

/** Returns the one command of a bisection. Earlier versions stored several lines of shell. */
export function listBisectCommands(inputs: BisectionInputs): readonly string[] {
  const { good, bad, replayFile, build, program } = inputs;
  const isInstalled = /^(?:\.\.\/)*node_modules\//.test(program);
  const args = ['bisect', replayFile, '--good', good, '--bad', bad];
  if (build !== null) args.push('--build', build);
  const gong = isInstalled ? ['npx', 'gong'] : ['node', program];
  return [[...gong, ...args].map(shellQuote).join(' ')];
}
