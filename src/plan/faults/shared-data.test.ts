import { expect, test } from 'vitest';
import { planFlat } from '../../dev/testing/flat-plan.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { explainError } from '../../lib/failure-message.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../../lib/options/values.ts';
import { listDrawableFaults } from './drawable-faults.ts';

async function plan(flags: Partial<RunFlags>, scheduled?: object) {
  using project = new ScratchProject();
  const target = project.write(
    'shared.mjs',
    `export const target = {
      nodes: 3, sharesDataDir: true, dataFiles: ['*'], container: { image: 'store' },
      survives: ['kill', 'pause', 'power', 'disk', 'wipe', 'damage'],
      functions: ['read', 'write'], promises: () => ({ consistency: 'linearizable' }),
      probe: () => ({}), connect: () => ({}), launch: () => ({ command: 'node' }),
    };`,
  );
  const faults = [{ at: '2s', duration: '1s', ...scheduled }];
  const schedule = scheduled && project.writeJson('faults.json', { schema: 1, faults });
  return await planFlat({
    ...DEFAULT_RUN_FLAGS,
    target,
    ...(schedule && { schedule }),
    dryRun: true,
    ...flags,
  });
}

const isLinux = process.platform === 'linux';
const nameFault = ({ kind, shape }: { kind: string; shape: string }) => `${kind}:${shape}`;

test.runIf(isLinux)('a hunt draws only the disk faults that strike all nodes', async () => {
  const drawable = listDrawableFaults(await plan({}));
  const onFiles = drawable.filter(({ requires }) => !['processes', 'storage'].includes(requires));
  expect(onFiles.map(nameFault).filter((one) => !one.endsWith('all'))).toEqual([]);
  expect(drawable.map(nameFault)).toEqual(
    expect.arrayContaining(['power:all', 'power:site-all', 'disk:full-all', 'crash-point:one']),
  );
});

test.runIf(isLinux)(
  'a kind stands for its shapes on all nodes, unless there is one node',
  async () => {
    const listShapes = async (nodes: string) =>
      new Set((await plan({ nemesis: 'power', nodes, duration: '5m' })).planned.map(nameFault));
    expect(await listShapes('3')).toEqual(new Set(['power:all', 'power:site-all']));
    expect(await listShapes('1')).toEqual(new Set(['power:one', 'power:site']));
  },
);

test('an audit restarts all nodes, and isolates none', async () => {
  const { audit } = await plan({ audit: true });
  expect([audit?.isolation, audit?.restart?.shape]).toEqual([undefined, 'all']);
});

test.runIf(isLinux).each<[Partial<RunFlags>, object | undefined, string]>([
  [{ nemesis: 'power:one' }, undefined, 'strikes them all'],
  [{ nemesis: 'power:role=app' }, undefined, 'strikes them all'],
  [{ nemesis: 'disk:short-write' }, undefined, 'strikes them all'],
  [{ nemesis: 'wipe' }, undefined, 'none has a copy'],
  [{ nemesis: 'damage:bit-flip=db' }, undefined, 'none has a copy'],
  [{}, { kind: 'power', shape: 'site' }, 'strikes them all'],
  [{}, { kind: 'power', shape: 'all', nodes: ['n1', 'n2'] }, 'strikes them all'],
  [{}, { kind: 'wipe', shape: 'one', nodes: ['n1', 'n2', 'n3'] }, 'none has a copy'],
  [{ cluster: 'netns', nemesis: 'disk:full-all' }, undefined, 'disks of single nodes'],
  [{ cluster: 'docker' }, undefined, 'a disk of its own'],
])('%j with the scheduled fault %j is refused', async (flags, scheduled, why) => {
  const error = await plan(flags, scheduled).then(() => undefined, explainError);
  expect(error?.why).toContain(why);
});
