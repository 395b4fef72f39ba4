import { chmod } from 'node:fs/promises';
import path from 'node:path';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import {
  createTempDirectory,
  formatProcessResult,
  gong,
  GONG_PROGRAM,
  ROOT,
  startProcess,
} from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import {
  AS_NOBODY,
  buildHashicorpStore,
  HASHICORP_TARGET,
  requireInjectedFaults,
  STORES_DIR,
} from '../own-stores.ts';
import { type Scenario, selectTargets } from '../scenario.ts';

const NETWORK_MS_MAX = 500;
const SHAPES = ['one', 'minority', 'majority', 'halves', 'ring', 'bridge', 'one-way'];
const LEADER_SHAPES = ['leader', 'leader-minority', 'follower'];

/** The partition shapes that each target supports. */
const STORES: readonly { target: string; shapes: readonly string[]; flags?: string }[] = [
  { target: `${STORES_DIR}/dqlite.ts`, shapes: SHAPES },
  {
    target: `${STORES_DIR}/pysyncobj.ts`,
    shapes: [...SHAPES, ...LEADER_SHAPES],
    // PySyncObj forgets its term in a restart.
    flags: '--no-protocol-checks',
  },
  { target: 'raft', shapes: [...SHAPES, ...LEADER_SHAPES] },
  { target: 'etcd', shapes: [...SHAPES, ...LEADER_SHAPES] },
  { target: 'postgres', shapes: SHAPES, flags: '--allow-documented' },
];

export const netnsStores: Scenario = {
  name: 'netns-stores',
  promise:
    'without root, partitions, loss, kills, pauses and full disks take effect on five unchanged ' +
    'nodes of dqlite, PySyncObj, raft, etcd and PostgreSQL, whose network is up within 500 ms',
  nightlyOnly: 'the tests of the namespaces check every fault, and package runs without root',
  needs: ['netns', 'dqlite', 'pysyncobj', 'etcd'],
  measures: 'limits',
  async run({ id, log, limit }) {
    await using directory = await createTempDirectory();
    const cwd = directory.path;
    await chmod(cwd, 0o777);
    const isRoot = process.getuid?.() === 0;
    const runUnprivileged = (args: readonly string[]) =>
      startProcess([...(isRoot ? AS_NOBODY : []), process.execPath, ...args], {
        id,
        cwd,
        command: 'setpriv',
        env: { HOME: cwd, TMPDIR: cwd, NODE_COMPILE_CACHE: cwd },
      }).ended;
    const only = selectTargets(STORES.map(({ target }) => path.parse(target).name));
    for (const { target, shapes, flags = '' } of STORES) {
      const name = path.parse(target).name;
      if (!only.includes(name)) continue;
      const partitions = shapes.map((shape) => `partition:${shape}`).join(',');
      // A crash ends the faults of a run, so the full disk has a run of its own.
      for (const specs of [`${partitions},loss,kill:one,pause:one`, 'disk:full']) {
        const duration = `${5 * specs.split(',').length + 4}s`;
        // At a low rate, operations overlap only if a fault delays them, and a full disk may not.
        const load = specs === 'disk:full' ? '--concurrency 10' : '--rate 50/s';
        const options = `--cluster netns --nodes 5 ${load} --seed 1 --json --nemesis ${specs} --duration ${duration} ${flags}`;
        const args = [GONG_PROGRAM, 'run', '--target', target, ...options.trim().split(' ')];
        const ended = await runUnprivileged(args);
        const hasCrashed = ended.code === 6 && specs === 'disk:full';
        if (!hasCrashed) requireExit(ended.code, 0, `${name}: ${formatProcessResult(ended)}`);
        const outcome = hasCrashed
          ? 'crashed on a full disk'
          : requireInjectedFaults(ended.stdout, specs);
        log(`${name}, exit ${ended.code}: ${outcome}`);
      }
    }
    const timed = await runUnprivileged([
      path.join(ROOT, 'src/clusters/netns/testdata/time-network.ts'),
    ]);
    requireExit(timed.code, 0, formatProcessResult(timed));
    limit('milliseconds to create the network of five nodes', Number(timed.stdout), {
      max: NETWORK_MS_MAX,
    });
  },
};

export const netnsHunts: Scenario = {
  name: 'netns-hunts',
  promise: 'hunts of ten minutes in dqlite and in hashicorp/raft end with a finding or a pass',
  nightlyOnly: 'it searches for bugs in other projects',
  needs: ['netns', 'dqlite', 'hashicorp'],
  isLengthy: true,
  async run({ isShort, id, log }) {
    await using directory = await createTempDirectory();
    await buildHashicorpStore(directory.path, id);
    for (const target of [`${STORES_DIR}/dqlite.ts`, HASHICORP_TARGET]) {
      const flags = `--cluster netns --budget ${isShort ? '1m' : '10m'} --keep-going --no-shrink --json`;
      const args = [
        'hunt',
        '--target',
        target,
        ...flags.split(' '),
        '--results-dir',
        `${ROOT}/results`,
      ];
      const ended = await gong(args, { id, cwd: directory.path });
      requireExit(ended.code, [0, 1, 3, 6], formatProcessResult(ended));
      const result: HuntResult = JSON.parse(ended.stdout);
      log(`${result.target}: exit ${result.exit}, ${JSON.stringify(result.trials)}`);
      for (const { name, directory: saved } of result.findings) log(`  ${name}: ${saved}`);
    }
  },
};
