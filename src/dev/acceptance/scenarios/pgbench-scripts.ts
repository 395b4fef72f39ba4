import { chmod, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { OperationCounts } from '../../../analysis/statistics/operation-counts.ts';
import type { BenchJson } from '../../../experiments/bench/document.ts';
import type { ComparisonDocument } from '../../../experiments/compare/document.ts';
import { QUERY_MODES } from '../../../experiments/bench/pgbench/compile.ts';
import { makeMariadbTarget } from '../../../targets/mariadb/index.ts';
import { MYSQL_DRIVER_AND_DIALECT } from '../../../targets/mariadb/wire.ts';
import { makePostgresTarget } from '../../../targets/postgres/index.ts';
import { PG_DRIVER_AND_DIALECT } from '../../../targets/postgres/wire.ts';
import { readCodeBlocks } from '../../testing/manual.ts';
import { findPgbench, runPgbench, showPgbenchScript } from '../../testing/pgbench.ts';
import { execute, launch, queryValue } from '../../testing/secured-servers.ts';
import { createTempDirectory } from '../gong.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';
import { createJsonCaller, type SweepJson } from '../tuning.ts';

const BUILT_IN_SCRIPTS = ['tpcb-like', 'simple-update', 'select-only'];
const ACCOUNTS_PER_BRANCH = 100_000;
const SUMS = [
  'SELECT sum(delta) FROM pgbench_history',
  'SELECT sum(abalance) FROM pgbench_accounts',
  'SELECT sum(tbalance) FROM pgbench_tellers',
  'SELECT sum(bbalance) FROM pgbench_branches',
];

/** Both dialects accept this script. A third of its passes fail after their first write. */
const ORDER_SCRIPT = String.raw`\set amount random(1, :most)
BEGIN;
INSERT INTO ledger VALUES (:amount, :client_id);
SELECT :amount % 3 AS rest \gset
\if :rest = 0
  INSERT INTO missing VALUES (1);
\endif
\sleep 1 ms
INSERT INTO ledger VALUES (0 - :amount, :client_id);
COMMIT;
`;

async function createProject(stack: AsyncDisposableStack, { id, isShort }: ScenarioContext) {
  const { path: directory } = stack.use(await createTempDirectory());
  await chmod(directory, 0o755);
  const call = createJsonCaller(id, directory);
  const load = `--rate 100/s --connections 4 --duration ${isShort ? 1 : 10}s --warmup 0s --seed 1`;
  return {
    servers: { stack, directory, id },
    call,
    write: (name: string, text: string) => writeFile(path.join(directory, name), text),
    /** Returns the counts of each script. */
    bench: async (flags: string): Promise<Record<string, OperationCounts | undefined>> => {
      const { figures, verdict } = await call<BenchJson>(`bench ${flags} ${load}`, 0);
      must(verdict === null, 'a script has a verdict');
      return figures[0]?.functions ?? {};
    },
  };
}

type Project = Awaited<ReturnType<typeof createProject>>;

async function requireRollback(
  { bench, write }: Project,
  store: string,
  ask: (sql: string) => Promise<string | undefined>,
  errorCode: string,
): Promise<void> {
  await write('order.sql', ORDER_SCRIPT);
  await ask('CREATE TABLE ledger (amount int, client int)');
  const { order } = await bench(
    `${store} --workload ./order.sql --define most=300 --max-error-rate 90%`,
  );
  const kinds = order?.errorKinds.filter(({ outcome }) => outcome === 'failed') ?? [];
  must(
    order !== undefined && order.succeeded > 0 && kinds.length === 1,
    `unexpected counts: ${JSON.stringify(order)}`,
  );
  must(kinds[0]?.kind.startsWith(`${errorCode} `) === true, `unexpected ${kinds[0]?.kind}`);
  must((await ask('SELECT sum(amount) FROM ledger')) === '0', 'a failed pass left a row');
  const rows = Number(await ask('SELECT count(*) FROM ledger WHERE client BETWEEN 0 AND 3'));
  must(rows >= 2 * order.succeeded, `${order.succeeded} passes wrote only ${rows} rows`);
}

export const pgbenchScripts: Scenario = {
  name: 'pgbench-scripts',
  promise:
    "pgbench's built-in scripts run unchanged in each query mode, TPC-B's balances agree, and a " +
    'failed transaction is rolled back and counted by its error',
  needs: ['postgres'],
  async run(context) {
    await using stack = new AsyncDisposableStack();
    const project = await createProject(stack, context);
    const [url = ''] = await launch(project.servers, makePostgresTarget(), 'postgres', 1);
    const store = `--target postgres --endpoints ${url}`;
    const ask = (sql: string) => queryValue(PG_DRIVER_AND_DIALECT, url, sql);
    await execute(PG_DRIVER_AND_DIALECT, url, 'SELECT 1');
    await runPgbench(url, ['-i', '-q', '-s', '2']);
    for (const name of BUILT_IN_SCRIPTS)
      await project.write(`${name}.sql`, await showPgbenchScript(name));
    const listObjects = () => ask('SELECT string_agg(relname, $$ $$ ORDER BY oid) FROM pg_class');
    const objects = await listObjects();
    for (const [index, mode] of QUERY_MODES.entries()) {
      // `simple-update` changes neither tellers nor branches, so it comes last.
      const isLast = index === QUERY_MODES.length - 1;
      const names = BUILT_IN_SCRIPTS.filter((name) => isLast || name !== 'simple-update');
      const list = names.map((name) => `./${name}.sql`).join();
      const counts = await project.bench(
        `${store} --workload ${list} --query-mode ${mode} --threshold 'p99(select-only) < 1m'`,
      );
      must(
        names.every((name) => Number(counts[name]?.succeeded) > 0 && counts[name]?.failed === 0),
        JSON.stringify(counts),
      );
      const sums = await Promise.all(SUMS.slice(0, isLast ? 2 : undefined).map(ask));
      must(new Set(sums).size === 1, `the balances differ: ${sums.join(', ')}`);
      context.log(`${mode}: the balances add up to ${sums.join(', ')}`);
    }
    const highest = Number(await ask('SELECT max(aid) FROM pgbench_history'));
    must(highest > ACCOUNTS_PER_BRANCH, 'the scripts did not get the scale of the tables');
    must((await listObjects()) === objects, 'the objects of the database have changed');
    await requireRollback(project, store, ask, '42P01');
  },
};

export const mariadbScripts: Scenario = {
  name: 'mariadb-scripts',
  promise: 'a pgbench script runs on MariaDB, where a failed transaction is rolled back too',
  needs: ['mariadb'],
  async run(context) {
    await using stack = new AsyncDisposableStack();
    const project = await createProject(stack, context);
    const [url = ''] = await launch(project.servers, makeMariadbTarget(), 'mariadb', 1);
    await execute(MYSQL_DRIVER_AND_DIALECT, url, 'SELECT 1');
    const ask = (sql: string) => queryValue(MYSQL_DRIVER_AND_DIALECT, url, sql);
    await requireRollback(project, `--target mariadb --endpoints ${url}`, ask, '1146');
  },
};

export const pgbenchTuning: Scenario = {
  name: 'pgbench-tuning',
  promise: "one command ranks three values of a PostgreSQL setting by --knee on pgbench's tables",
  needs: ['postgres'],
  nightlyOnly: 'it searches for nine knees',
  async run(context) {
    await using stack = new AsyncDisposableStack();
    const { call, write } = await createProject(stack, context);
    await write('tpcb.sql', await showPgbenchScript('tpcb-like'));
    // Each commit holds the lock of the only branch while it waits, so a longer delay lowers the knee.
    const delays = [0, 15_000, 60_000];
    const { combinations, decision } = await call<SweepJson>(
      `sweep --target postgres --init '${findPgbench().file} -i -q' --workload ./tpcb.sql ` +
        `--set postgres.server.commit_siblings=0 --set postgres.server.commit_delay=${delays.join()} ` +
        `--knee 'p99 < 500ms' --rate 8/s --duration 1s --warmup 0.5s --repeat ${context.isShort ? 1 : 3}`,
      0,
    );
    context.log(decision.join('\n'));
    const ranks = delays.map(
      (delay) => combinations.find(({ name }) => name.endsWith(`commit_delay=${delay}`))?.rank,
    );
    must(ranks.join() === '1,2,3', JSON.stringify(combinations));
  },
};

export const ownQueriesGuide: Scenario = {
  name: 'own-queries-guide',
  promise: 'the commands of the guide to tuning a query work, and find that its rewrite is better',
  needs: ['postgres'],
  nightlyOnly: 'a system test plans the commands, and pgbench-scripts runs scripts',
  async run(context) {
    await using stack = new AsyncDisposableStack();
    const { call, write } = await createProject(stack, context);
    const blocks = readCodeBlocks('docs/guides/own-queries.md');
    for (const { file, text } of blocks) if (file !== undefined) await write(file, text);
    // The first command downloads PostgreSQL, which `needs` has already required.
    const [, measure = '', compare = '', limit = ''] = blocks
      .filter(({ language }) => language === 'sh')
      .flatMap(({ text }) =>
        text
          .replaceAll(/^npx gong |\\\n/gm, '')
          .trim()
          .split('\n'),
      );
    await call<BenchJson>(measure, 0);
    const { primary, sentence } = await call<ComparisonDocument>(compare, 0);
    context.note(sentence);
    must(primary.answer === 'better', sentence);
    // The limit of the guide depends on the speed of the machine.
    const { exit, thresholds = [] } = await call<BenchJson>(limit);
    must([0, 3].includes(exit) && thresholds.length === 1, `exit code ${exit}`);
  },
};
