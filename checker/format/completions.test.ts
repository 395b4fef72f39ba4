import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Pairing } from '../history/pairing.ts';
import type { HistoryEvent, Json, Operation } from '../history/history.ts';
import { propertyTestRuns } from '../testing/runs.ts';
import { Table } from '../history/table.ts';
import { openColumns } from './column-reader.ts';
import { completionsOf } from './completions.ts';
import { writeEdn } from './edn/edn-writer.ts';
import { openHistory, type FormatName, type ReadOptions } from './formats.ts';
import { SettledEvents } from './settled-events.ts';

interface Read {
  readonly operations: readonly Operation[];
  readonly remarks: readonly string[];
}

function read(format: FormatName, text: string, options: ReadOptions = {}): Read {
  const reader = openColumns(format, options);
  expect(reader.push(new TextEncoder().encode(text))).toBeUndefined();
  const result = reader.finish();
  if (!result.ok) throw new Error(result.error.message);
  const { columns, remarks } = result.history;
  return { operations: new Table(columns).operations(), remarks };
}

/** Reads the text as `gong convert` does, in chunks of `size` bytes. */
function readByConversion(
  format: FormatName,
  text: string,
  options: ReadOptions,
  size: number,
): Read {
  const completions = completionsOf(format, options);
  const settled = new SettledEvents(completions);
  const pairing = new Pairing();
  const add = (event: HistoryEvent): undefined => {
    settled.add(event);
    return undefined;
  };
  const reader = openHistory(format, options, { add });
  const bytes = new TextEncoder().encode(text);
  for (let at = 0; at < bytes.length; at += size) {
    expect(reader.push(bytes.subarray(at, at + size))).toBeUndefined();
    for (const event of settled.take()) expect(pairing.add(event)).toBeUndefined();
  }
  expect(reader.end()).toBeUndefined();
  for (const event of settled.take(true)) expect(pairing.add(event)).toBeUndefined();
  const remarks = [...reader.remarks, ...(completions?.remarks(reader.lines) ?? [])];
  return { operations: pairing.finish().operations, remarks };
}

/** Returns the EDN for one invocation and its completion. */
const ednOperation = (f: string, requested: string, done: string, type = 'ok'): string =>
  `{:process 1, :type :invoke, :f :${f}, :value ${requested}}\n` +
  `{:process 1, :type :${type}, :f :${f}, :value ${done}}\n`;

test.each<[string, string, string, Json]>([
  ['enqueue', '1', '901', 901],
  ['write', 'nil', '5', 5],
  ['write', '"a"', '"b"', 'b'],
  ['add', '3', '4', 4],
  ['push', ':a', ':b', 'b'],
  ['append', '9007199254740993', '7', 7],
  ['put', '{:v 1}', '{:v 2}', { v: 2 }],
  ['cas', '[0 1]', '[0 2]', [0, 2]],
  ['cas', 'nil', '[0 2]', [0, 2]],
])(
  "%s invoked with %s and completed with %s writes the completion's value",
  (f, requested, done, value) => {
    const { operations, remarks } = read('edn', ednOperation(f, requested, done));
    expect(operations).toMatchObject([{ input: value, output: value }]);
    expect(remarks).toEqual([expect.stringContaining('(1, the first in line 2)')]);
  },
);

test.each([
  ['write', '1', 'nil'],
  ['write', '1', '1'],
  ['write', '1', '"OK"'],
  ['write', '"a"', '"OK"'],
  ['write', 'nil', ':ok'],
  ['put', '1', 'true'],
  ['put', 'false', 'true'],
  ['put', '{:v 1}', '{:status 200}'],
  ['append', '1', '[3 1]'],
  ['append', '[1]', '[3 [1]]'],
  ['cas', '[0 1]', 'true'],
  ['cas', '[0 1]', '1'],
  ['incr', '5', '12'],
  ['acquire', 'nil', '7'],
  ['read', 'nil', '7'],
])(
  '%s invoked with %s keeps its input when the completion is the acknowledgement %s',
  (f, requested, done) => {
    const { operations, remarks } = read('edn', ednOperation(f, requested, done));
    const [plain] = read('edn', ednOperation(f, requested, requested)).operations;
    expect(operations).toMatchObject([{ input: plain?.input ?? null }]);
    expect(remarks).toEqual([]);
  },
);

test('an info or fail completion does not change the written value', () => {
  expect(read('edn', ednOperation('write', '1', '2', 'info')).operations).toMatchObject([
    { input: 1 },
  ]);
  expect(read('edn', ednOperation('write', '1', '2', 'fail')).operations).toEqual([]);
});

