import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import type { RunCheckSettings } from '../judge/interpretation.ts';
import {
  assessHistory,
  type AssessOptions,
  logFault,
  parseHistory,
  parseTransactions,
} from './testing/assess-history.ts';

// A kill lasts from 12 s to 14 s, so the window of one second lasts from 11 s to 16 s.
const UNBOUNDED = { allows: ['lost-write'], faults: ['kill'] } as const;
const LOSS = { ...UNBOUNDED, windowNs: SECOND };
const ENTRY = { kinds: LOSS.allows, faults: LOSS.faults, windowNs: SECOND };
const SOURCES: Record<string, AssessOptions> = {
  faults: { weaknesses: [LOSS] },
  needs: { weaknesses: [{ allows: LOSS.allows, needs: 'restart', windowNs: SECOND }] },
  entry: { entries: [ENTRY] },
};
const OWN_LIST = path.join(import.meta.dirname, 'testdata/list.mjs');
const INVARIANTS = path.join(import.meta.dirname, 'testdata/invariants.mjs');
const STRICT = { isolation: 'strict-serializable', check: 'dependencies' };

const json = JSON.stringify;
const asList = (f: string) => (kept: number[]) => `${f} null ${json(kept)}`;
const asLast = (f: string) => (kept: number[]) => `${f} null ${kept.at(-1)}`;
const asCount = (kept: number[]) => `read null ${kept.length}`;
type Family = [RunCheckSettings, (n: number, kept: number[]) => string, (kept: number[]) => string];
const FAMILIES: Record<string, Family> = {
  register: [{ model: 'cas-register' }, (n) => `write ${n}`, asLast('read')],
  kv: [{ model: 'kv' }, (n) => `append "${n},"`, (kept) => `get null "${kept.join()},"`],
  set: [{ model: 'set' }, (n) => `add ${n}`, asList('read')],
  list: [{ model: 'append-list' }, (n) => `append ${n}`, asList('read')],
  counter: [{ model: 'counter' }, () => 'add 1', asCount],
  queue: [
    { model: 'queue' },
    (n) => `enqueue ${n}`,
    (kept) => `dequeue null ${kept.shift() ?? null}`,
  ],
  'txn-kv': [{ model: 'txn-kv' }, (n) => `write:x ${n}`, asLast('read:x')],
  'list transactions': [{ model: 'list-append', ...STRICT }, (n) => `append:x ${n}`, asList('r:x')],
  'register transactions': [
    { model: 'rw-transactions', ...STRICT },
    (n) => `w:x ${n}`,
    asLast('r:x'),
  ],
  'eventual set': [{ model: 'eventual-set' }, (n) => `add ${n}`, asList('read')],
  'eventual counter': [{ model: 'eventual-counter' }, () => 'add 1', asCount],
  log: [
    { model: 'kafka' },
    (n) => `send ${n} ${n}`,
    (kept) => `poll {"k":0} ${json({ k: kept.map((n) => [n, n]) })}`,
  ],
  'custom model': [{ model: OWN_LIST }, (n) => `add ${n}`, asList('read')],
  invariants: [{ model: INVARIANTS }, (n) => `add ${n}`, asList('read')],
};

function assess(
  run: RunCheckSettings | string,
  text: string,
  options: AssessOptions = { weaknesses: [LOSS] },
) {
  const parse = /\w:\w/.test(text) ? parseTransactions : parseHistory;
  return assessHistory(typeof run === 'string' ? { model: run } : run, parse(text), options);
}

/** Each write is read back. The kill undoes the write at 11.5 s, and a bug discards the one at `bug`. */
function simulate([, write, read]: Family, bug?: number, returnsAt?: number): string {
  const kept: number[] = [];
  const steps = [1, 3, 5, 11.5, 15, 20, 25, 30].flatMap((second, i) => {
    const written = `${second} ${write(i + 1, kept)}`;
    if (second !== 11.5 && second !== bug) kept.push(i + 1);
    if (second === returnsAt) kept.push(4);
    return [written, `${second === 11.5 ? 14.5 : second + 0.1} ${read(kept)}`];
  });
  return [...steps, `40.5 ${read(kept)}`, `41 ${read(kept)}`].join('; ');
}

