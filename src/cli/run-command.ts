import { type Command, InvalidArgumentError } from 'commander';
import { DEFAULT_RUN_FLAGS } from '../experiments/run/defaults.ts';
import {
  CLIENT_HELP,
  createAllowOption,
  createOpenOption,
  FULL_RESULT_HELP,
  JSON_HELP,
  KUBECONFIG_HELP,
  repeatableOption,
  START_HELP,
} from './run-args.ts';

/** Adds `gong run` with its options, which several other commands inherit. */
export function addRunCommand(program: Command): Command {
  return program
    .command('run')
    .description('run a workload against a cluster, inject faults, and check the history')
    .option(
      '--target <name>',
      'system under test: a name from gong target ls, one version such as postgres@18, or a ' +
        'target file such as ./my-target.ts',
      DEFAULT_RUN_FLAGS.target,
    )
    .option('--client <command>', CLIENT_HELP)
    .option('--start <command>', START_HELP)
    .option(
      '--bin <command>',
      "test a program that speaks Maelstrom's protocol; Maelstrom's flags work as aliases",
    )
    .option('--latency <ms>', 'with --bin: mean latency of the messages between nodes (default: 0)')
    .option(
      '--latency-dist <name>',
      'with --bin: constant, uniform or exponential latency (default: constant)',
    )
    .option('--log-stderr', "with --bin: print the nodes' standard error")
    .option(
      '--defect <name>',
      'plant a known bug and add the flags that expose it; flags that you pass take precedence',
    )
    .option(
      '--cluster <kind>',
      'where to start the nodes: local, netns or docker',
      DEFAULT_RUN_FLAGS.cluster,
    )
    .option(
      '--endpoints <urls>',
      'test a running cluster instead of starting one: comma-separated node URLs',
    )
    .option('--kubeconfig <file>', KUBECONFIG_HELP)
    .option('--compose <file>', 'start a private copy of the stack in this Compose file')
    .option(
      '--services <names>',
      'with --compose: the comma-separated services that are the nodes (default: all, if they have one image)',
    )
    .option(
      '--ports <client,peer>',
      "with --compose: the nodes' client port and optionally their peer port, inside the containers (default: each service's first port)",
    )
    .option(
      '--data-dir <path>',
      "with --compose: the nodes' data directory, which gets the disk faults (default: inferred from the mounts and the image)",
    )
    .option(
      '--egress <subnets>',
      'with --compose: comma-separated IPv4 addresses or subnets outside the stack that its services may reach, or none (default: public web servers)',
    )
    .option(
      '--nodes <n>',
      'number of nodes (default: 5 unless the target has its own default; required to start the nodes of a target file)',
    )
    .option(
      '--workload <name>',
      'workload to run, from gong workloads (default: register, or another workload that the target supports)',
    )
    .option('--duration <time>', 'how long the workload runs', DEFAULT_RUN_FLAGS.duration)
    .option(
      '--concurrency <n>',
      'number of clients, or 2n for two per node; with --rate, the maximum number of operations in flight',
      DEFAULT_RUN_FLAGS.concurrency,
    )
    .option(
      '--rate <n/s>',
      'start operations at a fixed rate, such as 500/s (open loop); latency is measured from ' +
        'the scheduled start',
    )
    .option(
      '--operation-timeout <time>',
      'how long a client waits for a response; with --bin, as long as in Maelstrom',
      DEFAULT_RUN_FLAGS.operationTimeout,
    )
    .option(
      '--key-ops <n>',
      'number of operations on a key before a new key replaces it',
      DEFAULT_RUN_FLAGS.keyOps,
    )
    .option('--values <n>', 'write values from 0 to n-1 instead of unique values')
    .option(
      '--nemesis <kinds>',
      'comma-separated faults from gong nemeses, such as partition,kill or partition:leader-minority',
      DEFAULT_RUN_FLAGS.nemesis,
    )
    .option(
      '--nemesis-interval <time>',
      'time from one fault to the next',
      DEFAULT_RUN_FLAGS.nemesisInterval,
    )
    .option(
      '--faults-at-once <n>',
      'let up to this many faults overlap; each of n sequences has one fault per interval (default: 1)',
    )
    .option(
      '--fault-duration <range>',
      'duration of each fault, such as 2..8s (default: a share of the interval)',
    )
    .option(
      '--hook-timeout <time>',
      'timeout for each call of a fault script (--nemesis exec:FILE)',
      DEFAULT_RUN_FLAGS.hookTimeout,
    )
    .option(
      '--schedule <file>',
      'replay the faults of a run directory or a schedule file, or a replay file of gong hunt',
    )
    .option(
      '--from <version>',
      'version that the nodes start with, for --nemesis rolling:upgrade or rolling:downgrade',
    )
    .option(
      '--to <version>',
      'version that --nemesis rolling:upgrade or rolling:downgrade moves the nodes to',
    )
    .addOption(
      repeatableOption(
        '--threshold <condition>',
        "exit with 3 unless the condition holds, such as 'p99(read) < 50ms', 'unavailable < 3s', 'ok(write) > 99%', 'staleness(max) < 200ms', 'versions(max) < 2'; repeatable",
      ),
    )
    .option(
      '--spares <n>',
      'number of extra nodes that membership faults can add (default: 2 with such faults, otherwise 0)',
    )
    .option(
      '--read-mode <mode>',
      "read mode of the target, such as linearizable, lease or stale (default: the target's first mode)",
    )
    .option('--sessions', 'resend unanswered writes within client sessions, with any workload')
    .option(
      '--isolation <level>',
      'transaction isolation level: one that the target offers, or one below its guaranteed level',
    )
    .addOption(createAllowOption())
    .option(
      '--read-from <whom>',
      'nodes that clients send reads to: any, leader or follower',
      DEFAULT_RUN_FLAGS.readFrom,
    )
    .addOption(
      repeatableOption(
        '--set <name=value>',
        'change a target setting, or a workload setting as workload.NAME=VALUE; repeatable',
      ).argParser(appendSetOption),
    )
    .option('--base-port <port>', 'assign node ports from this one up, instead of free ports')
    .option('--seed <seed>', 'seed for the fault plan and the generated operations')
    .option(
      '--budget <time,size>',
      'time and memory limits of the checker',
      DEFAULT_RUN_FLAGS.budget,
    )
    .option('--expect <file>', 'JSON file of known violations that do not fail the run')
    .option('--allow-documented', 'do not fail for anomalies that the target documents')
    .option('--stop-on-violation', 'stop the run at the first violation (default with --defect)')
    .option('--no-stop-on-violation', 'continue after a violation, even with --defect')
    .option('--until-failure <n>', 'repeat the run until it fails, at most this many times')
    .option('--no-protocol-checks', 'do not check the roles and terms that the nodes report')
    .option(
      '--progress-timeout <time>',
      'exit with 3 if no read or no write succeeds for this long although a majority is healthy',
    )
    .option('--max-disk <size>', 'stop the run before it writes more than this, such as 2GiB')
    .option('--no-html', 'do not write report.html')
    .addOption(createOpenOption())
    .option('--dry-run', 'print the plan and exit without starting anything')
    .option('--results-dir <dir>', 'directory to write results to', DEFAULT_RUN_FLAGS.resultsDir)
    .option(
      '--suite <name>',
      'subdirectory of the results directory to store the run in',
      DEFAULT_RUN_FLAGS.suite,
    )
    .option('--json', JSON_HELP)
    .option('--verbose', FULL_RESULT_HELP);
}

function appendSetOption(value: string, before: readonly string[]): readonly string[] {
  if (!/^[^=]+=/.test(value)) throw new InvalidArgumentError('expected NAME=VALUE.');
  return [...before, value];
}
