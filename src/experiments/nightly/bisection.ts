import { realpathSync } from 'node:fs';
import path from 'node:path';
import { GIT_EXIT } from '../../lib/git-exit.ts';
import { shellQuote } from '../../lib/text.ts';
import { countBisectSteps, countPassesToBisect } from '../hunt/bisect.ts';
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

/** The commands with which git finds the commit that introduced a finding. */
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
  const runs = passes + (steps / 2) * (passes + replay.counts.runs / replay.counts.failed);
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

/**
 * An older commit may have another version of Gong or none, and its build may delete the results, so
 * the commands copy both. A quiet nightly run does not prove its commit good, so they test that first.
 */
export function listBisectCommands(inputs: BisectionInputs): readonly string[] {
  const { good, bad, replayFile, build, program, prefix } = inputs;
  const at = program.indexOf('node_modules');
  const modules = at < 0 ? undefined : program.slice(0, at + 'node_modules'.length);
  const gong =
    modules === undefined ? shellQuote(program) : `"$GONG_BISECT"/${shellQuote(program.slice(at))}`;
  const predicate = [
    ...(prefix === '' ? [] : [`cd ${shellQuote(prefix)} || exit ${GIT_EXIT.skip}`]),
    `(${build ?? 'true'}) || exit ${GIT_EXIT.skip}`,
    `node ${gong} run --schedule "$GONG_BISECT/replay.json" --results-dir "$GONG_BISECT/results" --bisect "$GONG_COMMITS"`,
  ].join('; ');
  return [
    'export GONG_BISECT="$(mktemp -d)"',
    `cp ${shellQuote(replayFile)} "$GONG_BISECT/replay.json"`,
    ...(modules === undefined ? [] : [`cp -RP ${shellQuote(modules)} "$GONG_BISECT"`]),
    ...(prefix === '' ? [] : ['cd "$(git rev-parse --show-toplevel)"']),
    'test "$(git rev-parse --is-shallow-repository)" = false || git fetch --unshallow',
    `export GONG_COMMITS="$(git rev-list --count ${good}..${bad})"`,
    `predicate=${shellQuote(predicate)}`,
    `git bisect start ${bad} && git checkout --quiet ${good} && sh -c "$predicate" && git bisect good && git bisect run sh -c "$predicate"`,
    'git bisect reset',
  ];
}
