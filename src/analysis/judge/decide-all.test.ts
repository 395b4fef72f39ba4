import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { GenerateOptions } from '../../../checker/testing/generate.ts';
import { SECOND } from '../../lib/duration.ts';
import { decideAllKeys, type DecideOptions } from './decide-all.ts';
import { monotonicNs } from './analysis-budget.ts';
import type { VerifiedKeyVerdict } from './prove.ts';
import { generateKeyedHistory, type KeyedHistory } from './testing/keyed-histories.ts';

const program = (name: string): URL => new URL(`./testdata/${name}.ts`, import.meta.url);

/**
 * A history with one large key and many small keys, one of them invalid. The large key keeps the
 * main thread busy while the workers start.
 */
const UNEVEN_KEYS: GenerateOptions = {
  seed: 4,
  model: 'cas-register',
  operations: 4_000,
  processes: 8,
  keys: 40,
  crashRate: 0.01,
  plant: { kind: 'stale-read', at: 0.5 },
};

const CERTAIN_VIOLATION = {
  seed: 9,
  model: 'register',
  operations: 600,
  processes: 6,
  keys: 12,
  values: 1_000_000,
  crashRate: 0,
} as const;

async function decide(
  { model, parts, grouped }: KeyedHistory,
  sharing: Partial<DecideOptions['sharing']> & { readonly threads: number },
  options: Partial<DecideOptions> = {},
): Promise<readonly VerifiedKeyVerdict[]> {
  return decideAllKeys(parts, model, {
    now: monotonicNs,
    deadlineNs: monotonicNs() + 1_000 * SECOND,
    memoryBytesMax: 1024 ** 3,
    ...options,
    sharing: { history: grouped, afterNs: 0, ...sharing },
  });
}

/** Extracts the fields of the verdicts that must not depend on which thread computed them. */
function summarizeVerdicts(proved: readonly VerifiedKeyVerdict[]): unknown {
  return proved.map(({ verdict, isVerified, wrong }) => {
    const { valid, key, operations } = verdict;
    const found = verdict.valid === false ? verdict.stuck.operation.id : undefined;
    return { valid, key, operations, isVerified, wrong, found };
  });
}

test('every key gets the same verdict with 0, 1 and 3 threads', async () => {
  const seen = { valid: 0, invalid: 0 };
  const histories = fc.record({
    seed: fc.nat(),
    model: fc.constantFrom('register' as const, 'cas-register' as const, 'kv' as const),
    operations: fc.integer({ min: 100, max: 800 }),
    processes: fc.integer({ min: 2, max: 8 }),
    keys: fc.integer({ min: 2, max: 30 }),
    values: fc.constantFrom(5, 1_000_000),
    crashRate: fc.constantFrom(0, 0.01),
  });
  await fc.assert(
    fc.asyncProperty(histories, async (options) => {
      const history = generateKeyedHistory({ ...options, plant: { kind: 'stale-read', at: 0.6 } });
      const alone = await decide(history, { threads: 0 });
      for (const { verdict } of alone) seen[verdict.valid === true ? 'valid' : 'invalid']++;
      for (const threads of [1, 3]) {
        // Advance the clock in jumps, so that workers start before the first key is done.
        let leap = 0;
        const now = (): number => monotonicNs() + (leap += SECOND / 20);
        const deadlineNs = Infinity;
        expect(summarizeVerdicts(await decide(history, { threads }, { now, deadlineNs }))).toEqual(
          summarizeVerdicts(alone),
        );
      }
    }),
    // A randomly planted read may not be stale; the fixed examples are certain violations.
    { numRuns: 4, examples: [[CERTAIN_VIOLATION], [{ ...CERTAIN_VIOLATION, seed: 10 }]] },
  );
  expect(seen.valid).toBeGreaterThan(10);
  expect(seen.invalid).toBeGreaterThan(1);
}, 120_000);

