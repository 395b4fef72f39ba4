import { expect, test } from 'vitest';
import {
  type IsolationLevel,
  type IsolationResult,
  judgeIsolation,
  TransactionReader,
} from '../../../checker/index.ts';
import { assert } from '../../lib/assert.ts';
import { PLANTED_STORES } from './stores.ts';
import { formatJsonLines, recordPlantedBugHistory } from '../../dev/testing/record-planted.ts';

const WORKLOADS = ['list-append', 'rw-transactions', 'long-fork', 'write-skew'];
const BUGGY_STORES = [...PLANTED_STORES.values()].filter(({ anomaly }) => anomaly !== undefined);

async function runAndCheck(
  run: Parameters<typeof recordPlantedBugHistory>[0],
  level: IsolationLevel,
): Promise<IsolationResult> {
  const reader = new TransactionReader();
  expect(
    reader.push(Buffer.from(formatJsonLines(await recordPlantedBugHistory(run)))),
  ).toBeUndefined();
  const read = reader.finish();
  assert(read.ok, 'the history is complete');
  const result = judgeIsolation(read.history, level);
  assert(!('message' in result), 'values are unique');
  return result;
}

test.each(BUGGY_STORES)(
  'the planted store $name violates $promises with the anomaly $anomaly',
  async (store) => {
    const { name, workload, promises, anomaly } = store;
    for (const seed of ['1', '2']) {
      const { anomalies } = await runAndCheck({ store: name, workload, seed }, promises);
      expect(anomalies.filter((item) => !item.isAllowed).map((item) => item.name)).toContain(
        anomaly,
      );
    }
  },
);

test.each([
  ['txn-none', 'strict-serializable'],
  ['txn-real-time', 'strong-session-serializable'],
  ['txn-session', 'serializable'],
  ['txn-g2-item', 'strong-snapshot-isolation'],
  ['txn-reordered-writes', 'serializable'],
  ['txn-fractured-read', 'strong-session-monotonic-atomic-view'],
  ['txn-non-monotonic', 'strong-session-read-committed'],
  ['txn-g-single', 'read-committed'],
  ['txn-lost-update', 'read-committed'],
  ['txn-g1c', 'read-uncommitted'],
] as const)('the planted store %s satisfies %s under every workload', async (store, level) => {
  for (const workload of WORKLOADS) {
    const { valid, completed, anomalies } = await runAndCheck({ store, workload }, level);
    expect(
      anomalies.filter((item) => !item.isAllowed),
      workload,
    ).toEqual([]);
    expect(valid, workload).toBe(true);
    expect(completed).toBeGreaterThan(100);
  }
});

test('the planted store txn-causality satisfies read-atomic on registers', async () => {
  const run = { store: 'txn-causality', workload: 'rw-transactions' };
  expect(await runAndCheck(run, 'read-atomic')).toMatchObject({ valid: true });
});
