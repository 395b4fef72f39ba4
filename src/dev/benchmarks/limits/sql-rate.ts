import { chmod, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { BenchJson } from '../../../experiments/bench/document.ts';
import { defined } from '../../../lib/assert.ts';
import { makeMariadbTarget } from '../../../targets/mariadb/index.ts';
import { MYSQL_DRIVER_AND_DIALECT } from '../../../targets/mariadb/wire.ts';
import { makePostgresTarget } from '../../../targets/postgres/index.ts';
import { PG_DRIVER_AND_DIALECT } from '../../../targets/postgres/wire.ts';
import { createTempDirectory, GONG_PROGRAM, startProcess } from '../../acceptance/gong.ts';
import { buildRelease } from '../../acceptance/released/checkout.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';
import { runPgbench, showPgbenchScript } from '../../testing/pgbench.ts';
import { execute, launch, type ServerContext } from '../../testing/secured-servers.ts';
import { median } from '../checker/measure.ts';

const PGBENCH_RATIO_MIN = 0.7;
/** The last commit that sent its queries through the drivers. */
const DRIVER_COMMIT = 'a7da24fa';
const TURN_COUNT = 3;
const [CONNECTIONS, SECONDS] = [16, 4];
const CLOCK_TICKS_PER_SECOND = 100;

interface Turn {
  readonly perSecond: number;
  /** The CPU time of the client for one query, in the kernel too. */
  readonly cpuUs: number;
}

const SERVERS = {
  postgres: [makePostgresTarget, PG_DRIVER_AND_DIALECT],
  mariadb: [makeMariadbTarget, MYSQL_DRIVER_AND_DIALECT],
} as const;

async function createContext(stack: AsyncDisposableStack, id: string): Promise<ServerContext> {
  const { path: directory } = stack.use(await createTempDirectory());
  await chmod(directory, 0o755);
  return { stack, directory, id };
}

async function startServer(context: ServerContext, name: keyof typeof SERVERS): Promise<string> {
  const [makeTarget, wire] = SERVERS[name];
  const [url = ''] = await launch(context, makeTarget(), name, 1);
  await execute(wire, url, 'SELECT 1');
  return url;
}

/** The CPU time includes Gong's main process. */
async function measureGong(
  program: string,
  flags: string,
  { directory, id }: ServerContext,
): Promise<Turn> {
  const load = `--connections ${CONNECTIONS} --workers 1 --warmup 4s --duration ${SECONDS}s --json`;
  const args = [program, ...`bench ${flags} ${load}`.split(' ')];
  const { stdout } = await startProcess(args, { id, cwd: directory, exit: 0 }).ended;
  const { figures }: BenchJson = JSON.parse(stdout);
  const { perSecond, generator } = defined(figures[0], 'nothing was measured');
  return { perSecond, cpuUs: (1e6 * generator.cores) / perSecond };
}

async function measurePgbench(url: string, flags: string): Promise<Turn> {
  const before = await readCpuSecondsOfEndedChildren();
  const output = await runPgbench(url, `-n -c ${CONNECTIONS} -T ${SECONDS} ${flags}`.split(' '));
  const cpuSeconds = (await readCpuSecondsOfEndedChildren()) - before;
  const queries = Number(/actually processed: (\d+)/.exec(output)?.[1]);
  const perSecond = Number(/^tps = ([\d.]+)/m.exec(output)?.[1]);
  return { perSecond, cpuUs: (1e6 * cpuSeconds) / queries };
}

/** Adds the fields `cutime` and `cstime` of proc(5). */
async function readCpuSecondsOfEndedChildren(): Promise<number> {
  const fields = (await readFile('/proc/self/stat', 'utf8')).replace(/^.*\) /s, '').split(' ');
  return (Number(fields[13]) + Number(fields[14])) / CLOCK_TICKS_PER_SECOND;
}

/** Lets two clients take turns. Returns the median ratios of the first to the second. */
async function takeTurns(
  title: string,
  clients: Readonly<Record<string, () => Promise<Turn>>>,
  log: (line: string) => void,
): Promise<Turn> {
  const turns = Object.entries(clients).map(([name, run]) => ({ name, run, all: [] as Turn[] }));
  for (let turn = 0; turn < TURN_COUNT; turn++)
    for (const { run, all } of turn % 2 === 0 ? turns : turns.toReversed()) all.push(await run());
  for (const { name, all } of turns) {
    const rates = all.map(({ perSecond }) => perSecond.toFixed(0)).join(', ');
    const times = all.map(({ cpuUs }) => cpuUs.toFixed(1)).join(', ');
    log(`${title}, ${name}: ${rates} queries/s; ${times} µs of CPU time per query`);
  }
  const [ours = [], theirs = []] = turns.map(({ all }) => all);
  const ratioOf = (field: keyof Turn): number =>
    median(ours.map((one, i) => one[field] / Number(theirs[i]?.[field])));
  const ratios = { perSecond: ratioOf('perSecond'), cpuUs: ratioOf('cpuUs') };
  log(`${title}: rate ratio ${ratios.perSecond.toFixed(2)}, CPU ratio ${ratios.cpuUs.toFixed(2)}`);
  return ratios;
}

export const pgbenchRate: Scenario = {
  name: 'pgbench-rate',
  promise:
    "with the select-only script and 16 connections, gong bench reaches 70 % of pgbench's rate in " +
    'every query mode',
  needs: ['postgres'],
  async run({ id, log }) {
    await using stack = new AsyncDisposableStack();
    const context = await createContext(stack, id);
    const url = await startServer(context, 'postgres');
    await runPgbench(url, ['-i']);
    const script = path.join(context.directory, 'select-only.sql');
    await writeFile(script, await showPgbenchScript('select-only'));
    const ratios: number[] = [];
    for (const mode of ['simple', 'extended', 'prepared']) {
      const flags = `--target postgres --endpoints ${url} --workload ${script} --query-mode ${mode}`;
      const clients = {
        Gong: () => measureGong(GONG_PROGRAM, flags, context),
        pgbench: () => measurePgbench(url, `-S -M ${mode}`),
      };
      ratios.push((await takeTurns(mode, clients, log)).perSecond);
    }
    must(Math.min(...ratios) >= PGBENCH_RATIO_MIN, 'the throughput is too low');
  },
};

export const sqlReads: Scenario = {
  name: 'sql-reads',
  promise: `a built-in read of a SQL target takes less CPU time than in ${DRIVER_COMMIT}`,
  needs: ['postgres', 'mariadb'],
  async run({ id, log }) {
    await using stack = new AsyncDisposableStack();
    const context = await createContext(stack, id);
    const checkout = stack.use(await createTempDirectory());
    const earlier = await buildRelease(DRIVER_COMMIT, checkout.path, id);
    const ratios: number[] = [];
    for (const name of ['postgres', 'mariadb'] as const) {
      const url = await startServer(context, name);
      const flags = `--target ${name} --endpoints ${url} --isolation read-committed --operations read`;
      const clients = {
        now: () => measureGong(GONG_PROGRAM, flags, context),
        [DRIVER_COMMIT]: () => measureGong(earlier, flags, context),
      };
      ratios.push((await takeTurns(name, clients, log)).cpuUs);
    }
    must(Math.max(...ratios) < 1, 'a read takes more CPU time');
  },
};
