import { expect, test } from 'vitest';
import { runInChildProcess } from './child-run.ts';

const { signal } = new AbortController();

test('a child run needs no gong as its parent, and adds no faults for its planted bug', async () => {
  const run = await runInChildProcess('run', { defect: 'stale-leader-read', dryRun: true }, signal);
  expect(run).toMatchObject({ exit: 0, result: { plan: [] }, errors: [] });
}, 120_000);

test('a child sends its usage error to the parent', async () => {
  const run = await runInChildProcess('sim', { nodes: 'many' }, signal);
  expect(run).toMatchObject({ exit: 64, result: undefined, errors: [{ code: 'GONG-E062' }] });
}, 120_000);
