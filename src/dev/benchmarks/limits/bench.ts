import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { median } from '../checker/measure.ts';
import {
  readCpuSeconds,
  readChildCpuSeconds,
  cpuSecondsOfMachine,
} from '../../../lib/processes/usage.ts';
import {
  type ProcessResult,
  gong,
  ROOT,
  startProcess,
  createTempDirectory,
} from '../../acceptance/gong.ts';
import { assertNoProcessLeft, waitUntil } from '../../acceptance/processes.ts';
import { must, type Scenario, type ScenarioContext } from '../../acceptance/scenario.ts';
import { makeRaftTarget } from '../../../targets/raft/index.ts';
import { DevCluster } from '../../nodes.ts';

const BENCH_SECONDS_MAX = 60;
const THROUGHPUT_DEVIATION_MAX = 0.05;
/** On a shared host, the ratio of one pair varies by 20 % even if no other program runs. */
const MEASUREMENT_PAIR_COUNT = 15;
/** The duration of each measurement. */
const MEASUREMENT_SECONDS = 4;
const MEASUREMENT_PAIRS_MAX = 25;
const WARM_UP_SECONDS = 15;
/** A pair counts as undisturbed if other programs used less than this share of a core. */
const BACKGROUND_CORES_MAX = 0.35;
const CONNECTION_COUNT = '16';
const SHORT_LOAD_FLAGS = ['--connections', '8', '--duration', '500ms'];

export const bench: Scenario = {
  name: 'bench',
  promise:
    'gong bench prints its table with the ceiling in under 60 s; its throughput is within 5 % ' +
    'of standalone autocannon on the same node; Ctrl-C exits with 130',
  async run(context) {
    await using results = await createTempDirectory();
    const runBench = (args: readonly string[]): Promise<ProcessResult> =>
      gong(['bench', ...args, '--results-dir', results.path], { id: context.id });
    await checkBenchResultTable(context, runBench);
    await checkInterruption(context, results.path);
    await compareWithAutocannon(context, runBench, path.join(results.path, 'nodes'));
  },
};

type BenchCommandRunner = (args: readonly string[]) => Promise<ProcessResult>;

async function checkBenchResultTable(
  { id, log }: ScenarioContext,
  runBench: BenchCommandRunner,
): Promise<void> {
  const ended = await runBench(['--nodes', '3']);
  must(ended.code === 0, `ended with ${ended.code}\n${ended.stdout}${ended.stderr}`);
  for (const line of ended.stdout.trimEnd().split('\n')) log(line);
  must(/^operation .*ceiling\/s/.test(ended.stdout), 'the table has no ceiling');
  must(/^verdict +linearizable/m.test(ended.stdout), 'the output does not report the verdict');
  const directory = ended.stderr.trimEnd().split(/\s+/).at(-1) ?? '';
  const { figures } = JSON.parse(await readFile(path.join(directory, 'bench.json'), 'utf8'));
  const csv = await readFile(path.join(directory, 'bench.csv'), 'utf8');
  must(
    csv.trimEnd().split('\n').length === figures.length + 1,
    'bench.csv does not have one row for each measurement',
  );
  log(`${ended.seconds.toFixed(1)} s in all`);
  must(ended.seconds < BENCH_SECONDS_MAX, `it took more than ${BENCH_SECONDS_MAX} s`);
  await assertNoProcessLeft(id);
}

async function checkInterruption({ id, log }: ScenarioContext, results: string): Promise<void> {
  const args = [
    'src/cli/gong.mjs',
    'bench',
    ...SHORT_LOAD_FLAGS,
    '--connections',
    '1,2,3,4,5,6,7,8',
  ];
  const run = startProcess([...args, '--results-dir', results], { id });
  await waitUntil('the first figures', 120_000, () => /^write, .*\/s/m.test(run.stderrSoFar()));
  run.child.kill('SIGINT');
  const ended = await run.ended;
  must(ended.code === 130, `Ctrl-C ended it with ${ended.code}\n${ended.stderr}`);
  must(
    /^write +1 /m.test(ended.stdout),
    `the completed measurements are not shown\n${ended.stdout}`,
  );
  await assertNoProcessLeft(id);
  log('Ctrl-C: exit 130, completed measurements shown, no process left');
}

/** Gong's throughput, and the mean of the autocannon runs directly before and after it. */
interface ThroughputVsAutocannon {
  readonly ours: number;
  readonly theirs: number;
  /** The CPU cores that other programs used during the pair. */
  readonly others: number;
}

