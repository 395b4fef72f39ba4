import { randomBytes } from 'node:crypto';
import { open, realpath } from 'node:fs/promises';
import path from 'node:path';
import type { LaunchableTarget, Target } from '../../../contracts/target.ts';
import type { BenchJson } from '../../../experiments/bench/document.ts';
import { defined } from '../../../lib/assert.ts';
import { formatSize } from '../../../lib/size.ts';
import { TARGETS } from '../../../targets/index.ts';
import { requireProgram } from '../../../targets/install/find.ts';
import { encodeCommand } from '../../../targets/redis/reply.ts';
import { createTempDirectory, GONG_PROGRAM, startProcess } from '../../acceptance/gong.ts';
import { pollPeakMemory } from '../../acceptance/peak-memory.ts';
import { must, type Scenario, selectTargets } from '../../acceptance/scenario.ts';
import { DevCluster } from '../../nodes.ts';
import { median } from '../checker/measure.ts';

const [KEYS, VALUE_BYTES] = [1_000_000, 100];
const TIME_RATIO_MAX = 3;
const PAIR_COUNT = 5;
const MANY_KEYS = 4_000_000;
const MEMORY_RATIO_MAX = 1.2;

interface BulkLoader {
  readonly name: 'redis' | 'postgres';
  readonly settings: Readonly<Record<string, string>>;
  /** The program is beside the server's, and reads the records from its standard input. */
  readonly program: string;
  readonly args: readonly string[];
  readonly formatRecord: (key: string, value: string) => string;
  /** The output that confirms all keys. */
  readonly confirmation: string;
}

const BULK_LOADERS: readonly BulkLoader[] = [
  {
    name: 'redis',
    // By default, Redis has no log. With a synced one, redis-cli would mostly wait for the disk.
    settings: { 'redis.fsync': 'never' },
    program: 'redis-cli',
    args: ['--pipe'],
    formatRecord: (key, value) => encodeCommand(['SET', key, value]),
    confirmation: `errors: 0, replies: ${KEYS}`,
  },
  {
    name: 'postgres',
    settings: {},
    program: 'psql',
    args: ['--no-psqlrc', '--username=gong', '--command=COPY gong_kv FROM STDIN'],
    formatRecord: (key, value) => `${key}\t${value}\n`,
    confirmation: `COPY ${KEYS}`,
  },
];

export const loadPhase: Scenario = {
  name: 'load-phase',
  promise:
    'gong bench loads a million keys of 100 bytes in at most three times the time of redis-cli ' +
    "--pipe and of PostgreSQL's COPY, and four million keys need at most 20 % more memory",
  needs: ['redis', 'postgres'],
  async run({ id, log }) {
    const names = selectTargets(BULK_LOADERS.map(({ name }) => name));
    for (const loader of BULK_LOADERS.filter(({ name }) => names.includes(name))) {
      const { name, program } = loader;
      await using directory = await createTempDirectory();
      const records = path.join(directory.path, 'records');
      await writeRecords(records, loader);
      const runGong = (keys: number) =>
        withNewServer(loader, (url) => loadWithGong({ name, url, keys, id, cwd: directory.path }));
      const [ratios, peaks]: [number[], number[]] = [[], []];
      for (let pair = 0; pair < PAIR_COUNT; pair++) {
        const theirs = await withNewServer(loader, (url) =>
          loadRecords(loader, { url, records, id }),
        );
        const { seconds, peakBytes } = await runGong(KEYS);
        ratios.push(seconds / theirs);
        peaks.push(peakBytes);
        log(`${name}: Gong ${seconds.toFixed(2)} s, ${program} ${theirs.toFixed(2)} s`);
      }
      log(`${name}: ratio ${median(ratios).toFixed(2)}, the median of ${PAIR_COUNT} pairs`);
      const { peakBytes } = await runGong(MANY_KEYS);
      log(
        `${name}: ${formatSize(median(peaks))} for ${KEYS} keys, ${formatSize(peakBytes)} for ${MANY_KEYS}`,
      );
      must(median(ratios) <= TIME_RATIO_MAX, 'the load is too slow');
      must(peakBytes <= MEMORY_RATIO_MAX * median(peaks), 'the memory grows with the keys');
    }
  },
};

/** Writes keys and values of the form that a benchmark stores in a running cluster. */
async function writeRecords(file: string, { formatRecord }: BulkLoader): Promise<void> {
  await using output = await open(file, 'w');
  let text = '';
  for (let i = 0; i < KEYS; i++) {
    const value = JSON.stringify(randomBytes(0.75 * VALUE_BYTES).toString('base64url'));
    text += formatRecord(`gong-mya00000c0ffee-bench-${i}`, value);
    if (text.length < 2 ** 20 && i < KEYS - 1) continue;
    await output.appendFile(text);
    text = '';
  }
  await output.sync();
}

async function withNewServer<T>(
  { name, settings }: BulkLoader,
  work: (url: string) => Promise<T>,
): Promise<T> {
  await using directory = await createTempDirectory();
  const target = defined(TARGETS.get(name), 'unknown target')() as Target & LaunchableTarget;
  await using server = await DevCluster.start({
    target,
    directory: directory.path,
    count: 1,
    settings,
  });
  return await work(await server.leaderUrl());
}

/** Returns the seconds that the store's own program takes. */
async function loadRecords(
  { name, program, args, confirmation }: BulkLoader,
  { url, records, id }: { url: string; records: string; id: string },
): Promise<number> {
  const { file, env } = requireProgram(name);
  const { hostname, port } = new URL(url);
  const line = [
    path.join(path.dirname(await realpath(file)), program),
    '-h',
    hostname,
    '-p',
    port,
    ...args,
  ];
  const options = { id, command: 'sh', env, exit: 0 };
  const ended = await startProcess(['-c', 'exec "$@" < "$0"', records, ...line], options).ended;
  must(ended.stdout.includes(confirmation), `${program} printed ${ended.stdout}`);
  return ended.seconds;
}

/** The reads of the benchmark check a sample of the loaded values. */
async function loadWithGong(run: {
  name: string;
  url: string;
  keys: number;
  id: string;
  cwd: string;
}): Promise<{ seconds: number; peakBytes: number }> {
  const { name, url, keys, id, cwd } = run;
  const data = `--keys ${keys} --value-size ${VALUE_BYTES}B`;
  const load = '--operations read --connections 4 --workers 1 --duration 1s';
  const args = `bench --target ${name} --endpoints ${url} ${data} ${load} --json`.split(' ');
  const started = startProcess([GONG_PROGRAM, ...args], { id, cwd, exit: 0 });
  const peakBytes = await pollPeakMemory(started);
  const { loadPhase: loaded }: BenchJson = JSON.parse((await started.ended).stdout);
  must(loaded?.succeeded === keys, `only ${loaded?.succeeded} keys were written`);
  return { seconds: loaded.seconds, peakBytes };
}
