import { describe, expect, test } from 'vitest';
import { checkKey, findStaleReads, MODELS, pair, verifyWitness } from '../index.ts';
import type { HistoryEvent, Json, Operation } from '../index.ts';
import { casRegister, register } from '../models/register.ts';
import { kv } from '../models/kv.ts';
import { defined } from '../assert.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };

/**
 * Builds operations from a timeline such as `AaBb`, with one letter per process. Upper case is an
 * invocation and lower case its completion. An operation without a completion has crashed.
 */
function parseTimeline(
  order: string,
  what: Readonly<Record<string, readonly [f: string, value: Json, applied?: boolean]>>,
): readonly Operation[] {
  const events = Array.from(order, (letter, index): HistoryEvent => {
    const [f, value, applied] = defined(what[letter.toLowerCase()], letter);
    const isInvoke = letter !== letter.toLowerCase();
    return {
      index,
      time: index * 1_000_000,
      type: isInvoke ? 'invoke' : 'ok',
      process: letter.toLowerCase().charCodeAt(0) - 97,
      f,
      key: 'k',
      value: isInvoke && (f === 'read' || f === 'get') ? null : value,
      node: 'n1',
      ...(applied === undefined || isInvoke ? undefined : { applied }),
    };
  });
  const paired = pair(events);
  if (!paired.ok) throw new Error(paired.error.message);
  return paired.history.operations;
}

describe('verifyWitness', () => {
  const operations = parseTimeline('AaBCcbD', {
    a: ['write', 1],
    b: ['write', 2],
    c: ['read', 1],
    d: ['write', 3],
  });

  test('witness verification accepts legal orders with or without a crashed operation', () => {
    expect(verifyWitness(operations, register, [0, 3, 2])).toBeUndefined();
    expect(verifyWitness(operations, register, [0, 3, 2, 6])).toBeUndefined();
  });

  test.each([
    ['a completed operation is missing', [0, 2], /missing/],
    ['an operation occurs twice', [0, 3, 2, 0], /twice/],
    ['an operation is unknown', [0, 3, 2, 99], /unknown/],
    ['the model rejects a result', [0, 2, 3], /operation 3 is rejected/],
    ['the order contradicts real time', [2, 0, 3], /real-time/],
  ])('witness verification rejects an order in which %s', (_, order, message) => {
    expect(verifyWitness(operations, register, order)).toMatch(message);
  });
});

