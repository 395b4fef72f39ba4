import { expect, test } from 'vitest';
import { FLAWED_TARGET_PATH, ScratchProject } from '../../dev/testing/scratch-project.ts';

test('the terminal and run.log show all lines of a bootstrap error', () => {
  using project = new ScratchProject();
  // A ReferenceError is not retried.
  const file = project.write(
    'target.mjs',
    `import { target as flawed } from ${JSON.stringify(FLAWED_TARGET_PATH)};
    const bootstrap = () => { throw new ReferenceError('<?xml?>\\n<Code>AccessDenied</Code>'); };
    export const target = { ...flawed, bootstrap };`,
  );
  const options = ['--nodes', '1', '--workload', 'rw-register', '--no-html'];
  const { status, stderr } = project.runGong('run', '--target', file, ...options);
  expect(stderr).toContain('<?xml?> <Code>AccessDenied</Code>');
  expect(project.read('results/latest/run.log')).toContain('AccessDenied');
  expect(status).toBe(64);
});
