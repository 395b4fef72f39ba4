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
    .description('compare the performance of two configurations with paired runs')
    .argument('[dirs...]', 'compare stored runs instead: two run directories, or two directories of runs')
    .addOption(
      new Option(
        '--variant <text>',
        "named configuration, such as 'quick: raft.fsync=never --nodes 3'; pass it twice",
      )
        .argParser((text: string, before: readonly string[]) => [...before, text])
        .default([], 'the two values of a repeated --set'),
    )
    .option(
      '--metric <name>',
      'metric that decides the comparison, such as p50, p99(read), rate, unavailable or ' + 'leaderless (default: p50; unavailable with faults)',
    )
    .option('--precision <share>', 'smallest relative difference to detect, from 0.5% to 50%', '5%')
    .option('--max-time <time>', 'start no new pair of runs after this time', '10m')
    .option(
      '--duration <time>',
      'how long the workload runs in each run (default: 5s; at least 12s with faults)',
    )
    .option('--rate <n/s>', 'start operations at a fixed rate (default: 200/s; closed loop with --metric rate)')
    .option(
      '--baseline <file>',
      'compare with the runs stored in this file; if the file does not exist, record them',
    )
    .option('--update-baseline', 'record new runs for this machine type in the --baseline file')
    .option('--markdown <file>', 'write the result to this Markdown file, for example for a pull request')
    .option('--force', 'compare stored runs even if their machine, version or load differs')
    .option('--json', 'print the result as JSON on standard output')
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
