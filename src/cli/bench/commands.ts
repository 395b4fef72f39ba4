import { Option } from 'commander';
import type { BenchFlags } from '../../experiments/bench/config.ts';
import { type CommandContext, repeatableOption } from '../run-args.ts';
import { executeExperiment } from '../execute.ts';
import { listOptionsIn } from '../../lib/options/values.ts';
import { addFlags } from '../../lib/options/command-line.ts';

export function addBenchCommand({
  program,
  argv,
  executeRepetition,
  setExit,
}: CommandContext): void {
  const bench = program
    .command('bench')
    .description('measure throughput and latency without faults, while checking linearizability')
    .option(
      '--operations <list>',
      'write, read, read:MODE, reads (in every mode), mixed:90/10 (reads/writes), cas, txn, ycsb-a to ycsb-f',
      'write,read',
    )
    .addOption(
      new Option(
        '--workload <file>',
        'measure and check the operations of a workload file, such as ./seats.ts',
      ).conflicts(['operations', 'keys', 'distribution', 'valueSize', 'shard']),
    )
    .option(
      '--connections <list>',
      'comma-separated connection counts, measured in turn (default: 1,16,64)',
    )
    .option(
      '--workers <n>',
      'processes that share the connections and the rate (default: as the cores allow; 1 for a target file or driver)',
    )
    .option('--duration <time>', 'duration of each measurement', '2s')
    .option('--warmup <time>', 'duration of the unmeasured load of each operation (default: 1.5s)')
    .option(
      '--repeat <n>',
      'repeat the benchmark on fresh clusters; 3 or more give confidence intervals',
    )
    .option('--keys <n>', 'number of keys that the load phase writes, up to 10000000', '1000')
    .option(
      '--distribution <name>',
      'key distribution: uniform or zipfian (default: uniform; zipfian with YCSB)',
    )
    .option('--value-size <size>', 'size of each written value (default: 100B; 1000B with YCSB)')
    .option('--all-nodes', 'spread the connections over all nodes instead of using the leader')
    .option(
      '--rate <n/s>',
      'run an open loop at this rate; latency is measured from the scheduled start',
    )
    .option(
      '--knee <bound>',
      "find the highest rate that meets a latency bound, such as 'p99 < 20ms'",
    )
    .option(
      '--max-error-rate <percent>',
      'exit 5 if more operations fail or time out (default: 5%; 0% with --knee)',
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
    seed: 'random seed, to repeat the same operations',
    verbose: 'print more details on standard error',
    set: 'change a target setting; repeatable',
  }).action(async (flags: BenchFlags) => {
    const { runBench } = await import('../../experiments/bench/bench.ts');
    setExit(
      await executeExperiment(flags, (control) =>
        runBench(flags, argv, control, executeRepetition),
      ),
    );
  });
}
