import { expect, test } from 'vitest';
import { TaskOrderedPrinter, runConcurrently } from './concurrency.ts';

test('the output of concurrent tasks is printed task by task, in the order of the tasks', () => {
  const printed: string[] = [];
  const lines = new TaskOrderedPrinter((line) => printed.push(line));
  lines.writeLine(1, 'b1');
  lines.writeLine(0, 'a1');
  lines.writeLine(2, 'c1');
  expect(printed).toEqual(['a1']);
  lines.endTask(1);
  lines.writeLine(0, 'a2');
  expect(printed).toEqual(['a1', 'a2']);
  lines.endTask(0);
  expect(printed).toEqual(['a1', 'a2', 'b1', 'c1']);
  lines.writeLine(2, 'c2');
  lines.endTask(2);
  expect(printed).toEqual(['a1', 'a2', 'b1', 'c1', 'c2']);
});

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
