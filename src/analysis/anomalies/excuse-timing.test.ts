import { expect, test } from 'vitest';
import {
  columnsOf,
  type HistoryEvent,
  type IsolationLevel,
  type Json,
  judgeIsolation,
  pair,
  transactionsOf,
} from '../../../checker/index.ts';
import type { Weakness } from '../../contracts/anomaly.ts';
import { assert, defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import type { ClusterEvent } from '../../results/cluster-log.ts';
import { checkText } from '../eventual/testing/check-text.ts';
import { ConditionTimeline } from './conditions.ts';
import { ClusterTimeline } from './diagnosis/cluster-timeline.ts';
import { PatternMatcher } from './diagnosis/patterns.ts';
import { listEventualViolations } from './eventual.ts';
import { matchesKnownViolation, summarizeViolations } from './excuses.ts';
import { classifyEvents, UNBOUNDED_SEARCH_LIMITS } from './testing/simulated-run.ts';
import { classifyWithLostWrites } from './transactions.ts';
import type { ViolationGroup } from './violation.ts';

// In every test, the only fault is a kill from 12 s to 14 s, and the final reads begin at 40 s.
const KILL = { fault: 0, kind: 'kill', effects: ['may-restart-node'], victims: ['n1'] };
const LOG = [
  { ...KILL, type: 'inject', time: 12 * SECOND },
  { ...KILL, type: 'fault', time: 14 * SECOND, outcome: 'injected', healedNs: 14 * SECOND },
] as unknown as ClusterEvent[];
const cluster = new ClusterTimeline([]);
const RUN = { cluster, conditions: new ConditionTimeline(LOG, cluster), finalReadsNs: 40 * SECOND };

/** Parses the steps `SECOND F INPUT OUTPUT` of one process. The final reads are repeated. */
function parseHistory(text: string): HistoryEvent[] {
  return text
    .split('; ')
    .flatMap((step) => Array<string>(step.startsWith('41') ? 5 : 1).fill(step))
    .flatMap((step) => {
      const [second, f = '', input = 'null', output = input] = step.split(' ');
      const head = { process: 0, node: 'n1', key: 'k', f, time: Number(second) * SECOND };
      return [
        { ...head, type: 'invoke' as const, value: JSON.parse(input) },
        { ...head, type: 'ok' as const, value: JSON.parse(output) },
      ];
    })
    .map((event, index) => ({ ...event, index, time: event.time + index }));
}

/** Returns the limits with which a weakness excuses all of the violations. */
function listExcusingLimits(
  violations: readonly ViolationGroup[],
  allows: Weakness['allows'] = ['lost-write', 'stale-read', 'duplicate'],
): string {
  expect(violations).not.toEqual([]);
  const limits = { needs: { needs: 'restart' }, faults: { faults: ['kill'] } } as const;
  const faults = LOG.filter((event) => event.type === 'inject');
  const excuses = (limit: Partial<Weakness>) =>
    summarizeViolations(violations, {
      verdict: undefined,
      expectations: null,
      faults,
      weaknesses: [{ allows, note: 'known', ...limit }],
    }).every(({ excusedBy }) => excusedBy !== null);
  const entry = {
    target: '',
    workload: '',
    check: 'linearizable',
    reason: '',
    expires: '',
    kinds: allows,
    ...limits.faults,
  } as const;
  expect(
    violations.every((one) => matchesKnownViolation(entry, one, { verdict: undefined, faults })),
    'an --expect entry agrees with the same weakness',
  ).toBe(excuses(limits.faults));
  if (!excuses({})) return 'no weakness';
  return Object.entries(limits)
    .flatMap(([name, limit]) => (excuses(limit) ? name : []))
    .join(' ');
}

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
    const violations = await classifyEvents(model, parseHistory(text), { ...RUN, hasWeakReads });
    expect(listExcusingLimits(violations), `weak reads: ${hasWeakReads}`).toBe(expected);
  }
});

test('only an excuse for stale reads covers a missed increment that began after the recovery', async () => {
  const history = parseHistory('1 incr 1; 20 incr 1 2; 41 read null 1');
  const violations = await classifyEvents('counter', history, { ...RUN, hasWeakReads: false });
  expect(listExcusingLimits(violations, ['lost-write', 'lost-update'])).toBe('');
});

test('increments that replace lost ones do not prove that a read was only stale', async () => {
  const history = parseHistory('1 incr 1; 20 read null 0; 21 incr 1; 41 read null 1');
  const violations = await classifyEvents('counter', history, { ...RUN, hasWeakReads: false });
  expect(listExcusingLimits(violations, ['lost-write'])).toBe('needs faults');
});

function classifyTransactions(level: IsolationLevel, events: HistoryEvent[], hasWeakReads = false) {
  const paired = pair(events);
  assert(paired.ok, 'the events do not pair up into operations');
  const columns = columnsOf(paired.history.operations);
  const history = transactionsOf({ columns, lines: undefined });
  assert(!('message' in history), 'the operations are not transactions');
  const result = judgeIsolation(history, level);
  assert(!('message' in result), 'a value is written twice');
  const run = { ...RUN, hasWeakReads, matcher: new PatternMatcher(cluster, hasWeakReads, columns) };
  return classifyWithLostWrites(result, columns, run, UNBOUNDED_SEARCH_LIMITS);
}

const parseTransactions = (text: string) =>
  parseHistory(text).map(({ index, time, process, type, f, value }) => {
    return { index, time, process, type, f: 'txn', value: [[...f.split(':'), value]] };
  });

test.each([
  ['10 append:x 1; 20 r:x null []; 21 r:x null [1]', 'no weakness'],
  ['10 w:x 1; 20 r:x; 21 r:x null 1', 'no weakness'],
  ['10 w:x 1; 12.5 r:x; 13 r:x null 1; 20 r:x', 'needs faults'],
])('a weakness for lost writes alone excuses the transactions %s by: %s', (text, expected) => {
  const violations = classifyTransactions('strict-serializable', parseTransactions(text));
  expect(listExcusingLimits(violations, ['lost-write'])).toBe(expected);
});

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
])('the %s transactions %s are excused by: %s', (level, text, expected) => {
  const violations = classifyTransactions(level, parseTransactions(text));
  expect(listExcusingLimits(violations)).toBe(expected);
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
  const lines = parseHistory(text).map((event) => `${JSON.stringify(event)}\n`);
  const { eventual } = await checkText(lines.join(''), model);
  const violations = listEventualViolations(defined(eventual, 'the model is not eventual'), RUN);
  expect(listExcusingLimits(violations)).toBe(expected);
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
  (write, level) => {
    for (let seed = 0; seed < 12; seed++) {
      const classify = (skewSecond?: number) =>
        classifyTransactions(level, simulateRollback(`${seed}`, write, skewSecond), seed % 2 === 0);
      const violations = classify();
      // Without real time, the lost writes of registers may fit elsewhere in the order.
      if (violations.length === 0 && level === 'serializable') continue;
      expect(listExcusingLimits(violations, ['lost-write']), `${seed}`).toBe('needs faults');
      expect(listExcusingLimits(classify([10.8, 11.7, 15][seed % 3])), `${seed}`).toBe(
        'no weakness',
      );
    }
  },
);
