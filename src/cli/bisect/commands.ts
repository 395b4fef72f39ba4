import type { BisectFlags } from '../../experiments/bisect/bisect.ts';
import { executeExperiment } from '../execute.ts';
import { type CommandContext, JSON_HELP, VERBOSE_HELP } from '../run-args.ts';

export function addBisectCommand({ program, setExit }: CommandContext): void {
  program
    .command('bisect')
    .description('find the commit that introduced a finding, in a temporary clone')
    .argument('<replay>', 'replay file of a hunt or a nightly run')
    .requiredOption('--good <commit>', 'an older commit without the finding')
    .option('--bad <commit>', 'a commit with the finding', 'HEAD')
    .option('--build <command>', 'shell command that builds the store at each commit')
    .option('--json', JSON_HELP)
    .option('--verbose', VERBOSE_HELP)
    .action(async (replay: string, flags: BisectFlags) => {
      const { runBisectCommand } = await import('../../experiments/bisect/bisect.ts');
      setExit(
        await executeExperiment(flags, (control) => runBisectCommand(replay, flags, control)),
      );
    });
}
