import { writeFileSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from 'vitest';
import { deriveAllowance } from '../../../contracts/allowance.ts';
import { analyzeHistory } from '../../judge/analyze.ts';
import { classifyVerdict } from '../../checks/index.ts';
import { readRunEvidence } from '../classify.ts';

const LATE_CAS = [
  ['invoke', 0, 'write', 0],
  ['ok', 0, 'write', 0],
  ['invoke', 1, 'cas', [0, 2]],
  ['invoke', 0, 'write', 3],
  ['ok', 0, 'write', 3],
  ['invoke', 2, 'read', null],
  ['ok', 1, 'cas', [0, 2]],
  ['ok', 2, 'read', 2],
];

test('the example of a violation includes the compare-and-set that wrote the observed value', async () => {
  await using directory = await mkdtempDisposable(path.join(tmpdir(), 'gong-test-'));
  const history = path.join(directory.path, 'history.jsonl');
  const cluster = path.join(directory.path, 'cluster.jsonl');
  const lines = LATE_CAS.map(([type, process, f, value], index) =>
    JSON.stringify({ index, time: (index + 1) * 1e7, type, process, f, key: 'k', value }),
  );
  writeFileSync(history, `${lines.join('\n')}\n`);
  writeFileSync(cluster, '');
  const analysis = await analyzeHistory({ name: history, paths: [history] });
  if (analysis.type !== 'model') throw new Error('the history was checked for isolation');
  const allowance = deriveAllowance({ hasWeakReads: false, permissions: [] });
  const run = await readRunEvidence({ history, cluster }, { hasWeakReads: false, allowance });
  const violations = await classifyVerdict(analysis.verdict, run);
  const examples = violations.flatMap(({ tallies }) => tallies.map((tally) => tally.example()));
  expect(examples.map(({ operations }) => operations.map(({ line }) => line))).toEqual([
    [1, 3, 4, 6],
  ]);
});
