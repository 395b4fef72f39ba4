import { expect, test } from 'vitest';
import {
  type IsolationLevel,
  type IsolationResult,
  judgeIsolation,
  TransactionReader,
} from '../../../checker/index.ts';
import { assert } from '../../lib/assert.ts';
import { PLANTED_STORES } from './stores.ts';
import { linesOf, recordPlanted } from '../../dev/testing/record-planted.ts';

const WORKLOADS = ['list-append', 'rw-transactions', 'long-fork', 'write-skew'];
const BROKEN = [...PLANTED_STORES.values()].filter(({ anomaly }) => anomaly !== undefined);

async function judged(
  run: Parameters<typeof recordPlanted>[0],
  level: IsolationLevel,
): Promise<IsolationResult> {
  const reader = new TransactionReader();
  expect(reader.push(Buffer.from(linesOf(await recordPlanted(run))))).toBeUndefined();
  const read = reader.finish();
  assert(read.ok, 'the history is complete');
  const result = judgeIsolation(read.history, level);
  assert(!('message' in result), 'values are unique');
  return result;
}

test.each(BROKEN)(
  'the planted store $name violates $promises with the anomaly $anomaly',
  async (store) => {
    const { name, workload, promises, anomaly } = store;
    for (const seed of ['1', '2']) {
      const { anomalies } = await judged({ store: name, workload, seed }, promises);
      expect(anomalies.filter((its) => !its.isAllowed).map((its) => its.name)).toContain(anomaly);
    }
  },
);

test.each([
  ['txn-none', 'strict-serializable'],
  ['txn-real-time', 'strong-session-serializable'],
  ['txn-session', 'serializable'],
  ['txn-g2-item', 'strong-snapshot-isolation'],
  ['txn-g-single', 'read-committed'],
  ['txn-lost-update', 'read-committed'],
  ['txn-g1c', 'read-uncommitted'],
] as const)('the planted store %s satisfies %s under every workload', async (store, level) => {
  for (const workload of WORKLOADS) {
    const { valid, completed, anomalies } = await judged({ store, workload }, level);
    expect(
      anomalies.filter((its) => !its.isAllowed),
      workload,
    ).toEqual([]);
    expect(valid, workload).toBe(true);
    expect(completed).toBeGreaterThan(100);
  }
});
