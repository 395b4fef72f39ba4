import { copyFileSync, chmodSync, readFileSync } from 'node:fs';
import path from 'node:path';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import type { RunJson } from '../../../report/json.ts';
import { locateEtcd } from '../../../targets/etcd/launch.ts';
import { USER_HISTORIES_DIR } from '../../testing/needs.ts';
import { createTempDirectory, gong, type ProcessResult } from '../gong.ts';
import { assertNoProcessLeft } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

const CASES_DIR = path.join(USER_HISTORIES_DIR, '..');

type Command = (exit: number, line: string, env?: NodeJS.ProcessEnv) => Promise<ProcessResult>;

function makeCommand(id: string, cwd: string): Command {
  return (exit, line, env = {}) => gong(line.split(' '), { id, cwd, exit, env });
}

function requireText({ stdout, stderr }: ProcessResult, pattern: RegExp): string {
  const [text] = pattern.exec(stderr + stdout) ?? [];
  must(text !== undefined, `the output lacks ${pattern.source}:\n${stderr}${stdout}`);
  return text;
}

/** The short form omits the comparisons and the hunts. */
export const serverOptions: Scenario = {
  name: 'server-options',
  promise:
    'any server option reaches its server or exits 64, can be compared, and changes the promise ' +
    'if it switches durability off',
  needs: ['etcd', 'postgres', 'redis', 'nats'],
  async run({ id, isShort, log }) {
    await using directory = await createTempDirectory();
    const run = makeCommand(id, directory.path);
    const rejections = [
      ['etcd --nodes 1 --set etcd.server.no-such=1', /GONG-E951[^]*not defined: -no-such/],
      ['postgres --set postgres.server.no_such=1', /GONG-E951[^]*unrecognized configuration/],
      ['postgres --set postgres.server.port=1', /GONG-E950/],
    ] as const;
    for (const [flags, message] of rejections)
      requireText(await run(64, `run --target ${flags} --duration 1s`), message);
    await assertNoProcessLeft(id);

    const listFaults = async (flags: string): Promise<string> =>
      requireText(await run(0, `hunt --dry-run --target ${flags}`), /^ +faults .*/m);
    must(!/power/.test(await listFaults('nats')), 'a hunt cuts the power of NATS without syncs');
    const durable = await listFaults('nats --set nats.syncInterval=always');
    must(/power, disk/.test(durable), `with a sync for each write: ${durable}`);
    const unsynced = 'postgres --set postgres.server.fsync=off';
    must(!/power/.test(await listFaults(unsynced)), 'a hunt cuts the power with fsync=off');
    if (isShort) return;

    const volatile = 'redis --set redis.server.appendonly=no';
    for (const flags of [unsynced, volatile]) {
      const { stdout } = await run(0, `hunt --target ${flags} --budget 2m --json`);
      const { trials }: HuntResult = JSON.parse(stdout);
      log(`${flags}: ${trials.passed} trials passed, ${trials.inconclusive} inconclusive`);
    }
    // Each second value delays every write.
    const delays = [
      'postgres --set postgres.server.commit_siblings=0 --set postgres.server.commit_delay=0 --set postgres.server.commit_delay=5000',
      'etcd --nodes 1 --set etcd.server.backend-batch-limit=10000 --set etcd.server.backend-batch-limit=1',
    ];
    for (const flags of delays) {
      const compared = await run(4, `compare --target ${flags} --metric p50(write)`);
      log(requireText(compared, /worse: p50\(write\).*/));
    }
  },
};

export const etcdMaintenance: Scenario = {
  name: 'etcd-maintenance',
  promise:
    'etcd 3.5 passes under compaction, defragmentation and damaged files, a hunt makes a member ' +
    'install a snapshot, and Kubernetes starts with an etcd that has no experimental flags',
  needs: ['etcd', 'kubernetes', 'cases'],
  isQuiet: true,
  async run({ id, isShort, log }) {
    await using directory = await createTempDirectory();
    const run = makeCommand(id, directory.path);
    const advice = await run(
      64,
      `run --target ${CASES_DIR}/real-systems/damage.ts --nemesis damage --dry-run`,
    );
    requireText(advice, /dataFiles/);
    // Only the log has checksums. With a damaged database file, etcd may serve wrong data.
    const shapes = isShort ? ['bit-flip'] : ['bit-flip', 'truncate'];
    // A damaged member may stay down, and no further fault starts then. Each shape therefore has its own run.
    const damages = shapes.map((one) => `damage:${one}=member/wal/*.wal`);
    for (const faults of ['compact,defragment', ...damages]) {
      const { stdout } = await run(
        0,
        `run --target etcd@3.5 --nodes 3 --nemesis ${faults} --nemesis-interval 3s --rate 100/s --concurrency 60 --duration 15s --no-html --json`,
      );
      const result: RunJson = JSON.parse(stdout);
      log(result.faults.map(({ kind }) => kind).join(', '));
    }
    if (isShort) return;

    // A hunt may find the published bugs of an earlier 3.5.
    await run(0, 'target fetch etcd@3.5.30');
    const hunt = await run(0, 'hunt --target etcd@3.5.30 --nodes 3 --budget 3m --json');
    const { scenarios }: HuntResult = JSON.parse(hunt.stdout);
    const snapshot = scenarios?.find(({ name }) => name === 'follower-behind-snapshot');
    must((snapshot?.reached ?? 0) > 0, JSON.stringify(snapshot));

    const imitation = path.join(directory.path, 'etcd');
    copyFileSync(new URL('../testdata/etcd-3.7.sh', import.meta.url), imitation);
    chmodSync(imitation, 0o755);
    const env = {
      PATH: `${directory.path}:${process.env['PATH']}`,
      IMITATING_ETCD: locateEtcd('3.5'),
    };
    await run(0, 'run --target kubernetes --rate 30/s --duration 10s --no-html', env);
    log(
      readFileSync(path.join(directory.path, 'results/latest/summary.md'), 'utf8').split(
        '\n',
        1,
      )[0] ?? '',
    );
  },
};
