import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { connectEngine } from '../../../clusters/docker/engine.ts';
import { createRunId } from '../../../clusters/docker/labels.ts';
import { listRunResources } from '../../../clusters/docker/testing/run-resources.ts';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import {
  createTempDirectory,
  gong,
  GONG_PROGRAM,
  ROOT,
  startProcess,
  requireJsonResult,
} from '../gong.ts';
import { requireExit, requireNoErrors, unexpectedExit } from '../inconclusive.ts';
import {
  buildGoQuorumStore,
  buildGoRaftStore,
  buildGoShardStore,
  GO_QUORUM_TARGET,
  GO_RAFT_TARGET,
  GO_SHARD_TARGET,
  STORES_DIR,
} from '../own-stores.ts';
import { assertNoProcessLeft, listTaggedProcesses, waitUntil } from '../processes.ts';
import { must, type Scenario, type ScenarioContext, selectTargets } from '../scenario.ts';

const PYSYNCOBJ = `--target ${STORES_DIR}/pysyncobj.ts`;
const LEASE_STORE = `--target ${STORES_DIR}/lease-store.ts`;
/** Hunts find published bugs in the watches of 3.4.23. */
const ETCD = 'etcd@3.5';
const SHRUNK_FAULTS_MAX = 8;
const INCONCLUSIVE_SHARE_MAX = 0.1;
const WAIT_MS = 180_000;

async function hunt(
  flags: string,
  resultsDir: string,
  { id, log }: ScenarioContext,
  env: NodeJS.ProcessEnv = {},
) {
  const args = ['hunt', ...flags.split(' '), '--results-dir', resultsDir, '--json'];
  const ended = await gong(args, { id, env });
  requireJsonResult(ended);
  const result: HuntResult = JSON.parse(ended.stdout);
  const [found] = result.findings;
  const outcome =
    found === undefined
      ? `exit ${result.exit}, ${JSON.stringify(result.trials)}`
      : `${found.name} after ${(found.foundNs / 1e9).toFixed(0)} s, ${found.faults} faults, ${JSON.stringify(found.reproduction)}`;
  log(`${flags.replace(STORES_DIR, '.')}: ${outcome}`);
  return { ...result, found };
}

export const huntStores: Scenario = {
  name: 'hunt-stores',
  promise:
    'gong hunt finds the lost term and the lost writes of PySyncObj and the long lease of a ' +
    'primary/backup store, and its replay file tells the broken store from the fixed one',
  nightlyOnly: 'it measures how soon a random search succeeds',
  needs: ['pysyncobj'],
  isLengthy: true,
  measures: 'rates',
  async run(context) {
    const { id, log, requireSuccesses } = context;
    await using results = await createTempDirectory();
    const search = (flags: string) => hunt(flags, results.path, context);
    await requireSuccesses([9, 10], async (seed) => {
      // The store fails over after 1 s, so this lease leaves stale reads a window of 300 ms.
      const flags = `${LEASE_STORE} --set lease=1.3 --budget 60s --no-shrink --seed ${seed}`;
      return (await search(flags)).exit === 1;
    });
    const { found } = await search(`${LEASE_STORE} --budget 2m --seed 11`);
    const repeats = String(found?.reproduction?.passesToConfirm);
    const replay = ['run', '--schedule', found?.replayFile ?? '', '--until-failure', repeats];
    replay.push('--results-dir', results.path, '--no-html');
    for (const [lease, exit] of [
      ['2', 1],
      ['0.8', 0],
    ] as const) {
      await requireSuccesses([4, 5], async () => {
        const { code, stdout } = await gong([...replay, '--set', `lease=${lease}`], { id });
        log(`replay with a lease of ${lease} s: ${stdout.trimEnd().split('\n').at(-1)}`);
        requireExit(code, [0, 1], `the replay exited with ${code}\n${stdout}`);
        return code === exit;
      });
    }
    await requireSuccesses([9, 10], async (seed) => {
      const { found } = await search(`${PYSYNCOBJ} --budget 60s --no-shrink --seed ${seed}`);
      return found?.name.includes('violates Raft') === true;
    });
    await requireSuccesses([4, 5], async (seed) => {
      const { found } = await search(
        `${PYSYNCOBJ} --budget 5m --shrink-budget 2m --no-protocol-checks --seed ${seed}`,
      );
      return found?.exit === 1 && found.faults <= SHRUNK_FAULTS_MAX;
    });
  },
};

export const progressSound: Scenario = {
  name: 'progress-sound',
  promise:
    'the progress rules raise no false alarm in hunts of five minutes on etcd, Redis, PostgreSQL ' +
    'with a standby, the Go stores, and the example service with audits',
  needs: ['etcd', 'redis', 'postgres', 'go'],
  nightlyOnly: 'a short hunt adds little to the other runs with faults',
  isLengthy: true,
  async run(context) {
    const { id, isShort } = context;
    await using directory = await createTempDirectory();
    const env = {
      GORAFT_PROGRAM: await buildGoRaftStore(directory.path, id),
      GOSHARD_PROGRAM: await buildGoShardStore(directory.path, id),
      GOQUORUM_PROGRAM: await buildGoQuorumStore(directory.path, id),
    };
    const shop = path.join(ROOT, 'docs/examples/shop');
    const targets: Readonly<Record<string, string>> = {
      etcd: ETCD,
      // Redis may not restart after a power failure, which would end the hunt with a true finding.
      redis: 'redis --nemesis partition,kill,pause,crash-point,disk,clock',
      postgres: 'postgres --nodes 2',
      'go-raft': GO_RAFT_TARGET,
      'go-shard': GO_SHARD_TARGET,
      'go-quorum': GO_QUORUM_TARGET,
      shop: `${shop}/target.ts --workload ${shop}/workload.ts --audit`,
    };
    await gong(['target', 'fetch', ETCD], { id, exit: 0 });
    const failures: unknown[] = [];
    for (const name of selectTargets(Object.keys(targets))) {
      const flags = `--target ${targets[name]} --budget ${isShort ? 1 : 5}m --no-shrink`;
      try {
        const { exit, found } = await hunt(flags, path.join(ROOT, 'results'), context, env);
        requireExit(exit, 0, `${name}: exit ${exit} ${found?.directory ?? ''}`);
      } catch (error) {
        failures.push(error);
      }
    }
    requireNoErrors(failures);
  },
};

