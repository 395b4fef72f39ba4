import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import type { RunJson } from '../../report/json.ts';

const KITS_DIR = path.join(import.meta.dirname, '../../dev/acceptance/testdata/released');

function runRegister(project: ScratchProject, ...flags: readonly string[]): RunJson {
  const load = ['--workload', 'register', '--duration', '3s', '--no-html', '--json'];
  return JSON.parse(project.runGong('run', ...flags, ...load).stdout);
}

// The targets of the other kits have no `cas`.
test.each(['5246978', 'f3bc6c8'])('the target of the kit %s passes with creates', (kit) => {
  using project = new ScratchProject();
  const target = path.join(KITS_DIR, kit, 'programs/target.ts');
  const { exit, omittedRequests, directory } = runRegister(
    project,
    '--target',
    target,
    '--nodes',
    '2',
  );
  expect([exit, omittedRequests]).toEqual([0, undefined]);
  const history = readFileSync(path.resolve(project.root, directory, 'history.jsonl'), 'utf8');
  expect(history).toContain('"value":[null,3]');
});

test('an uncaught error in the create of a target file only omits the creates', () => {
  using project = new ScratchProject();
  project.write(
    'store.mjs',
    `const data = new Map();
export const target = {
  functions: ['read', 'write', 'cas'], probe: () => ({}),
  promises: () => ({ consistency: 'linearizable' }),
  connect: () => ({ invoke: ({ f, key, value }) => new Promise((resolve) => setTimeout(() => {
    if (f === 'read') return resolve({ type: 'ok', value: data.get(key) ?? null });
    const applied = f === 'write' || value[0].toString() === String(data.get(key));
    if (applied) data.set(key, f === 'write' ? value : value[1]);
    resolve({ type: 'ok', applied });
  }, 1)) }),
};`,
  );
  const where = ['--target', './store.mjs', '--endpoints', 'http://127.0.0.1:1'];
  const { exit, omittedRequests = [], directory } = runRegister(project, ...where);
  expect([exit, omittedRequests[0]?.request]).toEqual([0, 'create']);
  for (const report of ['summary.md', 'junit.xml']) {
    const text = readFileSync(path.resolve(project.root, directory, report), 'utf8');
    expect(text).toContain('did not test a cas that creates a key');
  }
});
