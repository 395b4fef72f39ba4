import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { judgeFile } from '../../analysis/judge/index.ts';
import { createSampleRunDirectory } from '../../report/testing/sample-run.ts';
import { writeCheckExplanation } from './explain.ts';

test('--explain writes into the failure/ of a run directory unless another directory is given', async () => {
  using run = await createSampleRunDirectory({ isStale: true });
  const { verdict } = await judgeFile(run.paths.history);
  const stem = 'explain';
  const inRun = await writeCheckExplanation(run.paths.root, verdict, {
    directory: undefined,
    stem,
  });
  expect(inRun).toBe(join(run.paths.failureDir, 'explain.md'));
  expect(existsSync(join(run.paths.failureDir, 'k1.jsonl'))).toBe(true);
  const directory = join(run.paths.root, 'elsewhere');
  const ofFile = await writeCheckExplanation(run.paths.history, verdict, {
    directory,
    stem: 'explain-2',
  });
  expect(ofFile).toBe(join(directory, 'explain-2.md'));
  const ofRun = await writeCheckExplanation(run.paths.root, verdict, { directory, stem });
  expect(ofRun).toBe(join(directory, 'explain.md'));
  expect(existsSync(join(directory, 'explain-2-1.svg'))).toBe(true);
});
