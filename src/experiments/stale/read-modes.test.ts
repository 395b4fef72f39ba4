import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';

test('each run records the options of gong stale, also those whose value is "stale"', async () => {
  const recorded: object[] = [];
  using results = mkdtempDisposableSync(join(tmpdir(), 'gong-stale-'));
  const command = `stale --suite stale --read-modes stale --results-dir ${results.path} --seed 7 --json`;
  await runWithCapturedOutput(command.split(' '), async ({ options }) => {
    recorded.push(options);
    return { exit: 0 };
  });
  expect(recorded).toEqual([
    { suite: 'stale', resultsDir: results.path, readMode: 'stale', seed: '7', absentKeys: false },
  ]);
});