describe.each(Object.entries(FAMILIES))('%s', (name, family) => {
  const judge = async (options: AssessOptions, bug?: number, returnsAt?: number) =>
    (await assess(family[0], simulate(family, bug, returnsAt), options)).result;
  const allowsLag = /eventual|log/.test(name);

  test.each(Object.entries(SOURCES))(
    'an excuse with %s covers only its window',
    async (_, source) => {
      const results = [];
      for (const bug of [3, 15, 25]) results.push(await judge(source, bug));
      // A final sum does not show which of the earlier updates are missing.
      const before = name === 'eventual counter' ? 'excused' : 'rejected';
      expect(results).toEqual([before, 'excused', 'rejected']);
    },
  );

  test('a window without a start hides no bug that shows before its event or after its end', async () => {
    const source = { weaknesses: [UNBOUNDED] };
    expect([await judge(source), await judge(source, 25)]).toEqual(['excused', 'rejected']);
    expect(await judge(source, 3)).toBe(name.startsWith('eventual') ? 'excused' : 'rejected');
  });

  test('a loss without its fault is a violation', async () => {
    expect(await judge({ weaknesses: [LOSS], log: logFault('partition', 12, 14) })).toBe(
      'rejected',
    );
  });

  if (allowsLag || name === 'invariants') return;
  test('a lost write must not reappear after later writes', async () => {
    expect(await judge({ weaknesses: [LOSS] }, undefined, 30)).toBe('rejected');
  });
});

test.each([
  ['register', '1 write 1; 11.5 write 2; 15 read null 7; 41 read null 1', 'value-never-written'],
  ['register', '1 write 1; 11.5 write 2; 15 read null 1; 41 read null 2', 'stale-read'],
  ['queue', '1 enqueue 1; 11.5 dequeue null 1; 20 dequeue null 1', 'duplicate'],
  ['lease-lock', '11.5 acquire null 1; 20 acquire null 2', 'two-holders'],
  ['unique-ids', '11.5 generate null 1; 20 generate null 1', 'other'],
])('a loss does not excuse the %s history %s', async (model, text, kind) => {
  const { anomalies } = await assess(model, text);
  expect(anomalies.filter(({ excusedBy }) => excusedBy === null).map((one) => one.kind)).toEqual([
    kind,
  ]);
});

test.each([
  ['queue', '1 enqueue 1; SECOND dequeue null 1; 20 dequeue null 1'],
  ['lease-lock', 'SECOND acquire null 1; 20 acquire null 2'],
  ['unique-ids', 'SECOND generate null 1; 20 generate null 1'],
])('a declared redelivery of a %s must follow from the loss', async (model, text) => {
  const options = {
    weaknesses: [{ ...LOSS, allows: ['lost-write', 'duplicate', 'two-holders'] }],
  } as const;
  const judge = async (second: string) =>
    (await assess(model, text.replace('SECOND', second), options)).result;
  expect([await judge('3'), await judge('11.5'), await judge('18')]).toEqual([
    'rejected',
    'excused',
    'rejected',
  ]);
});

test.each([
  ['kv', '1 put "a"; 11.5 delete; 20 get null "a"; 21 put "b"; 22 get'],
  ['queue', '11.1 enqueue 1; 11.2 dequeue null 1; 11.5 enqueue 2; 20 enqueue 3; 41 dequeue'],
])('a weakened removal cannot explain a later loss in a %s', async (model, text) => {
  expect((await assess(model, text)).result).toBe('rejected');
});

test.each([
  ['register', '1 write 1; 14.5 read; 15 write 2; 41 read null 2', 'rejected'],
  ['register', '1 write 1; 3 write 2; 14.5 read null 1; 15 write 3; 41 read null 3', 'rejected'],
  ['register', '1 write 1; 11.5 write 2; 14.5 read null 1; 15 write 3; 41 read null 3', 'excused'],
  ['kv', '1 put "a"; 14.5 get null ""; 15 put "b"; 41 get null "b"', 'rejected'],
  ['kv', '1 put "a"; 11.5 delete; 11.7 get null ""; 41 get null "a"', 'excused'],
  ['register', '1 write 1; 3 write 2; 11.5 write 1; 11.7 read null 1; 41 read null 2', 'excused'],
])('a read inside the window may miss only its writes: %s %s', async (model, text, result) => {
  expect((await assess(model, text)).result).toBe(result);
});

