/** The content of `gong COMMAND -h`, which must fit into 80 columns and 23 lines. */
export interface ShortHelp {
  /** A short description of each common option, by flag. The parser supplies the default. */
  readonly options: Readonly<Record<string, string>>;
  /** The arguments of three commands. */
  readonly examples: readonly [string, string, string];
}

const TARGET = { '--target': 'system name or target file' };
const NODES = { '--nodes': 'number of nodes' };
const WORKLOAD = { '--workload': 'workload from gong workloads, or a workload file' };
const NEMESIS = { '--nemesis': 'faults from gong nemeses' };
const ENDPOINTS = { '--endpoints': 'use a running cluster instead of starting one' };
const SETTING = { '--set': 'change a setting of the target; repeatable' };
const RATE = { '--rate': 'start operations at a fixed rate, such as 500/s' };
const MEASUREMENT = {
  '--metric': 'deciding metric, such as p99(read) or rate',
  '--duration': 'measured time of each run',
};
const DRY_RUN = { '--dry-run': 'print the plan and start nothing' };
const JSON_OUTPUT = { '--json': 'print the result as JSON' };

/** The short help of the commands with many options. The others always print their full help. */
export const SHORT_HELP: Readonly<Record<string, ShortHelp>> = {
  run: {
    options: {
      ...TARGET,
      ...NODES,
      '--cluster': 'local, netns or docker',
      ...ENDPOINTS,
      ...SETTING,
      ...WORKLOAD,
      '--duration': 'how long the workload runs',
      ...RATE,
      ...NEMESIS,
      '--seed': 'repeat the fault plan and the operations',
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    examples: [
      '--nemesis partition,kill',
      '--target etcd --nodes 3 --nemesis partition:leader --duration 1m',
      '--defect stale-leader-read  # plant a bug and see a violation',
    ],
  },
  hunt: {
    options: {
      ...TARGET,
      ...NODES,
      '--cluster': 'local, netns or docker',
      '--workload': 'use only this workload',
      '--nemesis': 'draw only these faults',
      '--budget': 'time limit of the search',
      '--keep-going': 'do not stop at the first finding',
      '--no-shrink': 'report a finding without shrinking it',
      '--jobs': 'number of trials to run at once',
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    examples: [
      '--target etcd --budget 10m',
      '--target ./my-target.ts --nodes 3 --nemesis partition,kill',
      '--defect stale-leader-read  # plant a bug and search for it',
    ],
  },
  sim: {
    options: {
      '--seeds': 'range of seeds to run',
      '--seed': 'run only this seed',
      '--schedule': 'replay a schedule.json or shrunk.json file',
      '--sim-time': 'simulated duration of each run',
      '--duration': 'start no new seed after this much real time',
      '--defect': 'plant a known bug in every node',
      '--trace': 'write a trace of a single run to this file',
      ...JSON_OUTPUT,
    },
    examples: ['--seeds 1..1000', '--seed 17 --trace trace.txt', '--defect stale-leader-read'],
  },
  check: {
    options: {
      '--model': 'model to check against, or a model file',
      '--isolation': 'isolation level that transactions must satisfy',
      '--budget': 'time and memory limit per file',
      '--explain': 'write explain.md and explain.html',
      '--format': 'input format, if it is not detected',
      '--mapping': "map the input's field names to Gong's",
      '--initial': 'initial state of the objects, as JSON or unknown',
      '--merge': 'merge all files into one history',
      '--json': 'print one line of JSON per file',
    },
    examples: [
      'results/latest',
      'history.edn --model cas-register --explain',
      'transactions.jsonl --isolation snapshot-isolation',
    ],
  },
  stale: {
    options: {
      ...TARGET,
      ...NODES,
      ...ENDPOINTS,
      '--replicas-behind': 'endpoints that send reads to replicas',
      '--duration': 'how long the probe runs',
      ...NEMESIS,
      '--threshold': 'exit with 3 unless the condition holds',
      '--read-modes': 'run and compare these read modes, or all',
      ...JSON_OUTPUT,
    },
    examples: [
      '--target postgres --endpoints env:WRITER_URL,env:READER_URL',
      "history.jsonl --threshold 'staleness(max) < 200ms'",
      '--target etcd --read-modes all',
    ],
  },
  bench: {
    options: {
      ...TARGET,
      ...NODES,
      ...ENDPOINTS,
      ...SETTING,
      '--operations': 'operations to measure',
      '--connections': 'connection counts to measure in turn',
      '--duration': 'duration of each measurement',
      ...RATE,
      '--knee': 'find the highest rate that meets a latency bound',
      '--repeat': 'repetitions; 3 or more give confidence intervals',
      '--threshold': 'exit with 3 unless the condition holds',
      ...JSON_OUTPUT,
    },
    examples: [
      '--target etcd',
      '--operations mixed:90/10 --connections 16 --repeat 3',
      "--operations write --knee 'p99 < 20ms'",
    ],
  },
  compare: {
    options: {
      '--set': 'pass one setting twice to compare its values',
      '--variant': 'named configuration; pass it twice',
      ...MEASUREMENT,
      '--precision': 'smallest difference to detect',
      '--max-time': 'time limit for new pairs of runs',
      '--baseline': 'compare with the runs in this file, or record them',
      ...TARGET,
      ...NEMESIS,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    examples: [
      '--set raft.fsync=always --set raft.fsync=interval',
      "--variant 'three: --nodes 3' --variant 'five: --nodes 5'",
      'results/monday results/tuesday',
    ],
  },
  sweep: {
    options: {
      '--set': 'setting and its comma-separated values; repeatable',
      '--variant': 'named configuration; repeatable',
      ...MEASUREMENT,
      '--repeat': 'runs per combination',
      '--shard': 'run only shard i of n',
      ...TARGET,
      ...NEMESIS,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    examples: [
      '--set raft.fsync=always,interval --set raft.batchDelay=0ms,2ms',
      '--set raft.batchDelay=0ms,2ms,10ms --metric rate',
      '--set raft.batchDelay=0ms,2ms,10ms --shard 1/2',
    ],
  },
};
