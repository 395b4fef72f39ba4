import { expect, test } from 'vitest';
import { groupByKey, sliceColumns } from '../history/by-key.ts';
import { checkKey, findMalformed } from '../check.ts';
import { ColumnPairing } from '../history/column-pairing.ts';
import { defined } from '../assert.ts';
import { MODELS } from '../models/index.ts';
import { Table } from '../history/table.ts';
import { claimed } from '../testing/claims.ts';
import { falsifiedHistory } from '../testing/falsified.ts';
import { runs } from '../testing/runs.ts';
import { staleSentence } from './sentence.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };

/**
 * Verifies every explanation of a random history, throwing if one is false. Returns their number.
 */
function toldOf(name: string, seed: number): number {
  const model = defined(MODELS.get(name), 'a model');
  const events = falsifiedHistory(name, seed);
  const pairing = new ColumnPairing(false);
  for (const event of events) expect(pairing.add(event)).toBeUndefined();
  const { columns } = pairing.finish();
  if (columns.size === 0 || findMalformed(columns, model) !== undefined) return 0;
  const grouped = groupByKey(columns);
  let count = 0;
  for (const [part, end] of grouped.starts.subarray(1).entries()) {
    const table = new Table(sliceColumns(grouped.columns, grouped.starts[part] as number, end));
    const verdict = checkKey(table, model, UNLIMITED);
    if (verdict.valid !== false) continue;
    const its = events.filter(({ key }) => key === verdict.key);
    const stale = verdict.staleReads.map((read) => staleSentence(read, table.columns));
    for (const sentence of [verdict.sentence, ...stale]) {
      claimed(sentence, its);
      count++;
    }
  }
  return count;
}

// The explanations of the kubernetes model are tested next to its rules.
const NAMES = [...MODELS.keys()].filter((name) => name !== 'kubernetes');

test.each(NAMES)('every explanation of a non-linearizable %s history is true', (name) => {
  // Explanations of etcd histories only list operations, and each history is slow to check.
  const histories = name === 'etcd' ? 200 : 4_000;
  let told = 0;
  const wrong: string[] = [];
  for (let seed = 1; seed <= runs(histories); seed++) {
    try {
      told += toldOf(name, seed);
    } catch (cause) {
      wrong.push(`seed ${seed}: ${String(cause)}`);
    }
  }
  expect(wrong.slice(0, 5)).toEqual([]);
  expect(told).toBeGreaterThan(0);
});