describe('findStaleReads', () => {
  const ids = (operations: readonly Operation[], model = register): readonly unknown[] =>
    findStaleReads(operations, model).map((stale) => [
      stale.read.id,
      stale.overwrittenBy.id,
      stale.staleByNs / 1_000_000,
    ]);

  test('a stale read is attributed to the first completed write that overwrote its value', () => {
    const operations = parseTimeline('AaBbCcDd', {
      a: ['write', 1],
      b: ['write', 2],
      c: ['write', 3],
      d: ['read', 1],
    });
    expect(ids(operations)).toEqual([[6, 2, 3]]);
    expect(findStaleReads(operations, register)[0]).toMatchObject({ value: 1, newerValue: 2 });
  });

  test('a read that finds no value after an acknowledged write is reported as stale', () => {
    expect(ids(parseTimeline('AaBb', { a: ['write', 1], b: ['read', null] }))).toEqual([[2, 0, 1]]);
  });

  test('a read of another value is not evidence of staleness, because it may be stale itself (w(1) ‖ w(2), r→2, r→1)', () => {
    // The history is illegal, but either read may be the stale one: 1 may have been written after
    // 2.
    const what = { a: ['write', 1], b: ['write', 2], c: ['read', 2], d: ['read', 1] } as const;
    expect(ids(parseTimeline('ABabCcDd', what))).toEqual([]);
    expect(checkKey(parseTimeline('ABabCcDd', what), register, UNLIMITED).valid).toBe(false);
  });

  test('a fresh read after a stale read is not reported as stale when CAS operations overlap', () => {
    const what = {
      a: ['write', 12],
      b: ['cas', [12, 13]],
      c: ['write', 14],
      d: ['cas', [14, 15]],
      e: ['read', 12],
      f: ['read', 15],
    } as const;
    // All mutations overlap, so the history only proves that 13 replaced 12. If the read of 12
    // counted as proof that 12 came after 15, the read of 15 would be reported.
    expect(ids(parseTimeline('ABCDabcdEeFf', what), casRegister)).toEqual([[8, 1, 3]]);
  });

  test('a crashed write is never reported as the newer write of a stale read, even if a read saw it', () => {
    const what = { a: ['write', 1], b: ['write', 2], c: ['read', 2], d: ['read', 1] } as const;
    expect(ids(parseTimeline('AaBDdCc', what))).toEqual([]);
    expect(ids(parseTimeline('AaBCcDd', what))).toEqual([]);
  });

  test('stale-read detection treats a value as written once any read has returned it', () => {
    const what = { a: ['write', 1], b: ['read', 1], c: ['write', 2], d: ['read', 1] } as const;
    expect(ids(parseTimeline('ABbCcDd', what))).toEqual([[5, 3, 1]]);
    // The first read may also follow the other write, so the two writes are unordered.
    expect(ids(parseTimeline('ABCbcDd', what))).toEqual([]);
  });

  test('an acknowledged CAS proves that its expected value and all earlier values in its CAS chain were overwritten', () => {
    const what = {
      a: ['write', 1],
      b: ['cas', [1, 2]],
      c: ['cas', [2, 3]],
      d: ['read', 1],
    } as const;
    // b overlaps a, so real time does not order them, but b itself proves that 2 replaced 1.
    expect(ids(parseTimeline('ABabDd', what), casRegister)).toEqual([[4, 1, 1]]);
    // b crashed, but c found the 2 that b had written.
    expect(ids(parseTimeline('ABCacDd', what), casRegister)).toEqual([[5, 2, 1]]);
    // Nothing proves that the CAS from 1 to 2 took effect.
    expect(ids(parseTimeline('ABaDd', what), casRegister)).toEqual([]);
    // If 2 was also written directly, c proves nothing: the sequence may have been 2, 3, 1.
    const twice = { ...what, e: ['write', 2] } as const;
    expect(ids(parseTimeline('ABECecaDd', twice), casRegister)).toEqual([]);
  });

  test('a value is never reported as overwritten by itself, even if CAS operations form a cycle', () => {
    const what = { a: ['cas', [1, 2]], b: ['cas', [2, 1]], c: ['read', 1] } as const;
    expect(checkKey(parseTimeline('ABabCc', what), casRegister, UNLIMITED).valid).toBe(false);
    // The read of 2 is stale because of the CAS from 2 to 1, not because of the one that wrote 2.
    const other = { ...what, c: ['read', 2] } as const;
    expect(ids(parseTimeline('ABabCc', other), casRegister)).toEqual([[4, 1, 1]]);
  });

  test('a read that overlaps the overwriting write is not reported as stale', () => {
    const what = { a: ['write', 1], b: ['write', 2], c: ['read', 1] } as const;
    expect(ids(parseTimeline('AaBCbc', what))).toEqual([]);
  });

  test('a fresh read after a stale read is not reported as stale', () => {
    const what = { a: ['write', 1], b: ['write', 2], c: ['read', 1], d: ['read', 2] } as const;
    expect(ids(parseTimeline('AaBbCcDd', what))).toEqual([[4, 2, 1]]);
  });

  test('a read of a value that was written twice is not reported as stale', () => {
    const what = { a: ['write', 1], b: ['write', 2], c: ['read', 1], d: ['write', 1] } as const;
    expect(ids(parseTimeline('AaBbDCc', what))).toEqual([]);
  });

  test('an applied CAS or delete makes older values stale, but a CAS that observed a mismatch does not', () => {
    const cas = { a: ['write', 1], b: ['cas', [1, 2]], c: ['read', 1] } as const;
    expect(ids(parseTimeline('AaBbCc', cas), casRegister)).toEqual([[4, 2, 1]]);
    const observed = { ...cas, b: ['cas', [1, 2], false] } as const;
    expect(ids(parseTimeline('AaBbCc', observed), casRegister)).toEqual([]);
    const deleted = {
      a: ['put', 1],
      b: ['delete', null],
      c: ['get', 1],
      d: ['get', null],
    } as const;
    expect(ids(parseTimeline('AaBbDdCc', deleted), kv)).toEqual([[6, 2, 3]]);
  });
});

describe('the explanation of a register violation', () => {
  test('the explanation of a stale read states when the returned value was deleted', () => {
    const what = { a: ['put', 3], b: ['delete', null], e: ['get', 3] } as const;
    expect(checkKey(parseTimeline('AaBbEe', what), kv, UNLIMITED)).toMatchObject({
      sentence: expect.stringMatching(
        /returned 3, but a deletion had been acknowledged at 0.003 s/,
      ),
    });
  });

  test('the explanation of a stale read names the newer value, its writer and the time gap', () => {
    const what = { a: ['write', 3], b: ['write', 5], e: ['read', 3] } as const;
    expect(checkKey(parseTimeline('AaBbEe', what), register, UNLIMITED)).toMatchObject({
      valid: false,
      sentence:
        'read of key k by process 4 at 0.004 s on n1 returned 3, but 5 had been acknowledged ' +
        'at 0.003 s by process 1 on n1 (1.00 ms earlier)',
    });
  });

  test('the explanation of a read of an unwritten value states that no such write was invoked', () => {
    const what = { a: ['write', 3], b: ['read', 4] } as const;
    const verdict = checkKey(parseTimeline('AaBb', what), register, UNLIMITED);
    expect(verdict).toMatchObject({ stuck: { operation: { id: 2 }, order: [0], state: 3 } });
    expect(verdict).toMatchObject({
      sentence: expect.stringContaining('no write of 4 had been invoked'),
    });
  });

  test('the verdict names the first operation that cannot be linearized, even if others complete later', () => {
    const what = { a: ['write', 1], b: ['write', 2], c: ['cas', [1, 3]], d: ['read', 2] } as const;
    const verdict = checkKey(parseTimeline('AaBbCDcd', what), casRegister, UNLIMITED);
    expect(verdict).toMatchObject({
      valid: false,
      staleReads: [],
      stuck: {
        operation: { id: 4 },
        rejection: expect.stringMatching(/1.*2/) as string,
        isExact: true,
      },
    });
  });
});

