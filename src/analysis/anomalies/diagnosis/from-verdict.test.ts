import { writeFileSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from 'vitest';
import { deriveAllowance } from '../../../contracts/allowance.ts';
import type { Diagnosis } from '../../../results/diagnosis.ts';
import { assessHistory, parseHistory } from '../../losses/testing/assess-history.ts';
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

/** The write of b fails, and a compare-and-set from b is applied although the key is absent. */
async function diagnoseIgnoredCondition(end: string): Promise<Diagnosis | undefined> {
  const events = parseHistory(`1 put "b"; 2 put "a"; 3 delete; 4 cas ["b","c"]${end}`);
  const failed = events.map((one) => (one.index === 1 ? { ...one, type: 'fail' as const } : one));
  const { diagnoses } = await assessHistory({ model: 'kv' }, failed, { log: [] });
  return diagnoses.find(({ name }) => name === 'failed-write-applied');
}

test('if only a condition shows a failed write, both explanations and the last delete are named', async () => {
  const diagnosis = await diagnoseIgnoredCondition('');
  expect(diagnosis).toMatchObject({
    title: 'Failed write took effect, or a compare-and-set ignored its condition',
    typicalCause: expect.stringMatching(/skips the comparison.*unknown outcome as a failure/),
  });
  expect(diagnosis?.operations.map(({ line }) => line)).toEqual([1, 5, 7]);
});

test('a read of the failed write leaves one explanation', async () => {
  expect(await diagnoseIgnoredCondition('; 5 get null "b"')).toMatchObject({
    title: 'Failed write took effect',
    line: 9,
  });
});

test.each([
  ['1 write 1; 1 delete; 2 read null null; 2 cas [null,2]; 3 read null 2', []],
  ['1 write 1; 1 delete; 2 read null 1', ['undiagnosed']],
  ['1 write 1; 1 delete; 2 cas [1,2]', ['condition-ignored']],
  ['1 cas [null,1]; 2 cas [null,2]', ['condition-ignored']],
  ['1 cas [1,2]; 2 read null 2', ['condition-ignored']],
  ['1 write 3; 1 cas [1,2]', ['value-never-written']],
  ['1 cas [null,1]; 1 cas [1,2]; 2 cas [1,3]', ['undiagnosed']],
])('the register history %s has the diagnoses %j', async (history, names) => {
  const events = parseHistory(history);
  const { diagnoses } = await assessHistory({ model: 'cas-register' }, events, { log: [] });
  expect(diagnoses.map(({ name }) => name)).toEqual(names);
});
