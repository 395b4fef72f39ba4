// Compares the writes of gong bench with those of a Go client: npm run bench:etcd [-- --warm-up …]
import { existsSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { defined } from '../../../lib/assert.ts';
import { formatTable } from '../../../report/text/table.ts';
import { DEBIAN_GOPATH, whyDependencyMissing } from '../../testing/needs.ts';
import { median } from '../checker/measure.ts';
import { createDataDirectory, etcdVersion, exitOnSignals } from '../raft/bring-up.ts';
import { type BenchmarkedCluster, startEtcdSystem, startRaftSystem } from '../raft/system.ts';
import {
  createGoLoad,
  createGongLoad,
  measureIntervals,
  type WriteFigures,
  type WriteLoad,
} from './loads.ts';

const HELP = `npm run bench:etcd -- [options]

  --rounds N        the median is reported (default 5)
  --seconds N       the duration of each measurement, after a warm-up of equal length (default 4)
  --connections N   the number of writes in flight (default 64)
  --warm-up         instead, show how the throughput of the reference store rises over time

It needs the Debian packages etcd-server, golang-go and golang-etcd-server-dev.
`;

/** The limit for etcd's CPU time per write under Gong's gRPC client, relative to the Go client. */
const CPU_DEVIATION_MAX = 0.25;
/** The boundaries of the intervals of `--warm-up`. By default, `gong bench` measures in the second. */
const WARM_UP_BOUNDARIES = [0, 2, 4, 8, 16];

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '4' },
    connections: { type: 'string', default: '64' },
    'warm-up': { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});
if (values.help) {
  process.stdout.write(HELP);
  process.exit(0);
}

function exitWithHelp(code: number, what: string): never {
  process.stderr.write(`${what}\n${HELP}`);
  process.exit(code);
}

function parseCount(name: 'rounds' | 'seconds' | 'connections'): number {
  if (/^[1-9]\d*$/.test(values[name])) return Number(values[name]);
  return exitWithHelp(64, `--${name} takes a whole number above 0, not ${values[name]}`);
}

const rounds = parseCount('rounds');
const seconds = parseCount('seconds');
const connections = parseCount('connections');
const missing = (await whyDependencyMissing('etcd')) ?? (await whyDependencyMissing('go'));
if (missing !== undefined) exitWithHelp(75, missing);
if (!existsSync(path.join(DEBIAN_GOPATH, 'src/go.etcd.io/etcd/clientv3')))
  exitWithHelp(75, "etcd's Go client is not installed (Debian: golang-etcd-server-dev)");

const print = (text: string): void => void process.stdout.write(`${text}\n`);

function printTable(rows: readonly (readonly string[])[]): void {
  print(formatTable(rows, { alignRight: (column) => column > 1 }).join('\n'));
}

function formatMedians(all: readonly WriteFigures[]): readonly string[] {
  const metrics = ['perSecond', 'serverMicroseconds'] as const;
  return metrics.map((metric) => median(all.map((one) => one[metric])).toFixed(0));
}

/** One store under one client, and its figures in each round. */
interface Contestant {
  readonly store: BenchmarkedCluster;
  readonly client: string;
  readonly load: WriteLoad;
  readonly figures: WriteFigures[];
}

/** Prints the ratios of the rounds, and returns their median. */
function printRatio(
  text: string,
  metric: keyof WriteFigures,
  a: Contestant,
  b: Contestant,
): number {
  const ratios = a.figures.map((one, i) => one[metric] / (b.figures[i]?.[metric] ?? NaN));
  const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
  print(`${median(ratios).toFixed(2)} (${range})  ${text}`);
  return median(ratios);
}

