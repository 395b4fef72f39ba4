import path from 'node:path';
import { describe, expect, test } from 'vitest';
import type { HistoryEvent } from '../../../checker/index.ts';
import type { AnomalyKind } from '../../contracts/anomaly.ts';
import { SECOND } from '../../lib/duration.ts';
import type { RunCheckSettings } from '../judge/interpretation.ts';
import {
  assessHistory,
  type AssessOptions,
  logFault,
  parseHistory,
  parseTransactions,
} from './testing/assess-history.ts';

const LISTS = { model: 'list-append', isolation: 'strict-serializable', check: 'dependencies' };
const REGISTERS = { ...LISTS, model: 'rw-transactions' };
const OWN_LIST = path.join(import.meta.dirname, 'testdata/list.mjs');
// A kill lasts from 12 s to 14 s, so the window lasts from 11 s to 16 s.
const WINDOW = { allows: ['lost-write'], faults: ['kill'], windowNs: SECOND } as const;

/** A step that ends with `!` fails, and one that ends with `?` is not applied. */
function assess(run: RunCheckSettings | string, text: string, options: AssessOptions) {
  const marks = text
    .split('; ')
    .flatMap((step) => Array(step.startsWith('41') ? 5 : 1).fill(step.at(-1)));
  const parse = /\w:\w/.test(text) ? parseTransactions : parseHistory;
  const events = parse(text.replaceAll(/[!?]/g, '')).map((event, i): HistoryEvent => {
    const mark: unknown = event.type === 'ok' && marks[i >> 1];
    if (mark === '!') return { ...event, type: 'fail' };
    return mark === '?' ? { ...event, applied: false } : event;
  });
  return assessHistory(typeof run === 'string' ? { model: run } : run, events, options);
}

function declare(...kinds: readonly AnomalyKind[]): AssessOptions {
  const weaknesses = kinds.map((kind) => ({ allows: [kind] }));
  return { weaknesses, log: [], hasWeakReads: kinds.includes('stale-read') };
}

/** The history with the declared flaws, and a continuation with another flaw. */
type Row = [run: RunCheckSettings | string, flawed: string, further: string];

const CASES: readonly [kinds: readonly AnomalyKind[], rows: readonly Row[]][] = [
  [
    ['lost-write'],
    [
      [
        'kv',
        '1 put "a"; 2 append "b"; 3 cas ["a","c"]; 4 append "d"; 5 get null "cd"',
        '6 get null "c"; 7 get null "cd"',
      ],
      [
        'txn-kv',
        '1 write:x 1; 2 write:x 2; 3 if:x 1; 4 write:x 3; 5 read:x null 3',
        '6 read:x null 1; 7 read:x null 3',
      ],
      [
        'counter',
        '1 incr 1 1; 2 incr 1 2; 3 read null 1; 4 incr 1 2; 5 read null 2',
        '6 read null 1; 7 incr 1 3',
      ],
      [
        'lease-lock',
        '1 acquire null 1; 2 acquire null 1; 3 release 1; 4 acquire?; 5 release 1',
        '6 acquire?; 7 release 9',
      ],
      [
        LISTS,
        '1 append:x 1; 2 append:x 2; 3 append:x 3; 4 r:x null [1,3]',
        '5 r:x null [1]; 6 r:x null [1,3]',
      ],
      [
        REGISTERS,
        '1 w:x 1; 2 w:x 2; 3 r:x null 1; 4 w:x 3; 5 r:x null 3',
        '6 r:x null 1; 7 r:x null 3',
      ],
      ['eventual-counter', '1 add 5; 2 add -2; 3 add 4; 41 read null 9', '42 read null 8'],
      [
        OWN_LIST,
        '1 add 1; 2 add 2; 3 add 3; 4 read null [1,3]',
        '5 read null [1]; 6 read null [1,3]',
      ],
    ],
  ],
  [
    ['failed-write-visible'],
    [
      [
        'cas-register',
        '1 write 1; 2 write 2!; 3 cas [1,3]?; 4 write 4!; 5 cas [4,5]; 6 read null 5',
        '7 write 6; 8 read null 5',
      ],
      [
        'cas-register',
        '1 write 1; 2 write 2!; 3 read null 1; 4 read null 1; 5 cas [1,3]?; 6 write 4',
        '7 cas [4,5]?; 8 read null 4',
      ],
      ['kv', '1 put "a"; 2 delete!; 3 append "b"; 4 get null "b"', '5 put "c"; 6 get null "b"'],
      [
        'counter',
        '1 incr 1 1; 2 incr 1!; 3 incr 1 3; 4 read null 3',
        '5 read null 2; 6 read null 3',
      ],
      ['set', '1 add 1!; 2 add 2; 3 read null [1,2]', '4 add 3; 41 read null [1,2]'],
      [
        'queue',
        '1 enqueue 1; 2 enqueue 2; 3 dequeue!; 4 dequeue null 2',
        '5 enqueue 3; 41 dequeue',
      ],
      ['lease-lock', '1 acquire null 1; 2 release 1!; 3 acquire null 2', '4 acquire null 3'],
      ['eventual-counter', '1 add 5; 2 add -2!; 41 read null 3', '42 read null 0'],
    ],
  ],
  [
    ['duplicate'],
    [
      [
        'kv',
        '1 append "a"; 2 cas ["aa","b"]; 3 cas ["b","c"]?; 4 get null "c"',
        '5 put "d"; 6 get null "c"',
      ],
      [
        'counter',
        '1 incr 1 1; 2 incr 1 2; 3 read null 3',
        '4 incr 1 4; 5 read null 3; 6 read null 4',
      ],
      [
        LISTS,
        '1 append:x 1; 2 append:x 2; 3 r:x null [1,1,2]',
        '4 r:x null [1,1]; 5 r:x null [1,1,2]',
      ],
      ['eventual-counter', '1 add 5; 2 add 3; 41 read null 13', '42 read null 5'],
    ],
  ],
  [
    ['stale-read', 'failed-write-visible'],
    [
      [
        'cas-register',
        '1 write 1; 2 write 2!; 3 cas [1,3]?; 4 write 4; 5 read null 1; 6 read null 4',
        '7 write 5; 8 cas [4,6]',
      ],
      [
        'txn-kv',
        '1 write:x 1; 2 delete:x null!; 3 if:x null; 4 write:x 2; 5 read:x null 1',
        '41 read:x null 1',
      ],
    ],
  ],
  [
    ['stale-read', 'lost-write', 'duplicate'],
    [
      [
        'kv',
        '1 put "a"; 2 put "b"; 3 append "c"; 4 cas ["acc","d"]; 5 get null "a"',
        '6 put "e"!; 7 get null "e"',
      ],
    ],
  ],
];

