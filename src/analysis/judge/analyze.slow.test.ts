import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import type { InitialStates } from '../histories/read.ts';
import { SECOND } from '../../lib/duration.ts';
import type { AnalysisRequest } from './analysis.ts';
import { analyzeHistory } from './analyze.ts';

const directory = mkdtempSync(path.join(tmpdir(), 'gong-analyze-'));
afterAll(() => rmSync(directory, { recursive: true }));
let files = 0;

/** Writes each text to its own log file and analyzes the files together. */
async function analyzeTexts(
  texts: string | readonly string[],
  options: Partial<AnalysisRequest> = {},
) {
  const paths = [texts].flat().map((text) => {
    const file = path.join(directory, `log-${++files}`);
    writeFileSync(file, text);
    return file;
  });
  const analysis = await analyzeHistory({
    name: 'history',
    paths,
    isMerged: paths.length > 1,
    ...options,
  });
  const { valid } = analysis.type === 'model' ? analysis.verdict : analysis.result;
  return { ...analysis, valid };
}

/**
 * Builds an EDN history from events written as `process type f value`, with an optional `@time`.
 */
function edn(...events: readonly string[]): string {
  return events
    .map((event) => {
      const [, process, type, f, value, time] =
        /^(\S+) (\S+) (\S+) (.*?)(?: @(\d+))?$/.exec(event) ?? [];
      const when = time === undefined ? '' : `, :time ${time}`;
      return `{:process ${process}, :type :${type}, :f :${f}, :value ${value}${when}}\n`;
    })
    .join('');
}

function makeOkEvents(f: string, value: string, result: string = value): readonly string[] {
  return [`0 invoke ${f} ${value}`, `0 ok ${f} ${result}`];
}

/** Builds a JSON history of sequential committed transactions. */
function serial(...transactions: readonly Json[]): string {
  return transactions
    .flatMap((value) => ['invoke', 'ok'].map((type) => ({ type, process: 0, f: 'txn', value })))
    .map((event) => `${JSON.stringify(event)}\n`)
    .join('');
}

/** Builds a history in Gong's format. */
function toGongFormat(...events: readonly object[]): string {
  return events
    .map((its, index) => `${JSON.stringify({ index, time: index, process: 0, ...its })}\n`)
    .join('');
}

function makeEventPair(f: string, value: Json, completion: object = {}): readonly object[] {
  return [
    { type: 'invoke', f, value },
    { type: 'ok', f, value, ...completion },
  ];
}

function withInitialState(state: Json): {
  readonly reading: { readonly firstStates: InitialStates };
} {
  return { reading: { firstStates: { all: { type: 'known', state } } } };
}

describe('independent keys', () => {
  const WRITES = [...makeOkEvents('write', '[1 10]'), ...makeOkEvents('write', '[2 20]')];

  test.each([
    ['a valid history', '[1 10]', true],
    ['a history that would be valid as one register', '[1 20]', false],
  ])('independent keys are inferred from [key value] pairs in %s', async (_, result, valid) => {
    const text = edn(...WRITES, ...makeOkEvents('read', '[1 nil]', result));
    const interpretation = { isIndependent: true, model: 'register' };
    expect(await analyzeTexts(text)).toMatchObject({ valid, interpretation });
    expect(await analyzeTexts(text, { model: 'CAS_Register' })).toMatchObject({ valid });
  });

  test('independent keys are detected even if the first read follows thousands of writes', async () => {
    const adds = Array.from({ length: 2000 }, (_, i) =>
      makeOkEvents('add', `[${i % 2} ${i}]`),
    ).flat();
    const evens = Array.from({ length: 1000 }, (_, i) => 2 * i).join(' ');
    const text = edn(...adds, ...makeOkEvents('read', '[0 nil]', `[0 [${evens}]]`));
    expect(await analyzeTexts(text)).toMatchObject({
      valid: true,
      verdict: { keys: { total: 2 } },
    });
  });

  test('a register that stores pairs is not split into keys, although that would make it valid', async () => {
    const text = edn(...WRITES, ...makeOkEvents('read', 'nil', '[1 10]'));
    expect(await analyzeTexts(text)).toMatchObject({
      valid: false,
      interpretation: { isIndependent: false },
    });
  });

  test('a history that mixes pairs and plain values is rejected unless --no-independent is passed', async () => {
    const text = edn(...makeOkEvents('read', '[1 nil]', '[1 nil]'), ...makeOkEvents('write', '5'));
    await expect(analyzeTexts(text)).rejects.toThrow(/--no-independent/);
    expect(await analyzeTexts(text, { reading: { isIndependent: false } })).toMatchObject({
      valid: false,
    });
  });

  test("key-value pairs are recognized in Gong's format and in a write-only log", async () => {
    const text = toGongFormat(
      ...makeEventPair('write', ['a', 1]),
      ...makeEventPair('write', ['b', 2]),
      ...makeEventPair('read', ['a', null], { value: ['a', 1] }),
    );
    expect(await analyzeTexts(text)).toMatchObject({ valid: true });
    const writer = edn(
      '0 invoke write [1 5] @1',
      '0 ok write [1 5] @2',
      '0 invoke write [2 6] @3',
      '0 ok write [2 6] @4',
    );
    const reader = edn('0 invoke read [1 nil] @5', '0 ok read [1 5] @6');
    expect(await analyzeTexts([writer, reader])).toMatchObject({ valid: true });
  });
});

