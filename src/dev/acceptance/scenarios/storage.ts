import { chmod, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import type { RunJson } from '../../../report/json.ts';
import {
  createTempDirectory,
  formatProcessResult,
  gong,
  GONG_PROGRAM,
  ROOT,
  startProcess,
  requireJsonResult,
} from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import {
  AS_NOBODY,
  buildGoRaftStore,
  buildHashicorpStore,
  GO_RAFT_TARGET,
  HASHICORP_TARGET,
  STORES_DIR,
} from '../own-stores.ts';
import { must, type Scenario, selectTargets } from '../scenario.ts';

const REDIS = '--target redis --nodes 1 --read-mode primary --set redis.fsync=';
/** A power failure may end the append-only file in zeros, which Redis refuses to load (redis#5177). */
const REDIS_TORN_LOG = /Bad file format reading the append only file/;

const DURABLE = [
  { name: 'raft', flags: '--nodes 3' },
  {
    name: 'etcd',
    flags:
      '--target etcd --nodes 3 --set etcd.electionTimeout=300ms --set etcd.heartbeatInterval=30ms',
  },
  { name: 'postgres', flags: '--target postgres --nodes 1' },
  { name: 'redis', flags: `${REDIS}always` },
] as const;
const VOLATILE = [
  { name: 'raft', flags: '--nodes 3 --set raft.fsync=never' },
  { name: 'etcd', flags: DURABLE[1].flags },
  { name: 'redis', flags: `${REDIS}everysec` },
] as const;

/**
 * Every node loses power after a write, and every third time at a storage site.
 *
 * @param mayTear - false for a store without fsync, which a torn file could stop before a read shows a loss
 */
function schedulePowerFailures(count: number, isSingleNode: boolean, mayTear: boolean): string {
  const nodes = isSingleNode ? ['n1'] : ['n1', 'n2', 'n3'];
  const [anyTime, atSite] = isSingleNode ? ['one', 'site'] : ['all', 'site-all'];
  const faults = Array.from({ length: count }, (_, i) => ({
    kind: 'power',
    shape: i % 3 === 2 ? atSite : anyTime,
    at: `${1500 + 1000 * i}ms`,
    duration: '50ms',
    ...(!mayTear && { nodes, value: { nodes } }),
    lane: 0,
    on: 'write',
    wait: '60s',
    after: `${(37 * i) % 300}ms`,
  }));
  return JSON.stringify({ schema: 1, faults });
}

export const powerFailures: Scenario = {
  name: 'power-failures',
  promise:
    'without root or Docker, durable stores lose no acknowledged write in 50 power failures, and ' +
    'the same stores without fsync are caught in five of five runs',
  needs: ['seccomp'],
  isLengthy: true,
  async run({ isShort, id, log, has }) {
    await using directory = await createTempDirectory();
    const cwd = directory.path;
    await chmod(cwd, 0o777);
    const runUnprivileged = (args: readonly string[], env: NodeJS.ProcessEnv = {}) =>
      startProcess(
        [...(process.getuid?.() === 0 ? AS_NOBODY : []), process.execPath, GONG_PROGRAM, ...args],
        {
          id,
          cwd,
          command: 'setpriv',
          env: { ...env, HOME: cwd, TMPDIR: cwd, NODE_COMPILE_CACHE: cwd, XDG_CACHE_HOME: cwd },
        },
      ).ended;
    const run = async (flags: string, count: number, isDurable: boolean) => {
      const schedule = path.join(cwd, 'power.json');
      await writeFile(
        schedule,
        schedulePowerFailures(count, flags.includes('--nodes 1'), isDurable),
      );
      const options = `${flags} --duration ${count + 3}s --stop-on-violation --no-html --json`;
      const env = isDurable ? {} : { ETCD_UNSAFE_NO_FSYNC: 'true' };
      const ended = await runUnprivileged(
        ['run', '--schedule', schedule, ...options.split(' ')],
        env,
      );
      requireJsonResult(ended);
      const result: RunJson = JSON.parse(ended.stdout);
      const injected = result.faults.filter(({ outcome }) => outcome === 'injected').length;
      return { ...result, injected, text: formatProcessResult(ended) };
    };
    const only = isShort ? ['raft'] : selectTargets(DURABLE.map(({ name }) => name));
    for (const { name, flags } of DURABLE) {
      if (!only.includes(name) || (name !== 'raft' && !(await has(name)))) continue;
      if (name === 'redis') await runUnprivileged(['target', 'fetch', name]);
      for (let left = isShort ? 3 : 50; left > 0;) {
        const { exit, injected, verdict, directory: saved, text } = await run(flags, left, true);
        const nodeLog = await readFile(path.resolve(cwd, saved, 'logs/n1.log'), 'utf8');
        const isTorn = exit === 6 && name === 'redis' && REDIS_TORN_LOG.test(nodeLog);
        if (!isTorn) requireExit(exit, 0, `${name}: ${text}`);
        must(injected > 0, `${name}: ${text}`);
        log(
          `${name}: ${verdict?.completed} operations under ${injected} power failures${isTorn ? ', then a torn log' : ''}`,
        );
        left -= injected;
      }
      for (const volatile of VOLATILE.filter((one) => one.name === name)) {
        for (let i = 0; i < (isShort ? 1 : 5); i++) {
          const { exit, injected, text } = await run(
            `${volatile.flags} --progress-timeout 15s`,
            4,
            false,
          );
          log(`${name} without fsync: exit ${exit} after ${injected} power failures`);
          // A store that has lost its whole log may never serve again.
          requireExit(exit, [1, 3], `${name} without fsync: ${text}`);
        }
      }
    }
  },
};

export const crashPoints: Scenario = {
  name: 'crash-points',
  promise:
    'a crash point exposes a log that is compacted before its snapshot is saved, the report names ' +
    'the place, and the replay file of a hunt fails in at least 8 of 10 runs',
  needs: ['seccomp', 'go'],
  measures: 'rates',
  async run({ isShort, id, log, requireSuccesses }) {
    await using directory = await createTempDirectory();
    const cwd = directory.path;
    const options = { id, cwd, env: { GORAFT_PROGRAM: await buildGoRaftStore(cwd, id) } };
    const store = (bug: string) => ['--target', GO_RAFT_TARGET, '--set', `bug=${bug}`];
    const fault = {
      kind: 'crash-point',
      shape: 'one',
      site: 'rename wal.tmp after sync',
      moment: 'after',
    };
    const faults = [{ ...fault, at: '500ms', duration: '500ms' }];
    await writeFile(path.join(cwd, 'crash.json'), JSON.stringify({ schema: 1, faults }));
    const flags =
      '--schedule crash.json --duration 3s --set snapshotEvery=20 --stop-on-violation --no-html'.split(
        ' ',
      );
    const { stdout } = await gong(['run', ...store('compact-before-snapshot'), ...flags], {
      ...options,
      exit: 6,
    });
    must(/n\d was killed after `rename wal.tmp`/.test(stdout), stdout);
    must(stdout.includes('write wal.tmp'), `the report lacks the last file operations: ${stdout}`);
    await gong(['run', ...store('none'), ...flags], { ...options, exit: 0 });
    if (isShort) return;

    // The hunt only supplies the replay file. `bench:detection` measures its speed.
    const huntFlags = '--nemesis crash-point --budget 5m --shrink-budget 40s --json'.split(' ');
    const hunted = await gong(['hunt', ...store('compact-before-snapshot'), ...huntFlags], {
      ...options,
      exit: 6,
    });
    const [finding] = (JSON.parse(hunted.stdout) as HuntResult).findings;
    log(`${finding?.place?.[0]}; the replay file has ${finding?.faults} faults`);
    await requireSuccesses([8, 10], async () => {
      const { code } = await gong(
        ['run', '--schedule', finding?.replayFile ?? '', '--no-html'],
        options,
      );
      log(`replay: exit ${code}`);
      return code === 6;
    });
  },
};

export const storageHunts: Scenario = {
  name: 'storage-hunts',
  promise:
    'a hunt with crash points finds the lost writes of PySyncObj within five minutes, and hunts ' +
    'of ten minutes with storage faults end with a finding or a pass in six other systems',
  nightlyOnly: 'it searches for bugs in other projects',
  needs: [
    'seccomp',
    'netns',
    'pysyncobj',
    'etcd',
    'zookeeper',
    'nats',
    'consul',
    'dqlite',
    'hashicorp',
  ],
  isLengthy: true,
  async run({ isShort, id, log }) {
    await using directory = await createTempDirectory();
    const all = `--nemesis crash-point,power,disk --keep-going --budget ${isShort ? '1m' : '10m'}`;
    const flagsByName = new Map([
      [
        'pysyncobj',
        `--target ${STORES_DIR}/pysyncobj.ts --nemesis crash-point --no-protocol-checks --budget 5m`,
      ],
      ...['etcd', 'zookeeper', 'nats', 'consul'].map(
        (name) => [name, `--target ${name} ${all}`] as const,
      ),
      ['dqlite', `--target ${STORES_DIR}/dqlite.ts --cluster netns ${all}`],
      ['hashicorp', `--target ${HASHICORP_TARGET} --cluster netns ${all}`],
    ]);
    for (const name of selectTargets([...flagsByName.keys()])) {
      if (name === 'hashicorp') await buildHashicorpStore(directory.path, id);
      const flags = `${flagsByName.get(name)} --no-shrink --json`.split(' ');
      const ended = await gong(['hunt', ...flags, '--results-dir', `${ROOT}/results`], {
        id,
        cwd: directory.path,
      });
      const allowed = name === 'pysyncobj' ? [1] : [0, 1, 3, 6];
      requireExit(ended.code, allowed, formatProcessResult(ended));
      const { exit, trials, storage, findings }: HuntResult = JSON.parse(ended.stdout);
      log(
        `${name}: exit ${exit}, ${JSON.stringify(trials)}, ${storage?.tested} of ${storage?.known} sites`,
      );
      for (const one of findings)
        log(
          `  ${one.name} after ${Math.round(one.foundNs / 1e9)} s; ${one.place?.[0]}: ${one.directory}`,
        );
      // The second line lists the last file operations of the victim. A timer may write the
      // journal's metadata between the rename and the trimming of the journal.
      const atRename = /rename dump[.\d]*\.tmp(, \w+ journal\.meta\.tmp)*$/;
      const isAtRename = atRename.test(findings[0]?.place?.[1] ?? '');
      must(name !== 'pysyncobj' || isAtRename, 'the finding is not the loss at the rename');
    }
  },
};