describe.each(CASES)('a store that declares %j', (kinds, rows) => {
  test.each(rows)(
    'passes with these flaws, and fails with another one (%#)',
    async (run, flawed, further) => {
      const results = [];
      for (const options of [declare(...kinds), { log: [], entries: [{ kinds }] }])
        for (const text of [flawed, `${flawed}; ${further}`])
          results.push((await assess(run, text, options)).result);
      expect(results).toEqual(['excused', 'rejected', 'excused', 'rejected']);
    },
  );
});

test.each([
  ['kv', '1 append "a"; 2 append "b"; 3 get null "a"; 4 get null "ab"'],
  ['txn-kv', '1 write:x 1; 2 write:x 2; 3 read:x null 1; 4 read:x null 2'],
  [LISTS, '1 append:x 1; 2 append:x 2; 3 r:x null [1]; 4 r:x null [1,2]'],
])('a loss at any time hides no stale read (%#)', async (run, text) => {
  const { anomalies } = await assess(run, text, declare('lost-write'));
  expect(anomalies.filter((one) => one.excusedBy === null)).toMatchObject([{ kind: 'stale-read' }]);
});

test.each([
  ['lost-write', 'register', '1 write 1; 2 write 2; 3 read null 2; 4 read null 1; 41 read null 1'],
  ['lost-write', 'counter', '1 incr 1 1; 2 incr 1 2; 3 read null 2; 4 incr 1 1; 41 read null 1'],
  ['lost-write', LISTS, '1 append:x 1; 2 r:x null [1]; 3 r:x null []; 41 r:x null []'],
  ['failed-write-visible', 'register', '1 write 1; 2 write 2!; 3 read null 2; 4 read null 1'],
  ['duplicate', 'append-list', '1 append 1; 2 append 2; 3 read null [1,2]; 9 read null [1,2,1]'],
] as const)('%s covers an effect that vanishes or comes late (%#)', async (kind, run, text) => {
  expect((await assess(run, text, declare(kind))).result).toBe('excused');
});

