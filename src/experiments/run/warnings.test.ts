import { expect, test } from 'vitest';
import { listRunWarnings } from './warnings.ts';
import { SAMPLE_PARSED_RUN_FLAGS } from '../../dev/testing/run-flags.ts';
import type { RunFlags } from '../../lib/options/values.ts';
import { planSoleWorkload } from '../../plan/run-plan.ts';

test('a run with ordinary options produces no warnings', async () => {
  expect(
    listRunWarnings(
      await planSoleWorkload({ ...SAMPLE_PARSED_RUN_FLAGS, nemesis: 'partition,kill' }),
    ),
  ).toEqual([]);
});

test.each<[RegExp, Partial<RunFlags>]>([
  [/never overlap/, { concurrency: '1' }],
  [/^6 clients for 7 nodes/, { concurrency: '6', nemesis: 'membership' }],
  [/99.0 ms is too short/, { duration: '99ms' }],
  [/^--rate .* 9 operations/, { rate: '0.3/s' }],
  [/^--operation-timeout is shorter/, { operationTimeout: '999us' }],
  [/--max-disk/, { maxDisk: '7MiB' }],
  [
    /^churn .* 2000 operations.s .* after about 81 min/,
    { workload: 'churn', duration: '8h', rate: '2000/s' },
  ],
  [/^bank is checked as a whole/, { workload: 'bank', isolation: 'serializable', duration: '1h' }],
  [/leader/, { set: ['raft.electionTimeout=150..300ms'] }],
])('the warning %s is produced for %j', async (warning, change) => {
  const config = await planSoleWorkload({ ...SAMPLE_PARSED_RUN_FLAGS, ...change });
  expect(listRunWarnings(config)).toEqual([expect.stringMatching(warning)]);
});

test.each(['register', 'set', 'list-append', 'bank'])(
  '%s can run for a night',
  async (workload) => {
    const config = await planSoleWorkload({ ...SAMPLE_PARSED_RUN_FLAGS, workload, duration: '8h' });
    expect(listRunWarnings(config)).toEqual([]);
  },
);
