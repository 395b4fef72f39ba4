import { expect, test } from 'vitest';
import { constrainForDefect } from './index.ts';

test("a search for a planted bug uses the bug's constraints unless the caller overrides them", () => {
  expect(constrainForDefect(undefined, { nodes: 3 })).toEqual({ nodes: 3 });
  expect(constrainForDefect('vote-twice', { nodes: 3 })).toEqual({ nodes: 3 });
  expect(constrainForDefect('lock-granted-while-held', { nodes: 3 })).toEqual({
    nodes: 3,
    workload: 'lock',
  });
  const queue = { workload: 'queue' };
  expect(constrainForDefect('lock-granted-while-held', queue)).toEqual(queue);
});