test.each([
  ['append-list', '1 append 1!; 2 read null [1,1]'],
  ['queue', '1 enqueue 1!; 2 dequeue null 1; 3 dequeue null 1'],
])('a failed write may take effect only once in a %s', async (model, text) => {
  expect((await assess(model, text, declare('failed-write-visible'))).result).toBe('rejected');
});

test('a request to a node that is down explains no loss', async () => {
  const probes = [12.1, 13.9].map((s) => ({ type: 'unreachable', node: 'n1', time: s * SECOND }));
  const options = {
    ...declare('failed-write-visible'),
    log: logFault('kill', 12, 14).toSpliced(1, 0, ...probes),
  };
  const judge = async (second: number) =>
    (await assess('queue', `1 enqueue 1; ${second} dequeue!; 41 dequeue`, options)).result;
  expect([await judge(5), await judge(13)]).toEqual(['excused', 'rejected']);
});

test('a node that misses its probes after an unnoticed restart may still apply requests', async () => {
  const probes = [12.1, 13.9].map((s) => ({ type: 'unreachable', node: 'n1', time: s * SECOND }));
  const options = {
    ...declare('failed-write-visible'),
    log: [...logFault('kill', 3, 4), ...probes],
  };
  const { result } = await assess('queue', '1 enqueue 1; 13 dequeue!; 41 dequeue', options);
  expect(result).toBe('excused');
});

test('the selectors of a declaration limit its weakening', async () => {
  const judge = async (second: number, limit: object) => {
    const text = `1 write 1; ${second} write 2!; ${second + 1} cas [1,3]?`;
    const entries = [{ kinds: ['failed-write-visible'] as const, ...limit }];
    return (await assess('cas-register', text, { entries })).result;
  };
  expect([
    await judge(13, { faults: ['kill'] }),
    await judge(3, { faults: ['kill'] }),
    await judge(3, { key: 'k' }),
    await judge(3, { key: 'other' }),
  ]).toEqual(['excused', 'rejected', 'excused', 'rejected']);
});

test('a failed write and a loss in a window explain one key together', async () => {
  const weaknesses = [WINDOW, { allows: ['failed-write-visible'] }] as const;
  const text = '1 write 1; 2 write 2!; 3 cas [1,3]?; 4 write 4; 11.5 write 5; 20 cas [4,6]';
  const judge = async (all: string) => (await assess('cas-register', all, { weaknesses })).result;
  expect([await judge(text), await judge(`${text}; 21 cas [4,7]`)]).toEqual([
    'excused',
    'rejected',
  ]);
});

test('a repeated increment and a loss in a window explain one key together', async () => {
  const weaknesses = [WINDOW, { allows: ['duplicate'] }] as const;
  const text = '1 incr 1!; 2 incr 1 1; 3 read null 2; 11.5 incr 1 3; 20 incr 1 3';
  const judge = async (all: string) => (await assess('counter', all, { weaknesses })).result;
  expect([await judge(text), await judge(`${text}; 21 incr 1 3`)]).toEqual(['excused', 'rejected']);
});

test.each([
  ['unique-ids', 'SECOND generate null 1; 15 generate null 1'],
  ['lease-lock', 'SECOND acquire 5 1; 15 acquire 5 1'],
])('a window hides no second issue of a value from before it in %s', async (model, text) => {
  const weaknesses = [{ ...WINDOW, allows: ['lost-write', 'duplicate'] }] as const;
  const judge = async (second: string) =>
    (await assess(model, text.replace('SECOND', second), { weaknesses })).result;
  expect([await judge('11.5'), await judge('3')]).toEqual(['excused', 'rejected']);
});

describe('with stale reads and a loss window', () => {
  const options = { weaknesses: [WINDOW, { allows: ['stale-read'] }], hasWeakReads: true } as const;

  test('a read may lag after the window, but the final reads may not', async () => {
    const text = '1 put "a"; 11.5 delete; 20 get null "a"; 21 put "b"; 22 get; 41 get null';
    const judge = async (last: string) => (await assess('kv', `${text} ${last}`, options)).result;
    expect([await judge('"b"'), await judge('null')]).toEqual(['excused', 'rejected']);
  });

  test('a model that allows stale reads hides no loss from before the window', async () => {
    const judge = async (kept: number) => {
      const steps = '1 cas [null,1]; 2 cas [1,2]; 3 read null 1; 11.5 cas [2,3]; 15 cas [3,4]?';
      return (
        await assess('lagging-register', `${steps}; 20 cas [3,4]?; 41 read null ${kept}`, options)
      ).result;
    };
    expect([await judge(2), await judge(1)]).toEqual(['excused', 'rejected']);
  });
});

