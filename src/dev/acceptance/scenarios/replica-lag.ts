import { chmod, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeVisibility } from '../../../analysis/staleness/report.ts';
import type { BenchJson } from '../../../experiments/bench/document.ts';
import type { StalenessJson } from '../../../experiments/stale/publish.ts';
import { defined } from '../../../lib/assert.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { splitArgs } from '../../../lib/text.ts';
import { stale } from '../../../library/index.ts';
import type { RunJson } from '../../../report/json.ts';
import { makePostgresTarget } from '../../../targets/postgres/index.ts';
import { PG_DRIVER_AND_DIALECT } from '../../../targets/postgres/wire.ts';
import {
  type ReplicatedServers,
  startPgpool,
  startReplicatedMariadb,
  startReplicatedPostgres,
  startReplicatedRedis,
} from '../../testing/replicated-servers.ts';
import { execute, launch } from '../../testing/secured-servers.ts';
import { createTempDirectory, GONG_PROGRAM, startProcess } from '../gong.ts';
import { Inconclusive, requireExit } from '../inconclusive.ts';
import { STORES_DIR } from '../own-stores.ts';
import { waitUntil } from '../processes.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const PATIENT = '--operation-timeout 20s --no-html';
/** A lag counts from the acknowledgment of a write, which a busy machine can delay this long. */
const ACKNOWLEDGMENT_DELAY_NS_MAX = SECOND;

async function createProject(
  stack: AsyncDisposableStack,
  { id, isShort, log, limit }: ScenarioContext,
) {
  const { path: directory } = stack.use(await createTempDirectory());
  await chmod(directory, 0o755);
  const start = (line: string, exit: number) =>
    startProcess([GONG_PROGRAM, ...splitArgs(line), '--json'], { id, cwd: directory, exit });
  const call = async <Json = StalenessJson>(line: string, exit = 0): Promise<Json> =>
    JSON.parse((await start(line, exit).ended).stdout);
  const seconds = isShort ? 6 : 20;
  const probeLine = (store: string, flags = ''): string =>
    `stale ${store} --duration ${seconds}s ${PATIENT} ${flags}`;
  return {
    servers: { stack, directory, id },
    call,
    probe: (store: string, flags?: string, exit?: number) => call(probeLine(store, flags), exit),

    /** A busy machine distorts the lag, so only the benchmark enforces the accuracy. */
    requireLag: (subject: string, measured: NodeVisibility | undefined, lagMs: number): void => {
      const { p50Ns, resolutionNs } = defined(measured, `${subject} was not measured`);
      const [medianNs, lagNs] = [p50Ns ?? Infinity, lagMs * MILLISECOND];
      const text = `${subject}, lag ${lagMs} ms: median ${formatDuration(medianNs)}, resolution ${formatDuration(resolutionNs ?? 0)}`;
      log(text);
      must(
        lagNs - medianNs < ACKNOWLEDGMENT_DELAY_NS_MAX && (isShort || medianNs < Infinity),
        text,
      );
      if (medianNs <= lagNs / 3) throw new Inconclusive(text);
      limit(`${subject}: error in milliseconds`, Math.abs(medianNs - lagNs) / MILLISECOND, {
        max: (lagNs / 10 + (resolutionNs ?? 0)) / MILLISECOND,
      });
    },

    /** Pauses the first replica before a probe, or during one, and requires every limit to be broken. */
    requireStopFound: async (
      store: string,
      replicated: ReplicatedServers,
      when: 'before' | 'during',
    ) => {
      if (when === 'before') await replicated.setPaused(1, true);
      const limits = ['visibility(max) < 3s', 'staleness(max) < 4s'].map(
        (one) => `--threshold '${one}'`,
      );
      const { ended, stderrSoFar, child } = start(probeLine(store, limits.join(' ')), 3);
      const pause = async (): Promise<void> => {
        // The first progress line comes after 2 s of the load.
        await waitUntil(
          'the load',
          180_000,
          () => stderrSoFar().includes('ok/s') || child.exitCode !== null,
        );
        if (!isShort) await sleep((seconds - 2.8) * 1000);
        await replicated.setPaused(1, true);
      };
      const [{ stdout }] = await Promise.all([ended, when === 'during' && pause()]);
      await replicated.setPaused(1, false);
      const {
        behind,
        missingWrites,
        visibility,
        thresholds,
      }: StalenessJson & Pick<BenchJson, 'thresholds'> = JSON.parse(stdout);
      const node = visibility.find((one) => one.node === behind[0]?.node);
      must(behind.length === 1 && missingWrites.length === 0 && node?.maxNs === null, stdout);
      must(thresholds?.every(({ kept }) => !kept) === true, stdout);
      log(
        `${store}, paused ${when} the probe: ${node.neverVisible} of ${node.writes} writes never visible on ${node.node}`,
      );
    },
  };
}

const toStore = (target: string, urls: readonly string[]): string =>
  `--target ${target} --endpoints ${urls.join()}`;

