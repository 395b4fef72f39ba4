import { type Command, Option } from 'commander';
import {
  OF_ALL_RUNS,
  OF_RUN_ALONE,
  runWordsReader,
  wordsForRun,
} from '../../experiments/compare/run-words.ts';
import type { ExitCode } from '../../lib/exit-codes.ts';
import type { PerformRun } from '../../experiments/run/run.ts';
import { USUAL_FLAGS } from '../../experiments/run/defaults.ts';
import type { MergeFlags } from '../../experiments/sweep/merge.ts';
import type { SweepFlags } from '../../experiments/sweep/sweep.ts';

/** To a program that has `gong run` already: its load and its faults are those of all runs. */
export function addSweep(
  program: Command,
  argv: readonly string[],
  setExit: (code: ExitCode) => void,
  perform?: PerformRun,
): void {
  const run = program.commands.find((command) => command.name() === 'run');
  if (run === undefined) return;
  const repeated = (flags: string, about: string): Option =>
    new Option(flags, about)
      .argParser((text: string, before: readonly string[]) => [...before, text])
      .default([], 'none');
  const sweep = program
    .command('sweep')
    .description('run every combination of several settings and find the Pareto-optimal ones')
    .addOption(repeated('--set <name=values>', 'setting and its comma-separated values, such as raft.fsync=always,interval; repeatable'))
    .addOption(
      repeated('--variant <text>', "named configuration to combine with the settings, such as 'small: --nodes 3'; repeatable"),
    )
    .option('--repeat <n>', 'number of runs per combination', '3')
    .option('--shard <i/n>', 'run only shard i of n; combine the shards with gong merge')
    .option(
      '--duration <time>',
      'how long the workload runs in each run (default: 5s; at least 12s with faults)',
    )
    .option('--rate <n/s>', 'start operations at a fixed rate (default: 200/s)')
    .option('--fresh', 'move the stored runs of this sweep to sweep-earlier/ and start again')
    .option('--force', 'allow more than 1000 runs')
    .option('--json', 'print the result as JSON on standard output')
    .option('--verbose', 'more of what happens, on standard error');
  for (const option of run.options) {
    // Its own --set takes several values.
    if (option.long === '--set') continue;
    if (!OF_RUN_ALONE.has(option.long ?? '')) sweep.addOption(option);
  }
  sweep.action(async (flags: SweepFlags) => {
    const { sweepVerb } = await import('../../experiments/sweep/sweep.ts');
    const words = wordsForRun(sweep, run, (name) => OF_ALL_RUNS.has(name));
    setExit(await sweepVerb({ flags, words, readRunWords: runWordsReader(run), argv, perform }));
  });
  program
    .command('merge')
    .description('merge the shards of a sweep or a nightly run')
    .argument('<dirs...>', 'directories written by gong sweep --shard or gong nightly --shard')
    .option('--force', 'merge even if the shards come from different machine types, store builds or nightly runs')
    .option('--suite <name>', 'nightly suite to merge, if the directories contain several')
    .option('--results-dir <dir>', 'directory to write the merged result to', USUAL_FLAGS.resultsDir)
    .option('--json', 'print the result as JSON on standard output')
    .option('--verbose', 'more of what happens, on standard error')
    .action(async (directories: readonly string[], flags: MergeFlags) => {
      const { findNight, mergeNights } = await import('../../experiments/nightly/merge-nights.ts');
      if (directories.some((directory) => findNight(directory) !== undefined)) {
        setExit(await mergeNights(directories, flags));
        return;
      }
      const { mergeVerb } = await import('../../experiments/sweep/merge.ts');
      setExit(await mergeVerb(directories, flags, argv));
    });
}
