import { expect, test } from 'vitest';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { TARGETS } from '../../targets/index.ts';
import { performRun } from '../run/run.ts';

/** Returns the read mode that a command plans. No server is contacted. */
async function planReadMode(command: string): Promise<string> {
  const { stdout, stderr } = await runWithCapturedOutput(command.split(' '), performRun);
  return /clients,\s+reads\s+([\w-]+)/.exec(stdout + stderr)?.[1] ?? stderr;
}

const DEFAULTS = [
  ['raft', 'http://127.0.0.1:26001', 'linearizable'],
  ['etcd', 'http://127.0.0.1:26001', 'linearizable'],
  ['kubernetes', 'http://127.0.0.1:26001', 'consistent'],
  ['consul', 'http://127.0.0.1:26001', 'default'],
  ['zookeeper', 'zk://127.0.0.1:26001', 'local'],
  ['nats', 'nats://127.0.0.1:26001', 'direct'],
  ['redis', 'redis://127.0.0.1:26001', 'any'],
  ['valkey', 'redis://127.0.0.1:26001', 'any'],
  ['postgres', 'postgres://127.0.0.1:26001', 'default'],
  ['patroni', 'postgres://127.0.0.1:26001', 'any'],
  ['mariadb', 'mysql://127.0.0.1:26001', 'server-default'],
  ['mysql', 'mysql://127.0.0.1:26001', 'server-default'],
  ['cockroachdb', 'postgres://127.0.0.1:26001', 'default'],
  ['yugabytedb', 'postgres://127.0.0.1:26001', 'default'],
  ['tidb', 'mysql://127.0.0.1:26001', 'default'],
  ['s3', 'http://127.0.0.1:26001/data', 'default'],
] as const;

test('the table of read modes lists every built-in target that has registers', () => {
  expect(DEFAULTS.map(([name]) => name)).toEqual(
    [...TARGETS.keys()].filter((name) => name !== 'redlock'),
  );
});

test.each(DEFAULTS)('the probe of %s at %s reads in the mode %s', async (name, url, mode) => {
  expect(await planReadMode(`stale --target ${name} --endpoints ${url} --dry-run`)).toBe(mode);
});

test.each([
  ['stale --target zookeeper --endpoints zk://127.0.0.1:26001 --read-mode quorum', 'quorum'],
  ['stale --target zookeeper', 'sync'],
  ['run --target zookeeper --endpoints zk://127.0.0.1:26001 --workload visibility', 'sync'],
])('gong %s reads in the mode %s', async (command, mode) => {
  expect(await planReadMode(`${command} --dry-run`)).toBe(mode);
});

test('a target file with a built-in client keeps its first read mode', async () => {
  using project = new ScratchProject();
  const file = project.write(
    'store.mjs',
    `export const target = { client: { builtIn: 'redis' }, readModes: ['primary', 'any'],
      promises: () => ({ consistency: 'linearizable' }) };`,
  );
  const command = `stale --target ${file} --endpoints redis://127.0.0.1:26001 --dry-run`;
  expect(await planReadMode(command)).toBe('primary');
});