/** Loads the leader of one cluster alternately with `gong bench` and with autocannon. */
async function compareWithAutocannon(
  { id, log }: ScenarioContext,
  runBench: BenchCommandRunner,
  directory: string,
): Promise<void> {
  await using nodes = await DevCluster.start({ target: makeRaftTarget(), directory });
  const leader = await nodes.leaderUrl();
  const endpoints = nodes.cluster.nodes.map((node) => nodes.cluster.url(node)).join(',');
  for (const operation of ['write', 'read'] as const) {
    const bench = async (): Promise<number> => {
      const load = ['--operations', operation, '--connections', CONNECTION_COUNT, '--keys', '1'];
      const args = [
        '--endpoints',
        endpoints,
        '--no-ceiling',
        ...load,
        '--duration',
        `${MEASUREMENT_SECONDS}s`,
        '--json',
      ];
      const ended = await runBench(args);
      must(ended.code === 0, `ended with ${ended.code}\n${ended.stderr}`);
      return JSON.parse(ended.stdout).figures[0].perSecond;
    };
    const byHand = (howLong = MEASUREMENT_SECONDS): Promise<number> =>
      runAutocannon(operation, { id, leader, seconds: howLong });
    // New nodes need a warm-up before their throughput is steady.
    await byHand(WARM_UP_SECONDS);
    let before = await byHand();
    const pairs: ThroughputVsAutocannon[] = [];
    const quiet = (): readonly ThroughputVsAutocannon[] =>
      pairs.filter(({ others }) => others <= BACKGROUND_CORES_MAX);
    while (pairs.length < MEASUREMENT_PAIRS_MAX && quiet().length < MEASUREMENT_PAIR_COUNT) {
      const watch = new BackgroundCpuMeter(nodes.pids);
      const ours = await bench();
      const after = await byHand();
      const pair = { ours, theirs: (before + after) / 2, others: watch.cores() };
      before = after;
      pairs.push(pair);
      log(
        `${operation}: ${ours.toFixed(0)}/s, by hand ${pair.theirs.toFixed(0)}/s, ` +
          `others used ${pair.others.toFixed(2)} cores`,
      );
    }
    // Without enough undisturbed pairs all pairs count, and their number offsets the noise.
    const counted = quiet().length < MEASUREMENT_PAIR_COUNT ? pairs : quiet();
    const ratios = counted.map(({ ours, theirs }) => ours / theirs);
    const [least, most] = [Math.min(...ratios), Math.max(...ratios)];
    const ratio = median(ratios);
    log(
      `${operation}: ${ratio.toFixed(3)} of it, the median of ${ratios.length} pairs ` +
        `(${least.toFixed(2)} to ${most.toFixed(2)})`,
    );
    must(
      Math.abs(ratio - 1) <= THROUGHPUT_DEVIATION_MAX,
      'the throughput differs by more than 5 %',
    );
  }
}

/** Measures the CPU use of programs that this scenario did not start. */
class BackgroundCpuMeter {
  readonly #pids: readonly number[];
  readonly #first: { readonly atMs: number; readonly seconds: number };

  constructor(nodePids: readonly number[]) {
    this.#pids = nodePids;
    this.#first = this.#readCpuTime();
  }

  /**
   * Returns the cores used since construction. Children that have exited count as the scenario's
   * own.
   */
  cores(): number {
    const last = this.#readCpuTime();
    const seconds = (last.atMs - this.#first.atMs) / 1000;
    return (last.seconds - this.#first.seconds) / seconds;
  }

  #readCpuTime(): { readonly atMs: number; readonly seconds: number } {
    const running = this.#pids.reduce((sum, pid) => sum + readCpuSeconds(pid), 0);
    const own = running + readCpuSeconds(process.pid) + readChildCpuSeconds(process.pid);
    return { atMs: performance.now(), seconds: cpuSecondsOfMachine() - own };
  }
}

/** Runs the autocannon command with a warm-up, and returns its responses per second. */
async function runAutocannon(
  operation: 'read' | 'write',
  at: { readonly id: string; readonly leader: string; readonly seconds: number },
): Promise<number> {
  const program = path.join(ROOT, 'node_modules/autocannon/autocannon.js');
  const body = JSON.stringify({ value: 'v'.repeat(102) });
  const write = ['-m', 'PUT', '-H', 'content-type=application/json', '-b', body];
  const load = ['-c', CONNECTION_COUNT, '-d', String(at.seconds)];
  const warmUp = ['--warmup', '[', '-c', CONNECTION_COUNT, '-d', '1', ']'];
  const args = [...load, ...warmUp, '--json', ...(operation === 'write' ? write : [])];
  const run = startProcess([program, ...args, `${at.leader}/kv/by-hand?consistency=linearizable`], {
    id: at.id,
  });
  const ended = await run.ended;
  must(ended.code === 0, `autocannon ended with ${ended.code}\n${ended.stderr}`);
  // The warm-up prints its own result on an earlier line.
  const result = JSON.parse(ended.stdout.trimEnd().split('\n').at(-1) ?? '');
  return result['2xx'] / result.duration;
}
