import { expect, test } from 'vitest';
import type { HistoryEvent, IsolationLevel, Json } from '../../../checker/index.ts';
import type { Weakness } from '../../contracts/anomaly.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import type { RunCheckSettings } from '../judge/interpretation.ts';
import {
  assessHistory,
  parseHistory,
  parseTransactions,
} from '../losses/testing/assess-history.ts';

// In every test, the only fault is a kill from 12 s to 14 s, and the final reads begin at 40 s.

/** Returns the limits with which a weakness excuses all of the violations. */
async function listExcusingLimits(
  run: RunCheckSettings,
  events: readonly HistoryEvent[],
  allows: Weakness['allows'] = ['lost-write', 'stale-read', 'duplicate'],
  hasWeakReads = false,
): Promise<string> {
  const limits = { needs: { needs: 'restart' }, faults: { faults: ['kill'] } } as const;
  const names = [];
  for (const [name, limit] of Object.entries(limits)) {
    const { result } = await assessHistory(run, events, {
      weaknesses: [{ allows, ...limit }],
      hasWeakReads,
    });
    if (result === 'excused') names.push(name);
    else if (result !== 'rejected') return result;
  }
  return names.join(' ');
}

const atLevel = (isolation: string, text: string) => ({
  model: text.includes('append') ? 'list-append' : 'rw-transactions',
  isolation,
  check: 'dependencies',
});

test.each([
  ['register', '1 write 1; 10 write 2; 20 read; 41 read', 'needs faults'],
  ['register', '1 write 1; 3 read; 10 write 2; 41 read', ''],
  ['register', '1 write 1; 3 read; 4 read null 1; 41 read', ''],
  ['register', '1 write 1; 20 write 2; 41 read', ''],
  ['set', '1 add 1; 3 read null [1]; 20 read null []; 41 read null []', 'needs faults'],
  ['set', '15 add 1; 41 read null []', 'needs faults'],
  ['set', '1 add 1; 17 add 2; 41 read null []', ''],
  ['set', '20 add 1; 21 read null []; 41 read null [1]', 'faults'],
  ['set', '1 add 1; 3 read null []; 41 read null []', ''],
  ['set', '1 add 1; 3 read null []; 4 read null [1]; 41 read null []', ''],
  ['counter', '1 incr 1; 2 incr 1 2; 20 incr 1; 41 read null 1', 'needs faults'],
  ['counter', '1 incr 1; 20 incr 1 2; 41 read null 1', 'faults'],
  ['counter', '1 incr 1; 2 incr 1 2; 20 incr 1; 21 incr 1; 41 read null 1', ''],
  ['queue', '1 enqueue 1; 20 dequeue; 41 dequeue', 'needs faults'],
  ['queue', '1 enqueue 1; 3 dequeue; 41 dequeue', ''],
  ['queue', '1 enqueue 1; 2 enqueue 2; 3 dequeue null 2; 20 enqueue 3; 21 dequeue null 3', ''],
  ['queue', '1 enqueue 1; 2 dequeue null 1; 20 dequeue null 1', 'needs faults'],
  ['queue', '1 enqueue 1; 2 dequeue null 1; 3 dequeue null 1', ''],
])('the %s %s is excused by: %s', async (model, text, expected) => {
  for (const hasWeakReads of [false, true]) {
    expect(await listExcusingLimits({ model }, parseHistory(text), undefined, hasWeakReads)).toBe(
      expected,
    );
  }
});

test('only an excuse for stale reads covers a missed increment that began after the recovery', async () => {
  const history = parseHistory('1 incr 1; 20 incr 1 2; 41 read null 1');
  expect(
    await listExcusingLimits({ model: 'counter' }, history, ['lost-write', 'lost-update']),
  ).toBe('');
});

test('increments that replace lost ones do not prove that a read was only stale', async () => {
  const history = parseHistory('1 incr 1; 20 read null 0; 21 incr 1; 41 read null 1');
  expect(await listExcusingLimits({ model: 'counter' }, history, ['lost-write'])).toBe(
    'needs faults',
  );
});

test.each([
  ['10 append:x 1; 20 r:x null []; 21 r:x null [1]', ''],
  ['10 w:x 1; 20 r:x; 21 r:x null 1', ''],
  ['10 w:x 1; 12.5 r:x; 13 r:x null 1; 20 r:x', 'needs faults'],
])(
  'a weakness for lost writes alone excuses the transactions %s by: %s',
  async (text, expected) => {
    expect(
      await listExcusingLimits(atLevel('strict-serializable', text), parseTransactions(text), [
        'lost-write',
      ]),
    ).toBe(expected);
  },
);

const EARLY_LOSS = '1 append:x 1; 3 r:x null []; 10 append:y 1; 41 r:x null []; 41 r:y null []';
const TWO_STALE_READS = '10 w:x 1; 20 r:x; 21 r:x null 1; 30 w:y 1; 31 w:z 1; 32 r:y';