describe("files that resemble Gong's format", () => {
  const MANY = Array.from({ length: 600 }, () => makeEventPair('write', 1)).flat();

  test.each([
    [
      'output in the first lines',
      [...makeEventPair('write', 1), ...makeEventPair('read', null, { output: 1 })],
    ],
    ['an alias of output after 64 KiB', [...MANY, ...makeEventPair('read', null, { out: 1 })]],
    [
      'a result that is only a status',
      [
        ...makeEventPair('write', 1, { result: 'ok' }),
        ...makeEventPair('read', null, { value: 1, result: 'ok' }),
      ],
    ],
    [
      'an alias of key',
      [1, 2].flatMap((k) =>
        makeEventPair('write', k)
          .concat(makeEventPair('read', null, { value: k }))
          .map((its) => ({ ...its, k })),
      ),
    ],
    [
      'an error that is an object',
      [
        { type: 'invoke', f: 'write', value: 2 },
        { type: 'info', f: 'write', value: 2, error: {} },
        ...makeEventPair('write', 1),
      ],
    ],
  ])('a history with %s is read with and without --order', async (_, events) => {
    expect(await analyzeTexts(toGongFormat(...events))).toMatchObject({ valid: true });
    expect(
      await analyzeTexts(toGongFormat(...events), { reading: { order: 'lines' } }),
    ).toMatchObject({
      valid: true,
    });
  });

  test('a missing event is reported with a line number that counts blank lines', async () => {
    const [first, , ...rest] = toGongFormat(
      ...makeEventPair('write', 1),
      ...makeEventPair('write', 2),
    ).split('\n');
    await expect(analyzeTexts(['', first, '', ...rest].join('\n'))).rejects.toThrow(/:4: /);
  });
});

describe('a read of 0', () => {
  test.each([
    [
      'means an absent key if no transaction writes 0',
      [[['r', 'x', 0]], [['w', 'x', 1]]],
      'linearizability',
      true,
    ],
    [
      'is a value if absent keys read as nil',
      [
        [
          ['r', 'x', 0],
          ['r', 'y', null],
        ],
        [['w', 'x', 0]],
      ],
      'isolation',
      false,
    ],
    [
      'is a value even if written values repeat',
      [
        [
          ['r', 'x', 0],
          ['r', 'y', null],
        ],
        [['w', 'x', 0]],
        [['w', 'x', 0]],
      ],
      'linearizability',
      false,
    ],
  ] as const)('a read of 0 %s', async (_, transactions, type, valid) => {
    expect(await analyzeTexts(serial(...transactions))).toMatchObject({
      valid,
      interpretation: { type },
    });
  });

  test('a read of 0 that could be a value or an absent key is rejected as ambiguous', async () => {
    const text = serial(
      [['w', 'x', 0]],
      [
        ['r', 'x', 0],
        ['r', 'y', null],
        ['r', 'z', 0],
      ],
    );
    await expect(analyzeTexts(text)).rejects.toMatchObject({ code: 'GONG-E416' });
    expect(await analyzeTexts(text, { model: 'multi-register' })).toMatchObject({ valid: true });
    expect(await analyzeTexts(text, { isolation: 'PL-SS' })).toMatchObject({ valid: false });
  });
});

