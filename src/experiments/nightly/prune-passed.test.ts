import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readListedRun } from '../../report/index.ts';
import { createSampleRunDirectory } from '../../report/testing/sample-run.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { deletePassedRunLargeFiles } from './scheduler.ts';

test('pruning a passed run deletes its history but keeps its outcome for listings', async () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'gong-shrink-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const outcome = { type: 'outcome', exit: 0, expectations: null };
  mkdirSync(path.join(directory, 'logs'));
  writeFileSync(path.join(directory, 'logs/n1.log'), 'ready\n');
  for (const name of ['history.jsonl', 'messages.jsonl', 'messages.1.jsonl'])
    writeFileSync(path.join(directory, name), '{}\n');
  writeFileSync(
    path.join(directory, 'cluster.jsonl'),
    `{"type":"node"}\n${JSON.stringify(outcome)}\n`,
  );
  await deletePassedRunLargeFiles(directory);
  expect(readdirSync(directory)).toEqual(['cluster.jsonl']);
  expect(await readListedRun(directory)).toMatchObject({ exit: 0, meaning: 'pass' });
});

test('gong report notes that the history was removed and leaves the reports unchanged', async () => {
  using run = await createSampleRunDirectory({ isStale: false });
  using project = new ScratchProject();
  const { root } = run.paths;
  expect(project.runGong('report', root, '--no-html').status).toBe(0);
  await deletePassedRunLargeFiles(root);
  const contents = () =>
    readdirSync(root).map((name) => [name, readFileSync(path.join(root, name), 'utf8')]);
  const before = contents();
  const { status, stderr } = project.runGong('report', root);
  expect([status, stderr]).toEqual([0, expect.stringContaining('history was removed')]);
  expect(contents()).toEqual(before);
});
