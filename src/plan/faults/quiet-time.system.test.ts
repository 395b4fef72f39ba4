import { expect, test } from 'vitest';
import { endpointsCluster } from '../../clusters/endpoints/endpoints-cluster.ts';
import { isDependencyPresent } from '../../dev/testing/needs.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { SECOND } from '../../lib/duration.ts';
import { DEFAULT_RUN_FLAGS } from '../../lib/options/values.ts';
import { planRun } from '../run-plan.ts';
import { adoptStackSettings } from '../server-settings.ts';

const FLAGS = { ...DEFAULT_RUN_FLAGS, seed: '3', nemesis: 'kill', allowDocumented: true };

test('a loss that the servers of a stack report delays the faults', async ({ skip }) => {
  skip(!(await isDependencyPresent('compose', () => {})), 'needs Docker Compose');
  using project = new ScratchProject();
  const services = { a: { image: 'postgres' } };
  const compose = project.writeJson('compose.json', { services, volumes: {} });
  const before = await planRun({ ...FLAGS, target: 'postgres', compose });
  const target = {
    ...before.system.target,
    probe: async () => ({ role: 'leader' as const }),
    isReplicated: async () => true,
    readServerSettings: async () => ({ 'postgres.synchronous_commit': 'off' }),
  };
  const after = await adoptStackSettings(
    { ...before, system: { ...before.system, target } },
    endpointsCluster(['postgres://127.0.0.1:1']),
    new AbortController().signal,
  );
  expect(before.faultDelayNs).toBe(0);
  expect(after?.faults.planned[0]?.atNs).toBeGreaterThanOrEqual(5.1 * SECOND);
});
