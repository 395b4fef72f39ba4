import { type Command, Option } from 'commander';
import type { ExitCode } from '../../lib/exit-codes.ts';
import type { PerformRun } from '../../experiments/run/run.ts';
import type { CompareFlags } from '../../experiments/compare/compare.ts';
import {
  OF_ALL_RUNS,
  OF_RUN_ALONE,
  runWordsReader,
  wordsForRun,
} from '../../experiments/compare/run-words.ts';

/** To a program that has `gong run` already: its load and its faults are those of the runs that are compared. */
export function addCompare(
  program: Command,
  argv: readonly string[],
  setExit: (code: ExitCode) => void,
  perform?: PerformRun,
): void {
  const run = program.commands.find((command) => command.name() === 'run');
  if (run === undefined) return;
  const compare = program
    .command('compare')
    .description('run a store in two ways, in turn, until the difference is known')
    .argument('[dirs...]', 'instead: two run directories, or two folders of them')
    .addOption(
      new Option(
        '--variant <text>',
        "a way to run, as in 'quick: raft.fsync=never --nodes 3'; twice",
      )
        .argParser((text: string, before: readonly string[]) => [...before, text])
        .default([], 'the two values of a --set'),
    )
    .option(
      '--metric <name>',
      'what decides: p50, p99(read), rate, unavailable, leaderless … (default: p50, with faults unavailable)',
    )
    .option('--precision <share>', 'how small a difference is to be told', '5%')
    .option('--max-time <time>', 'begin no other pair of runs after so much time', '10m')
    .option(
      '--duration <time>',
      'how long clients run in each run (default: 5s, with faults 12s or more)',
    )
    .option('--rate <n/s>', 'open loop at this rate (default: 200/s; for --metric rate none)')
    .option(
      '--baseline <file>',
      'instead of a second variant: runs that this file keeps, or else will keep',
    )
    .option('--update-baseline', 'record new runs for this kind of machine in the --baseline file')
    .option('--markdown <file>', 'write the answer there, for a pull request')
    .option('--force', 'compare directories of runs though machine, version or load differ')
    .option('--json', 'the result as JSON on standard output')
    .option('--verbose', 'more of what happens, on standard error');
  for (const option of run.options) {
    if (!OF_RUN_ALONE.has(option.long ?? '')) compare.addOption(option);
  }
  compare.action(async (directories: readonly string[], flags: CompareFlags) => {
    const { compareVerb } = await import('../../experiments/compare/compare.ts');
    const words = wordsForRun(compare, run, (name) => OF_ALL_RUNS.has(name));
    const readRunWords = runWordsReader(run);
    setExit(await compareVerb({ directories, flags, words, readRunWords, argv, perform }));
  });
}
