import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';

test('each run records the options of gong stale, also those whose value is "stale"', async () => {
  const recorded: string[] = [];
  using results = mkdtempDisposableSync(join(tmpdir(), 'gong-stale-'));
  const command = `stale --suite stale --read-modes stale --results-dir ${results.path} --seed 7 --json`;
  await runWithCapturedOutput(command.split(' '), async ({ argv }) => {
    recorded.push(argv.join(' '));
    return { exit: 0 };
  });
  expect(recorded).toEqual([
    `run --suite stale --results-dir ${results.path} --read-mode stale --seed 7`,
  ]);
});