describe('transactions', () => {
  const STALE = ['0 invoke txn [[:append 1 1]] @10', '0 ok txn [[:append 1 1]] @20'];
  const MISS = ['0 invoke txn [[:r 1 nil]] @22', '0 ok txn [[:r 1 []]] @30'];

  test.each(['READ COMMITTED', ':read_committed', 'pl-2'])(
    '--isolation accepts %s as read-committed',
    async (isolation) => {
      const { interpretation } = await analyzeTexts(edn(...STALE), { isolation });
      expect(interpretation).toMatchObject({ isolation: 'read-committed', decidedBy: 'user' });
    },
  );

  test('--model rejects an Elle workload that does not match the steps, and an isolation level', async () => {
    await expect(analyzeTexts(edn(...STALE), { model: 'RW-Register' })).rejects.toMatchObject({
      code: 'GONG-E392',
    });
    await expect(analyzeTexts(edn(...STALE), { model: 'serializable' })).rejects.toMatchObject({
      fix: 'pass --isolation serializable',
    });
  });

  test('--initial sets the initial contents of transactional lists', async () => {
    const text = serial([['append', 7, 3]], [['r', 7, [1, 2, 3]]]);
    expect(await analyzeTexts(text, withInitialState([1, 2]))).toMatchObject({ valid: true });
    expect(await analyzeTexts(text, withInitialState({ 7: [1, 2] }))).toMatchObject({
      valid: true,
    });
    expect(await analyzeTexts(text, withInitialState([2, 1]))).toMatchObject({ valid: false });
    await expect(analyzeTexts(text, withInitialState(0))).rejects.toMatchObject({
      code: 'GONG-E276',
    });
  });

  test('anomalies in merged logs name their files, and clock error makes a real-time level unknown', async () => {
    const logs = [edn(...STALE), edn(...MISS)];
    const exact = await analyzeTexts(logs);
    expect(exact).toMatchObject({
      valid: false,
      result: {
        anomalies: [{ transactions: [expect.stringMatching(/log-\d+:1/), expect.anything()] }],
      },
    });
    const levels = { serializable: true, 'strict-serializable': 'unknown' };
    expect(await analyzeTexts(logs, { clockErrorNs: 2 })).toMatchObject({
      valid: 'unknown',
      undecided: 'clocks',
      result: { levels },
    });
  });

  test('logs without timestamps can be merged only for isolation levels that ignore real time', async () => {
    const logs = [STALE, MISS].map((events) =>
      edn(...events.map((its) => its.replace(/ @.*/, ''))),
    );
    await expect(analyzeTexts(logs)).rejects.toMatchObject({ code: 'GONG-E391' });
    expect(await analyzeTexts(logs, { isolation: 'strong-session-serializable' })).toMatchObject({
      valid: true,
    });
  });

  test('a history with only completions supports session levels but not real-time levels', async () => {
    const text = edn('0 ok txn [[:append 1 1]]', '0 ok txn [[:r 1 []]]');
    expect(await analyzeTexts(text, { isolation: 'strong-session-serializable' })).toMatchObject({
      valid: false,
    });
    const apart = await analyzeTexts(text.replace(':process 0', ':process 1'), {
      isolation: 'serializable',
    });
    expect(apart).toMatchObject({
      valid: true,
      result: { levels: { 'strict-serializable': 'unknown' } },
    });
    await expect(analyzeTexts(text, { model: 'multi-register' })).rejects.toMatchObject({
      code: 'GONG-E391',
    });
  });

  test('an indeterminate transaction without recorded steps is rejected with its line number', async () => {
    const text = edn('1 invoke txn nil', ...makeOkEvents('txn', '[[:r 1 nil]]', '[[:r 1 [5]]]'));
    await expect(analyzeTexts(text)).rejects.toThrow(/:1: .*no steps/);
  });

  test.each([
    ['a truncated last line', `${edn(...STALE)}{:process 0, :type :invoke, :value [[:r`],
    ['a nemesis process with a custom name', edn(':chaos info kill nil', ...STALE)],
    ['two arrays of events', `[${edn(...STALE)}]\n[${edn('1 invoke txn [[:r 2 nil]] @40')}]`],
  ])('a transaction history with %s is accepted', async (_, text) => {
    expect(await analyzeTexts(text)).toMatchObject({ valid: true, result: { completed: 1 } });
  });

  test('transactions with txn-kv steps are checked by the model txn-kv', async () => {
    const text = serial(
      [['write', 'x', 1]],
      [
        ['if', 'x', 1],
        ['delete', 'x', null],
      ],
    );
    expect(await analyzeTexts(text)).toMatchObject({
      valid: true,
      interpretation: { model: 'txn-kv' },
    });
  });
});

test('a CSV client that releases a lock at the timestamp of its acquire still owns the lock', async () => {
  const text = 'process,f,start,end\na,acquire,1,2\na,release,2,3\nb,acquire,4,5\n';
  expect(await analyzeTexts(text, { model: 'reentrant-mutex' })).toMatchObject({ valid: true });
  const stolen = text.replace('a,release', 'c,release');
  expect(await analyzeTexts(stolen, { model: 'reentrant-mutex' })).toMatchObject({ valid: false });
});

