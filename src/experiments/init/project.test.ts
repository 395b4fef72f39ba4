import { expect, onTestFinished, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { listWorkflowNeeds } from './project.ts';

test.each([
  [undefined, /lacks it/],
  ['file:../gong-0.4.0.tgz', /which a runner lacks/],
  ['../gong', /which a runner lacks/],
  ['file:vendor/gong-0.4.0.tgz', /^commit vendor\/gong-0.4.0.tgz/],
  ['https://example.com/gong-0.4.0.tgz', /^$/],
])('a lock file that resolves Gong to %s gets the note %s', (resolved, note) => {
  using project = new ScratchProject();
  const packages = resolved && { 'node_modules/gong': { version: '0.4.0', resolved, bin: {} } };
  project.write('package-lock.json', JSON.stringify({ packages }, null, 2));
  const previous = process.cwd();
  process.chdir(project.root);
  onTestFinished(() => process.chdir(previous));
  expect(
    listWorkflowNeeds(
      'ci.yml',
      { prefix: '', lockFile: 'package-lock.json' },
      { isNeeded: false, command: undefined },
    ).join(),
  ).toMatch(note);
});
