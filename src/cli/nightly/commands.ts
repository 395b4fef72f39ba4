import type { Command } from 'commander';
import type { ExitCode } from '../../lib/exit-codes.ts';
import type { NightlyFlags } from './nightly.ts';

export function addNightly(program: Command, setExit: (code: ExitCode) => void): void {
  program
    .command('nightly')
    .description('do runs of a suite until the time is up, and say what they would have seen')
    .argument('[suite]', 'of gong.config.ts (default: nightly, or the only one)')
    .option('--config <file>', 'in place of gong.config.ts')
    .option('--budget <time>', 'how long the night takes (default: as the suite says, or 1h)')
    .option('--shard <i/n>', 'only this part of all combinations, for several machines')
    .option('--only <text>', 'only combinations with this text in their names')
    .option('--seed <text>', 'draws the seeds of simulated runs (default: the date)')
    .option('--keep <days>', 'remove what nights of this suite left longer ago, such as 30d')
    .option('--dry-run', 'list the combinations, and run none')
    .option('--results-dir <dir>', 'where run directories go', 'results')
    .option('--json', 'the result as JSON on standard output')
    .option('--verbose', 'more of what happens, on standard error')
    .action(async (suite: string | undefined, flags: NightlyFlags) => {
      const { nightlyVerb } = await import('./nightly.ts');
      setExit(await nightlyVerb(suite, flags));
    });
}
