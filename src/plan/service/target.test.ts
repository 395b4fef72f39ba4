import { expect, test } from 'vitest';
import { buildSampleRequest } from '../../clusters/launch-request.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { explainError } from '../../lib/failure-message.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../../lib/options/values.ts';
import { planFlat } from '../../dev/testing/flat-plan.ts';

const USES = "{ db: { target: 'postgres' }, cache: { target: 'redis' } }";

async function configure(flags: Partial<RunFlags> = {}, uses = USES) {
  using project = new ScratchProject();
  const target = project.write(
    'service.mjs',
    `export const target = {
      nodes: 2, uses: ${uses}, functions: ['read', 'write'], probe: () => ({}), connect: () => ({}),
      promises: () => ({ consistency: 'linearizable' }),
      launch: ({ uses, nodes }) => ({ command: 'node', args: [JSON.stringify([uses, nodes.length])] }),
    };`,
  );
  return await planFlat({ ...DEFAULT_RUN_FLAGS, target, dryRun: true, ...flags });
}

test('an instance receives the URL of each server, and sees only the instances', async () => {
  const { target, nodes, settings } = await configure();
  const sample = buildSampleRequest(
    { dataDir: '/data', settings, clientPort: 7000 },
    nodes,
    target.servers,
  );
  const [uses, count] = JSON.parse(target.launch?.(sample).args[0] ?? '');
  expect([uses.db.url, uses.cache.url, count]).toEqual([
    expect.stringMatching(/^postgres:\/\/gong@127\.0\.0\.1:\d+\/gong$/),
    expect.stringMatching(/^redis:\/\/127\.0\.0\.1:\d+$/),
    2,
  ]);
});

test('the settings of a server decide whether it survives a kill', async () => {
  const survives = async (set: readonly string[]) =>
    (await configure({ set })).target.servers?.list.map(({ survivesKill }) => survivesKill);
  expect(await survives([])).toEqual([true, true]);
  expect(await survives(['cache.server.appendonly=no'])).toEqual([true, false]);
});

test.each([
  'partition:from=db',
  'slow:all-from=cache',
  'reset:response-from=clients',
  'kill:role=db',
])('%s can be planned', async (nemesis) => {
  const { planned: plan } = await configure({ nemesis });
  expect(new Set(plan.map(({ kind, shape }) => `${kind}:${shape}`))).toEqual(new Set([nemesis]));
});

test.each<[Partial<RunFlags>, string, string]>([
  [{}, "{ db: { target: 'postgress' } }", 'GONG-E143'],
  [{}, "{ db: { target: 'redis', init: './schema.sql' } }", 'GONG-E143'],
  [{}, "{ db: { target: 'postgres', init: './missing.sql' } }", 'GONG-E035'],
  [{ nemesis: 'partition:from=queue' }, USES, 'GONG-E803'],
  [{ set: ['db.nonsense=1'] }, USES, 'GONG-E466'],
])('%j with %s is refused', async (flags, uses, code) => {
  expect((await configure(flags, uses).then(() => undefined, explainError))?.code).toBe(code);
});
