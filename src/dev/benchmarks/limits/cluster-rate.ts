import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';
import type { BenchJson } from '../../../experiments/bench/document.ts';
import { defined } from '../../../lib/assert.ts';
import { requireProgram } from '../../../targets/install/find.ts';
import { createTempDirectory, gong } from '../../acceptance/gong.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';
import { startValkeyCluster } from '../../testing/valkey-servers.ts';
import { median } from '../checker/measure.ts';
import { requireThroughputOfCommit } from '../earlier-throughput.ts';

const THROUGHPUT_RATIO_MIN = 0.7;
/**
 * The ratio depends on the host, because valkey-benchmark has one thread for each shard, and Gong has
 * one worker on two cores. After a miss, Gong is therefore compared with this commit, which met the limit.
 */
const REFERENCE_COMMIT = '64cbb7bf';
const PAIR_COUNT = 5;
/** With its threads, valkey-benchmark rounds the duration up to 250 ms, so a turn must be long. */
const REQUEST_COUNT = 1_000_000;
const [CONNECTIONS, KEYS, VALUE_BYTES] = ['64', '1000', '100'];

export const clusterRate: Scenario = {
  name: 'cluster-rate',
  promise:
    'from one seed of a Cluster with three shards, gong bench reaches 70 % of the read throughput of ' +
    `valkey-benchmark --cluster with 64 connections and no pipelining, or else 95 % of that of ${REFERENCE_COMMIT}`,
  needs: ['valkey'],
  async run(context) {
    const { id, log, note } = context;
    await using stack = new AsyncDisposableStack();
    const { path: directory } = stack.use(await createTempDirectory());
    const { primaries } = await startValkeyCluster({ stack, directory, id }, false);
    const { url, port } = defined(primaries[0], 'the Cluster has no primary');
    const { file, env } = requireProgram('valkey');

    async function runValkeyBenchmark(command: 'set' | 'get', requests: number): Promise<number> {
      const load = ['-c', CONNECTIONS, '-r', KEYS, '-d', VALUE_BYTES, '-n', String(requests)];
      const { stdout } = await promisify(execFile)(
        path.join(path.dirname(file), 'valkey-benchmark'),
        ['--cluster', '-h', '127.0.0.1', '-p', port, ...load, '-t', command, '--csv'],
        { env: { ...process.env, ...env } },
      );
      return Number(/^"[GS]ET","([\d.]+)"/m.exec(stdout)?.[1]);
    }

    await runValkeyBenchmark('set', 50_000);
    const flags = `--target valkey --endpoints ${url} --operations read --connections ${CONNECTIONS} --keys ${KEYS}`;
    const ratios: number[] = [];
    let before = await runValkeyBenchmark('get', REQUEST_COUNT);
    for (let pair = 0; pair < PAIR_COUNT; pair++) {
      const args = `bench ${flags} --duration 4s --json`.split(' ');
      const ended = await gong([...args, '--results-dir', directory], { id, exit: 0 });
      const { figures }: BenchJson = JSON.parse(ended.stdout);
      const { perSecond, visibility } = defined(figures[0], 'nothing was measured');
      must(visibility === undefined, 'a Cluster without replicas has times to visibility');
      const after = await runValkeyBenchmark('get', REQUEST_COUNT);
      const theirs = (before + after) / 2;
      before = after;
      ratios.push(perSecond / theirs);
      log(`${perSecond.toFixed(0)}/s; valkey-benchmark ${theirs.toFixed(0)}/s`);
    }
    log(`ratio ${median(ratios).toFixed(2)}, the median of ${PAIR_COUNT} pairs`);
    if (median(ratios) >= THROUGHPUT_RATIO_MIN) return;
    note(`only ${median(ratios).toFixed(2)} of valkey-benchmark, so ${REFERENCE_COMMIT} decides`);
    await requireThroughputOfCommit(REFERENCE_COMMIT, [flags], context);
  },
};