test.each<[IsolationLevel, string, string]>([
  ['strict-serializable', '1 append:x 1; 20 r:x null []; 41 r:x null []', 'needs faults'],
  ['strict-serializable', '1 append:x 1; 3 r:x null []; 41 r:x null []', ''],
  ['strict-serializable', EARLY_LOSS, ''],
  ['strong-session-serializable', EARLY_LOSS, ''],
  [
    'strict-serializable',
    '1 append:x 1; 2 append:x 2; 3 r:x null [2]; 10 append:x 3; 41 r:x null [2]',
    '',
  ],
  ['strict-serializable', '1 w:x 1; 2 w:x 2; 3 r:x null 1; 10 w:x 3; 41 r:x null 1', ''],
  [
    'strict-serializable',
    '1 w:x 1; 2 w:x 2; 3 r:x null 2; 10 w:x 3; 41 r:x null 1',
    'needs faults',
  ],
  ['strict-serializable', TWO_STALE_READS, 'faults'],
  ['strict-serializable', '1 w:y 1; 2 w:z 1; 3 r:y; 4 r:y null 1; 10 w:x 1; 20 r:x', ''],
  // The level allows the stale read at 3 s.
  [
    'serializable',
    '1 append:x 1; 3 r:x null []; 4 r:x null [1]; 20 append:x 2; 41 r:x null [2]',
    'needs faults',
  ],
])('the %s transactions %s are excused by: %s', async (level, text, expected) => {
  expect(await listExcusingLimits(atLevel(level, text), parseTransactions(text))).toBe(expected);
});

test.each([
  ['eventual-set', '1 add 1; 3 read null []; 20 add 2; 41 read null [2]', 'needs faults'],
  ['eventual-set', '1 add 1; 20 add 2; 41 read null []', ''],
  [
    'eventual-counter',
    '1 add 1; 2 read null 1; 20 read null 0; 21 add 1; 41 read null 1',
    'needs faults',
  ],
  ['eventual-counter', '1 add 1; 20 read null 1; 21 add 1; 41 read null 1', ''],
  ['kafka', '1 send 7 0; 20 send 8 1; 41 poll {"k":0} {"k":[[1,8]]}', 'needs faults'],
  ['kafka', '1 send 7 0; 20 send 8 1; 21 send 9 2; 41 poll {"k":0} {"k":[[2,9]]}', ''],
])('the %s history %s is excused by: %s', async (model, text, expected) => {
  expect(await listExcusingLimits({ model }, parseHistory(text))).toBe(expected);
});

/** Simulates a serial store with overlapping clients. The kill undoes the last 20 transactions. */
function simulateRollback(
  seed: string,
  write: 'w' | 'append',
  skewSecond?: number,
): HistoryEvent[] {
  const random = makeRandom(seed);
  const events: Omit<HistoryEvent, 'index'>[] = [];
  const record = (second: number, steps: readonly Json[][]): void => {
    const head = { process: events.length, node: 'n1', f: 'txn' };
    const input = steps.map((step) => (step[0] === 'r' ? step.with(2, null) : step));
    const timeAt = (sign: number) => Math.round((second + 0.04 * sign * random.float()) * SECOND);
    events.push(
      { ...head, type: 'invoke', time: timeAt(-1), value: input },
      { ...head, type: 'ok', time: timeAt(1), value: steps },
    );
  };
  const log: { key: string; value: number; transaction: number }[] = [];
  const read = (key: string): Json[] => {
    const values = log.filter((one) => one.key === key).map(({ value }) => value);
    return ['r', key, write === 'w' ? (values.at(-1) ?? null) : values];
  };
  for (let transaction = 0; transaction < 200; transaction++) {
    if (transaction === 100) log.splice(log.findIndex((one) => one.transaction >= 80));
    const steps = Array.from({ length: random.integer(1, 4) }, (_, i): Json[] => {
      const [key, value] = [
        `k${(transaction >> 4) + random.integer(0, 5)}`,
        5 * transaction + i + 1,
      ];
      if (random.float() < 0.5) return read(key);
      log.push({ key, value, transaction });
      return [write, key, value];
    });
    record((transaction < 100 ? 9.9 : 12.1) + transaction / 50, steps);
  }
  if (skewSecond !== undefined) {
    record(skewSecond, [read('a'), [write, 'b', 1]]);
    record(skewSecond, [read('b'), [write, 'a', 1]]);
    // No read confirms a write skew that precedes the rollback.
    if (skewSecond > 11.5)
      log.push(...['a', 'b'].map((key) => ({ key, value: 1, transaction: 0 })));
  }
  record(41, [...new Set(log.map(({ key }) => key))].map(read));
  return events.toSorted((a, b) => a.time - b.time).map((event, index) => ({ ...event, index }));
}

test.each([
  ['w', 'strict-serializable'],
  ['w', 'serializable'],
  ['append', 'strict-serializable'],
  ['append', 'serializable'],
] as const)(
  'a rollback of %s at %s excuses its cycles, and no unrelated write skew',
  async (write, level) => {
    for (let seed = 0; seed < 3; seed++) {
      const judge = (skewSecond?: number) =>
        listExcusingLimits(
          atLevel(level, write),
          simulateRollback(`${seed}`, write, skewSecond),
          ['lost-write'],
          seed % 2 === 0,
        );
      // Without real time, the lost writes of registers may fit elsewhere in the order.
      expect(await judge(), `${seed}`).toMatch(
        level === 'serializable' ? /^(needs faults|valid)$/ : 'needs faults',
      );
      expect(await judge([10.8, 11.7, 17][seed]), `${seed}`).toBe('');
    }
  },
);
