import type { CompareFlags } from '../../experiments/compare/plan.ts';
import {
  type CommandContext,
  JSON_HELP,
  repeatableOption,
  SEQUENTIAL_HELP,
  SIMULTANEOUS_HELP,
  VERBOSE_HELP,
} from '../run-args.ts';
import { executeReportedExperiment } from '../execute.ts';
import { listOptionsIn } from '../../lib/options/values.ts';
import { addFlags, readGivenOptions } from '../../lib/options/command-line.ts';
import { OUTPUT_HEADING } from '../../lib/options/help-groups.ts';
import { addLoadFlags } from '../load-flags.ts';

export function addCompareCommand(context: CommandContext): void {
  const { program, argv, perform, setExit } = context;
  const compare = program
    .command('compare')
    .description('compare the performance of two configurations with paired runs')
    .argument(
      '[dirs...]',
      'compare stored results instead: two directories, each with runs or benchmarks',
    )
    .addOption(
      repeatableOption(
        '--variant <text>',
        "named configuration, such as 'quick: raft.fsync=never --nodes 3'; pass it twice",
        'the two values of a repeated --set',
      ),
    )
    .option(
      '--metric <name>',
      'metric that decides the comparison, such as p50, p99(read), rate, visibility(p99), unavailable or ' +
        'leaderless (default: p50; unavailable with faults; rate or knee with the load of a benchmark)',
    )
    .option('--precision <share>', 'smallest relative difference to detect, from 0.5% to 50%', '5%')
    .option('--sequential', SEQUENTIAL_HELP)
    .option('--simultaneous', SIMULTANEOUS_HELP)
    .option(
      '--max-time <time>',
      'start no new pair of runs after this time, except to confirm a winner',
      '10m',
    )
    .option(
      '--duration <time>',
      'measured time of each run (default: 2s; 5s if sequential; at least 12s with faults)',
    )
    .option(
      '--rate <n/s>',
      'start operations at a fixed rate (default: 200/s, or 30/s with --rtt and for kubernetes and cockroachdb; closed loop with --metric rate)',
    )
    .option(
      '--baseline <file>',
      'compare with the runs stored in this file; if the file does not exist, record them',
    )
    .option('--update-baseline', 'record new runs for this machine type in the --baseline file')
    .option(
      '--markdown <file>',
      'write the result to this Markdown file, for example for a pull request',
    )
    .option('--force', 'compare stored runs even if their machine, version or load differs')
    .optionsGroup(OUTPUT_HEADING)
    .option('--json', JSON_HELP)
    .option('--verbose', VERBOSE_HELP);
  addFlags(addLoadFlags(compare, 'series'), listOptionsIn('series'));
  const endpointLists: string[] = [];
  compare.on('option:endpoints', (list: string) => endpointLists.push(list));
  compare.action(async (directories: readonly string[], flags: CompareFlags) => {
    const { runCompareCommand } = await import('../../experiments/compare/compare.ts');
    const options = readGivenOptions(compare);
    const request = { flags: { ...flags, endpointLists }, options, argv, perform };
    setExit(
      await executeReportedExperiment(flags, (control) =>
        runCompareCommand(directories, request, control),
      ),
    );
  });
}