export const huntSound: Scenario = {
  name: 'hunt-sound',
  promise:
    'hunts of 15 minutes find nothing in the reference node, the Go stores and etcd, and ' +
    'at most a tenth of their time is inconclusive',
  nightlyOnly: 'a short hunt adds little to the other runs with faults',
  isLengthy: true,
  measures: 'limits',
  async run(context) {
    const { id, isShort, has, limit } = context;
    await using directory = await createTempDirectory();
    for (const name of selectTargets(['raft', 'go-raft', 'go-shard', 'go-quorum', 'etcd'])) {
      const isGo = name.startsWith('go-');
      if (name !== 'raft' && !(await has(isGo ? 'go' : 'etcd'))) continue;
      const env = {
        ...(name === 'go-raft' && { GORAFT_PROGRAM: await buildGoRaftStore(directory.path, id) }),
        ...(name === 'go-shard' && {
          GOSHARD_PROGRAM: await buildGoShardStore(directory.path, id),
        }),
        ...(name === 'go-quorum' && {
          GOQUORUM_PROGRAM: await buildGoQuorumStore(directory.path, id),
        }),
      };
      const target =
        {
          'go-raft': GO_RAFT_TARGET,
          'go-shard': GO_SHARD_TARGET,
          'go-quorum': GO_QUORUM_TARGET,
          etcd: ETCD,
        }[name] ?? name;
      if (target === ETCD) await gong(['target', 'fetch', ETCD], { id, exit: 0 });
      const flags = `--target ${target} --budget ${isShort ? '1m' : '15m'} --no-shrink`;
      const { exit, found, trialLog } = await hunt(flags, path.join(ROOT, 'results'), context, env);
      requireExit(exit, 0, `${name}: exit ${exit} ${found?.directory ?? ''}`);
      const sumNs = (trials: typeof trialLog): number =>
        trials.reduce((sum, { durationNs = 0 }) => sum + durationNs, 0);
      const share = sumNs(trialLog.filter((one) => one.exit !== 0)) / sumNs(trialLog);
      limit(`${name}: inconclusive share of the time`, share, { max: INCONCLUSIVE_SHARE_MAX });
    }
  },
};

export const huntKilled: Scenario = {
  name: 'hunt-killed',
  promise: 'Ctrl-C and kill -9 of a hunt during overlapping faults leave no process or container',
  async run(context) {
    const { isShort } = context;
    const hasDocker = !isShort && (await context.has('docker'));
    for (const cluster of hasDocker ? ['local', 'docker'] : ['local']) {
      for (const signal of ['SIGINT', 'SIGKILL'] as const) await stopHunt(cluster, signal, context);
    }
  },
};

async function stopHunt(
  cluster: string,
  signal: NodeJS.Signals,
  { id, log }: ScenarioContext,
): Promise<void> {
  await using directory = await createTempDirectory();
  // No fault hits the leader, so the first trial already has overlapping faults. They last a minute.
  const flags =
    `hunt --cluster ${cluster} --nodes 3 --rate 50/s --jobs 1 --seed 2 --faults-at-once 16 ` +
    '--nemesis partition:one,kill:one,pause:one --fault-duration 60s';
  const env = { TMPDIR: directory.path };
  const run = startProcess([GONG_PROGRAM, ...flags.split(' ')], { id, env, cwd: directory.path });
  await waitUntil('two faults to be active', WAIT_MS, () => {
    if (run.child.exitCode !== null)
      throw unexpectedExit(run.child.exitCode, `the hunt ended by itself:\n${run.stderrSoFar()}`);
    const [history] = globSync(`${directory.path}/gong-hunt-*/1/hunt/*/history.jsonl`);
    const starts = history && readFileSync(history, 'utf8').match(/"phase":"start"/g);
    return (starts?.length ?? 0) >= 2;
  });
  const trial = listTaggedProcesses(id).find(({ command }) => command.includes('"schedule"'));
  run.child.kill(signal);
  const { code } = await run.ended;
  must(signal === 'SIGKILL' || code === 130, `exit ${code} after ${signal}`);
  await assertNoProcessLeft(id);
  if (cluster === 'docker') {
    const engine = await connectEngine();
    const isClean = async (): Promise<boolean> =>
      (await listRunResources(engine, createRunId('2-1', trial?.pid))).length === 0;
    await waitUntil('the engine to have nothing left of the trial', WAIT_MS, isClean);
  }
  log(`${cluster}, ${signal}: nothing left`);
}
