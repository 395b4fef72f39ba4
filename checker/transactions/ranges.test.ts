import { expect, test } from 'vitest';
import { impliesLevel, type Level } from './levels.ts';
import { TransactionReader } from './reader.ts';
import { type IsolationResult, judgeIsolation } from './result.ts';
import { checkAgainstBruteForce } from './testing/cross-check.ts';
import {
  buildHistory,
  parseHistoryText,
  parseTransactionShorthand,
  STORED_OBJECT_TYPES,
  type StoredObjectType,
  toJsonLines,
} from './testing/small-history.ts';
import { withoutNilReads } from './without-nil-reads.ts';

const parse = (text: string) =>
  parseTransactionShorthand(text.split(' | '), { isConcurrent: true });

function judge(text: string, objects: StoredObjectType, level: Level): IsolationResult {
  const result = judgeIsolation(buildHistory(parse(text), objects), level);
  if ('message' in result) throw new Error(result.message);
  return result;
}

test.each([
  ['a phantom', 'ax1 | Rx Rx1', ['repeatable-read']],
  ['a read skew in a range', 'ax1 ay1 | Rx1 Ry', ['repeatable-read']],
  ['a read skew that misses by key', 'ax1 ay1 | Rx1 ry', ['read-committed']],
  ['a lost update after ranges', 'Rx ax1 | Rx ax2', ['repeatable-read']],
  ['a write skew in ranges', 'Rx ay1 | Ry ax1', ['snapshot-isolation', 'repeatable-read']],
  ['a write skew with one range', 'Rx ay1 | ry ax1', ['snapshot-isolation', 'repeatable-read']],
  ['a write skew by key beside ranges', 'Rx rx ay1 | ry Ry ax1', ['snapshot-isolation']],
  ['a changed key with a range between', 'ax1 | rx Rx1 rx1', ['monotonic-atomic-view']],
  ['a range without its own write', 'ax1 Rx', ['read-committed']],
  ['a range with an aborted write', '!ax1 | Rx1', []],
] as const)('%s satisfies only these levels: %s, %j', (_, text, expected) => {
  const candidates: readonly Level[] = [
    'read-committed',
    'monotonic-atomic-view',
    'snapshot-isolation',
    'repeatable-read',
    'serializable',
  ];
  const below = (level: Level): boolean => expected.some((one) => impliesLevel(one, level));
  for (const objects of STORED_OBJECT_TYPES) {
    for (const level of candidates) {
      const { levels } = checkAgainstBruteForce(parse(text), objects, {}, level);
      expect(levels[level], `${objects} at ${level}`).toBe(below(level));
    }
  }
});

test('an explanation says which reads belong to a range', () => {
  const { anomalies } = judge('ax1 | Rx rx1', 'lists', 'snapshot-isolation');
  expect(anomalies).toMatchObject([
    {
      name: 'phantom',
      breaks: ['snapshot-isolation'],
      transactions: ['line 2, process 101: range-read x [], r x [1]'],
      sentences: ['T1 read x as [] in a range, and then as [1]'],
    },
    {
      name: 'G-single',
      breaks: ['snapshot-isolation'],
      sentences: ['T1 read x in a range before T2 appended 1 to it', expect.any(String)],
    },
  ]);
});

test.each(STORED_OBJECT_TYPES)(
  '%s: a cycle through a range does not hide one that repeatable read forbids',
  (objects) => {
    const text = 'ax1 ay1 | Rx1 Ry | au1 av1 | ru1 aw1 | rw1 rv';
    for (const level of ['repeatable-read', 'read-committed'] as const) {
      const { levels, anomalies } = judge(text, objects, level);
      expect(levels['repeatable-read']).toBe(false);
      expect(anomalies.filter(({ name }) => name === 'G-single')).toMatchObject([
        { breaks: ['snapshot-isolation', 'repeatable-read'] },
      ]);
    }
  },
);

test('the fast reader, the general reader and EDN agree on the reads of a range', () => {
  const lines = toJsonLines(parse('ax1 | rx1 Rx1 Ry | ay1 Ry1'));
  const reader = new TransactionReader();
  reader.push(new TextEncoder().encode(lines));
  expect(reader.isPlain).toBe(true);
  const array = `[${lines.trim().replaceAll('\n', ',')}]`;
  const edn = lines.replaceAll(/"(\w+)":?/g, ':$1 ').replaceAll('null', 'nil');
  for (const text of [lines, array, edn])
    expect(parseHistoryText(text).inRange).toEqual(Uint8Array.of(0, 0, 1, 1, 0, 1));
  expect(withoutNilReads(parseHistoryText(lines)).inRange).toEqual(Uint8Array.of(0, 0, 1, 0, 1));
});

test.each([
  ['["append","x",1,"range"]', '["append","x",1,"range"]', /more than three elements/],
  ['["r","x",null,"scan"]', '["r","x",[],"scan"]', /more than three elements/],
  ['["r","x",null,"range"]', '["r","x",[]]', /step 1 is .* in the completion/],
])('the step %s with the result %s is refused', (invoked, completed, message) => {
  const event = (type: string, step: string): string =>
    `{"type":"${type}","process":0,"f":"txn","value":[${step}]}\n`;
  expect(() => parseHistoryText(event('invoke', invoked) + event('ok', completed))).toThrow(
    message,
  );
});
