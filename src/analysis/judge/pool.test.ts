import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { monotonicNs as now } from './analysis-budget.ts';
import { CheckerThreadPool, type PoolOptions } from './pool.ts';
import { checkAndVerifyKey, type VerifiedKeyVerdict } from './prove.ts';
import { shareHistory } from './shared-history.ts';
import { generateKeyedHistory, type KeyedHistory } from './testing/keyed-histories.ts';
import {
  interruptQueue,
  countUnclaimedOperations,
  createWorkQueue,
  type WorkQueue,
} from './work-queue.ts';

const GIBIBYTE = 1024 ** 3;
const KEYED = { seed: 9, model: 'cas-register', operations: 600, processes: 6, keys: 12 } as const;
const INVALID_HISTORY = generateKeyedHistory({
  ...KEYED,
  values: 5,
  crashRate: 0.02,
  plant: { kind: 'stale-read', at: 0.6 },
});
const LONG = generateKeyedHistory({ ...KEYED, keys: 2, operations: 40_000 });

function setUpPool({ model, parts, grouped }: KeyedHistory, change: Partial<PoolOptions> = {}) {
  const answers = new Map<number, VerifiedKeyVerdict>();
  const pool = new CheckerThreadPool({
    history: shareHistory(grouped),
    model: model.name,
    threads: 2,
    onProved: (key, proved) => void answers.set(key, proved),
    ...change,
  });
  const keys = parts.map((_, key) => key);
  const queue = createWorkQueue(keys, (key) => parts[key]?.operations ?? 0, true);
  const begin = (leftNs: number): void =>
    pool.startWorkers({ queue, lanes: 2, memoryBytesMax: GIBIBYTE }, leftNs);
  return { pool, answers, queue, begin };
}

test('pool workers reach the same verified verdicts as the main thread', async () => {
  const { pool, answers, begin } = setUpPool(INVALID_HISTORY);
  using _pool = pool;
  begin(1_000 * SECOND);
  await pool.waitUntilIdle();
  expect(answers.size).toBe(INVALID_HISTORY.parts.length);
  for (const [key, part] of INVALID_HISTORY.parts.entries()) {
    const budget = { now, deadlineNs: Infinity, memoryBytesMax: GIBIBYTE };
    const proving = checkAndVerifyKey(part.table(), INVALID_HISTORY.model, budget, {});
    let step = proving.next();
    while (step.done !== true) step = proving.next();
    const { decideNs: _decide, evidenceNs: _evidence, verifyNs: _verify, ...own } = step.value;
    expect(answers.get(key)).toMatchObject(own);
  }
  const valid = [...answers.values()].filter(({ verdict }) => verdict.valid === true);
  expect(valid.every(({ isVerified }) => isVerified)).toBe(true);
  expect(valid.length).toBe(INVALID_HISTORY.parts.length - 1);
});

test('pool workers load a custom model, and send its states in the form of reports', async () => {
  const plant = { kind: 'stale-read', at: 0.6 } as const;
  const history = generateKeyedHistory({ ...KEYED, model: 'register', plant });
  const modelFile = fileURLToPath(new URL('./testdata/boxed-register.ts', import.meta.url));
  const { pool, answers, begin } = setUpPool(history, { modelFile });
  using _pool = pool;
  begin(1_000 * SECOND);
  await pool.waitUntilIdle();
  expect(answers.size).toBe(history.parts.length);
  expect([...answers.values()].filter(({ isVerified }) => !isVerified)).toMatchObject([
    { verdict: { valid: false }, shownStates: { state: [expect.stringMatching(/^box of \d+$/)] } },
  ]);
});

test('pool workers use the requested engine and skip verification on request', async () => {
  const { pool, answers, begin } = setUpPool(INVALID_HISTORY, { isVerified: false, engine: 'wgl' });
  using _pool = pool;
  begin(1_000 * SECOND);
  await pool.waitUntilIdle();
  const all = [...answers.values()];
  expect(new Set(all.map(({ verdict }) => verdict.engine))).toEqual(new Set(['wgl']));
  expect(all.some(({ isVerified }) => isVerified)).toBe(false);
});

test('a pool worker reports an unknown verdict when its time runs out', async () => {
  const { pool, answers, begin } = setUpPool(LONG, { engine: 'wgl' });
  using _pool = pool;
  begin(0);
  await pool.waitUntilIdle();
  expect(answers.size).toBe(2);
  for (const { verdict } of answers.values()) {
    expect(verdict).toMatchObject({ valid: 'unknown', reason: 'time', engine: 'wgl' });
  }
});

test('pool workers take no more keys after an interruption', async () => {
  const { pool, answers, begin, queue } = setUpPool(LONG);
  using _pool = pool;
  interruptQueue(queue);
  begin(1_000 * SECOND);
  pool.shortenWorkerTimeouts();
  await pool.waitUntilIdle();
  expect(answers.size).toBe(0);
});

test('a pool can process several queues in sequence', async () => {
  const { pool, answers, begin } = setUpPool(INVALID_HISTORY);
  using _pool = pool;
  begin(1_000 * SECOND);
  await pool.waitUntilIdle();
  answers.clear();
  const again: WorkQueue = createWorkQueue([3, 1], () => 1, false);
  pool.startWorkers({ queue: again, lanes: 2, memoryBytesMax: GIBIBYTE }, 1_000 * SECOND);
  await pool.waitUntilIdle();
  expect(new Set(answers.keys())).toEqual(new Set([1, 3]));
});

describe('pool worker failures', () => {
  const program = (name: string): URL => new URL(`./testdata/${name}.ts`, import.meta.url);

  test.each([
    ['the workers exit', program('dying-pool-thread'), undefined],
    ['the workers run out of memory', program('hungry-pool-thread'), 'memory'],
    ['the worker module does not exist', new URL('file:///nowhere/thread.ts'), undefined],
  ])('waiting for the pool returns if %s', async (_, file, reason) => {
    const { pool, answers, begin } = setUpPool(INVALID_HISTORY, {
      program: file,
      heapMebibytesMax: 32,
    });
    using _pool = pool;
    begin(1_000 * SECOND);
    await pool.waitUntilIdle();
    expect(answers.size).toBe(0);
    expect(pool.threads).toBe(0);
    expect([...new Set(pool.fatalKeys.values())]).toEqual(reason === undefined ? [] : [reason]);
    // Dead workers get no more work and are not awaited.
    begin(1_000 * SECOND);
    await pool.waitUntilIdle();
  });

  test('waiting for the pool returns if the workers are stuck', async () => {
    const stuck = { program: program('stuck-pool-thread'), patienceNs: SECOND / 20 };
    const { pool, begin, queue } = setUpPool(INVALID_HISTORY, stuck);
    using _pool = pool;
    begin(1_000 * SECOND);
    while (countUnclaimedOperations(queue) !== queue.operationsFrom[2]) await setTimeout(5);
    interruptQueue(queue);
    pool.shortenWorkerTimeouts();
    await pool.waitUntilIdle();
    expect([...pool.fatalKeys]).toEqual(
      expect.arrayContaining([
        [0, 'time'],
        [1, 'time'],
      ]),
    );
  });

  test('waiting for the pool returns if the workers throw on every key', async () => {
    const { pool, answers, begin } = setUpPool(INVALID_HISTORY, {
      program: program('refusing-pool-thread'),
    });
    using _pool = pool;
    begin(1_000 * SECOND);
    await pool.waitUntilIdle();
    expect({ answers: answers.size, threads: pool.threads }).toEqual({ answers: 0, threads: 2 });
  });
});
