import { expect, test } from 'vitest';
import type { Weakness } from '../../contracts/anomaly.ts';
import { SECOND } from '../../lib/duration.ts';
import { buildSequentialHistory, type Step } from './testing/steps.ts';
import { assessHistory } from '../losses/testing/assess-history.ts';

/** One letter for each second from 0: `L`eader, `f`ollower, `c`andidate, `-` unreachable, `?` without a role. */
function probe(node: string, roles: string, terms: (second: number) => number = () => 1) {
  return Array.from(roles, (letter, second) => {
    const role = { L: 'leader', f: 'follower', c: 'candidate' }[letter] ?? null;
    const status = { type: 'status', role, term: terms(second), pid: 7 };
    return { time: second * SECOND, node, ...(letter === '-' ? { type: 'unreachable' } : status) };
  });
}

const fault = (effects: readonly string[], from: number, to: number) =>
  [
    { type: 'inject', time: from * SECOND, fault: 0, kind: 'kill', effects, victims: ['n1'] },
    { type: 'fault', time: 99 * SECOND, outcome: 'injected', fault: 0, effects, processes: [] },
  ].map((event) => ({
    ...event,
    victims: ['n1'],
    startedNs: from * SECOND,
    healedNs: to * SECOND,
  }));

/** Returns whether the weakness excuses every violation of the steps, which occur at the given seconds. */
async function isExcused(
  log: readonly { time: number }[],
  steps: readonly (readonly [number, Step])[],
  weakness: Partial<Weakness> = { needs: 'leader-change' },
  model = 'register',
  run: { hasWeakReads: boolean; finalReadsNs?: number } = { hasWeakReads: true },
): Promise<boolean> {
  const history = buildSequentialHistory(
    steps.map(([, step]) => ({ key: 'k', ...step })),
  ).events.map((event, i) => ({ ...event, time: (steps[i >> 1]?.[0] ?? 0) * SECOND + i }));
  const { result } = await assessHistory({ model }, history, {
    ...run,
    log: log.toSorted((a, b) => a.time - b.time),
    weaknesses: [{ allows: ['stale-read'], ...weakness }],
  });
  expect(result).toMatch(/excused|rejected/);
  return result === 'excused';
}

const staleRead = (writtenAt: number, readAt: number): (readonly [number, Step])[] => [
  [0, { f: 'write', input: 1 }],
  [writtenAt, { f: 'write', input: 2 }],
  [readAt, { f: 'read', output: 1 }],
];

const STABLE = [...probe('n1', 'L'.repeat(30)), ...probe('n2', 'f'.repeat(30))];
/** n2 is elected at 10 s, and n1 notices that at 18 s. */
const DEPOSED = [
  ...probe('n1', `${'L'.repeat(18)}${'f'.repeat(12)}`),
  ...probe('n2', `${'f'.repeat(10)}${'L'.repeat(20)}`, () => 2),
];

test.each<[string, boolean, readonly { time: number }[], number, number]>([
  ['under one leader', false, STABLE, 5, 6],
  ['under one leader, during a fault', false, [...STABLE, ...fault([], 4, 8)], 5, 6],
  ['before a leader change', false, DEPOSED, 3, 4],
  ['across a leader change', true, DEPOSED, 3, 25],
  ['while a deposed leader still runs', true, DEPOSED, 15, 16],
  ['after a leader change', false, DEPOSED, 24, 25],
  ['after a successor that is not probed', true, probe('n1', 'LLLLffff'), 2, 6],
  [
    'after a new election of the same node',
    true,
    probe('n1', 'L'.repeat(9), (s) => 1 + +(s > 4)),
    2,
    6,
  ],
  [
    'while an isolated node campaigns',
    false,
    [...probe('n1', 'L'.repeat(9)), ...probe('n2', 'ffffccccc')],
    5,
    6,
  ],
  [
    'while a promotion is unconfirmed',
    true,
    [...probe('n1', 'L'.repeat(9), () => 0), ...probe('n2', 'ffffccfff', () => 0)],
    5,
    6,
  ],
  ['behind a proxy, after an outage', true, probe('n1', 'LLLL-LLLL'), 2, 6],
  ['without roles or faults', false, probe('n1', '?'.repeat(9)), 5, 6],
  [
    'without roles, during a fault',
    true,
    [...probe('n1', '?'.repeat(9)), ...fault([], 4, 8)],
    5,
    6,
  ],
  [
    'without roles, before a fault',
    false,
    [...probe('n1', '?'.repeat(9)), ...fault([], 7, 8)],
    2,
    3,
  ],
])('a leader change explains a stale read %s: %s', async (_, expected, log, writtenAt, readAt) => {
  expect(await isExcused(log, staleRead(writtenAt, readAt))).toBe(expected);
  expect(await isExcused(log, staleRead(writtenAt, readAt), { needsOldLeader: true })).toBe(
    expected,
  );
  expect(await isExcused(log, staleRead(writtenAt, readAt), {})).toBe(true);
});

test('a leader change before the load excuses nothing', async () => {
  const log = [...DEPOSED, { type: 'stage', stage: 'run', time: 18.5 * SECOND }];
  expect(await isExcused(log, staleRead(19, 19.5))).toBe(false);
});

