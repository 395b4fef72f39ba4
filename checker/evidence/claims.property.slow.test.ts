import { expect, test } from 'vitest';
import { groupByKey, sliceColumns } from '../history/by-key.ts';
import { checkKey, findMalformed } from '../check.ts';
import { ColumnPairing } from '../history/column-pairing.ts';
import { defined } from '../assert.ts';
import { MODELS } from '../models/index.ts';
import { Table } from '../history/table.ts';
import { verifyExplanation } from '../testing/verify-explanation.ts';
import { generateCorruptedEvents } from '../testing/corrupted-events.ts';
import { propertyTestRuns } from '../testing/runs.ts';
import { staleSentence } from './explanation.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };

/**
 * Verifies every explanation of a random history, throwing if one is false. Returns their forms.
 */
function verifyExplanations(name: string, seed: number): readonly string[] {
  const model = defined(MODELS.get(name), 'a model');
  const events = generateCorruptedEvents(name, seed);
  const pairing = new ColumnPairing(false);
  for (const event of events) expect(pairing.add(event)).toBeUndefined();
  const { columns } = pairing.finish();
  if (columns.size === 0 || findMalformed(columns, model) !== undefined) return [];
  const grouped = groupByKey(columns);
  const forms: string[] = [];
  for (const [partition, end] of grouped.starts.subarray(1).entries()) {
    const table = new Table(
      sliceColumns(grouped.columns, grouped.starts[partition] as number, end),
    );
    const verdict = checkKey(table, model, UNLIMITED);
    if (verdict.valid !== false) continue;
    const keyEvents = events.filter(({ key }) => key === verdict.key);
    const stale = verdict.staleReads.map((read) => staleSentence(read, table.columns));
    for (const explanation of [verdict.sentence, ...stale]) {
      forms.push(verifyExplanation(explanation, keyEvents));
    }
  }
  return forms;
}

// The explanations of the kubernetes model are tested next to its rules.
const MODEL_NAMES = [...MODELS.keys()].filter((name) => name !== 'kubernetes');

/** The forms of explanation that each model's histories must cover, by default the generic one. */
const REQUIRED_FORMS: Readonly<Record<string, readonly string[]>> = {
  register: ['unwritten value', 'only failed writes', 'overwritten value', 'generic'],
  kv: ['double CAS'],
  set: ['lost element', 'duplicate element'],
  counter: ['sum too low', 'sum too high', 'duplicate sum'],
  queue: ['duplicate take', 'false empty', 'skipped value', 'reordered values'],
  mutex: ['acquire while held', 'release without acquire'],
  'lease-lock': ['rejected in the prior state'],
  'txn-kv': ['aborted read', 'wrong transaction total'],
  'unique-ids': ['duplicate id'],
  bank: ['wrong bank total'],
};

test.each(MODEL_NAMES)('every explanation of a non-linearizable %s history is true', (name) => {
  // Explanations of etcd histories only list operations, and each history is slow to check.
  const histories = name === 'etcd' ? 200 : 4_000;
  const forms = new Set<string>();
  const wrong: string[] = [];
  const required = REQUIRED_FORMS[name] ?? ['generic'];
  const lastSeed = () =>
    required.every((form) => forms.has(form)) ? propertyTestRuns(histories, 40) : histories;
  for (let seed = 1; seed <= lastSeed(); seed++) {
    try {
      for (const form of verifyExplanations(name, seed)) forms.add(form);
    } catch (cause) {
      wrong.push(`seed ${seed}: ${String(cause)}`);
    }
  }
  expect(wrong.slice(0, 5)).toEqual([]);
  expect([...forms]).toEqual(expect.arrayContaining([...required]));
});
