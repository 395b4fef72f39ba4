import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import {
  HistoryScanner,
  MODELS,
  writeJsonlLine,
  type Columns,
  type HistoryEvent,
  type Json,
} from '../../../checker/index.ts';
import { defined } from '../../lib/assert.ts';
import { explainVerdict } from '../../report/verdicts/index.ts';
import { judgeFile } from './judge.ts';
import { LiveJudge } from './live-judge.ts';
import { partitionByKey } from './key-partition.ts';
import { checkAndVerifyKey } from './prove.ts';
import { VerdictBuilder } from './verdict-builder.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';

const directory = mkdtempSync(join(tmpdir(), 'gong-told-'));
afterAll(() => rmSync(directory, { recursive: true }));

const MODEL = defined(MODELS.get('register'), 'a register');
const now = (): number => 0;

function toJsonl(
  events: readonly (readonly [HistoryEvent['type'], number, string, Json])[],
): string {
  const lines = events.map(([type, process, f, value], index) =>
    writeJsonlLine({ index, time: index * 1_000_000, type, process, f, key: 'k', value }),
  );
  return lines.join('');
}

test('live checking and the final check give the same explanation of a dirty read', async () => {
  const text = toJsonl([
    ['invoke', 3, 'write', 55],
    ['fail', 3, 'write', 55],
    ['invoke', 6, 'read', null],
    ['ok', 6, 'read', 55],
  ]);
  const file = join(directory, 'history.jsonl');
  writeFileSync(file, text);
  const { verdict } = await judgeFile(file, { model: MODEL });
  const judge = new LiveJudge({ model: MODEL, now });
  judge.pushChunk(Buffer.from(text));
  const live = await judge.finish({ budgetNs: 1e15, memoryBytesMax: 2 ** 30, now });
  const explanations = [verdict, live].map(({ failures }) => failures[0]?.sentence);
  expect(explanations[0]).toContain('process 3');
  expect(explanations[1]).toBe(explanations[0]);
});

/** Checks a fixed history with some columns replaced, as other input formats would fill them. */
function checkWithColumns(source: Partial<Columns>): JudgeVerdict {
  const scanner = new HistoryScanner({});
  const text = toJsonl([
    ['invoke', 0, 'write', 5],
    ['ok', 0, 'write', 5],
    ['invoke', 2, 'write', 6],
    ['ok', 2, 'write', 6],
    ['invoke', 0, 'read', null],
    ['ok', 0, 'read', 5],
  ]);
  scanner.push(Buffer.from(text));
  const result = scanner.finish();
  if (!result.ok) throw new Error(result.error.message);
  const columns = { ...result.history.columns, ...source };
  const tally = new VerdictBuilder(MODEL, (index) => index + 10);
  for (const part of partitionByKey({ columns, starts: Int32Array.of(0, columns.size) })) {
    const budget = { now, deadlineNs: Infinity, memoryBytesMax: Infinity };
    const proving = checkAndVerifyKey(part.table(), MODEL, budget, {});
    let step = proving.next();
    while (step.done !== true) step = proving.next();
    tally.addKeyResult(step.value, part, []);
  }
  const counts = { operations: 3, completed: 3, failed: 0, torn: false, isWhole: true };
  return tally.verdict({ ...counts, elapsedNs: 0, readNs: 0 }, []);
}

test('a process name replaces the number in the explanation and accompanies it in JSON', () => {
  const verdict = checkWithColumns({ processNames: new Map([[0, 'client-0']]) });
  expect(verdict.failures[0]?.couldNotPlace).toMatchObject({ process: 0, processName: 'client-0' });
  const text = explainVerdict(verdict);
  expect(text).toContain('client-0');
  expect(text).toContain('process 2');
  expect(text).not.toContain('process 0');
});

test('a verdict on a history without timestamps shows line numbers and no durations', () => {
  const verdict = checkWithColumns({ linesForTimes: Int32Array.of(10, 11, 12, 13, 14, 15) });
  const [failure] = verdict.failures;
  expect(failure?.couldNotPlace).toMatchObject({
    invokeTime: null,
    returnTime: null,
    returnLine: 15,
  });
  expect(failure?.staleReads[0]?.staleByNs).toBeNull();
  const text = explainVerdict(verdict);
  expect(text).toContain('line 14: read of k → 5, process 0, until line 15');
  expect(text.replace(/decided in .*/, '')).not.toMatch(/\d (?:n|µ|m)?s\b/);
});
