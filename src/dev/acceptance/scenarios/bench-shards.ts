import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { sumCounts } from '../../../analysis/statistics/operation-counts.ts';
import type { BenchJson } from '../../../experiments/bench/document.ts';
import { createTempDirectory, formatProcessResult, gong } from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { awaitParts } from '../concurrency.ts';
import { startRaftApiMock } from '../raft-api-mock.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';
import { comparePercentiles } from './bench-accounting.ts';

const LATENCY_MS = 30;
/** A request that ends at the edge of the interval may be on either side of it for the mock. */
const INTERVAL_COUNT_TOLERANCE = 0.01;

interface ShardTrial {
  readonly name: string;
  readonly shards: number;
  readonly flags: string;
  readonly startsInSeconds: number;
  readonly seconds: number;
  /** When the last shard is launched, since the scheduled start. */
  readonly lateSeconds?: number;
}

const LONG_TRIAL = { shards: 4, startsInSeconds: 15, seconds: 10 };
const LONG_TRIALS: readonly ShardTrial[] = [
  { ...LONG_TRIAL, name: 'closed loop', flags: '--connections 4' },
  { ...LONG_TRIAL, name: 'open loop', flags: '--connections 16 --rate 100/s' },
  { ...LONG_TRIAL, name: 'one late shard', flags: '--connections 4', lateSeconds: 1 },
];
const SHORT_TRIAL = {
  name: 'two shards',
  shards: 2,
  flags: '--connections 2',
  startsInSeconds: 6,
  seconds: 3,
};

export const benchShards: Scenario = {
  name: 'bench-shards',
  promise:
    "the merged shards of gong bench have the count of a mock's own log, and its percentiles " +
    'within 10 % or 2 ms; a missing shard exits 75',
  measures: 'limits',
  async run(context) {
    for (const trial of context.isShort ? [SHORT_TRIAL] : LONG_TRIALS)
      await runTrial(trial, context);
  },
};

async function runTrial(
  trial: ShardTrial,
  { id, isShort, log, limit }: ScenarioContext,
): Promise<void> {
  const { name, shards, seconds, lateSeconds } = trial;
  await using results = await createTempDirectory();
  let requests = 0;
  // One request in 5 takes twice as long, and one in 40 ten times as long.
  await using mock = await startRaftApiMock(() => {
    const index = requests++;
    const delayMs = LATENCY_MS * (index % 40 === 1 ? 10 : index % 5 === 0 ? 2 : 1);
    return { outcome: index % 100 === 7 ? 'refused' : 'succeeded', delayMs };
  });
  const startAt = Math.ceil(Date.now() / 1000) + trial.startsInSeconds;
  const load = `--operations read --keys 20 --warmup 0 --duration ${seconds}s ${trial.flags}`;
  const directories = Array.from({ length: shards }, (_, i) =>
    path.join(results.path, 'shards', String(i)),
  );
  await awaitParts(
    directories.map(async (directory, i) => {
      if (i === shards - 1 && lateSeconds !== undefined)
        await sleep(1000 * (startAt + lateSeconds) - Date.now());
      const args = `bench ${load} --endpoints ${mock.url} --shard ${i + 1}/${shards} --start-at ${startAt}`;
      await gong([...args.split(' '), '--results-dir', directory], { id });
    }),
  );
  const merge = ['merge', '--json', '--results-dir', path.join(results.path, 'merged')];
  const ended = await gong([...merge, path.join(results.path, 'shards')], { id });
  // On a busy machine, a shard may miss its schedule. Its requests must be counted even then.
  requireExit(ended.code, isShort ? [0, 5] : 0, `${name}: ${formatProcessResult(ended)}`);
  const { figures, unmeasured }: BenchJson = JSON.parse(ended.stdout);
  const logged = mock.loads.flat();
  const { started, failed } = sumCounts([
    unmeasured,
    ...figures,
    ...figures.map(({ leadIn }) => leadIn),
  ]);
  const refused = logged.filter(({ outcome }) => outcome === 'refused').length;
  const totals = `${name}: ${started} requests and ${failed} errors in all (log: ${logged.length} and ${refused})`;
  must(started === logged.length && failed === refused, totals);
  log(totals);
  await gong([...merge, ...directories.slice(1)], { id, exit: 75 });
  if (isShort) return;
  const [merged] = figures;
  must(merged?.series !== undefined, `${name}: nothing was merged`);
  must(
    merged.seconds < seconds === (lateSeconds !== undefined),
    `${name}: ${merged.seconds} s in common`,
  );
  const originMs = Date.now() - performance.now();
  const { startMs } = merged.series;
  const inInterval = logged.filter(({ endedMs }) => originMs + endedMs >= startMs);
  const counted = `${merged.started} requests in the ${merged.seconds} s in common (log: ${inInterval.length})`;
  log(`  ${counted}`);
  must(Math.abs(merged.started / inInterval.length - 1) <= INTERVAL_COUNT_TOLERANCE, counted);
  const latenciesMs = inInterval
    .filter(({ outcome }) => outcome === 'succeeded')
    .map(({ arrivedMs, endedMs }) => endedMs - arrivedMs);
  const rows = comparePercentiles(merged, latenciesMs);
  log(`  Gong (log): ${rows.map(({ text }) => text).join(', ')}`);
  limit(`${name}: percentiles out of tolerance`, rows.filter(({ isClose }) => !isClose).length, {
    max: 0,
  });
}