/** Measures both stores under each client in turns, and returns whether the CPU limit holds. */
async function compareClients(directory: string, goLoad: WriteLoad): Promise<boolean> {
  await using etcd = await startEtcdSystem(path.join(directory, 'etcd'));
  await using raft = await startRaftSystem({ directory: path.join(directory, 'raft') });
  const withGo = (store: BenchmarkedCluster): Contestant => ({
    store,
    client: 'Go',
    load: goLoad,
    figures: [],
  });
  const withGong = (store: BenchmarkedCluster, client: string, ...flags: string[]): Contestant => {
    return {
      store,
      client,
      load: createGongLoad({ directory, connections }, ...flags),
      figures: [],
    };
  };
  const gateway = withGong(etcd, 'Gong, JSON gateway', '--set=etcd.protocol=gateway');
  const grpc = withGong(etcd, 'Gong, gRPC', '--set=etcd.protocol=grpc');
  const [etcdGo, raftGo, raftGong] = [withGo(etcd), withGo(raft), withGong(raft, 'Gong')];
  const all = [gateway, grpc, etcdGo, raftGo, raftGong];
  for (let round = 1; round <= rounds; round++) {
    process.stderr.write(`round ${round} of ${rounds}\n`);
    // The order alternates, because etcd's database grows.
    for (const { store, load, figures } of round % 2 === 1 ? all : all.toReversed())
      figures.push(...(await measureIntervals(load, store, [seconds, 2 * seconds])));
  }
  print(`etcd ${etcdVersion()}; 3 nodes, ${connections} writes in flight`);
  printTable([
    ['store', 'client', 'writes/s', 'server µs'],
    ...all.map(({ store, client, figures }) => [
      store.nodes.target.name,
      client,
      ...formatMedians(figures),
    ]),
  ]);
  print('');
  const cpu = printRatio(
    "etcd's CPU time per write: Gong's gRPC / Go",
    'serverMicroseconds',
    grpc,
    etcdGo,
  );
  printRatio(
    "etcd's CPU time per write: Gong's gateway / Go",
    'serverMicroseconds',
    gateway,
    etcdGo,
  );
  printRatio("etcd's throughput: Gong's gRPC / Gong's gateway", 'perSecond', grpc, gateway);
  printRatio("etcd's throughput: Gong's gRPC / Go", 'perSecond', grpc, etcdGo);
  printRatio("the reference store's throughput: Gong / Go", 'perSecond', raftGong, raftGo);
  printRatio('throughput under Go: reference store / etcd', 'perSecond', raftGo, etcdGo);
  printRatio(
    'CPU time per write under Go: reference store / etcd',
    'serverMicroseconds',
    raftGo,
    etcdGo,
  );
  const isMet = Math.abs(cpu - 1) <= CPU_DEVIATION_MAX;
  const goal = `etcd's CPU time per write is within ${100 * CPU_DEVIATION_MAX} % of that under the Go client`;
  print(`\n${isMet ? 'met' : 'MISSED'}: with gRPC, ${goal}`);
  return isMet;
}

/**
 * Loads new reference nodes twice, each time from a new process. The first load includes the
 * warm-up of the nodes and of the client, and the second only that of the client.
 */
async function showWarmUp(directory: string, goLoad: WriteLoad): Promise<void> {
  const loads = { Gong: createGongLoad({ directory, connections }), Go: goLoad };
  const measured: { labels: readonly string[]; intervals: readonly WriteFigures[] }[] = [];
  for (let round = 1; round <= rounds; round++) {
    process.stderr.write(`round ${round} of ${rounds}\n`);
    for (const [client, load] of Object.entries(loads)) {
      await using raft = await startRaftSystem({ directory: path.join(directory, client + round) });
      for (const nodes of ['new', 'warm']) {
        const intervals = await measureIntervals(load, raft, WARM_UP_BOUNDARIES);
        measured.push({ labels: [client, nodes], intervals });
      }
    }
  }
  const columns = WARM_UP_BOUNDARIES.slice(1).map((to, i) => `${WARM_UP_BOUNDARIES[i]} to ${to} s`);
  const rows = Map.groupBy(measured, ({ labels }) => labels.join())
    .values()
    .map((own) => [
      ...(own[0]?.labels ?? []),
      ...columns.map((_, i) => {
        const figures = own.map(({ intervals }) => defined(intervals[i], 'an interval is missing'));
        const [perSecond, microseconds] = formatMedians(figures);
        return `${perSecond}/s, ${microseconds} µs`;
      }),
    ]);
  print(`Writes per second, and the CPU time of 3 reference nodes per write`);
  printTable([['client', 'nodes', ...columns], ...rows]);
}

exitOnSignals();
const { path: directory } = createDataDirectory('bench-etcd-');
const goLoad = await createGoLoad({ directory, connections });
if (values['warm-up']) await showWarmUp(directory, goLoad);
else if (!(await compareClients(directory, goLoad))) process.exitCode = 1;
