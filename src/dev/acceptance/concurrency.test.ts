import { expect, test } from 'vitest';
import { runConcurrently } from './concurrency.ts';

test('runConcurrently starts each item once, in order, and never exceeds the concurrency limit', async () => {
  const started: number[] = [];
  let running = 0;
  let most = 0;
  await runConcurrently([5, 1, 3, 1, 2, 4], 3, async (turns) => {
    started.push(turns);
    most = Math.max(most, ++running);
    for (let i = 0; i < turns; i++) await Promise.resolve();
    running--;
  });
  expect(started).toEqual([5, 1, 3, 1, 2, 4]);
  expect(most).toBe(3);
  expect(running).toBe(0);
});