export const postgresLag: Scenario = {
  name: 'postgres-lag',
  promise:
    'gong stale measures the configured lags of PostgreSQL standbys, also behind Pgpool-II, and a ' +
    'standby that has stopped breaks every limit',
  needs: ['postgres', 'pgpool'],
  measures: 'limits',
  async run(context) {
    const { isShort, log } = context;
    await using stack = new AsyncDisposableStack();
    const { servers, probe, call, requireLag, requireStopFound } = await createProject(
      stack,
      context,
    );
    const postgres = await startReplicatedPostgres(servers);
    const [direct, pair] = [
      toStore('postgres', postgres.urls),
      toStore('postgres', postgres.urls.slice(0, 2)),
    ];
    // The standby has not even received the table.
    await requireStopFound(pair, postgres, 'before');
    if (!isShort) await requireStopFound(pair, postgres, 'during');
    for (const lags of isShort
      ? [[100, 3000]]
      : [
          [1000, 10_000],
          [100, 3000],
        ]) {
      for (const [i, lagMs] of lags.entries()) await postgres.setLag(i + 1, lagMs);
      const { visibility, guarantees, rows } = await probe(direct);
      for (const [i, lagMs] of lags.entries()) requireLag(`n${i + 2}`, visibility[i + 1], lagMs);
      must(
        visibility.map(({ role }) => role).join() === 'primary,replica,replica',
        'the roles are wrong',
      );
      must(
        guarantees.readYourWrites.broken > 0 && rows[1]?.stale === 0,
        JSON.stringify(guarantees),
      );
    }
    const pool = toStore('postgres', [await startPgpool(servers, postgres.urls)]);
    requireLag('Pgpool-II', (await probe(pool, '--replicas-behind n1')).visibility[0], 3000);
    if (isShort) return;
    await probe(pool, '', 1);
    await requireStopFound(`${pool} --replicas-behind n1`, postgres, 'during');
    const { statistics } = await call<RunJson>(
      `run ${direct} --workload rw-register --isolation read-committed --duration 10s --rate 200/s --allow-documented`,
    );
    must(statistics?.operations.fail === 0, 'a standby got writes');
    const { rows } = await probe('--target postgres --nodes 2 --set postgres.replication=apply');
    must(rows[2]?.stale === 0, 'with remote_apply, the standby served a stale read');
    log(`remote_apply: ${rows[0]?.stale} of ${rows[0]?.reads} reads were stale`);
  },
};

export const replicaLag: Scenario = {
  name: 'replica-lag',
  promise:
    'gong stale measures the lag of replicas of MariaDB and Redis, and finds those that have stopped',
  needs: ['mariadb', 'redis'],
  measures: 'limits',
  async run(context) {
    for (const [target, start] of [
      ['mariadb', startReplicatedMariadb],
      ['redis', startReplicatedRedis],
    ] as const) {
      await using stack = new AsyncDisposableStack();
      const { servers, probe, call, requireLag, requireStopFound } = await createProject(
        stack,
        context,
      );
      const replicated = await start(servers);
      const store = toStore(target, replicated.urls);
      if (!context.isShort) {
        await requireStopFound(store, replicated, 'before');
        await requireStopFound(store, replicated, 'during');
      }
      await replicated.setLag(1, 800);
      requireLag(target, (await probe(store)).visibility[1], 800);
      if (context.isShort) continue;
      const flags =
        '--workload rw-register --read-from follower --duration 5s --rate 200/s --allow-documented';
      const { statistics, verdict } = await call<RunJson>(`run ${store} ${flags} ${PATIENT}`);
      must(
        statistics?.operations.fail === 0 && verdict?.valid === false,
        JSON.stringify(statistics?.counts),
      );
    }
  },
};

export const probeUses: Scenario = {
  name: 'probe-uses',
  promise:
    'the probe runs from a target file, the library and a nightly suite, a benchmark shows a ' +
    'configured lag, and two writable primaries are found',
  needs: ['postgres'],
  measures: 'limits',
  async run(context) {
    await using stack = new AsyncDisposableStack();
    const { servers, probe, call, requireLag } = await createProject(stack, context);
    const target = path.join(STORES_DIR, 'lagging/target.mjs');
    requireLag(
      'a target file',
      (await probe(`--target ${target} --set lagMs=900`)).visibility[1],
      900,
    );
    const options = {
      duration: '4s',
      operationTimeout: '20s',
      threshold: ['visibility(p50) < 200ms'],
    };
    const lines: string[] = [];
    const result = await stale({
      target,
      set: ['lagMs=5000'],
      resultsDir: path.join(servers.directory, 'results'),
      onEvent: ({ line }) => lines.push(line),
      ...options,
    });
    requireExit(result.exit, 3, `the library gave exit code ${result.exit}\n${lines.join('\n')}`);
    must(result.visibility.length === 2, 'the library did not measure both nodes');
    const targets = [{ target, settings: [{ lagMs: '5000' }] }];
    const nightly = { targets, workloads: ['visibility'], nemeses: ['none'], options };
    await writeFile(
      path.join(servers.directory, 'gong.config.json'),
      JSON.stringify({ suites: { nightly } }),
    );
    await call('nightly --budget 15s', 3);
    const load =
      '--operations write --connections 2 --rate 50/s --duration 4s --warmup 4s --max-error-rate 100%';
    const { figures } = await call<BenchJson>(`bench --target ${target} --set lagMs=900 ${load}`);
    requireLag('a benchmark', figures[0]?.visibility?.[0], 900);
    if (context.isShort) return;

    const primaries: string[] = [];
    for (const name of ['first', 'second'])
      primaries.push(...(await launch(servers, makePostgresTarget(), name, 1)));
    await Promise.all(primaries.map((url) => execute(PG_DRIVER_AND_DIALECT, url, 'SELECT 1')));
    const store = toStore('postgres', primaries);
    await call(`run ${store} --duration 5s --rate 200/s --allow-documented ${PATIENT}`, 1);
    const { behind } = await probe(store, '', 5);
    must(behind[0]?.node === 'n2', 'the probe did not name the second primary');
    context.log('two primaries: a run finds a violation, and the probe names the second');
  },
};
