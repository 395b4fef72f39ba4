import { existsSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import type { target as example } from '../../../docs/examples/members.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';

/** A store in the harness's process, with the name of a built-in target. */
function createProject(members: string) {
  const project = new ScratchProject();
  project.write(
    'store.mjs',
    `import { writeFileSync } from 'node:fs';
const data = new Map();
export const target = {
  name: 'consul', nodes: 3, functions: ['read', 'write'], probe: () => ({}),
  promises: () => ({ consistency: 'linearizable' }), resolveSettings: (given) => given,
  launch: () => ({ command: 'true' }),
  connect: () => ({ async invoke({ f, key, value }) {
    await new Promise((resolve) => setTimeout(resolve, 1));
    if (f === 'write') data.set(key, value);
    return { type: 'ok', value: data.get(key) ?? null };
  } }),
  ${members}
};`,
  );
  return Object.assign(project, { gong: (line: string) => project.runGong(...line.split(' ')) });
}

const RUNNING = 'run --target ./store.mjs --endpoints http://127.0.0.1:1 --concurrency 3 --no-html';

test('survivesWith makes a fault available with a setting', () => {
  using project = createProject("survivesWith: ({ copies }) => (copies === '3' ? ['wipe'] : [])");
  const plan = (copies: number) =>
    project.gong(`run --target ./store.mjs --nemesis wipe --set copies=${copies} --dry-run`).status;
  expect([plan(1), plan(3)]).toEqual([64, 0]);
});

test('findVolatileData refuses a fault that may restart a node', () => {
  using project = createProject(`
  faults: { restart: { effects: ['may-restart-node'], inject() {} } },
  footprint: { findVolatileData: async ({ urls }) => ({ finding: urls + ' has carts', remedy: 'save' }) }`);
  expect(project.gong(`${RUNNING} --nemesis restart`)).toMatchObject({
    status: 64,
    stderr: expect.stringMatching(/GONG-E910[^]*127.0.0.1:1 has carts/),
  });
});

test('removeKeys runs only if the user names the file', () => {
  using project = createProject(
    "footprint: { async removeKeys({ urls }, prefix) { writeFileSync('removed', urls + ' ' + prefix); return 7; } }",
  );
  const { stdout } = project.gong(`${RUNNING} --duration 1s`);
  expect(stdout).toMatch(/gong remove-keys \S+ --target \.\/store\.mjs/);
  expect(project.gong('remove-keys results')).toMatchObject({
    status: 64,
    stderr: expect.stringContaining('--target ./store.mjs'),
  });
  expect(project.gong('remove-keys results --target ./store.mjs --dry-run').status).toBe(0);
  expect(existsSync(path.join(project.root, 'removed'))).toBe(false);
  expect(project.gong('remove-keys results --target ./store.mjs')).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('removed 7 keys'),
  });
  expect(project.read('removed')).toMatch(/^http:\/\/127.0.0.1:1 gong-\w+-$/);
});

/** The reference to the example makes the compiler check it. */
const CHANGES: NonNullable<(typeof example)['survives']> = ['membership', 'hand-over'];

test.each(CHANGES)('in the example of the manual, %s gets two spares', (nemesis) => {
  using project = new ScratchProject();
  const file = path.join(import.meta.dirname, '../../../docs/examples/members.ts');
  const { status, stdout, stderr } = project.runGong(
    'run',
    '--target',
    file,
    '--nemesis',
    nemesis,
    '--dry-run',
  );
  expect([status, stdout + stderr]).toEqual([0, expect.stringContaining('and 2 spare')]);
});
