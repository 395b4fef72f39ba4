// Compares three reference nodes with three etcd nodes: npm run bench:raft [-- --short …]
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { startBareServer } from '../../../experiments/bench/load/ceiling.ts';
import { startBenchClusters, exitOnSignals, etcdVersion, RESULTS_DIR } from './bring-up.ts';
import {
  type OperationAndConnections,
  type AggregatedMeasurements,
  aggregateRepetitions,
  isBackgroundLoadLow,
  BACKGROUND_CORES_MAX,
} from './figures.ts';
import { evaluateGoals, isBatchingGoalApplicable } from './goals.ts';
import { measureLoad } from './load.ts';
import { measureRounds, type ComparedSystems } from './rounds.ts';
import { ETCD_GATEWAY_NOTE, formatTableRows } from './table.ts';
import { type Operation, BENCH_OPERATION_KINDS, type BenchmarkedStore } from './system.ts';
import { claimPorts } from '../../../clusters/local/ports.ts';
import { defined } from '../../../lib/assert.ts';

const HELP = `npm run bench:raft -- [options]

  --short               one repetition of one second, at 1 and 64 connections
  --repetitions N       the median is reported (default 5); required goals get twice as many
  --connections N,…     default 1,16,64,256
  --operations TEXT,…   default write,linearizable read,stale read
  --seconds N           the duration of each measurement (default 2)
  --minutes N           start no measurement after this time (default 11)
  --json FILE           the result file (default results/bench-raft.json)
  --against DIRECTORY   also measure another installed checkout of Gong; this one must not be slower
  --profile             write CPU profiles of the nodes to results/bench-raft-profiles
  GONG_REQUIRE=etcd     fail if etcd is not installed
`;

