import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import type { SweepDefinition } from './plan.ts';
import { summarizeSweep } from './summary.ts';
import { findTradeOff } from './trade-off.ts';
import type { SweepRun } from './sweep-run.ts';
import { sampleSweep } from './testing/sample-sweep.ts';

/** Summarizes three repetitions of the combinations a, b and c. */
function summarize(change: Partial<SweepDefinition>, fill: (run: SweepRun) => Partial<SweepRun>) {
  const { definition, runs } = sampleSweep({ a: {}, b: {}, c: {} }, { repeat: 3, ...change });
  const all = [1, 2, 3].flatMap((pair) =>
    runs.map((run) => ({ ...run, pair, ...fill({ ...run, pair }) })),
  );
  return summarizeSweep(definition, new Map(all.entries()), 9);
}

const pick = ({ variant }: SweepRun, ...values: number[]) => defined(values[variant], 'no value');

test('equal results of a search have the interval of its resolution, and the lag is the price', () => {
  const { combinations, decision } = summarize({ pace: 'knee', showsLag: true }, (run) => ({
    values: { knee: pick(run, 400, 800, 200), 'visibility(p99)': pick(run, 0, 2e9 + run.pair, 0) },
  }));
  expect(combinations.map(({ rank }) => rank)).toEqual([2, 1, 3]);
  expect(combinations[0]?.estimates[0]).toMatchObject({ value: 400, interval: [400, 412] });
  expect(decision).toEqual([
    'Best: b, with highest rate within the limit 100 % higher (94 to 106 %) than with a. Price: p99 time to visibility 2.00 s higher.',
  ]);
});

test('one step of a search is no significant lead, and a wrong variant has no rank', () => {
  const { combinations, decision } = summarize({ pace: 'knee' }, (run) => ({
    values: { knee: pick(run, 400, 411, 900) },
    kept: run.variant < 2,
  }));
  expect(combinations.map(({ rank }) => rank)).toEqual([2, 1, null]);
  expect(decision[0]).toMatch(/^No winner: b is not significantly better than a\./);
});

test('the estimates of a simultaneous sweep agree with its differences', () => {
  const { combinations } = summarize({ method: 'simultaneous' }, (run) => ({
    values: { rate: pick(run, 800, 550, 300) },
    reference: { ...run, variant: 0, values: { rate: pick(run, 800, 500, 600) } },
  }));
  expect(combinations.map(({ estimates }) => estimates[0]?.value)).toEqual([800, 880, 400]);
});

test('no combination wins against a knee that is a lower bound, but such a knee can win', () => {
  const limit = (bound: number) =>
    summarize({ pace: 'knee' }, (run) => ({
      values: { knee: pick(run, 400, 800, 200) },
      kneeLimitedBy: run.variant === bound ? 'generator' : undefined,
      coverage: { seconds: 31, measuredSeconds: 2, isSearch: true },
    })).decision;
  expect(limit(2)).toEqual([
    expect.stringMatching(/^No winner: b is not significantly better than c\./),
    expect.stringMatching(/^The knee of c is a lower bound, because the load generator/),
    expect.stringContaining('a few keys'),
    expect.stringContaining("covers the first 31 s of a store's life, with 2 s at each rate"),
  ]);
  expect(limit(1)[0]).toMatch(/^Best: b/);
});

test('a weaker promise is the price of the winner, and dominates no stronger one', () => {
  const loss = { kind: 'lost-write', after: 'a crash', windowNs: 5e9 } as const;
  const result = summarize({ pace: 'closed' }, (run) => ({
    // Equal counts in all repetitions must not hide the winner.
    values: { rate: pick(run, 400, 800, 600), p99: pick(run, 9e6, 1e6, 5e6) },
    coverage: { seconds: 3, measuredSeconds: 2, isSearch: false },
    promise: { allows: run.variant === 0 ? [] : [loss], isolation: null },
  }));
  expect(result.decision).toEqual([
    expect.stringMatching(/^Best: b, .* Price: a crash may lose the last 5 s of writes\.$/),
    'Weaker promise of b and c: a crash may lose the last 5 s of writes.',
    expect.stringContaining('gong compare confirms a winner'),
  ]);
  expect(Array.from(findTradeOff(result).front, ({ name }) => name)).toEqual(['a', 'b']);
});