test.each([
  ['1 get; 2 put "a"; 3 get null ""; 4 get null "a"', 'rejected'],
  ['1 get null ""; 2 put "a"; 3 get null ""; 4 get null "a"', 'excused'],
  ['1 get; 2 put "a"; 3 get; 4 delete; 5 get null ""', 'excused'],
])(
  'an empty string is no stale read if the store returns null for an absent key: %s',
  async (text, result) => {
    expect((await assess('kv', text, declare('stale-read'))).result).toBe(result);
  },
);

test.each([
  [5, 'excused'],
  [2.7, 'rejected'],
])(
  'a replica may show a write before the primary does, which acknowledges it at %d s',
  async (second, result) => {
    const events = parseHistory('1 write 1; 2 write 2; 2.5 read null 2; 3 cas [2,3]')
      .map((one, i) => (i >> 1 === 1 ? { ...one, process: 1 } : one))
      .map((one, i) =>
        i === 3 ? { ...one, time: second * SECOND } : i === 7 ? { ...one, applied: false } : one,
      );
    const assessed = await assessHistory({ model: 'cas-register' }, events, declare('stale-read'));
    expect(assessed.result).toBe(result);
  },
);

test('a repetition explains no second issue of an id, so no search is needed', async () => {
  const options = { ...declare('duplicate'), budgetNs: 0 };
  const { result } = await assess('unique-ids', '1 generate null 1; 2 generate null 1', options);
  expect(result).toBe('rejected');
});

describe('invariants', () => {
  const judge = async (text: string, options: AssessOptions) =>
    (await assess(path.join(import.meta.dirname, 'testdata/payments.mjs'), text, options)).result;
  const FLAWS = {
    'failed-write-visible': '1 pay 1; 2 pay 2!; 41 read null [1,2]',
    duplicate: '1 pay 1; 2 pay 2; 41 read null [1,1,2]',
    'stale-read': '1 pay 1; 2 read null []; 41 read null [1]',
    'lost-write': '1 pay 1; 2 pay 2; 41 read null [1]',
  };

  test.each(['failed-write-visible', 'duplicate', 'stale-read'] as const)(
    'accept a declared %s, and no other flaw',
    async (kind) => {
      const invented = '1 pay 1; 2 read null [1,7]; 41 read null [1]';
      for (const [flaw, text] of Object.entries({ ...FLAWS, invented }))
        expect([flaw, await judge(text, declare(kind))]).toEqual([
          flaw,
          flaw === kind ? 'excused' : 'rejected',
        ]);
    },
  );

  test('accept a loss at any time only if an entry names them', async () => {
    const entries = [{ kinds: ['lost-write'] as const, invariant: 'kept' }];
    expect(await judge(FLAWS['lost-write'], declare('lost-write'))).toBe('rejected');
    expect(await judge(FLAWS['lost-write'], { entries })).toBe('excused');
    expect(await judge(FLAWS['stale-read'], { entries })).toBe('rejected');
  });

  test('need no documented stale reads if a known loss explains them', async () => {
    const options = { ...declare('stale-read'), log: logFault('kill', 12, 14) };
    const entries = [{ kinds: WINDOW.allows, faults: WINDOW.faults, windowNs: SECOND }];
    const model = path.join(import.meta.dirname, 'testdata/payments.mjs');
    const text = '1 pay 1; 11.5 pay 2; 41 read null [1]';
    const { anomalies } = await assess(model, text, { ...options, entries });
    expect(anomalies).toMatchObject([{ excusedBy: 'expectation' }]);
  });
});

test.each([
  ['3 dequeue!; 4 dequeue!; 5 dequeue null 3', 'excused'],
  ['3 dequeue!; 5 dequeue null 3', 'rejected'],
  ['0.5 dequeue!; 0.6 dequeue!; 5 dequeue null 3', 'rejected'],
  ['3 dequeue!; 5 dequeue null 3; 6 dequeue!', 'rejected'],
])('a failed dequeue takes at most one element, within its own time: %s', async (rest, result) => {
  const steps = `1 enqueue 1; 2 enqueue 2; 2.5 enqueue 3; ${rest}; 41 dequeue`.split('; ');
  const text = steps.toSorted((a, b) => parseFloat(a) - parseFloat(b)).join('; ');
  expect((await assess('queue', text, declare('failed-write-visible'))).result).toBe(result);
});
