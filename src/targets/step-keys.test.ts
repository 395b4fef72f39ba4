import { expect, test } from 'vitest';
import type { Json } from '../../checker/index.ts';
import { SAMPLE_PARSED_RUN_FLAGS } from '../dev/testing/run-flags.ts';
import { ScratchProject } from '../dev/testing/scratch-project.ts';
import { planFlat } from '../dev/testing/flat-plan.ts';

/** A store in memory, which every client of the file shares. */
const targetFile = (locate: string, respond = 'steps'): string => `
const cells = new Map();
const run = (group, [f, key, value]) => {
  if (f === 'write') cells.set(${locate}, value);
  return [f, key, cells.get(${locate}) ?? null];
};
export const target = {
  functions: ['txn'],
  promises: () => ({ consistency: 'linearizable' }),
  probe: async () => ({}),
  connect: () => ({
    async invoke({ key, value }) {
      const steps = value.map((step) => run(key, step));
      return { type: 'ok', value: ${respond} };
    },
  }),
};`;

async function connect(project: ScratchProject, source: string, workload: string) {
  const flags = { target: project.write('store.mjs', source), endpoints: 'http://127.0.0.1:1' };
  const { target } = await planFlat({ ...SAMPLE_PARSED_RUN_FLAGS, ...flags, workload });
  const client = target.connect(flags.endpoints, {
    readMode: 'default',
    model: 'txn-kv',
    inSessions: false,
  });
  return (key: string, ...value: Json[]) => client.invoke({ f: 'txn', key, value }, 600e9);
}

test.each([
  ['uses the keys of the steps', 'key', 'txn'],
  ['uses the keys of the steps', 'key', 'bank'],
  ['joins both keys', 'group + "/" + key', 'txn'],
])('a client that %s (%s) keeps the groups of %s apart', async (_, locate, workload) => {
  using project = new ScratchProject();
  const invoke = await connect(project, targetFile(locate), workload);
  await invoke('k1', ['write', 'a', 5]);
  expect(await invoke('k2', ['read', 'a', null])).toEqual({
    type: 'ok',
    value: [['read', 'a', null]],
  });
  expect(await invoke('k1', ['read', 'a', null])).toEqual({
    type: 'ok',
    value: [['read', 'a', 5]],
  });
});

test('the steps of a workload file reach the client unchanged', async () => {
  using project = new ScratchProject();
  const workload = project.write(
    'columns.mjs',
    `export const workload = { model: 'txn-kv', operations: { txn: () => [['write', 'price', 1]] } };`,
  );
  const invoke = await connect(
    project,
    targetFile('key', 'steps.map(([f, key]) => [f, key, key.length])'),
    workload,
  );
  expect(await invoke('k1', ['read', 'price', null])).toMatchObject({
    value: [['read', 'price', 5]],
  });
});

test('a client that drops a step of a conditional transaction is reported', async () => {
  using project = new ScratchProject();
  const invoke = await connect(project, targetFile('key', 'steps.slice(1)'), 'bank');
  await expect(invoke('k1', ['read', 'a', null], ['read', 'b', null])).rejects.toMatchObject({
    code: 'GONG-E145',
  });
});
