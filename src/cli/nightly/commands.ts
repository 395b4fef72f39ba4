import type { CommandContext } from '../run-args.ts';
import type { NightlyFlags } from '../../experiments/nightly/nightly.ts';
import { executeReportedExperiment } from '../execute.ts';
import { createFlag } from '../../lib/options/command-line.ts';

export function addNightlyCommand({ program, setExit }: CommandContext): void {
  program
    .command('nightly')
    .description('run a test suite within a time budget')
    .argument('[suite]', 'suite in gong.config.ts (default: nightly, or the only suite)')
    .option('--config <file>', 'configuration file (default: gong.config.ts)')
    .option('--budget <time>', "time budget (default: the suite's budget, or 1h)")
    .option('--shard <i/n>', 'run only shard i of n, to split the suite across machines')
    .option('--only <text>', 'run only combinations whose names contain this text')
    .option('--seed <text>', 'base seed of the simulated runs (default: the date)')
    .option('--keep <days>', 'delete results of this suite that are older than this, such as 30d')
    .option('--dry-run', 'list the combinations without running them')
    .option('--results-dir <dir>', 'directory for the results', 'results')
    .option('--json', 'print the result as JSON')
    .addOption(createFlag('open'))
    .option('--verbose', 'print details to standard error')
    .action(async (suite: string | undefined, flags: NightlyFlags) => {
      const { runNightlyCommand } = await import('../../experiments/nightly/nightly.ts');
      // A dry run lists the combinations as text, even with --json.
      const output = flags.dryRun === true ? {} : flags;
      setExit(
        await executeReportedExperiment(output, (control) =>
          runNightlyCommand(suite, flags, control),
        ),
      );
    });
}
