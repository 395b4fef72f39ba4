import type { Command } from 'commander';

/** Has no default, because any value would select the load of a benchmark. */
function append(text: string, previous: readonly string[] = []): readonly string[] {
  return [...previous, text];
}

/** Adds the flags of the load that `gong bench`, `gong compare` and `gong sweep` share. */
export function addLoadFlags(command: Command, scope: 'bench' | 'series'): Command {
  const isBench = scope === 'bench';
  const operations =
    'write, read, read:MODE, insert, scan, cas, txn, ycsb-a to ycsb-f, mixed:90/10 (reads/writes), or a mix such as read:70+update:20+insert:5+scan:3+read-modify-write:2';
  if (!isBench)
    command.optionsGroup(
      'Load of a benchmark (any of these options, or pgbench scripts or a YCSB file as --workload):',
    );
  return command
    .option(
      `--operations <${isBench ? 'list' : 'mix'}>`,
      isBench
        ? `measured in turn: reads (in every mode), ${operations} (default: write,read)`
        : `${operations} (default: mixed:50/50)`,
    )
    .option(
      '--request <text>',
      "your own HTTP request or Redis command as '[NAME: ]REQUEST[@WEIGHT]', such as 'GET /users/{key}@9'; repeatable",
      append,
    )
    .option(
      '--header <text>',
      "header of each HTTP request, where env:NAME reads a variable, such as 'Authorization: Bearer env:TOKEN'; repeatable",
      append,
    )
    .option('--define <name=value>', 'variable of the pgbench scripts; repeatable', append)
    .option(
      '--query-mode <name>',
      'how pgbench scripts send statements to PostgreSQL: simple, extended or prepared (default: simple)',
    )
    .option(
      `--connections <${isBench ? 'list' : 'n'}>`,
      isBench
        ? 'comma-separated connection counts, measured in turn (default: 1,16,64)'
        : 'number of connections (default: 16; 64 with --rate or --knee)',
    )
    .option(
      '--keys <n>',
      'number of keys that the load phase writes or {key} selects, up to 10000000 (default: 1000)',
    )
    .option(
      '--distribution <name>',
      'key distribution: uniform, zipfian, latest or hotspot (default: uniform; zipfian with ycsb-a to ycsb-f)',
    )
    .option(
      '--value-size <size>',
      'size of the values, or a mix such as 256B,4KiB or 100B..4KiB (default: 100B; 1000B with ycsb-a to ycsb-f)',
    )
    .option(
      '--knee <bound>',
      "find the highest rate that meets a latency bound, such as 'p99 < 20ms'",
    )
    .option('--warmup <time>', 'duration of the unmeasured load of each operation (default: 1.5s)')
    .option(
      '--workers <n>',
      'processes that share the connections and the rate (default: as the cores allow; 1 for a target file or driver)',
    )
    .option(
      '--init <script>',
      "prepare each new store with a .sql file or a command, such as 'pgbench -i'",
    )
    .option('--all-nodes', 'spread the connections over all nodes instead of using the leader')
    .option(
      '--max-error-rate <percent>',
      'exit 5 if more operations fail or time out (default: 5%; 0% with --knee)',
    );
}
