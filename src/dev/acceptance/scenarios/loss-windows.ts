import path from 'node:path';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import { EXIT } from '../../../lib/exit-codes.ts';
import type { RunJson } from '../../../report/json.ts';
import { DURABILITY_GATE } from '../../../results/excuses.ts';
import { runConcurrently } from '../concurrency.ts';
import { createTempDirectory, gong, requireJsonResult, ROOT } from '../gong.ts';
import { requireExit, requireNoErrors } from '../inconclusive.ts';
import { STORES_DIR } from '../own-stores.ts';
import { must, type Scenario, selectTargets } from '../scenario.ts';

const STORE = `--target ${STORES_DIR}/lossy/target.mjs`;
const RUN = `run ${STORE} --schedule ${STORES_DIR}/lossy/kill.json --duration 12s --allow-documented --no-html`;
const TRANSACTIONS = ['txn', 'bank', 'list-append', 'rw-transactions'];
const WORKLOADS = ['register', 'kv', 'set', 'counter', 'append', 'queue', ...TRANSACTIONS];
const BUGS = ['drop', 'wipe', 'racy', 'racy-later', 'early'];
const LOADS = ['--concurrency 3 --rate 100/s', '--concurrency 20 --rate 1000/s'];

async function runForJson<Result>(
  line: string,
  id: string,
  results = path.join(ROOT, 'results'),
): Promise<Result> {
  const ended = await gong([...line.split(' '), '--json', '--results-dir', results], { id });
  requireJsonResult(ended);
  return JSON.parse(ended.stdout) as Result;
}

export const lossWindows: Scenario = {
  name: 'loss-windows',
  promise:
    'a store that loses only its documented 300 ms is never accused, and nine in ten of its bugs ' +
    'are rejected, with three clients and with twenty',
  async run({ id, isShort, log, note }) {
    if (isShort) {
      await using results = await createTempDirectory();
      // A slow machine may exceed any window, so the correct store declares none.
      const cases = [
        ['bank --set windowMs=none', EXIT.pass],
        ['set --set windowMs=none --set bug=racy', EXIT.violation],
        ['set --set bug=wipe', EXIT.violation],
      ] as const;
      for (const [flags, expected] of cases) {
        const { exit } = await runForJson<RunJson>(
          `${RUN} ${LOADS[0]} --workload ${flags}`,
          id,
          results.path,
        );
        requireExit(exit, expected, `${flags}: exit ${exit}`);
      }
      return;
    }
    const cases = [
      ...['none', 'none', 'none', ...BUGS].flatMap((bug) =>
        WORKLOADS.map((workload) => ({ bug, workload })),
      ),
      ...TRANSACTIONS.map((workload) => ({ bug: 'torn', workload })),
    ];
    const failures: Error[] = [];
    for (const load of LOADS) {
      const counts = { correct: 0, accused: 0, faulty: 0, rejected: 0 };
      await runConcurrently(cases, 5, async ({ bug, workload }) => {
        const flags = `${load} --workload ${workload} --set bug=${bug}`;
        const { exit, directory } = await runForJson<RunJson>(`${RUN} ${flags}`, id);
        const isCorrect = bug === 'none';
        counts[isCorrect ? 'correct' : 'faulty']++;
        if (exit === EXIT.violation) counts[isCorrect ? 'accused' : 'rejected']++;
        if (exit !== (isCorrect ? EXIT.pass : EXIT.violation))
          log(`${flags}: exit ${exit} ${directory}`);
      });
      const { correct, accused, faulty, rejected } = counts;
      const text = `${load}: ${accused} of ${correct} correct runs accused, ${rejected} of ${faulty} faulty ones rejected`;
      note(text);
      if (accused > 0 || rejected < 0.9 * faulty) failures.push(new Error(text));
    }
    const hunt = `hunt ${STORE} --set windowMs=none --set bug=drop --budget 3m --no-shrink`;
    const {
      exit,
      findings: [found],
    } = await runForJson<HuntResult>(hunt, id);
    requireExit(exit, EXIT.violation, `the hunt for discarded writes: exit ${exit}`);
    note(`without windowNs, trial ${found?.trial} of a hunt finds ${found?.name}`);
    requireNoErrors(failures);
  },
};

const UNSYNCED_SYSTEMS = {
  redis: '--set redis.fsync=everysec',
  postgres: '--set postgres.server.synchronous_commit=off',
} as const;

export const writesAtRisk: Scenario = {
  name: 'writes-at-risk',
  promise:
    'default runs of Redis with everysec and of PostgreSQL with synchronous_commit=off pass under ' +
    'kills, and some of their writes have to survive one',
  nightlyOnly: 'a default run takes over 30 s, and unit tests cover its plan',
  async run({ id, has, note }) {
    const names = selectTargets(Object.keys(UNSYNCED_SYSTEMS));
    for (const name of names as (keyof typeof UNSYNCED_SYSTEMS)[]) {
      if (!(await has(name))) continue;
      const line = `run --target ${name} --nemesis kill --allow-documented ${UNSYNCED_SYSTEMS[name]}`;
      const { exit, gatesKept, losses, directory } = await runForJson<RunJson>(line, id);
      requireExit(exit, EXIT.pass, `${name}: exit ${exit} ${directory}`);
      must(gatesKept.includes(DURABILITY_GATE), `${name}: no write was at risk in ${directory}`);
      const share = losses && `${Math.ceil(100 * losses.operationShare)}% of the load in windows`;
      note(`${name}: ${share ?? 'nothing lost'}`);
    }
  },
};

const LOSSY_SYSTEMS = {
  redis: '--set redis.sentinels=3',
  postgres: '--nodes 1 --set postgres.server.synchronous_commit=off',
  patroni: '--set patroni.replication=async',
  mariadb: '--nodes 1 --set mariadb.server.innodb_flush_log_at_trx_commit=0',
  nats: '',
} as const;

export const lossySystems: Scenario = {
  name: 'lossy-systems',
  promise:
    'hunts of five minutes raise no false alarm on Redis, PostgreSQL, Patroni, MariaDB and NATS with ' +
    'lossy settings, and at most a tenth of their trials are undecided',
  nightlyOnly: 'a short hunt adds little to the other runs with faults',
  isLengthy: true,
  async run({ id, isShort, has, note }) {
    const failures: unknown[] = [];
    for (const name of selectTargets(
      Object.keys(LOSSY_SYSTEMS),
    ) as (keyof typeof LOSSY_SYSTEMS)[]) {
      if (!(await has(name === 'patroni' ? 'postgres' : name))) continue;
      if (name === 'patroni') await gong(['target', 'fetch', name], { id, exit: 0 });
      const line = `hunt --target ${name} --budget ${isShort ? 1 : 5}m --jobs 1 --no-shrink ${LOSSY_SYSTEMS[name]}`;
      try {
        const {
          exit,
          findings: [found],
          trialLog: trials,
        } = await runForJson<HuntResult>(line.trim(), id);
        const undecided = trials.filter((one) =>
          [one, ...(one.loads ?? [])].some((each) => each.exit === EXIT.unknown),
        ).length;
        note(`${name}: exit ${exit}, ${undecided} of ${trials.length} trials undecided`);
        requireExit(exit, EXIT.pass, `${name}: exit ${exit} ${found?.directory ?? ''}`);
        must(undecided <= trials.length / 10, `${name}: too many undecided trials`);
      } catch (error) {
        failures.push(error);
      }
    }
    requireNoErrors(failures);
  },
};
