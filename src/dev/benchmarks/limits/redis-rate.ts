import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';
import type { BenchJson } from '../../../experiments/bench/document.ts';
import { defined } from '../../../lib/assert.ts';
import { TARGETS } from '../../../targets/index.ts';
import { requireProgram } from '../../../targets/install/find.ts';
import { createTempDirectory, gong } from '../../acceptance/gong.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';
import { DevCluster } from '../../nodes.ts';
import { median } from '../checker/measure.ts';

const THROUGHPUT_RATIO_MIN = 0.75;
/** Below this ratio, the store has been shown to be faster than Gong has measured. */
const GENERATOR_LIMIT_RATIO = 0.85;
const PAIR_COUNT = 5;
const [CONNECTIONS, KEYS, VALUE_BYTES] = ['64', '1000', '100'];

export const redisRate: Scenario = {
  name: 'redis-rate',
  promise:
    'gong bench reaches 75 % of the read throughput of redis-benchmark with 64 connections and no ' +
    'pipelining, and names the load generator when that is the limit',
  async run({ id, log }) {
    await using results = await createTempDirectory();
    const target = defined(TARGETS.get('redis'), 'there is no target redis')();
    await using redis = await DevCluster.start({
      target: { ...target, launch: (request) => defined(target.launch?.(request), 'no launch') },
      directory: path.join(results.path, 'redis'),
      count: 1,
    });
    const url = await redis.leaderUrl();
    const { file, env } = requireProgram('redis');

    async function runRedisBenchmark(command: 'set' | 'get', requests: number): Promise<number> {
      const load = ['-c', CONNECTIONS, '-r', KEYS, '-d', VALUE_BYTES, '-n', String(requests)];
      const { stdout } = await promisify(execFile)(
        path.join(path.dirname(file), 'redis-benchmark'),
        ['-h', '127.0.0.1', '-p', new URL(url).port, ...load, '-t', command, '--csv'],
        { env: { ...process.env, ...env } },
      );
      return Number(/^"[GS]ET","([\d.]+)"/m.exec(stdout)?.[1]);
    }

    await runRedisBenchmark('set', 20_000);
    const ratios: number[] = [];
    let before = await runRedisBenchmark('get', 250_000);
    for (let pair = 0; pair < PAIR_COUNT; pair++) {
      const load = `--operations read --connections ${CONNECTIONS} --keys ${KEYS} --duration 4s`;
      const args = `bench --target redis --endpoints ${url} ${load} --json`.split(' ');
      const ended = await gong([...args, '--results-dir', results.path], { id, exit: 0 });
      const { figures }: BenchJson = JSON.parse(ended.stdout);
      const { perSecond, limit } = defined(figures[0], 'nothing was measured');
      const after = await runRedisBenchmark('get', 250_000);
      const theirs = (before + after) / 2;
      before = after;
      ratios.push(perSecond / theirs);
      log(
        `${perSecond.toFixed(0)}/s with the limit ${limit.type}; redis-benchmark ${theirs.toFixed(0)}/s`,
      );
      must(
        perSecond / theirs >= GENERATOR_LIMIT_RATIO || limit.type === 'generator',
        'the load generator was not named as the limit',
      );
    }
    log(`ratio ${median(ratios).toFixed(2)}, the median of ${PAIR_COUNT} pairs`);
    must(median(ratios) >= THROUGHPUT_RATIO_MIN, 'the throughput is too low');
  },
};