test("the completion's value also wins in Jepsen logs and history.txt, with independent keys", () => {
  const txt = '1\t:invoke\t:write\t[:x 1]\n1\t:ok\t:write\t[:x 2]\n';
  const log = txt
    .replaceAll(/^/gm, 'INFO  jepsen.util - ')
    .slice(0, -'INFO  jepsen.util - '.length);
  const edn = ednOperation('write', '[:x 1]', '[:x 2]');
  for (const [format, text] of [
    ['txt', txt],
    ['log', log],
    ['edn', edn],
  ] as const) {
    const { operations } = read(format, text, { isIndependent: true });
    expect(operations).toMatchObject([{ key: 'x', input: 2, output: 2 }]);
  }
});

test("a write keeps its invocation's value in JSON, and in EDN if completions are only responses", () => {
  const json =
    '{"process":1,"type":"invoke","f":"write","value":1}{"process":1,"type":"ok","f":"write","value":2}';
  expect(read('json', json).operations).toMatchObject([{ input: 1, output: 2 }]);
  const apart = read('edn', ednOperation('push', '5', '1'), { isAnswerApart: true });
  expect(apart).toMatchObject({ operations: [{ input: 5, output: 1 }], remarks: [] });
});

test('reads of nil within transactions are dropped if nil means unknown', () => {
  const requested = '[[:if :y 1] [:r :x nil] [:w :x 1] [:read :z nil]]';
  const text = ednOperation('txn', requested, '[[:if :y 1] [:r :x nil] [:w :x 1] [:read :z 3]]');
  const left = [
    ['if', 'y', 1],
    ['w', 'x', 1],
  ];
  const unknown = read('edn', text);
  expect(unknown.operations).toMatchObject([
    { input: [...left, ['read', 'z', null]], output: [...left, ['read', 'z', 3]] },
  ]);
  expect(unknown.remarks).toEqual([expect.stringMatching(/\(1\).*--nil absent/)]);
  const absent = read('edn', text, { nil: 'absent' });
  expect(absent.remarks).toEqual([]);
  expect(absent.operations[0]?.output).toHaveLength(4);
  const json = JSON.stringify([
    { process: 1, type: 'invoke', f: 'txn', value: [['read', 'x', null]] },
    { process: 1, type: 'ok', f: 'txn', value: [['read', 'x', null]] },
  ]);
  expect(read('json', json).operations[0]?.output).toHaveLength(1);
  expect(read('json', json, { nil: 'unknown' }).operations[0]?.output).toEqual([]);
});

test('a transaction writes the values in its completion only if the steps match', () => {
  const { operations } = read(
    'edn',
    ednOperation('txn', '[[:w :x 1] [:r :y nil]]', '[[:w :x 9] [:r :y 2]]'),
  );
  expect(operations[0]?.input).toEqual([
    ['w', 'x', 9],
    ['r', 'y', null],
  ]);
  const other = read('edn', ednOperation('txn', '[[:w :x 1]]', '[[:w :y 9]]'));
  expect(other.operations[0]?.input).toEqual([['w', 'x', 1]]);
});

test('conversion drops the nil reads of a transaction that was invoked without steps', () => {
  const text = ednOperation('txn', 'nil', '[[:r :x nil] [:w :y 1]]');
  const result = readByConversion('edn', text, {}, 1);
  expect(result.operations[0]?.input).toEqual([['w', 'y', 1]]);
  expect(result).toEqual(read('edn', text));
});

const VALUES: readonly Json[] = [
  null,
  1,
  2,
  'a',
  'OK',
  true,
  [1, 2],
  [['r', 'x', null]],
  [['w', 'x', 1]],
];

test('converting a history gives the same operations as checking it, for any chunk size', () => {
  fc.assert(
    fc.property(
      fc.array(
        fc.record({
          process: fc.nat(3),
          f: fc.constantFrom('write', 'enqueue', 'cas', 'txn', 'read'),
          type: fc.constantFrom('ok', 'ok', 'ok', 'info', 'fail'),
          asked: fc.constantFrom(...VALUES),
          done: fc.constantFrom(...VALUES),
        }),
        { maxLength: 20 },
      ),
      fc.integer({ min: 1, max: 500 }),
      fc.constantFrom<ReadOptions>({}, { nil: 'absent' }, { isAnswerApart: true }),
      (steps, size, options) => {
        const pending = new Map<
          number,
          { readonly f: string; readonly done: Json; readonly type: string }
        >();
        const retired = new Set<number>();
        let text = '';
        for (const { process, f, type, asked: requested, done } of steps) {
          const its = pending.get(process);
          if (retired.has(process)) continue;
          const line = its ?? { f, type: 'invoke', done: requested };
          text += `{:process ${process}, :type :${line.type}, :f :${line.f}, :value ${writeEdn(line.done)}}\n`;
          if (its === undefined) pending.set(process, { f, type, done });
          else pending.delete(process);
          if (line.type === 'info') retired.add(process);
        }
        expect(readByConversion('edn', text, options, size)).toEqual(read('edn', text, options));
      },
    ),
    { numRuns: propertyTestRuns(2000) },
  );
});
