import { type Command, Option } from 'commander';
import type { ExitCode } from '../../lib/exit-codes.ts';
import type { BenchFlags } from '../../experiments/bench/config.ts';

export function addBench(
  program: Command,
  argv: readonly string[],
  setExit: (code: ExitCode) => void,
): void {
  program
    .command('bench')
    .description('measure throughput and latency without faults, and check answers meanwhile')
    .option('--target <name>', 'the system under test, or a file: ./my-target.ts', 'raft')
    .option('--defect <name>', 'plant a bug in every node')
    .option('--endpoints <urls>', 'the nodes of a cluster that runs already, by comma')
    .option('--nodes <n>', 'number of nodes (default: 3)')
    .addOption(
      new Option('--set <name=value>', 'a tunable of the target; repeatable')
        .argParser((text, before: readonly string[]) => [...before, text])
        .default([], 'none'),
    )
    .option(
      '--operations <list>',
      'write, read, read:MODE, reads (in every mode), mixed:90/10 (reads/writes), cas, txn',
      'write,read',
    )
    .option('--connections <list>', 'how many at a time: one after the other (default: 1,16,64)')
    .option('--duration <time>', 'of each measurement', '2s')
    .option('--keys <n>', 'how many keys the load uses', '1000')
    .option('--distribution <name>', 'which of them it uses most: uniform, zipfian', 'uniform')
    .option('--value-size <size>', 'of each value that is written', '100B')
    .option('--rate <n/s>', 'open loop at this rate; latency counts from the intended start')
    .option('--knee <bound>', "find the highest rate that keeps a bound, such as 'p99 < 20ms'")
    .option(
      '--max-error-rate <percent>',
      'exit 5 if more operations fail or go unanswered (default: 5%; with --knee 0%)',
    )
    .option('--no-ceiling', 'do not put a bare HTTP server under the same load')
    .option('--read-mode <mode>', 'what "read" means, here and for the clients that are checked')
    .option('--base-port <port>', 'use the ports from here on instead of free ones')
    .option('--seed <seed>', 'repeats the operations drawn')
    .option('--dry-run', 'print what would be measured, and start nothing')
    .option('--results-dir <dir>', 'where run directories go', 'results')
    .option('--json', 'the result as JSON on standard output')
    .option('--verbose', 'more of what happens, on standard error')
    .action(async (flags: BenchFlags) => {
      const { benchVerb } = await import('../../experiments/bench/bench.ts');
      setExit(await benchVerb(flags, argv));
    });
}
