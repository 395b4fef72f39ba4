import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from 'vitest';
import type { Operation } from '../../../checker/index.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { readHistory } from '../histories/read.ts';
import { judgeLeaseTiming, selectUndisturbedLeases } from './timing.ts';

/** An acquire of one second. The times are in milliseconds. */
type Acquire = readonly [from: number, to: number, result: 'granted' | 'refused' | 'unknown'];

function judge(
  acquires: readonly Acquire[],
  disturbances: readonly [number, number][] = [],
  toleranceMs = 200,
  clockSteps: readonly [number, number][] = [],
) {
  const operations = acquires
    .toSorted((a, b) => a[0] - b[0])
    .map(([from, to, result], id) => ({
      id,
      process: id,
      f: 'acquire',
      key: 'k',
      input: 1000,
      outcome: result === 'unknown' ? 'info' : 'ok',
      applied: result === 'granted',
      invokeTime: from * MILLISECOND,
      returnTime: result === 'unknown' ? Infinity : to * MILLISECOND,
    }));
  return selectUndisturbedLeases(operations as unknown as Operation[], {
    toleranceNs: toleranceMs * MILLISECOND,
    disturbancesNs: disturbances.map(([from, to]) => [from * MILLISECOND, to * MILLISECOND]),
    clockStepsNs: clockSteps.map(([from, to]) => [from * MILLISECOND, to * MILLISECOND]),
  }).map(({ timing }) => timing);
}

const GRANT: Acquire = [0, 10, 'granted'];

test.each<[string, Acquire[], string[]]>([
  ['a second grant within the tolerance', [[795, 800, 'granted']], ['on-time']],
  ['a second grant that returns before the tolerance', [[790, 799, 'granted']], ['early']],
  ['a refusal that was sent within the tolerance', [[1210, 1300, 'refused']], []],
  ['a refusal that was sent after the tolerance', [[1211, 1215, 'refused']], ['late']],
  [
    'a late refusal after an unknown outcome',
    [
      [900, 0, 'unknown'],
      [1300, 1305, 'refused'],
    ],
    [],
  ],
  [
    'a late refusal that overlaps a grant',
    [
      [1300, 1320, 'refused'],
      [1310, 1315, 'granted'],
    ],
    [],
  ],
  [
    'a late refusal after a slow response',
    [
      [1000, 1250, 'refused'],
      [1300, 1305, 'refused'],
    ],
    [],
  ],
])('%s', (_, later, expected) => {
  expect(judge([GRANT, ...later])).toEqual(expected);
});

test('under a tolerance beyond the time to live, a lease counts only if it was held', () => {
  const next: Acquire = [200, 210, 'granted'];
  expect(judge([GRANT, next], [], 1000)).toEqual([]);
  expect(judge([GRANT, [100, 110, 'refused'], next], [], 1000)).toEqual(['on-time']);
});

test('only an overlapping step of the clock that a lease follows may shorten the lease', () => {
  const early: Acquire[] = [
    [1000, 1010, 'granted'],
    [1500, 1505, 'granted'],
  ];
  expect(judge(early, [[1100, 1400]])).toEqual(['early']);
  expect(judge(early, [[1100, 1400]], 200, [[1100, 1400]])).toEqual([]);
  expect(judge(early, [[0, 999]], 200, [[0, 999]])).toEqual(['early']);
});

test('a fault extends a lease only by its time to live, the tolerance and the grace period', () => {
  const heldUntil = (ms: number): Acquire[] => [
    GRANT,
    [1300, 1305, 'refused'],
    [3000, 3005, 'refused'],
    [ms, ms + 5, 'refused'],
  ];
  expect(judge(heldUntil(14_200), [[500, 2900]])).toEqual([]);
  expect(judge(heldUntil(14_210), [[500, 2900]])).toEqual(['late']);
  expect(
    judge(heldUntil(14_210), [
      [500, 2900],
      [8000, 8100],
    ]),
  ).toEqual([]);
  expect(judge(heldUntil(14_210), [[500, 2900]], 200, [[500, 2900]])).toEqual([]);
});

test('a lease that overlaps a disturbance is skipped', () => {
  const late: Acquire[] = [GRANT, [1300, 1305, 'refused']];
  expect(judge(late, [[500, 600]])).toEqual([]);
  expect(judge(late, [[1400, 1500]])).toEqual(['late']);
});

/** Simulates a store whose leases last between these times, with concurrent and lost requests. */
function simulate(seed: number, shortest: number, longest: number): readonly Acquire[] {
  const random = makeRandom(String(seed));
  let [now, expiry] = [0, 0];
  return Array.from({ length: 300 }, (): Acquire => {
    now += random.integer(0, 60);
    const isGranted = now >= expiry;
    if (isGranted) expiry = now + random.integer(shortest, longest);
    const result =
      now > 4000 && random.float() < 0.02 ? 'unknown' : isGranted ? 'granted' : 'refused';
    return [now - random.integer(0, 40), now + random.integer(0, 40), result];
  });
}

test('simulated stores are early or late only if they exceed the tolerance', () => {
  for (let seed = 0; seed < 200; seed++) {
    expect(new Set(judge(simulate(seed, 800, 1200)))).toEqual(new Set(['on-time']));
    expect(judge(simulate(seed, 400, 600))).toContain('early');
    expect(judge(simulate(seed, 1500, 1600))).toContain('late');
  }
});

test.each([
  ['before', 5000, ['late-lease']],
  ['after', 0, []],
])('a late lease %s the record of the terms', async (_, termsMs, anomalies) => {
  const acquire = { process: 0, f: 'acquire', key: 'k', value: 1000 };
  const terms = { toleranceNs: 200 * MILLISECOND, disturbancesNs: [] };
  const lines = [
    { ...acquire, time: 10, type: 'invoke' },
    { ...acquire, time: 20, type: 'ok', value: 1 },
    { ...acquire, time: 3000, type: 'invoke' },
    { ...acquire, time: 3010, type: 'ok', value: null, applied: false },
    { time: termsMs, type: 'info', process: 'nemesis', f: 'lease-terms', value: terms },
  ]
    .toSorted((a, b) => a.time - b.time)
    .map((one, index) => `${JSON.stringify({ index, ...one, time: one.time * MILLISECOND })}\n`);
  await using directory = await mkdtempDisposable(path.join(tmpdir(), 'gong-leases-'));
  const file = path.join(directory.path, 'history.jsonl');
  await writeFile(file, lines.join(''));
  const findings = judgeLeaseTiming(await readHistory(file));
  expect(findings.anomalies.map(({ name }) => name)).toEqual(anomalies);
});
