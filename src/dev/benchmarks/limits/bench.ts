import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { median } from '../checker/measure.ts';
import { runInTimeSlices } from '../time-slices.ts';
import {
  type ProcessResult,
  gong,
  GONG_PROGRAM,
  ROOT,
  type StartedProcess,
  startProcess,
  createTempDirectory,
} from '../../acceptance/gong.ts';
import { assertNoProcessLeft, waitUntil } from '../../acceptance/processes.ts';
import { must, type Scenario, type ScenarioContext } from '../../acceptance/scenario.ts';
import { makeRaftTarget } from '../../../targets/raft/index.ts';
import { DevCluster } from '../../nodes.ts';

const BENCH_SECONDS_MAX = 60;
const THROUGHPUT_RATIO_MIN = 0.95;
/** Gong needs less CPU time per request than autocannon. `bench-accounting` checks the exact counts. */
const THROUGHPUT_RATIO_MAX = 1.15;
const ROUND_COUNT = 5;
const MEASUREMENT_SECONDS = 10;
const WARM_UP_SECONDS = 3;
const CONNECTION_COUNT = '16';
const SHORT_LOAD_FLAGS = ['--connections', '8', '--duration', '500ms'];

export const bench: Scenario = {
  name: 'bench',
  promise:
    'gong bench prints its table with the ceiling in under 60 s; its throughput is 95 to 115 % ' +
    'of that of standalone autocannon on the same node; Ctrl-C exits with 130',
  async run(context) {
    await using results = await createTempDirectory();
    const runBench = (args: readonly string[]): Promise<ProcessResult> =>
      gong(['bench', ...args, '--results-dir', results.path], { id: context.id });
    await checkBenchResultTable(context, runBench);
    await checkInterruption(context, results.path);
    await compareWithAutocannon(context, results.path);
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

/** Loads the leader of one cluster with `gong bench` and with autocannon, which take turns. */
async function compareWithAutocannon({ id, log }: ScenarioContext, results: string): Promise<void> {
  const directory = path.join(results, 'nodes');
  await using nodes = await DevCluster.start({ target: makeRaftTarget(), directory });
  const leader = await nodes.leaderUrl();
  const endpoints = nodes.cluster.nodes.map((node) => nodes.cluster.url(node)).join(',');
  for (const operation of ['write', 'read'] as const) {
    const load = ['--operations', operation, '--connections', CONNECTION_COUNT, '--keys', '1'];
    const times = ['--warmup', `${WARM_UP_SECONDS}s`, '--duration', `${MEASUREMENT_SECONDS}s`];
    const output = ['--json', '--results-dir', results];
    const args = ['bench', '--endpoints', endpoints, '--no-ceiling', ...load, ...times, ...output];
    const ratios: number[] = [];
    while (ratios.length < ROUND_COUNT) {
      const ours = startProcess([GONG_PROGRAM, ...args], { id, exit: 0 });
      const isWarmingUp = (): boolean => ours.stderrSoFar().includes('warming up');
      await Promise.race([waitUntil('the warm-up', 60_000, isWarmingUp), ours.ended]);
      const theirs = startAutocannon(operation, leader, id);
      const [gongResult, autocannonResult] = await runInTimeSlices(ours, theirs);
      const perSecond: number = JSON.parse(gongResult.stdout).figures[0].perSecond;
      // The warm-up of autocannon prints its own result on an earlier line.
      const report = JSON.parse(autocannonResult.stdout.trimEnd().split('\n').at(-1) ?? '');
      const reference = report['2xx'] / report.duration;
      log(`${operation}: ${perSecond.toFixed(0)}/s, autocannon ${reference.toFixed(0)}/s`);
      ratios.push(perSecond / reference);
    }
    const [least, most] = [Math.min(...ratios), Math.max(...ratios)];
    const ratio = median(ratios);
    log(
      `${operation}: ${ratio.toFixed(3)} of autocannon, the median of ${ratios.length} rounds ` +
        `(${least.toFixed(2)} to ${most.toFixed(2)})`,
    );
    must(
      ratio >= THROUGHPUT_RATIO_MIN && ratio <= THROUGHPUT_RATIO_MAX,
      `the ratio is not between ${THROUGHPUT_RATIO_MIN} and ${THROUGHPUT_RATIO_MAX}`,
    );
  }
}

function startAutocannon(operation: 'read' | 'write', leader: string, id: string): StartedProcess {
  const program = path.join(ROOT, 'node_modules/autocannon/autocannon.js');
  const body = JSON.stringify({ value: 'v'.repeat(102) });
  const write = ['-m', 'PUT', '-H', 'content-type=application/json', '-b', body];
  const load = ['-c', CONNECTION_COUNT, '-d', String(MEASUREMENT_SECONDS)];
  const warmUp = ['--warmup', '[', '-c', CONNECTION_COUNT, '-d', String(WARM_UP_SECONDS), ']'];
  const args = [...load, ...warmUp, '--json', ...(operation === 'write' ? write : [])];
  const url = `${leader}/kv/by-hand?consistency=linearizable`;
  return startProcess([program, ...args, url], { id, exit: 0 });
}
