import { expect, test } from 'vitest';
import { recordEvents } from '../../dev/testing/events.ts';
import { SAMPLE_PARSED_RUN_FLAGS } from '../../dev/testing/run-flags.ts';
import { TARGETS } from '../../targets/index.ts';
import { findRunPrefix } from '../../targets/key-prefix.ts';
import { describeRemainingKeys, describeWrites, recordFootprint } from './footprint.ts';
import { performRun } from '../run/run.ts';
import { describePlan } from '../run/text.ts';
import { planFlat } from '../../dev/testing/flat-plan.ts';

const endpoints = 'http://127.0.0.1:1';
const { workload: _, ...FLAGS } = SAMPLE_PARSED_RUN_FLAGS;

test.each([...TARGETS.keys()].filter((name) => name !== 'kubernetes'))(
  'the plan of a run on a running %s names a prefix that later runs recognize',
  async (target) => {
    const set = target === 's3' ? ['s3.bucket=data'] : [];
    const config = await planFlat({ ...FLAGS, target, endpoints, set });
    const { keyPrefix = '' } = config;
    expect(findRunPrefix(`${keyPrefix}k1`)).toBe(keyPrefix);
    expect(describePlan(config)).toMatch(
      new RegExp(`\n  writes .*${keyPrefix}.*; the keys stay until gong remove-keys`),
    );
  },
);

test('a dry run shows the place of the keys, but no prefix that no run will have', async () => {
  const options = { target: 'postgres', endpoints, set: ['postgres.database=shop'], dryRun: true };
  expect((await performRun({ options }, recordEvents())).json).toMatchObject({
    footprint: {
      keyPrefix: 'gong-',
      description: expect.stringMatching(/gong_kv in the database shop, .* gong-<run id>-$/),
      stays: true,
    },
  });
});

test('the plan and the result of a target file say that Gong cannot remove its keys', async () => {
  const target = `${import.meta.dirname}/../../targets/testdata/my-target.ts`;
  const config = await planFlat({ ...FLAGS, target, endpoints });
  expect(describeWrites(config, true).join()).toMatch(/the keys stay, and Gong can neither remove/);
  expect(describeRemainingKeys([recordFootprint(config)], 'results')).toBe(
    `${config.keyPrefix}* stay in the store; remove them with the store's own tools`,
  );
});

test('a cluster that Gong starts has no footprint', async () => {
  expect(recordFootprint(await planFlat(FLAGS))).toBeUndefined();
});

test('the command that removes keys quotes its directory', async () => {
  const record = recordFootprint(await planFlat({ ...FLAGS, endpoints }));
  expect(describeRemainingKeys([record], 'my results')).toMatch(/remove-keys 'my results'$/);
});
