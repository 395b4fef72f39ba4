import { expect, test } from 'vitest';
import { readRunConfig, type RunFlags } from './options.ts';
import { remarksOfRun } from './warnings.ts';
import { RUN_FLAGS } from '../../dev/testing/run-flags.ts';

test('an ordinary run calls for no remark', async () => {
  expect(remarksOfRun(await readRunConfig({ ...RUN_FLAGS, nemesis: 'partition,kill' }))).toEqual(
    [],
  );
});

test.each<[RegExp, Partial<RunFlags>]>([
  [/never overlap/, { concurrency: '1' }],
  [/^6 clients for 7 nodes/, { concurrency: '6', nemesis: 'membership' }],
  [/^in 99.0 ms clients hardly begin/, { duration: '99ms' }],
  [/^--rate makes 9 operations/, { rate: '0.3/s' }],
  [/^--operation-timeout is shorter/, { operationTimeout: '999us' }],
  [/--max-disk will end this one early/, { maxDisk: '7MiB' }],
  [/depose a healthy leader/, { set: ['raft.electionTimeout=150..300ms'] }],
])('%s is a remark on %j, and no error', async (remark, change) => {
  const config = await readRunConfig({ ...RUN_FLAGS, ...change });
  expect(remarksOfRun(config)).toEqual([expect.stringMatching(remark)]);
});
