import { expect, test } from 'vitest';
import { groupByKey, sliceColumns } from '../by-key.ts';
import { checkKey, findMalformed } from '../check.ts';
import { ColumnPairing } from '../column-pairing.ts';
import { defined } from '../assert.ts';
import type { HistoryEvent, Json } from '../history.ts';
import { MODELS } from '../models/index.ts';
import { Table } from '../table.ts';
import { claimed } from '../testing/claims.ts';
import { mulberry32 } from '../testing/generate.ts';
import { runs } from '../testing/runs.ts';
import { simulateEvents } from '../testing/simulate.ts';
import { staleSentence } from './sentence.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };
/** Functions whose results depend on the state of the object. */
const TELLING = ['read', 'get', 'incr', 'dequeue', 'pop', 'txn', 'generate'];

type Random = () => number;

function pick<T>(random: Random, from: readonly T[]): T | undefined {
  return from[Math.floor(random() * from.length)];
}

/**
 * Changes one event so that the history is wrong: its result becomes that of a similar operation,
 * or a success becomes a failure or the other way round.
 */
function falsified(events: readonly HistoryEvent[], random: Random): readonly HistoryEvent[] {
  const ended = events.filter(({ type }) => type === 'ok' || type === 'fail');
  const one = pick(random, ended);
  if (one === undefined) return events;
  const change = (to: Partial<HistoryEvent>): readonly HistoryEvent[] =>
    events.map((event) => (event === one ? { ...event, ...to } : event));
  if (!TELLING.includes(one.f)) {
    if (one.type === 'ok') return change({ type: 'fail' });
    const isToken = events.some(({ f, type, value }) => f === one.f && type === 'ok' && value);
    return isToken ? events : change({ type: 'ok' });
  }
  const others = events.filter(({ type, f }) =>
    f === one.f ? type === 'ok' : type === 'invoke' && !TELLING.includes(f),
  );
  const other = pick(random, others)?.value ?? null;
  const isList = Array.isArray(one.value);
  if (one.f === 'txn' && Array.isArray(one.value)) {
    const its = one.value as readonly (readonly Json[])[];
    const values = events.flatMap(({ value }) => (value as readonly (readonly Json[])[]) ?? []);
    const read = pick(
      random,
      its.filter(([word]) => word === 'read'),
    );
    const [, , seen = null] = pick(random, values) ?? [];
    const value = its.map((part) => (part === read ? [...part.slice(0, 2), seen] : part));
    return change(one.type === 'ok' && random() < 0.7 ? { value } : { type: 'fail' });
  }
  if (one.f === 'txn' || (random() < 0.6 && isList === Array.isArray(other))) {
    return change({ value: other });
  }
  if (!isList) return change({ value: typeof one.value === 'number' ? one.value + 1 : other });
  const elements = one.value as readonly Json[];
  const at = Math.floor(random() * (elements.length + 1));
  return change({ value: elements.toSpliced(at, random() < 0.5 ? 1 : 0, other ?? 1) });
}

/** Random events on one object or on three with keys, whose clients do not wait for each other. */
function generated(model: string, seed: number): readonly HistoryEvent[] {
  const random = mulberry32(seed);
  const count = seed % 4 === 0 ? 3 : 1;
  const parts = Array.from({ length: count }, (_, i) => {
    let events = simulateEvents({
      seed: seed * 3 + i,
      model,
      operations: seed % 10 === 0 ? 30 : 4 + (seed % 13),
      processes: 2 + (seed % 3),
      crashRate: seed % 5 === 0 ? 0.15 : 0,
      isCasObserved: seed % 7 === 0,
      ...(seed % 3 === 0 ? { values: 3 } : undefined),
    });
    for (let change = 0; change <= seed % 3; change++) events = falsified(events, random);
    const key = count === 1 ? {} : { key: `k${i}` };
    return events.map((event) => ({
      ...event,
      ...key,
      process: Number(event.process) * count + i,
    }));
  });
  const merged: HistoryEvent[] = [];
  const next = parts.map(() => 0);
  for (;;) {
    const open = [...parts.keys()].filter((i) => (next[i] ?? 0) < (parts[i]?.length ?? 0));
    const i = pick(random, open);
    if (i === undefined) return merged;
    const event = defined(parts[i]?.[next[i] ?? 0], 'there is more');
    next[i] = (next[i] ?? 0) + 1;
    merged.push({ ...event, index: merged.length, time: merged.length * 1_000_000 });
  }
}

/** Checks every sentence about a history. @returns how many there are. @throws when one is wrong */
function toldOf(name: string, seed: number): number {
  const model = defined(MODELS.get(name), 'a model');
  const events = generated(name, seed);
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

// The sentences of kubernetes are tested one by one, beside its rules.
const NAMES = [...MODELS.keys()].filter((name) => name !== 'kubernetes');

test.each(NAMES)('every sentence about an illegal %s history is true', (name) => {
  // Sentences about etcd only list operations, and each history takes long.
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