test('concatenated logs with Unix timestamps may contain events earlier than their first line', async () => {
  const at = (ms: number): number => 1_700_000_000_000 + ms;
  const rows = [`b,invoke,read,,${at(50)}`, `b,ok,read,1,${at(60)}`];
  const writes = [1, 2].flatMap((n) => [
    `a,invoke,write,${n},${at(10 * n)}`,
    `a,ok,write,${n},${at(10 * n + 5)}`,
  ]);
  const text = ['process,type,f,value,time', ...rows, ...writes, ''].join('\n');
  expect(await analyzeTexts(text)).toMatchObject({ valid: false });
});

function jsonl(...entries: readonly object[]): string {
  return entries.map((entry) => `${JSON.stringify(entry)}\n`).join('');
}

test('transactional registers that start at 0 may be set to 0 again', async () => {
  const step = (from: number, to: number) => [
    ['r', 'k', from],
    ['w', 'k', to],
  ];
  expect(await analyzeTexts(serial(step(0, 7), step(7, 0)))).toMatchObject({
    valid: true,
    type: 'model',
  });
  const opened = serial([['w', 'k', 0]], step(0, 7), step(0, 8));
  expect(await analyzeTexts(opened)).toMatchObject({ valid: false, type: 'isolation' });
});

describe('additional fields', () => {
  const pair = (f: string, input: Json, value: Json, more: object) => [
    { type: 'invoke', f, value: input },
    { type: 'ok', f, value, ...more },
  ];

  test.each([null, 0, 600])(
    "a status field is not mistaken for the read value %j in Gong's format",
    async (value) => {
      const reply = { reply: 200 };
      const loads = Array.from({ length: value === 600 ? 600 : 0 }, (_, i) =>
        pair('write', i + 1, i + 1, reply),
      );
      const zero = value === 0 ? pair('write', 0, 0, reply) : [];
      const text = toGongFormat(
        ...loads.flat(),
        ...zero,
        ...pair('read', null, value, reply),
        ...pair('write', 9, 9, reply),
      );
      expect(await analyzeTexts(text)).toMatchObject({ valid: true });
    },
  );

  test.each([
    { result: 'committed' },
    { response: { code: 200 } },
    { start_time: 5, end_time: 7 },
    { completed: true },
  ])('the additional fields %j do not change the verdict on transactions', async (more) => {
    const append = [['append', 'k', 1]];
    const log = (seen: Json) =>
      jsonl(
        ...[
          ...pair('txn', append, append, {}),
          ...pair('txn', [['r', 'k', null]], [['r', 'k', seen]], {}),
        ].map((event) => ({ process: 0, ...event, ...more })),
      );
    expect(await analyzeTexts(log([1]))).toMatchObject({ valid: true });
    expect(await analyzeTexts(log([]))).toMatchObject({ valid: false });
  });

  test.each([
    ['success', 'True', 'False'],
    ['ok', '1', '0'],
    ['timed_out', 'no', 'yes'],
    ['Failed', 'FALSE', 'TRUE'],
  ])('the CSV column %s marks a write whose outcome is unknown', async (name, good, bad) => {
    // The fast reader takes over after the first rows.
    const rows = Array.from(
      { length: 3000 },
      (_, i) => `1,write,k,${i},${2 * i},${2 * i + 1},${good}\n`,
    );
    const table = (seen: number) =>
      `client,op,key,value,start,end,${name}\n${rows.join('')}1,write,k,-1,7000,7001,${bad}\n2,read,k,${seen},7002,7003,${good}\n`;
    expect(await analyzeTexts(table(2999))).toMatchObject({ valid: true });
    expect(await analyzeTexts(table(-1))).toMatchObject({ valid: true });
    expect(await analyzeTexts(table(5))).toMatchObject({ valid: false });
  });

  test('a timeout column with the value 1 is a duration, not a flag', async () => {
    const text = 'client,op,value,start,end,timeout\n1,write,1,0,1,1\n1,read,2,2,3,1\n';
    expect(await analyzeTexts(text)).toMatchObject({ valid: false });
  });
});

