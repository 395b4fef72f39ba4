import { execFile } from 'node:child_process';
import { chmod, realpath } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import type { ComparisonDocument } from '../../../experiments/compare/document.ts';
import { defined } from '../../../lib/assert.ts';
import { TARGETS } from '../../../targets/index.ts';
import { requireProgram } from '../../../targets/install/find.ts';
import { createTempDirectory, gong } from '../../acceptance/gong.ts';
import { Inconclusive } from '../../acceptance/inconclusive.ts';
import { must, type Scenario, type ScenarioContext } from '../../acceptance/scenario.ts';
import { createJsonCaller } from '../../acceptance/tuning.ts';
import { DevCluster } from '../../nodes.ts';
import { median } from '../checker/measure.ts';

const PEER_PAIRS = 3;
const LOAD = '--value-size 100B --connections 16';

interface Tuning {
  readonly name: 'postgres' | 'redis';
  /** The release to download, instead of the default one. */
  readonly version?: string;
  readonly load: string;
  readonly common: Readonly<Record<string, string>>;
  readonly setting: string;
  readonly values: readonly [string, string];
  readonly peer: string;
  /** Loads a data set of the same size with the peer, and returns its operations per second. */
  readonly measure: (runPeer: (args: string) => Promise<string>) => Promise<number>;
}

async function compareWithPeer({ id, log }: ScenarioContext, tuning: Tuning): Promise<void> {
  const { name, version, common, setting, values, peer } = tuning;
  const release = version === undefined ? name : `${name}@${version}`;
  await gong(['target', 'fetch', release], { id, exit: 0 });
  await using directory = await createTempDirectory();
  await chmod(directory.path, 0o755);
  const pairs = [...Object.entries(common), ...values.map((value) => [setting, value])];
  const line = `compare --target ${release} --nodes 1 ${tuning.load} ${LOAD} ${pairs.map((pair) => `--set ${pair.join('=')}`).join(' ')} --max-time 4m`;
  const { sentence, decision, primary } = await createJsonCaller(
    id,
    directory.path,
  )<ComparisonDocument>(line);
  log([line, sentence, ...decision].join('\n'));
  const { file, env } = requireProgram(name, version);
  const measurePeer = async (value: string, pair: number): Promise<number> => {
    const target = defined(TARGETS.get(name), 'there is no such target')();
    await using server = await DevCluster.start({
      target: {
        ...target,
        launch: (request) =>
          defined(
            target.launch?.({ ...request, ...(version !== undefined && { version }) }),
            'no launch',
          ),
      },
      directory: path.join(directory.path, `${value}-${pair}`),
      count: 1,
      settings: { ...common, [setting]: value },
    });
    const address = ['-h', '127.0.0.1', '-p', new URL(await server.leaderUrl()).port];
    const options = { cwd: directory.path, env: { ...process.env, ...env } };
    const runPeer = async (args: string): Promise<string> =>
      (
        await promisify(execFile)(
          path.join(path.dirname(await realpath(file)), peer),
          [...address, ...args.split(' ')],
          options,
        )
      ).stdout;
    return await tuning.measure(runPeer);
  };
  const ratios: number[] = [];
  for (let pair = 0; pair < PEER_PAIRS; pair++) {
    const base = await measurePeer(values[0], pair);
    ratios.push((await measurePeer(values[1], pair)) / base);
  }
  log(
    `Gong ${primary.ratio?.toFixed(2)}; ${peer} ${median(ratios).toFixed(2)}, the median of ${ratios.map((one) => one.toFixed(2)).join(', ')}`,
  );
  if (primary.answer === 'cannot tell') throw new Inconclusive(sentence);
  must(
    median(ratios) > 0 && primary.answer === (median(ratios) > 1 ? 'better' : 'worse'),
    'the directions differ',
  );
}

export const tuningPostgres: Scenario = {
  name: 'tuning-postgres',
  promise:
    'on 300,000 rows, gong compare finds the effect of shared_buffers with the direction that pgbench finds',
  needs: ['postgres'],
  run: (context) =>
    compareWithPeer(context, {
      name: 'postgres',
      version: '18',
      // On two cores, single reads saturate the load generator before the server.
      load: '--operations scan --keys 300000',
      // Direct I/O keeps the page cache from serving the reads that miss the buffers.
      common: { 'postgres.isolation': 'read-committed', 'postgres.server.debug_io_direct': 'data' },
      setting: 'postgres.server.shared_buffers',
      values: ['2MB', '512MB'],
      peer: 'pgbench',
      async measure(runPeer) {
        await runPeer('-U gong -i -q -s 3 gong');
        const read = (): Promise<string> => runPeer('-U gong -n -S -c 16 -T 5 gong');
        // The first run fills the buffers.
        await read();
        return Number(/^tps = ([\d.]+)/m.exec(await read())?.[1]);
      },
    }),
};

export const tuningRedis: Scenario = {
  name: 'tuning-redis',
  promise:
    'on a million keys, gong compare finds the effect of appendfsync with the direction that redis-benchmark finds',
  needs: ['redis'],
  run: (context) =>
    compareWithPeer(context, {
      name: 'redis',
      load: '--operations write --keys 1000000',
      common: {},
      setting: 'redis.fsync',
      values: ['always', 'everysec'],
      peer: 'redis-benchmark',
      async measure(runPeer) {
        const load = '-t set -r 1000000 -d 100 -c 16 --csv';
        // Three million random writes create 95 % of the keys.
        await runPeer(`${load} -n 3000000 -P 500`);
        return Number(/^"SET","([\d.]+)"/m.exec(await runPeer(`${load} -n 100000`))?.[1]);
      },
    }),
};
