import { rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { writeJsonlLine, type HistoryEvent, type Json } from '../../checker/index.ts';
import { judgeFile } from '../analysis/judge/index.ts';
import type { JudgeVerdict, CounterexampleOperation } from '../results/verdict.ts';
import { readRunRecord } from './record.ts';
import { createSampleRunDirectory, type TemporaryRunDirectory } from './testing/sample-run.ts';
import { explainVerdict } from './verdicts/index.ts';

/** The proof of this stale read does not need the result of the write. */
function historyText(writeEnds: 'ok' | 'info' | undefined): string {
  const events: (readonly [HistoryEvent['type'] | undefined, number, string, Json])[] = [
    ['invoke', 0, 'write', 6],
    [writeEnds, 0, 'write', 6],
    ['invoke', 1, 'cas', [6, 7]],
    ['ok', 1, 'cas', [6, 7]],
    ['invoke', 2, 'read', null],
    ['ok', 2, 'read', 6],
  ];
  return events
    .flatMap(([type, process, f, value]) => (type === undefined ? [] : { type, process, f, value }))
    .map((event, index) => writeJsonlLine({ ...event, index, time: index * 1e6 }))
    .join('');
}

/**
 * Stores the verdict without the recorded outcomes of weak operations, and returns the full
 * verdict.
 */
async function storeWithoutOutcomes(
  { paths }: TemporaryRunDirectory,
  text: string,
): Promise<JudgeVerdict> {
  writeFileSync(paths.history, text);
  const { verdict } = await judgeFile(paths.history);
  const unknown = { outcome: 'info', output: null, returnTime: null };
  const description = 'write 6 (outcome unknown)';
  const stored = JSON.stringify(verdict, (_, value: Partial<CounterexampleOperation> | null) =>
    value?.isWeak === true
      ? { ...value, ...unknown, description, recordedReturnIndex: undefined }
      : value,
  );
  writeFileSync(paths.verdict, stored);
  return verdict;
}

test.each(['ok', 'info', undefined] as const)(
  'a stored verdict gets the recorded outcome of a weak operation from the history (%s)',
  async (writeEnds) => {
    using run = await createSampleRunDirectory();
    const verdict = await storeWithoutOutcomes(run, historyText(writeEnds));
    expect(verdict.failures[0]?.counterexample?.operations[0]?.isWeak).toBe(true);
    expect((await readRunRecord(run.paths.root)).verdict).toEqual(verdict);
    expect(explainVerdict(verdict)).toMatch(
      writeEnds === 'ok'
        ? /line 1: .*\[result not needed for the proof/
        : /line 1: .*\[may take effect/,
    );
  },
);

test('without the history, a stored counterexample omits an operation whose outcome was not saved', async () => {
  using run = await createSampleRunDirectory();
  await storeWithoutOutcomes(run, historyText('ok'));
  rmSync(run.paths.history);
  const { verdict } = await readRunRecord(run.paths.root);
  const operations = verdict?.failures[0]?.counterexample?.operations;
  expect(operations?.map(({ f }) => f)).toEqual(['cas', 'read']);
});
