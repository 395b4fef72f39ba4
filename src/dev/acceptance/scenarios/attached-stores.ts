import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import { requireProgram } from '../../../targets/install/find.ts';
import { createTempDirectory, formatProcessResult, gong } from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { awaitParts } from '../concurrency.ts';
import { EXAMPLES_DIR } from '../message-programs.ts';
import { STORES_DIR } from '../own-stores.ts';
import { must, type Scenario } from '../scenario.ts';

const TARGET_LINES_MAX = 30;

const STORES = [
  {
    program: 'valkey',
    file: `${EXAMPLES_DIR}/valkey-cluster.ts`,
    flags: '--cluster netns',
    faults: ['partition:one', 'kill:all', 'pause'],
  },
  {
    program: 'etcd',
    file: `${STORES_DIR}/own-etcd.ts`,
    flags: '--cluster netns',
    faults: ['kill:leader', 'partition', 'pause'],
  },
  {
    program: 'postgres',
    file: `${STORES_DIR}/own-postgres.ts`,
    flags: '--workload list-append',
    faults: ['kill', 'pause'],
  },
];

export const builtInClients: Scenario = {
  name: 'built-in-clients',
  promise:
    'target files of at most 30 lines attach Valkey in Cluster mode, etcd and PostgreSQL with the ' +
    'built-in clients, and their runs pass under faults',
  needs: ['netns', 'valkey', 'etcd', 'postgres'],
  async run({ id, isShort, log }) {
    await using results = await createTempDirectory();
    for (const { program, file, flags, faults } of STORES) {
      const lines = readFileSync(file, 'utf8').trimEnd().split('\n').length;
      must(lines <= TARGET_LINES_MAX, `${file} has ${lines} lines`);
      const found = requireProgram(program);
      const env = { ...found.env, PATH: `${path.dirname(found.file)}:${process.env['PATH']}` };
      const plan = isShort ? `${faults[0]} --duration 7s` : `${faults.join()} --duration 40s`;
      const options = `${flags} --rate 100/s --seed 1 --no-html --nemesis ${plan}`.split(' ');
      const args = ['run', '--target', file, '--results-dir', results.path, ...options];
      const { stdout } = await gong(args, { id, env, exit: 0 });
      must(!stdout.includes('MOVED'), `a redirect was not followed:\n${stdout}`);
      log(`${program}, ${lines} lines: ${/^operations +(.*)/m.exec(stdout)?.[1]}`);
    }
  },
};

export const ovsdbHunts: Scenario = {
  name: 'ovsdb-hunts',
  promise:
    'in 2 of 3 seeds, a default hunt of two minutes finds that OVSDB 3.1.0 cannot open its database ' +
    'after a failed write, and keeps that database',
  nightlyOnly: 'it searches for a bug in another project',
  needs: ['netns', 'ovsdb'],
  measures: 'rates',
  isLengthy: true,
  async run({ id, log, requireSuccesses }) {
    await using results = await createTempDirectory();
    const paths = ['--target', `${EXAMPLES_DIR}/ovsdb/target.ts`, '--results-dir', results.path];
    await requireSuccesses([2, 3], async (seed) => {
      const flags = `--cluster netns --budget 2m --no-shrink --json --seed ${seed}`;
      const ended = await gong(['hunt', ...paths, ...flags.split(' ')], { id });
      requireExit(ended.code, [0, 1, 3, 6], formatProcessResult(ended));
      const { findings }: HuntResult = JSON.parse(ended.stdout);
      log(`seed ${seed}: ${findings.map(({ sentence }) => sentence).join('; ') || 'no finding'}`);
      return findings.some(
        ({ sentence, directory }) =>
          /failed to restart.*error reading record/.test(sentence) &&
          existsSync(path.join(directory, 'data')),
      );
    });
  },
};

export const objectStores: Scenario = {
  name: 'object-stores',
  promise:
    'target files of at most 30 lines attach MinIO and SeaweedFS with the built-in S3 client; both ' +
    "keep their listings and objects, and a default run finds MinIO's ignored If-Match",
  needs: ['s3', 'netns'],
  async run({ id, isShort, log }) {
    await using results = await createTempDirectory();
    const run = async (store: string, flags: string, exit: number): Promise<string> => {
      const file = `${EXAMPLES_DIR}/${store}.ts`;
      const lines = readFileSync(file, 'utf8').trimEnd().split('\n').length;
      must(lines <= TARGET_LINES_MAX, `${file} has ${lines} lines`);
      const options = `--seed 1 --no-html ${flags}`.split(' ');
      const args = ['run', '--target', file, '--results-dir', results.path, ...options];
      const { stdout } = await gong(args, { id, exit });
      log(`${store} ${flags}: ${stdout.trimEnd().split('\n').at(-1)}`);
      return stdout;
    };
    const load = `--rate 100/s --operation-timeout 10s --duration ${isShort ? 5 : 30}s`;
    const testMinio = async (): Promise<void> => {
      const stdout = await run('minio', '--stop-on-violation', 1);
      must(/absent/.test(stdout), `the diagnosis names no absent key:\n${stdout}`);
      await run('minio', `--nodes 4 --cluster netns --workload listing ${load}`, 0);
    };
    await awaitParts([testMinio(), run('seaweedfs', `--workload register,listing ${load}`, 0)]);
  },
};