const { values } = parseArgs({
  options: {
    short: { type: 'boolean', default: false },
    repetitions: { type: 'string' },
    connections: { type: 'string' },
    operations: { type: 'string', default: BENCH_OPERATION_KINDS.join(',') },
    seconds: { type: 'string' },
    minutes: { type: 'string', default: '11' },
    json: { type: 'string', default: path.join(RESULTS_DIR, 'bench-raft.json') },
    against: { type: 'string' },
    profile: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});
if (values.help) {
  process.stdout.write(HELP);
  process.exit(0);
}

function exitWithUsage(what: string): never {
  process.stderr.write(`${what}\n${HELP}`);
  process.exit(64);
}

function parsePositive(name: string, text: string): number {
  const value = Number(text);
  return value > 0 ? value : exitWithUsage(`--${name} takes a number above 0, not ${text}`);
}

const repetitions = parsePositive('repetitions', values.repetitions ?? (values.short ? '1' : '5'));
const seconds = parsePositive('seconds', values.seconds ?? (values.short ? '1' : '2'));
const connections = (values.connections ?? (values.short ? '1,64' : '1,16,64,256'))
  .split(',')
  .map((text) => parsePositive('connections', text));
const operations = values.operations
  .split(',')
  .map(
    (text): Operation =>
      BENCH_OPERATION_KINDS.find((known) => known === text) ??
      exitWithUsage(`--operations takes some of ${BENCH_OPERATION_KINDS.join(', ')}, not ${text}`),
  );
const chosen: readonly OperationAndConnections[] = operations.flatMap((operation) =>
  connections.map((count) => ({ operation, connections: count })),
);
/** Combinations with a required goal are measured twice in each round. */
const combinations: readonly OperationAndConnections[] = [
  ...chosen,
  ...chosen.filter(isBatchingGoalApplicable),
];
const deadlineMs = performance.now() + 60_000 * parsePositive('minutes', values.minutes);
const CPU_PROFILES_DIR = path.join(RESULTS_DIR, 'bench-raft-profiles');

const print = (text: string): void => void process.stdout.write(`${text}\n`);

if (values.against !== undefined && !existsSync(path.join(values.against, 'node_modules'))) {
  exitWithUsage(`${values.against} is not an installed checkout of Gong: run npm ci there`);
}

/** Writes every key, and returns a node's responses for the bare server to repeat. */
async function populateKeys(gong: BenchmarkedStore): Promise<Record<'GET' | 'PUT', string>> {
  const url = await gong.leaderUrl();
  let write = '';
  for (const { method, path: at, body } of gong.requestsFor('write')) {
    write = await (
      await fetch(url + at, { method, ...(body === undefined ? {} : { body }) })
    ).text();
  }
  const [read] = gong.requestsFor('linearizable read');
  return { GET: await (await fetch(`${url}${read?.path}`)).text(), PUT: write };
}

/** Warms up the JIT compilers, and writes etcd's keys. */
async function warmUp({ gong, etcd, other, bare }: ComparedSystems): Promise<void> {
  for (const operation of BENCH_OPERATION_KINDS) {
    for (const system of [gong, etcd, other, bare]) {
      if (system === undefined) continue;
      const measuredMs = values.short ? 500 : 3000;
      await measureLoad(system, { operation, connections: 64, leadInMs: 0, measuredMs });
    }
  }
}

async function runBenchmark(): Promise<readonly AggregatedMeasurements[]> {
  await using clusters = await startBenchClusters({
    log: print,
    against: values.against,
    execArgv: values.profile ? ['--cpu-prof', `--cpu-prof-dir=${CPU_PROFILES_DIR}`] : [],
  });
  const { gong, etcd, other } = clusters;
  await using claimed = await claimPorts(1);
  // A bare server that returns a node's responses is the upper bound for this machine.
  await using server = await startBareServer({
    directory: clusters.directory,
    port: defined(claimed.ports[0], 'no port was claimed'),
    answers: await populateKeys(gong),
  });
  const bare: BenchmarkedStore = {
    name: 'bare node:http',
    leaderUrl: async () => server.url,
    requestsFor: (operation) => gong.requestsFor(operation),
    pids: [server.pid],
    readFsyncCount: async () => undefined,
  };
  const systems = { gong, etcd, other, bare };
  await warmUp(systems);
  const found = await measureRounds(systems, {
    combinations,
    repetitions,
    // New connections deoptimize the servers' code, so each measurement needs a lead-in.
    leadInMs: values.short ? 200 : 1000,
    measuredMs: 1000 * seconds,
    deadlineMs,
    onRepetition: (cell, repetition) => {
      const { gong: ours, etcd: theirs } = repetition;
      const rate = (of: typeof theirs): string => of?.requestsPerSecond.toFixed(0) ?? '-';
      process.stderr.write(
        `${cell.operation} at ${cell.connections}: ${rate(ours)} and ${rate(theirs)} req/s` +
          `${isBackgroundLoadLow(repetition) ? '' : ' *'}\n`,
      );
    },
  });
  saveResultsJson(found);
  return [...found].map(([cell, list]) => aggregateRepetitions(cell, list));
}

function saveResultsJson(found: Awaited<ReturnType<typeof measureRounds>>): void {
  mkdirSync(path.dirname(values.json), { recursive: true });
  const machine = {
    cpus: os.cpus().map(({ model }) => model),
    platform: `${os.platform()} ${os.release()} ${os.arch()}`,
  };
  const versions = { node: process.version, etcd: etcdVersion() };
  const measured = [...found].map(([cell, list]) => ({
    ...aggregateRepetitions(cell, list),
    repetitions: list,
  }));
  const result = { machine, versions, seconds, note: ETCD_GATEWAY_NOTE, measured };
  writeFileSync(values.json, `${JSON.stringify(result, null, 1)}\n`);
}

exitOnSignals();
const all = await runBenchmark();
print(formatTableRows(...all));
print(`\n${ETCD_GATEWAY_NOTE}`);
print('The ceiling is a bare node:http server that returns the same bodies under the same load.');
if (all.some(({ quiet }) => quiet === 0)) {
  print(`*  other programs used more than ${BACKGROUND_CORES_MAX} cores in every repetition`);
}
const goals = all.flatMap(evaluateGoals);
for (const { text, isRequired, isMet } of goals) {
  print(`${isMet ? 'met   ' : 'MISSED'} ${isRequired ? 'must  ' : 'target'} ${text}`);
}
const failures = all.reduce(
  (sum, { gong, etcd, bare }) => sum + gong.failures + (etcd?.failures ?? 0) + bare.failures,
  0,
);
if (failures > 0) print(`${failures} requests failed: the figures are not reliable`);
print(values.json);
process.exit(failures > 0 || goals.some(({ isRequired, isMet }) => isRequired && !isMet) ? 1 : 0);
