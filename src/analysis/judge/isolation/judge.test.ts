import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { once } from 'node:events';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { SECOND } from '../../../lib/duration.ts';
import { formatJsonLines, recordPlantedBugHistory } from '../../../dev/testing/record-planted.ts';
import { judgeRunIsolation } from './judge.ts';
import { LiveIsolationJudge } from './running-judge.ts';
import type { IsolationCheckSpec } from './verdict.ts';

const BUDGET = { budgetNs: 600 * SECOND, memoryBytesMax: 1024 ** 3 };
const directory = mkdtempSync(join(tmpdir(), 'gong-isolation-'));
afterAll(() => rmSync(directory, { recursive: true }));

async function taskOf(store: string, length = Infinity): Promise<IsolationCheckSpec> {
  const path = join(directory, `${store}.jsonl`);
  writeFileSync(
    path,
    formatJsonLines(await recordPlantedBugHistory({ store, workload: 'write-skew' })).slice(
      0,
      length,
    ),
  );
  return { path, model: 'list-append', by: 'dependencies', isolation: 'serializable' };
}

test('a correct history that is truncated in the middle of transactions is valid', async () => {
  const verdict = await judgeRunIsolation(await taskOf('txn-none', 30_001), BUDGET);
  expect(verdict).toMatchObject({ valid: true, torn: true });
  expect(verdict.crashed).toBeGreaterThan(0);
});

test('a history that exceeds the memory budget is unknown unless its prefix has a violation', async () => {
  const small = { ...BUDGET, memoryBytesMax: 1024 };
  expect(await judgeRunIsolation(await taskOf('txn-none'), small)).toMatchObject({
    valid: 'unknown',
    unknown: [{ reason: 'memory' }],
    transactions: { strongest: [] },
  });
  expect((await judgeRunIsolation(await taskOf('txn-g2-item'), small)).valid).toBe(false);
});

test('an interrupted isolation check returns an unknown verdict', async () => {
  const verdict = await judgeRunIsolation(await taskOf('txn-none'), {
    ...BUDGET,
    signal: AbortSignal.abort(),
  });
  expect(verdict).toMatchObject({ valid: 'unknown', unknown: [{ reason: 'interrupted' }] });
});

test('an anomaly found during the run counts even if the final check is interrupted', async () => {
  const options = { ...BUDGET, isWatching: true, now: () => 0, note: expect.unreachable };
  await using judge = new LiveIsolationJudge(await taskOf('txn-g2-item'), options);
  await once(judge.violated, 'abort');
  expect(judge.violation?.sentence).toMatch(/^G2-item: T1 /);
  expect((await judge.verdict({ ...BUDGET, signal: AbortSignal.abort() })).valid).toBe(false);
});
