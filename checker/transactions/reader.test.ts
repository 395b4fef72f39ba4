import { expect, test } from 'vitest';
import { describeTransaction } from './describe.ts';
import { TransactionReader } from './reader.ts';
import { hasListTransactions } from './recognize.ts';
import { parseAndCheckHistory } from './testing/small-history.ts';

const JSON_LINES = `{"index":0,"type":"invoke","process":1,"f":"txn","value":[["append","x",1],["r","y",null]]}
{"index":1,"type":"ok","process":1,"f":"txn","value":[["append","x",1],["r","y",[-2,"a b"]]]}
`;
const EDN = `; a comment
{:index 0, :type :invoke, :process 1, :f :txn, :value [[:append :x 1] [:r :y nil]]}
#jepsen.history.Op{:index 1, :type :ok, :process 1, :error #{1 "}"}, :value [[:append :x 1] [:r :y [-2 "a b"]]]}
{:type :info, :process :nemesis, :f :kill, :value {:a [1 2 3 4]}}
`;

test.each([
  { name: 'JSON', text: JSON_LINES, line: 1 },
  { name: 'EDN', text: EDN, line: 2 },
])('the transaction reader parses $name in chunks of any size', ({ text, line }) => {
  const bytes = new TextEncoder().encode(text);
  expect(hasListTransactions(text)).toBe(true);
  for (const size of [1, 7, 64, bytes.length]) {
    const reader = new TransactionReader();
    for (let i = 0; i < bytes.length; i += size) {
      expect(reader.push(bytes.slice(i, i + size))).toBeUndefined();
    }
    const read = reader.finish();
    if (!read.ok) throw new Error(read.error.message);
    expect(read).toMatchObject({ isTorn: false, history: { size: 1 } });
    expect(describeTransaction(read.history, 0)).toBe(
      `line ${line}, process 1: append x 1, r y [-2 a b]`,
    );
  }
});

test('the transaction reader treats alternative EDN spellings of keys, numbers and lists as equal', () => {
  const { verdict } = parseAndCheckHistory(String.raw`(
    {:type :invoke, :value ([:append "é" 1N] [:append "é" 2])} {:type :ok}
    #_{:type :invoke, :value [[:append "é" 1]]}
    {:type :invoke, :value [[:r "é" nil]]} {:type :ok, :value [[:r "\u00e9" (1 2.0)]]})`);
  expect(verdict).toMatchObject({ committed: 2, anomalies: [] });
});

test('the transaction reader drops a truncated last line and treats its transaction as crashed', () => {
  const { verdict } = parseAndCheckHistory(JSON_LINES.slice(0, -20));
  expect(verdict).toMatchObject({ committed: 0, crashed: 1 });
});

test.each([
  [`${JSON_LINES}{"type":"ok","process":1,"value":[]}\n`, '3: '],
  [
    '{"type":"invoke","process":1,"value":[["w","x",1],["append","y",1]]}\n',
    '1: the history mixes lists and registers',
  ],
  ['{"type":"invoke","value":[["w","x",1],["w","x",1]]}', '1: 1 is written to x again'],
  ['{"type":"invoke","value":[["w","x",null]]}', '1: a write has no value'],
  ['{"type":"invoke","value":[["r","x",null]]}{"type":"ok"}', 'lacks the results of its reads'],
  ['{"type":"invoke","process":1,"value":[["cas","x",1]]}\n', '1: unknown operation "cas"'],
  ['{"type":"invoke"}\n{"type":"ok"}\n', '2: a committed transaction has no list of operations'],
  ['\n{"type":"invoke","process":1,\n', '2: '],
  [
    '{"type":"invoke"}\n{"type":"ok","value":[["append","x",5],["r","x",5]]}\n',
    '2: a read returned 5, expected a list',
  ],
  ['{"type":"invoke","process":1,"value":[["append","x",1]]}\n'.repeat(2), '2: '],
  [
    '{"type":"invoke","process":1,"value":[["append","x",1],["append","x",1]]}\n',
    '1: 1 is appended to x again, as in line 1',
  ],
  ['process,type\n1,ok\n', '1: '],
])('the transaction reader rejects %j', (text, message) => {
  expect(() => parseAndCheckHistory(text)).toThrow(message);
});

test('histories of other models are not mistaken for list transactions', () => {
  for (const text of [
    '{"type":"invoke","process":1,"f":"append","value":1}',
    '{"type":"invoke","process":1,"f":"txn","value":[["w","x",1],["r","x",null]]}',
    '{:type :invoke, :f :append, :value [1 2]}',
    'value,[["append","x",1]]',
    '',
  ]) {
    expect(hasListTransactions(text)).toBe(false);
  }
});
