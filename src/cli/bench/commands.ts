import type { BenchFlags } from '../../experiments/bench/config.ts';
import { type CommandContext, repeatableOption } from '../run-args.ts';
import { executeReportedExperiment } from '../execute.ts';
import { listOptionsIn } from '../../lib/options/values.ts';
import { addFlags } from '../../lib/options/command-line.ts';
import { addLoadFlags } from '../load-flags.ts';

export function addBenchCommand({
  program,
  argv,
  executeRepetition,
  setExit,
}: CommandContext): void {
  const bench = program
    .command('bench')
    .description('measure throughput and latency without faults, while checking linearizability');
  addLoadFlags(bench, 'bench')
    .option(
      '--workload <file>',
      'take the load from pgbench scripts such as ./read.sql@9,./order.sql@1 or from a YCSB workload file, or measure and check the operations of a workload file such as ./seats.ts',
    )
    .option('--duration <time>', 'duration of each measurement (default: 2s)')
    .option(
      '--repeat <n>',
      'repeat the benchmark on fresh clusters; 3 or more give confidence intervals',
    )
    .option(
      '--rate <n/s>',
      'run an open loop at this rate; latency is measured from the scheduled start',
    )
    .addOption(
      repeatableOption(
        '--threshold <condition>',
        "exit 3 unless every measurement meets a condition, such as 'p99(read) < 20ms', 'rate > 1000/s' or 'errors < 1%'; repeatable",
      ),
    )
    .option(
      '--shard <i/n>',
      'be one of n machines that load --endpoints at once; add the shards with gong merge',
    )
    .option(
      '--start-at <time>',
      'start the load at this Unix time or ISO 8601 time; required with --shard',
    )
    .option(
      '--commit <id>',
      'commit to record with the results (default: the commit of the working directory)',
    )
    .option('--no-ceiling', 'skip the baseline measurement against a bare HTTP server');
  addFlags(bench, listOptionsIn('bench'), {
    defect: 'enable a planted bug in every node',
    nodes: 'number of nodes (default: 3 unless the target needs another number)',
    readMode: 'read mode for the load and for the checked clients',
    isolation: 'isolation level of the operations, if the target offers several',
    seed: 'random seed, to repeat the same operations',
    verbose: 'print more details on standard error',
    set: 'change a target setting; repeatable',
  }).action(async (flags: BenchFlags) => {
    const { runBench } = await import('../../experiments/bench/bench.ts');
    setExit(
      await executeReportedExperiment(flags, (control) =>
        runBench(flags, argv, control, executeRepetition),
      ),
    );
  });
}
