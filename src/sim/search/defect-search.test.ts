import { expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { searchForDefect } from './index.ts';

test('a search for a planted bug returns the violated invariant and the failing scenario', async () => {
  const { found, seeds, simulatedNs } = await searchForDefect('acknowledge-before-fsync', {
    threads: 1,
    budgetNs: 600 * SECOND,
  });
  expect(found?.violation.invariant).toBe('acknowledgement-on-disk');
  expect(found?.scenario).toMatchObject({ seed: String(seeds), durationNs: 60 * SECOND });
  expect(simulatedNs).toBeGreaterThan(0);
});

test('a search for a bug that cannot occur ends when its time budget is spent', async () => {
  const { found, seeds } = await searchForDefect('vote-twice', {
    threads: 1,
    // A single node has no other candidate to vote for.
    constraints: { nodes: 1, simTimeNs: SECOND },
    budgetNs: SECOND,
  });
  expect(found).toBeUndefined();
  expect(seeds).toBeGreaterThan(0);
});