describe('the explanation of a counter or lock violation', () => {
  test.each<[string, string, string, Parameters<typeof parseTimeline>[1], RegExp]>([
    [
      'a counter that lost an increment',
      'grow-counter',
      'AaBb',
      { a: ['incr', 2], b: ['read', 1] },
      /by process 1 .*; earlier operations had ended in state 2/,
    ],
    [
      'a counter that applied an increment twice',
      'counter',
      'ACaBb',
      { a: ['incr', 2], b: ['read', 6], c: ['add', 2] },
      /^read .* returned 6, but only 2 additions totalling 4 had been invoked by then$/,
    ],
    [
      'two increments of a counter that returned the same sum',
      'counter',
      'ABabCc',
      { a: ['incr', 2], b: ['incr', 2], c: ['add', 2] },
      /^incr .* process 0 .* returned 2, and so did incr .* process 1 .*: .* was lost$/,
    ],
    [
      'a lock whose fencing token did not increase',
      'lease-lock',
      'AaBb',
      { a: ['acquire', 7], b: ['acquire', 6] },
      /^acquire .* process 1 .* token 6, but token 7 had been granted at .* by process 0 .* must increase$/,
    ],
    [
      'a lock that granted the same fencing token twice',
      'lease-lock',
      'ABab',
      { a: ['acquire', 7], b: ['acquire', 7] },
      /^acquire .* process 0 .* returned token 7, and so did acquire .* process 1 /,
    ],
    [
      'a lock that accepted a released token',
      'lease-lock',
      'AaBbCc',
      { a: ['acquire', 7], b: ['release', 7], c: ['renew', 7] },
      /^these 2 operations .* cannot be linearized: release 7 .*, renew \[7,null\] /,
    ],
  ])('the verdict explains %s', (_, name, order, what, expected) => {
    const known = defined(MODELS.get(name), 'a model');
    const operations = parseTimeline(order, what).map((each) =>
      each.f === 'acquire' ? { ...each, input: null } : { ...each, input: inputOf(each) },
    );
    const verdict = checkKey(operations, known, UNLIMITED);
    expect(verdict.valid === false ? verdict.sentence : verdict.valid).toMatch(expected);
  });
});

/**
 * Returns the argument of an operation. A timeline gives only results, and every addition adds 2.
 */
function inputOf({ f, output }: Operation): Json {
  return f === 'incr' || f === 'add'
    ? 2
    : f === 'read'
      ? null
      : f === 'renew'
        ? [output, null]
        : output;
}

describe('a proof by counting', () => {
  /** The deadline has passed, so the checker searches for no counterexample. */
  const EXPIRED = { ...UNLIMITED, now: () => 1e12, deadlineNs: 0 };
  const [one, two] = [
    ['write', 1],
    ['write', 2],
  ] as const;
  const [readOne, readTwo] = [
    ['read', 1],
    ['read', 2],
  ] as const;

  test.each([
    [
      'AaBbCDcdEeFf',
      { a: one, b: one, c: two, d: two, e: readTwo, f: readOne },
      'read of key k by process 5 at 0.010 s on n1 returned 1, but 2 had been observed by process 4 at ' +
        '0.008 s on n1, and no write of 1 can have taken effect since',
    ],
    [
      'ABCDEeFfGgHhIiJj',
      {
        a: one,
        b: one,
        c: two,
        d: two,
        e: readOne,
        f: readTwo,
        g: readOne,
        h: readTwo,
        i: readOne,
        j: one,
      },
      'read of key k by process 8 at 0.012 s on n1 returned 1; 3 operations from 0.005 s to 0.013 s observed 1, ' +
        'each after another value, so each needs its own write of 1, but only 2 can have taken effect at the required times',
    ],
  ])('explains %s without a counterexample', (order, operations, sentence) => {
    const history = parseTimeline(order, operations);
    expect(checkKey(history, register, EXPIRED)).toMatchObject({
      sentence,
      writeShortage: { value: 1 },
    });
    expect(checkKey(history, register, UNLIMITED)).not.toHaveProperty('writeShortage');
  });
});
