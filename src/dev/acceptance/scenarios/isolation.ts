import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { IsolationLevel, IsolationResult } from '../../../../checker/index.ts';
import { formatGateFailures, gong, createTempDirectory, LOW_RATE_FLAGS } from '../gong.ts';
import { Inconclusive, requireExit } from '../inconclusive.ts';
import { awaitParts } from '../concurrency.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const DETECTION_SECONDS_MAX = 60;
/** The short form has no time limit: on a busy machine it continues with longer runs. */
const RUN_DURATIONS = { short: ['2s', '5s', '15s', '60s', '120s'], long: ['10s', '30s'] };

/**
 * One configuration of a database. Every run must satisfy a level, and some run must show each
 * anomaly.
 */
interface IsolationCase {
  readonly flags: string;
  readonly level: IsolationLevel;
  readonly shows: readonly string[];
  readonly isOnlyLong?: boolean;
  /** Replaces the run durations of the long form. */
  readonly durations?: readonly string[];
}

const LOST_UPDATE_ANOMALY = 'lost-update';
const SNAPSHOT_ISOLATION_FLAGS = '--isolation repeatable-read --set mariadb.snapshotIsolation=true';
/** Short-lived keys make inserts, and so phantoms, frequent. */
const STEP_FLAGS =
  '--set workload.rangeShare=0.3 --set workload.waitShare=0.05 --set workload.waitMs=50 --set workload.keyWrites=4';
const READ_COMMITTED_CASE: IsolationCase = {
  flags: `--isolation read-committed ${STEP_FLAGS}`,
  level: 'read-committed',
  shows: ['read skew', LOST_UPDATE_ANOMALY, 'phantom'],
};
const SERIALIZABLE_CASE: IsolationCase = {
  flags: `--isolation serializable ${STEP_FLAGS}`,
  level: 'serializable',
  shows: [],
};

const CASES_BY_DATABASE: Readonly<Record<'postgres' | 'mariadb', readonly IsolationCase[]>> = {
  postgres: [
    READ_COMMITTED_CASE,
    {
      flags: `--isolation repeatable-read ${STEP_FLAGS}`,
      level: 'snapshot-isolation',
      shows: ['write skew'],
    },
    SERIALIZABLE_CASE,
  ],
  mariadb: [
    { ...READ_COMMITTED_CASE, isOnlyLong: true },
    { flags: '--isolation repeatable-read', level: 'read-committed', shows: [LOST_UPDATE_ANOMALY] },
    {
      flags: `${SNAPSHOT_ISOLATION_FLAGS} ${STEP_FLAGS}`,
      level: 'snapshot-isolation',
      shows: ['write skew'],
    },
    { ...SERIALIZABLE_CASE, isOnlyLong: true },
    // Galera, with one client for each node: transactions that overlap are on different nodes.
    {
      flags: '--isolation repeatable-read --nodes 3 --concurrency 3 --set workload.length=12',
      level: 'read-committed',
      shows: [LOST_UPDATE_ANOMALY],
      isOnlyLong: true,
      // The anomaly is rare, and a minute has no room for a second start of the cluster.
      durations: ['30s'],
    },
  ],
};

export const isolation: Scenario = {
  name: 'isolation',
  promise:
    'PostgreSQL and MariaDB show the anomalies that each level allows within a minute, and no others, also with range reads and waits; Galera ' +
    'breaks snapshot isolation without faults; raft and etcd stay strictly serializable through ten seeds of faults',
  measures: 'limits',
  async run(context) {
    const { isShort } = context;
    await awaitParts(
      (['postgres', 'mariadb'] as const).map(async (target) => {
        if (!(await context.has(target))) return;
        const cases = CASES_BY_DATABASE[target].filter(
          ({ isOnlyLong = false }) => !(isShort && isOnlyLong),
        );
        for (const one of cases) await checkIsolationCase(target, one, context);
      }),
    );
    if (!isShort) {
      const targets = (await context.has('etcd')) ? ['raft', 'etcd'] : ['raft'];
      await awaitParts(targets.map((target) => checkStrictSerializable(target, context)));
    }
  },
};

async function checkIsolationCase(
  target: string,
  { flags, level, shows, durations = RUN_DURATIONS.long }: IsolationCase,
  { isShort, id, log, limit }: ScenarioContext,
): Promise<void> {
  const name = `${target} ${flags}`;
  const seen = new Set<string>();
  const beganMs = performance.now();
  let [gates, isPassed] = ['', false];
  for (const duration of isShort ? RUN_DURATIONS.short : durations) {
    const run = await runAtLevel(level, `--target ${name} --duration ${duration}`, id);
    for (const { name: kind, knownAs } of run.anomalies) seen.add(kind).add(knownAs ?? kind);
    ({ gates, isPassed } = run);
    if (!isPassed || !shows.every((anomaly) => seen.has(anomaly))) continue;
    const seconds = Math.round((performance.now() - beganMs) / 1000);
    limit(`${name}: seconds`, seconds, { max: DETECTION_SECONDS_MAX });
    log(`${name}: keeps ${level}, shows ${[...seen].join(', ') || 'no anomaly'} (${seconds} s)`);
    return;
  }
  const message = `${name} showed [${[...seen].join(', ')}], expected [${shows.join(', ')}]\n${gates}`;
  throw isPassed ? new Error(message) : new Inconclusive(message);
}

async function checkStrictSerializable(
  target: string,
  { id, log }: ScenarioContext,
): Promise<void> {
  const faults = '--nodes 3 --nemesis partition,kill,pause --duration 20s';
  for (let seed = 1; seed <= 10; seed++) {
    const flags = `--target ${target} ${faults} --seed ${seed} ${LOW_RATE_FLAGS.join(' ')}`;
    const { isPassed, gates, completed } = await runAtLevel('strict-serializable', flags, id);
    if (!isPassed) throw new Inconclusive(`${flags} proved nothing\n${gates}`);
    log(`${target}, seed ${seed}: ${completed} transactions under faults, strictly serializable`);
  }
}

/**
 * Runs list-append, and throws if the run violates the level. It may be inconclusive (exit 2 or 5).
 */
async function runAtLevel(
  level: IsolationLevel,
  flags: string,
  id: string,
): Promise<IsolationResult & { readonly isPassed: boolean; readonly gates: string }> {
  await using results = await createTempDirectory();
  const common = ['run', '--workload', 'list-append', '--json', '--results-dir', results.path];
  const { code, stdout, stderr } = await gong([...common, ...flags.split(' ')], { id });
  const log = await readFile(path.join(results.path, 'latest/run.log'), 'utf8').catch(() => stderr);
  requireExit(code, [0, 2, 5], `${flags} ended with ${code}\n${log}`);
  const result: IsolationResult = JSON.parse(stdout).verdict.transactions;
  must(result.isolation === level, `${flags} was judged at ${result.isolation}, not ${level}`);
  return { ...result, isPassed: code === 0, gates: formatGateFailures(stdout) };
}
