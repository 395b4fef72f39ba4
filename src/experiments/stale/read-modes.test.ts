import { expect, test } from 'vitest';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';

test('each run records the options of gong stale, also those whose value is "stale"', async () => {
  const recorded: string[] = [];
  const command = 'stale --suite stale --read-modes stale --results-dir stale --seed 7 --json';
  await runWithCapturedOutput(command.split(' '), async ({ argv }) => {
    recorded.push(argv.join(' '));
    return { exit: 0 };
  });
  expect(recorded).toEqual(['run --suite stale --results-dir stale --read-mode stale --seed 7']);
});
