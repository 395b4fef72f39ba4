import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, afterEach, expect, test, vi } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { DEFAULT_RUN_FLAGS } from '../../lib/options/values.ts';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';
import { decideComparisonOutcome } from './compare.ts';
import type { MeasuredRun } from './comparison-report.ts';
import { buildComparisonDocument } from './document.ts';
import { type PairRunner, runPairsUntilConclusive } from './pairs.ts';
import { planComparison } from './plan.ts';
import type { SeriesRunSpec } from './series.ts';

vi.setConfig({ testTimeout: 120_000 });
const root = mkdtempSync(path.join(tmpdir(), 'gong-confirmation-'));
afterAll(() => rmSync(root, { recursive: true }));
afterEach(() => vi.restoreAllMocks());

interface SimulatedStore {
  readonly latencyMs: number;
  /** The store answers nothing during the last tenth of each period. */
  readonly periodSeconds?: number;
  /** The largest share by which the latency of a run deviates. */
  readonly noise?: number;
  readonly ofLongRun?: Partial<MeasuredRun>;
}

/** Returns the p99 latency of an open loop of 100 operations per second. */
function simulateP99Ns(
  { latencyMs, periodSeconds = Infinity, noise = 0.05 }: SimulatedStore,
  fromSeconds: number,
  seconds: number,
  random: SeededRandomGenerator,
): number {
  const waits = Float64Array.from({ length: 100 * seconds }, (_, i) => {
    const phase = (fromSeconds + i / 100) % periodSeconds;
    return phase > 0.9 * periodSeconds ? periodSeconds - phase : 0;
  }).toSorted();
  const serviceNs = 1e6 * latencyMs * (1 + noise * (2 * random.float() - 1));
  return serviceNs + SECOND * (waits[Math.floor(0.99 * waits.length)] ?? 0);
}

function plan(load: { readonly knee?: string } = {}, duration = '5s') {
  const flags = { ...DEFAULT_RUN_FLAGS, ...load, keys: '64', metric: 'p99', dryRun: true };
  const variant = ['a: raft.fsync=always', 'b: raft.fsync=never'];
  return planComparison({
    flags: { ...flags, variant, precision: '5%', maxTime: '' },
    options: { rate: '100/s', duration },
    argv: [],
  });
}

const SHORT_RUNS = await plan();

/** Compares two stores on a simulated clock. Only the runs themselves are replaced. */
async function compare(
  stores: readonly SimulatedStore[],
  { seed = '1', maxSeconds = 300, planned = SHORT_RUNS, interruptsLongRun = false } = {},
) {
  const random = makeRandom(seed);
  const stop = new AbortController();
  const performed: SeriesRunSpec[] = [];
  let elapsedSeconds = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => 1000 * elapsedSeconds);
  const series: PairRunner = {
    control: { signal: stop.signal, onEvent: () => {} },
    shouldKeepRun: () => !stop.signal.aborted,
    measureSimultaneously: () => Promise.reject(new Error('benchmarks are sequential')),
    async measureRun(spec) {
      const { variant, pair, template } = spec;
      const store = defined(stores[variant], 'no such store');
      const seconds = Number.parseInt(template.bench?.flags.duration ?? '', 10);
      const startSeconds = 2 + 3 * random.float();
      performed.push(spec);
      elapsedSeconds += startSeconds + seconds + 1;
      if (interruptsLongRun && seconds === 60) stop.abort();
      return {
        variant,
        pair,
        seed,
        directory: null,
        startedAt: null,
        exit: 0,
        kept: true,
        values: { p99: simulateP99Ns(store, startSeconds, seconds, random) },
        coverage: { seconds: seconds + 1.5, measuredSeconds: seconds, isSearch: false },
        ...(seconds === 60 && store.ofLongRun),
      };
    },
  };
  const result = await runPairsUntilConclusive(
    series,
    { plan: planned, precision: 0.05, maxTime: { text: '', ns: maxSeconds * SECOND } },
    { seed, root, folders: [path.join(root, 'a'), path.join(root, 'b')] },
  );
  const outcome = decideComparisonOutcome(result, []);
  const document = buildComparisonDocument(result, { directory: null, outcome });
  return { ...document, performed, elapsedSeconds };
}

const STEADY = { latencyMs: 200 };
const QUICK = { latencyMs: 40 };
const STALLING = { ...QUICK, periodSeconds: 20 };