describe('the start of a file', () => {
  test('the first entry may be longer than the sample used to infer field names', async () => {
    const steps = Array.from({ length: 5000 }, (_, i) => ['append', `k${i}`, 1]);
    const text = serial(steps, [['r', 'k1', []]]);
    expect(await analyzeTexts(text, { reading: { order: 'lines' } })).toMatchObject({
      valid: false,
    });
  });

  test('the format is detected even if the file starts with many nemesis events', async () => {
    const faults = Array.from({ length: 80 }, () => ({
      process: 'nemesis',
      type: 'info',
      f: 'start',
      value: 'n'.repeat(1000),
    }));
    const events = [
      ['write', [1, 5], [1, 5]],
      ['write', [2, 6], [2, 6]],
      ['read', [1, null], [1, 5]],
    ].flatMap(([f, input, value]) => [
      { type: 'invoke', f, value: input },
      { type: 'ok', f, value },
    ]);
    expect(await analyzeTexts(toGongFormat(...faults, ...events))).toMatchObject({ valid: true });
  });

  test('transactions are recognized if only the completions have steps, whatever the function name', async () => {
    const text = edn(
      ...makeOkEvents('update', 'nil', '[[:append :k 1]]'),
      ...makeOkEvents('query', 'nil', '[[:r :k []]]'),
    );
    expect(await analyzeTexts(text)).toMatchObject({ valid: false, type: 'isolation' });
  });

  test('register values that resemble transaction steps are not treated as transactions', async () => {
    const [a, b] = ['[["read" "a"]]', '[["read" "b"]]'];
    const text = edn(
      ...makeOkEvents('write', a),
      ...makeOkEvents('write', b),
      ...makeOkEvents('read', 'nil', a),
    );
    expect(await analyzeTexts(text)).toMatchObject({ valid: false, type: 'model' });
  });
});

test('a truncated last transaction may span several lines', async () => {
  const whole = edn(...makeOkEvents('txn', '[[:append :k 1]]'));
  expect(await analyzeTexts(`${whole}{:type :invoke,\n :process 0,\n :value [[:r`)).toMatchObject({
    valid: true,
  });
});

test("concatenated logs in Gong's format are ordered by timestamp", async () => {
  const operation = (process: number, f: string, value: number, time: number) => [
    { process, type: 'invoke', f, value: f === 'read' ? null : value, time },
    { process, type: 'ok', f, value, time: time + 1 },
  ];
  const text = toGongFormat(
    ...operation(0, 'write', 1, 10),
    ...operation(0, 'write', 2, 30),
    ...operation(1, 'read', 1, 20),
  );
  expect(await analyzeTexts(text)).toMatchObject({ valid: true });
  expect(await analyzeTexts(text, { reading: { format: 'jsonl', nil: 'absent' } })).toMatchObject({
    valid: true,
  });
});

test('initial states do not count as completed operations', async () => {
  const firstStates: InitialStates = { all: { type: 'known', state: 4 } };
  const analysis = await analyzeTexts(edn('0 invoke write 1', '0 info write 1'), {
    reading: { firstStates },
  });
  expect(analysis).toMatchObject({ verdict: { operations: 1, completed: 0 } });
});

test('the verdict is unknown if the candidate initial states exceed the memory budget', async () => {
  const crashed = [1, 2, 4].flatMap((n) => [`${n} invoke add ${n}`, `${n} info add ${n}`]);
  const text = edn(
    ...crashed,
    ...makeOkEvents('read', 'nil', '50'),
    ...makeOkEvents('read', 'nil', '500'),
  );
  const reading = { firstStates: { all: { type: 'unknown' } } } as const;
  expect(await analyzeTexts(text, { reading, model: 'counter' })).toMatchObject({ valid: false });
  const limits = { memoryBytesMax: 1000, isMemoryShared: true };
  expect(await analyzeTexts(text, { reading, model: 'counter', ...limits })).toMatchObject({
    valid: 'unknown',
  });
});

test('a CSV comment line that looks like an operation produces a note', async () => {
  const { remarks } = await analyzeTexts(
    'client,op,value,start,end\n# notes\n#1,write,1,0,1\n2,read,1,2,3\n',
  );
  expect(remarks).toContainEqual(expect.stringContaining('comment'));
});

describe('limits while reading', () => {
  const text = serial([['append', 'x', 1]]);

  test.each([undefined, 'serializable'])(
    'the time budget stops reading, with --isolation %s',
    async (isolation) => {
      let time = 0;
      const options = { isolation, budgetNs: SECOND, now: () => (time += SECOND) };
      expect(await analyzeTexts(text, options)).toMatchObject({
        valid: 'unknown',
        stopped: 'time',
      });
    },
  );

  test('an abort signal stops reading with an unknown verdict', async () => {
    const analysis = await analyzeTexts(text, { signal: AbortSignal.abort() });
    expect(analysis).toMatchObject({ valid: 'unknown', stopped: 'interrupted' });
  });

  test('the memory budget stops reading with an unknown verdict', async () => {
    const analysis = await analyzeTexts(text, { memoryBytesMax: -(2 ** 40) });
    expect(analysis).toMatchObject({ valid: 'unknown', stopped: 'memory' });
  });
});
