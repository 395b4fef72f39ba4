import type { CommandContext } from '../run-args.ts';
import type { HuntFlags } from '../../experiments/hunt/run-hunt.ts';
import { executeReportedExperiment } from '../execute.ts';
import { listOptionsIn } from '../../lib/options/values.ts';
import { addFlags, readGivenOptions } from '../../lib/options/command-line.ts';

export function addHuntCommand({ program, runTrial, setExit }: CommandContext): void {
  const hunt = program
    .command('hunt')
    .description('search for bugs with many short runs, and shrink the first failure')
    .option('--budget <time>', 'time limit of the search', '5m')
    .option('--keep-going', 'search for the whole budget instead of stopping at the first finding')
    .option(
      '--continue',
      'start with what the latest hunt of this target and these settings has left untested',
    )
    .option('--jobs <n>', 'number of trials to run at once (default: depends on cores and target)')
    .option(
      '--shrink-budget <time>',
      'time limit for shrinking and repeating the findings (default: the rest of --budget, but at least 2m or one budget)',
    )
    .option('--no-shrink', 'report a finding without shrinking or repeating it');
  addFlags(hunt, listOptionsIn('hunt'), {
    defect: 'plant a known bug',
    nodes: "number of nodes (default: the target's own default, or 3 and 5)",
    workload: 'use only this workload (default: all that the target supports)',
    readMode: 'use only this read mode (default: all that are linearizable)',
    concurrency: 'number of clients (default: drawn for each trial)',
    nemesis:
      'draw only these faults (default: all that the target survives; none in a running cluster)',
    faultsAtOnce: 'let up to this many faults overlap (default: 3)',
    faultDuration:
      'duration of each fault (default: 0.5 to 6 failover times, and some of several seconds)',
    operationTimeout:
      'how long a client waits for a response (default: from 400ms to 5s, and in some trials longer than the faults)',
    keyOps: 'number of operations on a key before a new key replaces it (default: 20 or 200)',
    failoverTimeout:
      'how long a fault or the audit waits for a new leader (default: 10 failover times, at least 5s)',
    audit: 'end each trial with an audit (default: some trials)',
    auditFaults: 'comma-separated faults that the audit may inject (default: those of --nemesis)',
    progressTimeout:
      'how long a healthy majority may complete no read or no write (default: 15 failover times, at least 10s and two client timeouts; 30s while that time is unknown)',
    protocolChecks: 'check neither the reported roles and terms nor the progress',
    seed: 'seed for drawing the trials',
  });
  hunt.action(async (flags: HuntFlags) => {
    const { runHuntCommand } = await import('../../experiments/hunt/run-hunt.ts');
    setExit(
      await executeReportedExperiment(flags, (control) =>
        runHuntCommand(flags, readGivenOptions(hunt), control, runTrial),
      ),
    );
  });
}
