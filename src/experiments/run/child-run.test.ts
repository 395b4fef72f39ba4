import { expect, test } from 'vitest';
import { explainFirstError, runInChildProcess } from './child-run.ts';

const { signal } = new AbortController();

test('a child run needs no gong as its parent, and adds no faults for its planted bug', async () => {
  const run = await runInChildProcess('run', { defect: 'stale-leader-read', dryRun: true }, signal);
  expect(run).toMatchObject({ exit: 0, result: { plan: [] }, errors: [] });
}, 120_000);

test('a child sends its usage error to the parent', async () => {
  const run = await runInChildProcess('sim', { nodes: 'many' }, signal);
  expect(run).toMatchObject({ exit: 64, result: undefined, errors: [{ code: 'GONG-E062' }] });
}, 120_000);

test('the explanation of an error includes the log lines that its cause announces', () => {
  const why = 'n1 failed; last log lines of n1:\n        | loading\n        | bad config';
  const errors = [{ code: 'GONG-E033', what: 'nodes exited', why }] as never;
  expect(explainFirstError({ errors })).toMatch(/lines of n1: \| loading \| bad config$/);
});
