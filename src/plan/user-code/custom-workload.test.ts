import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { makeRandom } from '../../lib/prng.ts';
import { explainError } from '../../lib/failure-message.ts';
import { loadWorkloadFile } from './custom-workload.ts';

const MODEL = `{ name: 'counter', functions: ['bump', 'peek', 'unused'], initial: 0,
  step: (n, { f, input }) => [f === 'bump' ? { state: n + input } : { state: n, output: n }] }`;
const OPERATIONS = 'operations: { bump: ({ client }) => client + 1, peek: () => {} }';

async function load(members: string) {
  using project = new ScratchProject();
  const file = project.write('w.mjs', `export const workload = { ${members} };`);
  return (await loadWorkloadFile(file)).workload;
}

test('Gong derives mutations, results, marker writes and weights from the file', async () => {
  const workload = await load(
    `model: ${MODEL}, ${OPERATIONS}, finalRead: 'peek', weights: { peek: 9 }`,
  );
  expect(workload).toMatchObject({ mutations: ['bump'], resultFunctions: ['peek'] });
  // The name of the model is that of a built-in one, which must not check or classify the run.
  expect(workload.model).toMatch(/w\.mjs$/);
  const options = { keyOps: 50, concurrency: 3, values: undefined };
  expect(workload.markerWrite?.('k', 0, options)).toEqual({ f: 'bump', key: 'k', value: 1 });
  expect(workload.finalReadsFor('k')).toEqual([{ f: 'peek', key: 'k', value: null }]);
  const generator = workload.generator(options, makeRandom(1));
  const drawn = Array.from({ length: 1000 }, () =>
    generator.next({ process: 0, client: 2, nowNs: 0 }),
  );
  const bumps = drawn.filter((one) => one.type === 'invoke' && one.invocation.value === 3);
  expect(bumps.length).toBeGreaterThan(60);
  expect(bumps.length).toBeLessThan(140);
});

test('a workload without finalRead has no marker keys, and says what it omits', async () => {
  const workload = await load(`model: 'counter', operations: { add: () => 1, read: () => null }`);
  expect(workload).toMatchObject({ model: 'counter', mutations: ['add'] });
  expect(workload.markerWrite).toBeUndefined();
  expect(workload.omission).toContain('the audit');
});

const withStep = (step: string) => `model: { ...${MODEL}, ${step} }, ${OPERATIONS}`;

test.each([
  ['{ state: n + input }', ''],
  ['{ state: n }', ''],
  ['{ state: n, output: true }', ", finalRead: 'peek'"],
])('a workload loads without a call of its predicate (%#)', async (bump, more) => {
  const peek = '{ state: n, output: (result) => { while (result?.sum === undefined); } }';
  const step = `step: (n, { f, input }) => [f === 'bump' ? ${bump} : ${peek}]`;
  expect(await load(withStep(step) + more)).toMatchObject({ mutations: ['bump'] });
});

test.each([
  [`model: ${MODEL}, ${OPERATIONS}, finalread: 'peek'`, /unknown member finalread/],
  [`model: ${MODEL}, ${OPERATIONS}, finalRead: 'peak'`, /has peak, but/],
  [`model: ${MODEL}, ${OPERATIONS}, weights: { peek: -1 }`, /each weight/],
  [`model: ${MODEL}, operations: { bmup: () => 1 }`, /has bmup, but/],
  [`model: ${MODEL}, operations: { bump: async () => 1 }`, /an instance of Promise/],
  [`model: ${MODEL}, operations: {\nbump: () => null.x }`, /TypeError.*w\.mjs:3\)/],
  [`model: 'cas-register', operations: { cas: () => 1 }`, /cas/],
  [`model: 'regster', ${OPERATIONS}`, /known models/],
  [withStep('step: (n) => [{ state: n + 1 }]'), /no result depends/],
  [withStep('step: (n) => [{ state: n + 1, output: "OK" }]'), /no result depends/],
  [withStep('step: (n) => [{ state: n + 1, result: n }]'), /unknown member result/],
  [withStep('step: (n) => [{ state: n + 1, output: n.typo }]'), /output is undefined/],
  [`model: 'register', operations: { write: () => 1 }`, /no result depends/],
  [withStep('isReadOnly: () => true'), /although isReadOnly/],
  [withStep('keyOf: () => "a"'), /must not have keyOf/],
  [withStep('\nstep: (n) => n.a.b'), /w\.mjs:3\)/],
  [
    `model: { name: 'm', functions: ['a'], initial: 0, step: (n) => [{ state: n, output: n }] }, operations: { a: () => 1 }`,
    /changes the state/,
  ],
])('an invalid workload is refused before the run (%#)', async (members, why) => {
  const error = await load(members).then(() => undefined, explainError);
  expect(error?.code).toMatch(/^GONG-E(?:78[01]|266|105)$/);
  expect(error?.why).toMatch(why);
});
