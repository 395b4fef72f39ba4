import type { SweepFlags } from '../../experiments/sweep/plan.ts';
import {
  type CommandContext,
  JSON_HELP,
  repeatableOption,
  SEQUENTIAL_HELP,
  SIMULTANEOUS_HELP,
  VERBOSE_HELP,
} from '../run-args.ts';
import { executeReportedExperiment } from '../execute.ts';
import { DEFAULT_RUN_FLAGS, listOptionsIn } from '../../lib/options/values.ts';
import { addFlags, readGivenOptions } from '../../lib/options/command-line.ts';
import { OUTPUT_HEADING } from '../../lib/options/help-groups.ts';
import { addLoadFlags } from '../load-flags.ts';
import type { MergeFlags } from '../../experiments/control.ts';

export function addSweepCommand(context: CommandContext): void {
  const { program, perform, argv, setExit } = context;
  const sweep = program
    .command('sweep')
    .description('compare every combination of several settings with the first one')
    .addOption(
      repeatableOption(
        '--set <name=values>',
        'setting and its comma-separated values, such as raft.fsync=always,interval; repeatable',
      ),
    )
    .addOption(
      repeatableOption(
        '--variant <text>',
        "named configuration to combine with the settings, such as 'small: --nodes 3'; repeatable",
      ),
    )
    .option('--repeat <n>', 'number of runs per combination', '3')
    .option(
      '--metric <name>',
      'metric that decides the winner, as in gong compare (default: p50; unavailable with faults; rate or knee with the load of a benchmark)',
    )
    .option('--sequential', SEQUENTIAL_HELP)
    .option('--simultaneous', SIMULTANEOUS_HELP)
    .option('--shard <i/n>', 'run only shard i of n; combine the shards with gong merge')
    .option(
      '--duration <time>',
      'measured time of each run (default: 5s; at least 12s with faults)',
    )
    .option(
      '--rate <n/s>',
      'start operations at a fixed rate (default: 200/s, or 30/s with --rtt and for kubernetes and cockroachdb)',
    )
    .option('--fresh', 'move the stored runs of this sweep to sweep-earlier/ and start again')
    .option('--force', 'allow more than 1000 runs')
    .optionsGroup(OUTPUT_HEADING)
    .option('--json', JSON_HELP)
    .option('--verbose', VERBOSE_HELP);
  addFlags(addLoadFlags(sweep, 'series'), listOptionsIn('series'));
  sweep.action(async (flags: SweepFlags) => {
    const { runSweepCommand } = await import('../../experiments/sweep/sweep.ts');
    const request = { flags, options: readGivenOptions(sweep), argv, perform };
    setExit(await executeReportedExperiment(flags, (control) => runSweepCommand(request, control)));
  });
  program
    .command('merge')
    .description('merge the shards of a sweep, a nightly run or a benchmark')
    .argument(
      '<dirs...>',
      'directories written by gong sweep, gong nightly or gong bench with --shard',
    )
    .option(
      '--force',
      'merge even if the shards come from different machine types, store builds, nightly runs or endpoints',
    )
    .option('--suite <name>', 'nightly suite to merge, if the directories contain several')
    .option(
      '--results-dir <dir>',
      'directory to write the merged result to',
      DEFAULT_RUN_FLAGS.resultsDir,
    )
    .option('--json', JSON_HELP)
    .option('--verbose', VERBOSE_HELP)
    .action(async (directories: readonly string[], flags: MergeFlags) => {
      const { mergeResults } = await import('../../experiments/merge.ts');
      setExit(
        await executeReportedExperiment(flags, (control) =>
          mergeResults(directories, flags, argv, control),
        ),
      );
    });
}
