import { expect, test } from 'vitest';
import { soughtWith } from './index.ts';

test("a search for a planted bug uses the bug's constraints unless the caller overrides them", () => {
  expect(soughtWith(undefined, { nodes: 3 })).toEqual({ nodes: 3 });
  expect(soughtWith('vote-twice', { nodes: 3 })).toEqual({ nodes: 3 });
  expect(soughtWith('lock-granted-while-held', { nodes: 3 })).toEqual({
    nodes: 3,
    workload: 'lock',
  });
  const queue = { workload: 'queue' };
  expect(soughtWith('lock-granted-while-held', queue)).toEqual(queue);
});
