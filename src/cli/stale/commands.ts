import { addInputOptions, type ValidNamesForHelp } from '../check/commands.ts';
import type { StaleFlags } from '../../experiments/stale/stale.ts';
import { type CommandContext, JSON_HELP, repeatableOption, VERBOSE_HELP } from '../run-args.ts';
import { executeReportedExperiment } from '../execute.ts';
import { listOptionsIn } from '../../lib/options/values.ts';
import { addFlags, readGivenOptions } from '../../lib/options/command-line.ts';
import { OUTPUT_HEADING } from '../../lib/options/help-groups.ts';

export function addStaleCommand(
  context: CommandContext,
  names: ValidNamesForHelp | undefined,
): void {
  const { program, perform, setExit } = context;
  const stale = program
    .command('stale')
    .description('measure how stale the reads of a store or of a recorded history are')
    .argument(
      '[files...]',
      'history file or run directory, such as results/latest; with --merge, the logs of several clients; without a file, Gong probes the store of --target',
    )
    .option('--merge', 'merge all files into one history, ordered by timestamp')
    .option('--model <name>', `data model of the history: ${names?.models ?? ''}`)
    .addOption(
      repeatableOption(
        '--threshold <condition>',
        "exit with 3 unless the condition holds, such as 'visibility(p99) < 1s', 'staleness(max) < 200ms' or " +
          "'versions(p99) < 2'; statistics are p50, p99 and max; repeatable",
      ),
    )
    .option(
      '--csv <path>',
      'write every stale read to this CSV file (default for a run directory: its stale.csv)',
    );
  addInputOptions(stale, names)
    .optionsGroup(OUTPUT_HEADING)
    .option('--json', JSON_HELP)
    .option('--verbose', VERBOSE_HELP)
    .optionsGroup('')
    .option(
      '--read-modes <modes>',
      'run these read modes (comma-separated, or all) with the same load and faults, and compare ' +
        'them; the options of gong run below apply to these runs and to a probe',
    );
  addFlags(stale, listOptionsIn('stale'));
  stale.action(async (files: string[], flags: StaleFlags) => {
    const { runStaleCommand } = await import('../../experiments/stale/stale.ts');
    setExit(
      await executeReportedExperiment(flags, (control) =>
        runStaleCommand(files, flags, readGivenOptions(stale), control, perform),
      ),
    );
  });
}
