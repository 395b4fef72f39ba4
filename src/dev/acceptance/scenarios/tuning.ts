import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { BenchJson } from '../../../experiments/bench/document.ts';
import type { ComparisonDocument } from '../../../experiments/compare/document.ts';
import { createTempDirectory } from '../gong.ts';
import { STORES_DIR } from '../own-stores.ts';
import { must, type Scenario } from '../scenario.ts';
import { createJsonCaller, type SweepJson, THROTTLED_STORE } from '../tuning.ts';

export const tuning: Scenario = {
  name: 'tuning',
  promise:
    'with the load of a benchmark, a faster variant that loses writes is disqualified, a cache size ' +
    'matters, a drift causes a warning, and a lag is a metric',
  measures: 'limits',
  async run({ id, isShort, log, limit }) {
    await using directory = await createTempDirectory();
    const call = createJsonCaller(id, directory.path);
    const lossy = `sweep ${THROTTLED_STORE} --keys 50 --warmup 4s --duration 1s --repeat 1 --variant 'safe: capacity=500' --variant 'lossy: loseEvery=3'`;
    // The second command reuses the runs of the first.
    for (const { combinations, setup } of [
      await call<SweepJson>(lossy, 1),
      await call<SweepJson>(lossy, 1),
    ]) {
      const [safe, wrong] = combinations;
      must(safe?.correctness.violated === 0 && wrong?.rank === null, JSON.stringify(combinations));
      must(setup.includes('data: 50 keys, uniform; values of 100 B'), setup.join('\n'));
      log(`disqualified: ${wrong.disqualified}`);
    }
    if (isShort) return;
    const compare = async (flags: string, exit: number): Promise<ComparisonDocument> => {
      const result = await call<ComparisonDocument>(`compare ${flags} --max-time 2m`, exit);
      log([result.sentence, ...result.decision].join('\n'));
      return result;
    };
    const store = `${THROTTLED_STORE} --set capacity=1000`;
    const wrong = await compare(
      `${THROTTLED_STORE} --keys 50 --variant 'safe: capacity=300' --variant 'lossy: capacity=900 loseEvery=9'`,
      1,
    );
    must(
      wrong.sentence.includes('disqualified') && wrong.decision.length === 0,
      'the wrong variant won',
    );
    const { primary } = await compare(
      `${store} --set cache=50 --set cache=9000 --operations read`,
      0,
    );
    must(primary.answer === 'better' && Number(primary.ratio) > 5, 'the cache had no effect');
    const { details } = await compare(`${store} --set aging=0 --set aging=0.5 --keys 50`, 4);
    const warnings = details.filter((line) => line.includes('drifted'));
    must(warnings.length === 1 && warnings.join().includes('aging=0.5'), details.join('\n'));
    log(warnings.join());
    const lagging = `--target ${path.join(STORES_DIR, 'lagging/target.mjs')} --set lagMs=300 --set lagMs=1500 --rate 100/s`;
    for (const flags of ["--keys 50 --metric 'visibility(p50)'", "--metric 'staleness(p99)'"]) {
      const [, slowNs] = (await compare(`${lagging} ${flags}`, 4)).primary.estimates;
      limit(`relative error of the lag with ${flags}`, Math.abs(Number(slowNs) / 1.5e9 - 1), {
        max: 0.2,
      });
    }
  },
};

/** The proportions of YCSB's core workloads A to F. */
const CORE_WORKLOADS: readonly Readonly<Record<string, number>>[] = [
  { read: 0.5, update: 0.5 },
  { read: 0.95, update: 0.05 },
  { read: 1 },
  { read: 0.95, insert: 0.05 },
  { scan: 0.95, insert: 0.05 },
  { read: 0.5, 'read-modify-write': 0.5 },
];

export const ycsbFiles: Scenario = {
  name: 'ycsb-files',
  promise:
    "files with the properties of YCSB's six core workloads produce their shares within one percentage point",
  nightlyOnly: 'unit tests check the shares that a mix draws',
  async run({ id, log }) {
    await using directory = await createTempDirectory();
    const call = createJsonCaller(id, directory.path);
    for (const [i, shares] of CORE_WORKLOADS.entries()) {
      const lines = [
        'workload=site.ycsb.workloads.CoreWorkload',
        'recordcount=1000',
        'maxscanlength=100',
        `requestdistribution=${i === 3 ? 'latest' : 'zipfian'}`,
        ...Object.entries({ read: 0, update: 0, ...shares }).map(
          ([f, share]) => `${f.replaceAll('-', '')}proportion=${share}`,
        ),
      ];
      await writeFile(path.join(directory.path, 'core'), lines.join('\n'));
      const {
        figures: [one],
      } = await call<BenchJson>(
        `bench ${THROTTLED_STORE} --workload core --connections 16 --duration 15s`,
        0,
      );
      for (const [f, share] of Object.entries(shares)) {
        const found = Number(one?.functions?.[f]?.succeeded) / Number(one?.started);
        log(`${'ABCDEF'[i]}: ${f} ${(100 * found).toFixed(2)} % of ${one?.started}`);
        must(Math.abs(found - share) <= 0.01, `the share should be ${share}`);
      }
    }
  },
};