test('a variant that stalls for a tenth of every 10 to 40 s never wins on p99 within 5 minutes', async () => {
  const answers: string[] = [];
  for (let i = 0; i < 100; i++) {
    const random = makeRandom(`store ${i}`);
    // With a small lead or much noise, the short runs find their winner late.
    const stalling = {
      latencyMs: 40 + 150 * random.float(),
      periodSeconds: 10 + 30 * random.float(),
      noise: 0.3 * random.float(),
    };
    const stores = i % 2 === 0 ? [STEADY, stalling] : [stalling, STEADY];
    const { primary, confirmation } = await compare(stores, { seed: `stalls ${i}` });
    expect(primary.answer, `seed ${i}`).not.toBe(i % 2 === 0 ? 'better' : 'worse');
    answers.push(confirmation?.type ?? 'none');
  }
  expect(answers.filter((type) => type === 'disagrees').length).toBeGreaterThan(70);
});

test('at most 3 of 20 comparisons call identical variants different', async () => {
  for (const store of [
    { ...STEADY, noise: 0.3 },
    { ...QUICK, periodSeconds: 10 },
  ]) {
    let different = 0;
    for (let i = 0; i < 20; i++) {
      const { primary } = await compare([store, store], { seed: `identical ${i}` });
      if (primary.answer === 'better' || primary.answer === 'worse') different++;
    }
    expect(different).toBeLessThanOrEqual(3);
  }
});

test('a true winner is confirmed by one long run of each variant, apart from the pairs', async () => {
  const found = await compare([QUICK, STEADY]);
  expect(found).toMatchObject({ exit: 4, confirmation: { type: 'agrees' } });
  expect(found.decision.at(-1)).toMatch(
    /^Confirmed by one run of 60 s each: .* with a, .* with b\.$/,
  );
  const long = found.performed.slice(found.runs.length);
  expect(long.map(({ resultsDir }) => path.relative(root, resultsDir)).toSorted()).toEqual([
    '+confirmation/a',
    '+confirmation/b',
  ]);
});

test('a confirmation names another metric in which the long run of the winner is far worse', async () => {
  const found = await compare([
    { ...STEADY, ofLongRun: { values: { p99: 200e6, p50: 10e6 } } },
    { ...QUICK, ofLongRun: { values: { p99: 40e6, p50: 30e6 } } },
  ]);
  expect(found.confirmation).toMatchObject({ type: 'agrees' });
  expect(found.decision.at(-1)).toMatch(
    /^In those runs, b was far worse in median latency \(10.* 30/,
  );
});

test('long runs that disagree leave the comparison undecided, and the headline says why', async () => {
  const found = await compare([STEADY, STALLING]);
  expect(found.headline).toMatch(
    /^Cannot tell from p99 latency: estimate \d+ % lower .*; the runs of 60 s disagree: \d+ ms with a, 1\.\d+ s with b$/,
  );
  expect(found).toMatchObject({ exit: 2, primary: { doubt: { type: 'unconfirmed' } } });
  expect(found.decision.join()).not.toContain('Best');
});

test.for([
  ['a lead that vanishes', { values: { p99: 200e6 } }, 2],
  ['a violation', { exit: 1, kept: false }, 1],
  ['a crash', { exit: 6, values: {} }, 6],
] as const)('%s in the long run takes the win away', async ([, ofLongRun, exit]) => {
  const found = await compare([
    { ...STEADY, noise: 0 },
    { ...QUICK, ofLongRun },
  ]);
  expect(found).toMatchObject({ exit, primary: { answer: 'cannot tell' } });
});

test('without time for long runs, the answer says how much it covers', async () => {
  const found = await compare([STEADY, STALLING], { maxSeconds: 110 });
  expect(found).toMatchObject({ primary: { answer: 'better' }, confirmation: { type: 'no-time' } });
  expect(found.decision.at(-1)).toMatch(/covers the first 7 s of a store's life.*--max-time 5m/);
  expect(found.elapsedSeconds).toBeLessThan(110);
});

test('an interrupted confirmation confirms nothing', async () => {
  const found = await compare([STEADY, QUICK], { interruptsLongRun: true });
  expect(found).toMatchObject({ ended: 'interrupted', confirmation: { type: 'unfinished' } });
});

test('searches, long runs and equal variants get no further runs', async () => {
  for (const found of [
    await compare([STEADY, QUICK], { planned: await plan({ knee: 'p99 < 1s' }) }),
    await compare([STEADY, QUICK], { planned: await plan({}, '90s'), maxSeconds: 3600 }),
    await compare([STEADY, STEADY].map((one) => ({ ...one, noise: 0.001 }))),
  ]) {
    expect(found.performed, found.headline).toHaveLength(found.runs.length);
    expect(found.decision.at(-1)).toContain('The result covers');
  }
});