describe('worker thread failures', () => {
  const history = generateKeyedHistory(UNEVEN_KEYS);
  const makeJumpingClock = (): Partial<DecideOptions> => {
    let leap = 0;
    return { now: () => monotonicNs() + (leap += SECOND / 20), deadlineNs: Infinity };
  };

  test.each([
    ['the workers exit', program('dying-pool-thread')],
    ['the workers throw on every key', program('refusing-pool-thread')],
    ['the worker module does not exist', new URL('file:///nowhere/thread.ts')],
  ])('every key still gets a verdict if %s', async (_, file) => {
    const proved = await decide(history, { threads: 2, program: file }, makeJumpingClock());
    expect(summarizeVerdicts(proved)).toEqual(
      summarizeVerdicts(await decide(history, { threads: 0 })),
    );
  });

  test('a thread that runs out of memory leaves at most one key unknown', async () => {
    const hungry = { threads: 1, program: program('hungry-pool-thread'), heapMebibytesMax: 32 };
    const proved = await decide(history, hungry, makeJumpingClock());
    expect(proved).toHaveLength(history.parts.length);
    const unknown = proved.filter(({ verdict }) => verdict.valid === 'unknown');
    expect(unknown.length).toBeLessThanOrEqual(1);
    for (const { verdict } of unknown) expect(verdict).toMatchObject({ reason: 'memory' });
  });
});

test('a hard key does not starve the other keys, but gets the time that they leave', async () => {
  const history = generateKeyedHistory({ ...UNEVEN_KEYS, keys: 5, operations: 2_000 });
  // The clock moves only when it is read, which happens a few times for each key.
  let time = 0;
  const begin = time;
  const budget = { now: () => (time += 1), deadlineNs: begin + 100_000 };
  const proved = await decide(history, { threads: 0 }, budget);
  expect(proved.every(({ verdict }) => verdict.valid !== 'unknown')).toBe(true);
  // Even with almost no time, every key gets a result.
  time = 0;
  const hasty = await decide(history, { threads: 0 }, { ...budget, deadlineNs: 1 });
  expect(hasty).toHaveLength(history.parts.length);
  expect(hasty.map(({ verdict }) => verdict.operations)).toEqual(
    history.parts.map(({ operations }) => operations),
  );
});

test('an interruption makes all unchecked keys unknown', async () => {
  const history = generateKeyedHistory(UNEVEN_KEYS);
  for (const threads of [0, 2]) {
    const controller = new AbortController();
    const { signal } = controller;
    let decided = 0;
    const onProgress = (): void => void (++decided === 3 && controller.abort());
    const proved = await decide(history, { threads }, { signal, onProgress });
    const interrupted = proved.filter(
      ({ verdict }) => verdict.valid === 'unknown' && verdict.reason === 'interrupted',
    );
    expect(proved).toHaveLength(history.parts.length);
    const left = history.parts.length - 3;
    // Workers may finish more keys, or all, before the main thread counts the third.
    expect(interrupted.length).toBeGreaterThanOrEqual(threads === 0 ? left : 0);
    expect(interrupted.length).toBeLessThanOrEqual(left);
  }
});

describe('a history with many small keys', () => {
  const many = { ...CERTAIN_VIOLATION, operations: 12_000, keys: 1_200, crashRate: 0.02 };

  test('every key gets the verdict of the full search, and is counted once', async () => {
    const history = generateKeyedHistory({ ...many, plant: { kind: 'stale-read', at: 0.5 } });
    let last: unknown;
    const proved = await decide(history, { threads: 0 }, { onProgress: (now) => (last = now) });
    const searched = await decide(history, { threads: 0 }, { engine: 'wgl' });
    expect(summarizeVerdicts(proved)).toEqual(summarizeVerdicts(searched));
    const keysTotal = history.parts.length;
    expect(keysTotal).toBeGreaterThan(1_000);
    expect(last).toEqual({ keysDecided: keysTotal, keysTotal, keysInvalid: 1 });
  });

  test('no key is valid if the check was interrupted before it began', async () => {
    const signal = AbortSignal.abort();
    const proved = await decide(generateKeyedHistory(many), { threads: 0 }, { signal });
    expect(new Set(proved.map(({ verdict }) => verdict.valid))).toEqual(new Set(['unknown']));
  });
});
