import { expect, test } from 'vitest';
import { DEFAULT_RUN_FLAGS } from '../../lib/options/values.ts';
import { planSoleWorkload } from '../run-plan.ts';

const plan = (nemesis: string, cluster: string) =>
  planSoleWorkload({ ...DEFAULT_RUN_FLAGS, target: 'cockroachdb', nemesis, cluster });

test.for(['partition', 'partition:leader', 'slow', 'bandwidth', 'loss'])(
  'nodes that bypass the link proxies get the fault %s only in namespaces',
  async (nemesis) => {
    await expect(plan(nemesis, 'local')).rejects.toMatchObject({
      code: 'GONG-E024',
      fix: `remove ${nemesis}, or pass --cluster netns`,
    });
  },
);

test.for([
  ['kill:leader', 'local'],
  ['partition:leader', 'netns'],
] as const)('such nodes get the fault %s with --cluster %s', async ([nemesis, cluster]) => {
  expect((await plan(nemesis, cluster)).faults.planned[0]).toMatchObject({ shape: 'leader' });
});