test('a read that also misses a write from after the leader change is not excused', async () => {
  const [first, second, read] = staleRead(3, 26);
  const steps = [first, second, [25, { f: 'write', input: 3 }], read] as [number, Step][];
  expect(await isExcused(DEPOSED, steps)).toBe(false);
  const addsAt = (...seconds: number[]) => [
    ...seconds.map((second, input) => [second, { f: 'add', input }] as const),
    [26, { f: 'read', output: [] }] as const,
  ];
  expect(await isExcused(DEPOSED, addsAt(3, 4), undefined, 'set')).toBe(true);
  expect(await isExcused(DEPOSED, addsAt(3, 25), undefined, 'set')).toBe(false);
});

test.each<[string, boolean, readonly { time: number }[]]>([
  ['of a server that always responded', false, probe('n1', 'L'.repeat(20))],
  ['across an outage', true, probe('n1', 'LLLLLLLLL--LLLLLLLLL')],
  ['long after an outage', false, probe('n1', 'L-LLLLLLLLLLLLLLLLLL')],
  [
    'across a new pid',
    true,
    probe('n1', 'L'.repeat(20)).map((one, i) => ({ ...one, pid: +(i > 9) })),
  ],
  ['across a kill', true, [...probe('n1', 'L'.repeat(20)), ...fault(['may-restart-node'], 9, 10)]],
  ['across a slow link', false, [...probe('n1', 'L'.repeat(20)), ...fault(['slows-links'], 9, 10)]],
])('a restart explains a missed write %s: %s', async (_, expected, log) => {
  expect(await isExcused(log, staleRead(8, 12), { needs: 'restart' })).toBe(expected);
});

test.each([
  ['register', 'write', null],
  ['set', 'add', []],
])(
  'a restart does not excuse a write to a %s that was lost before it',
  async (model, f, output) => {
    const log = probe('n1', 'LLLLLLLLLLLL--LLLLLLLLLLLLLLLL');
    const weakness: Partial<Weakness> = { needs: 'restart', allows: ['lost-write'] };
    const run = { hasWeakReads: false, finalReadsNs: 20 * SECOND };
    const readAt = (second: number) =>
      [
        [1, { f, input: 1 }],
        [second, { f: 'read', output }],
        [25, { f: 'read', output }],
      ] as const;
    expect(await isExcused(log, readAt(3), weakness, model, run)).toBe(false);
    expect(await isExcused(log, readAt(16), weakness, model, run)).toBe(true);
  },
);

const KILLED_AT_12 = [...STABLE, ...fault(['may-restart-node'], 12, 14)];

test.each([
  [4, false],
  [13, true],
  [25, true],
])('a kill at 12 s explains a write that was missed at %i s: %s', async (second, expected) => {
  const weakness = { allows: ['lost-write'], faults: ['kill'] } as const;
  expect(await isExcused(KILLED_AT_12, staleRead(3, second), weakness)).toBe(expected);
});

// `3+1` enqueues 1 at 3 s, `4-1` dequeues it, `5-` finds the queue empty, and `6?` gets no response.
test.each([
  ['1+1 3- 25-', false],
  ['1+1 2+2 3-2 25-', false],
  ['1+1 2+2 16-2 25-', true],
  ['1+1 3- 10+2 25-', false],
  ['1+1 2? 3- 10+2 25-', true],
  ['10+1 20+2 25-', false],
  ['10+1 15? 20+2 25-', true],
  ['1+1 2+2 3-2 20+3 21-3', false],
  ['10+1 20+2 21-2 22+3', true],
])('a restart at 12 s explains the queue %s: %s', async (text, byRestart) => {
  const steps = text.split(' ').map((step): [number, Step] => {
    const [second, sign, element = ''] = step.split(/([-+?])/);
    if (sign === '+') return [Number(second), { f: 'enqueue', input: element }];
    const type = sign === '?' ? 'info' : 'ok';
    return [Number(second), { f: 'dequeue', type, output: element || null }];
  });
  const run = { hasWeakReads: false, finalReadsNs: 24 * SECOND };
  const isExcusedBy = (limit: Partial<Weakness>) =>
    isExcused(KILLED_AT_12, steps, { allows: ['lost-write'], ...limit }, 'queue', run);
  expect(await isExcusedBy({ needs: 'restart' })).toBe(byRestart);
  expect(await isExcusedBy({ faults: ['kill'] })).toBe(byRestart);
});

test('an eviction excuses only the writes that precede it', async () => {
  const evicting = STABLE.map((one) =>
    one.time >= 10 * SECOND ? { ...one, evictedKeys: 4 } : one,
  );
  const weakness = { needs: 'eviction' } as const;
  expect(await isExcused(evicting, staleRead(5, 15), weakness)).toBe(true);
  expect(await isExcused(evicting, staleRead(13, 15), weakness)).toBe(false);
  expect(await isExcused(STABLE, staleRead(5, 15), weakness)).toBe(false);
});

test('the primaries of several shards are no leader change until one of them is replaced', async () => {
  const shards = (third: string) =>
    ['LLLLLLLLLL', 'LLLLLLLLLL', third].flatMap((roles, i) => probe(`n${i + 1}`, roles, () => 0));
  expect(await isExcused(shards('ffffffffff'), staleRead(4, 6))).toBe(false);
  expect(await isExcused(shards('fffffLLLLL'), staleRead(4, 6))).toBe(true);
});
