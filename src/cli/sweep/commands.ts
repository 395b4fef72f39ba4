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
    .description('run every combination of several settings, and say which nothing else beats')
    .addOption(repeated('--set <name=values>', 'a setting, and its values by comma; repeatable'))
    .addOption(
      repeated('--variant <text>', "one more choice, as in 'small: --nodes 3'; repeatable"),
    )
    .option('--repeat <n>', 'how often each combination runs', '3')
    .option('--shard <i/n>', 'run only this part; gong merge puts them together')
    .option(
      '--duration <time>',
      'how long clients run in each run (default: 5s, with faults 12s or more)',
    )
    .option('--rate <n/s>', 'open loop at this rate (default: 200/s)')
    .option('--fresh', 'set the stored runs of this sweep aside, and start again')
    .option('--force', 'also more than 1000 runs')
    .option('--json', 'the result as JSON on standard output')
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
    .description('put the shards of a sweep, or of a night, together')
    .argument('<dirs...>', 'what gong sweep --shard or gong nightly --shard has written')
    .option('--force', 'also shards of different machines, builds of the store, or nights')
    .option('--suite <name>', 'the suite to merge, if the machines ran several')
    .option('--results-dir <dir>', 'where the whole goes', USUAL_FLAGS.resultsDir)
    .option('--json', 'the result as JSON on standard output')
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
