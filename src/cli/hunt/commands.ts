import { type CommandContext, inheritRunOptions } from '../run-args.ts';
import type { HuntFlags } from '../../experiments/hunt/run-hunt.ts';
import { executeExperiment } from '../execute.ts';

/** The options of `gong run` that describe a single run, and that a hunt therefore lacks. */
const OMITTED_RUN_FLAGS = (
  '--duration --nemesis-interval --schedule --from --to --threshold --base-port ' +
  '--stop-on-violation --no-stop-on-violation --max-disk --no-html --suite --log-stderr'
).split(' ');

export function addHuntCommand({ program, run, runTrial, setExit }: CommandContext): void {
  const hunt = program
    .command('hunt')
    .description('search for bugs with many short runs, and shrink the first failure')
    .option('--budget <time>', 'time limit of the search', '5m')
    .option('--keep-going', 'search for the whole budget instead of stopping at the first finding')
    .option('--jobs <n>', 'number of trials to run at once (default: depends on cores and target)')
    .option(
      '--shrink-budget <time>',
      'time limit for shrinking and repeating the findings (default: the rest of --budget, but at least 2m or one budget)',
    )
    .option('--no-shrink', 'report a finding without shrinking or repeating it')
    .option('--defect <name>', 'plant a known bug')
    .option('--nodes <n>', "number of nodes (default: the target's own default, or 3 and 5)")
    .option('--workload <name>', 'use only this workload (default: all that the target supports)')
    .option('--read-mode <mode>', 'use only this read mode (default: all that are linearizable)')
    .option('--concurrency <n>', 'number of clients (default: drawn for each trial)')
    .option('--nemesis <kinds>', 'draw only these faults (default: all that the target survives)')
    .option('--faults-at-once <n>', 'let up to this many faults overlap (default: 3)')
    .option('--fault-duration <range>', 'duration of each fault (default: 0.5 to 6 failover times)')
    .option(
      '--progress-timeout <time>',
      'how long a healthy majority may complete no read or no write (default: 15 failover times, at least 10s)',
    )
    .option('--no-protocol-checks', 'check neither the reported roles and terms nor the progress')
    .option('--seed <seed>', 'seed for drawing the trials');
  inheritRunOptions(hunt, run, OMITTED_RUN_FLAGS);
  hunt.action(async (flags: HuntFlags) => {
    const { runHuntCommand } = await import('../../experiments/hunt/run-hunt.ts');
    const isGiven = (name: string): boolean => hunt.getOptionValueSource(name) === 'cli';
    setExit(
      await executeExperiment(flags, (control) =>
        runHuntCommand(flags, isGiven, control, runTrial),
      ),
    );
  });
}