test('a declared duplicate is limited to the window of its own declaration', async () => {
  const weaknesses = [{ ...LOSS, allows: ['lost-write', 'duplicate'] }, UNBOUNDED] as const;
  const judge = async (model: string, text: string) =>
    (await assess(model, text, { weaknesses })).result;
  expect(await judge('append-list', '20 append 1; 21 read null [1,1]')).toBe('rejected');
  const text = '1 enqueue 1; 2 enqueue 2; SECOND dequeue null 1; 20 dequeue null 1; 41 dequeue';
  expect(await judge('queue', text.replace('SECOND', '3'))).toBe('rejected');
  expect(await judge('queue', text.replace('SECOND', '11.5'))).toBe('excused');
});

test('a transaction is lost whole or not at all', async () => {
  const text = (y: string) =>
    `11.5 txn [["w","x",1],["w","y",1]]; 11.6 txn [["w","z",1]]; 20 txn [["r","x",null]] [["r","x",1]]; 21 txn [["r","y",null],["r","z",null]] [["r","y",${y}],["r","z",null]]`;
  const judge = async (y: string) => {
    const events = parseHistory(text(y)).map((event) => {
      const { key: _, ...rest } = event;
      return rest;
    });
    return (
      await assessHistory({ model: 'rw-transactions', ...STRICT }, events, { weaknesses: [LOSS] })
    ).result;
  };
  expect([await judge('1'), await judge('null')]).toEqual(['excused', 'rejected']);
});

test('stale reads stay excused, but hide no loss that the final reads show', async () => {
  const options = { weaknesses: [LOSS, { allows: ['stale-read'] }], hasWeakReads: true } as const;
  const text =
    '1 add 1; 3 read null []; 11.5 add 2; 20 read null [1,2]; 25 add 3; 26 read null [1]; 41 read null ';
  expect((await assess('set', `${text}[1,3]`, options)).result).toBe('excused');
  expect((await assess('set', `${text}[1]`, options)).result).toBe('rejected');
});

test('the evidence is that of the weakened history', async () => {
  const { verdict, diagnoses, losses } = await assess(
    'register',
    '1 write 1; 11.5 write 2; 18 read null 1; 25 write 3; 26 read null 1',
  );
  expect([verdict.failures[0]?.couldNotPlace.line, diagnoses[0]?.line]).toEqual([9, 9]);
  expect(losses).toEqual({ windows: [{ startNs: 11e9, endNs: 16e9 }], operationShare: 0.2 });
});

test('an undecided check is no pass', async () => {
  const options = { weaknesses: [LOSS], budgetNs: 0 };
  expect((await assess('set', '11.5 add 1; 41 read null []', options)).result).toBe('undecided');
});

test.each([
  ['set', { key: 'k' }, 'excused'],
  ['set', { key: 'other' }, 'rejected'],
  ['set', { f: 'add' }, 'rejected'],
  [INVARIANTS, { invariant: 'kept' }, 'excused'],
  [INVARIANTS, { invariant: 'visible' }, 'rejected'],
])('an entry is limited (%#)', async (model, limit, expected) => {
  const options = { entries: [{ ...ENTRY, ...limit }] };
  expect((await assess(model, '11.5 add 1; 41 read null []', options)).result).toBe(expected);
});

test('time under another fault does not count', async () => {
  const log = [...logFault('partition', 4, 11.5), ...logFault('kill', 12, 14, 1)];
  const { losses } = await assess('set', '5 add 1; 41 read null []', { weaknesses: [LOSS], log });
  expect(losses?.windows).toEqual([{ startNs: 3.5e9, endNs: 16e9 }]);
});

test('a window lasts until the old primary follows the new one', async () => {
  const probes = Array.from({ length: 30 }, (_, second) =>
    [second < 20, second >= 13].map((isLeader, i) => {
      const role = isLeader ? 'leader' : 'follower';
      return { type: 'status', time: second * SECOND, node: `n${i + 1}`, role, term: null, pid: 1 };
    }),
  );
  const log = [...probes.flat(), ...logFault('partition', 12, 14)];
  const options = {
    weaknesses: [{ allows: ['lost-write'], needs: 'leader-change' }],
    log,
  } as const;
  const judge = async (second: number) =>
    (await assess('set', `${second} add 1; 41 read null []`, options)).result;
  expect([await judge(19), await judge(25)]).toEqual(['excused', 'rejected']);
});

test('an eventual counter with too many possible sums is no pass', async () => {
  const adds = Array.from({ length: 18 }, (_, i) => `11.5 add ${3 ** (i + 1)}`).join('; ');
  const { result } = await assess('eventual-counter', `1 add 1; ${adds}; 41 read null 0`);
  expect(result).toBe('undecided');
});
