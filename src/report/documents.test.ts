import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from 'vitest';
import { judgeFile } from '../analysis/judge/index.ts';
import { toStoredVerdict } from '../results/nothing-proved.ts';
import { runPaths } from '../results/paths.ts';
import { readVerdict } from './documents.ts';

test('verdict.json is not valid without a completed operation, and reports still see why', async () => {
  using directory = mkdtempDisposableSync(path.join(tmpdir(), 'gong-documents-'));
  const paths = runPaths(directory.path);
  const event = { index: 0, time: 0, type: 'invoke', process: 0, f: 'write', value: 1 };
  writeFileSync(paths.history, `${JSON.stringify(event)}\n`);
  const { verdict: vacuous } = await judgeFile(paths.history);
  for (const verdict of [vacuous, { ...vacuous, valid: 'unknown' } as const]) {
    const stored = toStoredVerdict(verdict);
    expect(stored).toMatchObject({ valid: 'unknown', completed: 0 });
    writeFileSync(paths.verdict, JSON.stringify(stored));
    expect((await readVerdict(paths)).document).toEqual(verdict);
  }
});
