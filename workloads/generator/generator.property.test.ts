import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { OperationSource } from '../../src/contracts/workload.ts';
import { makeRandom } from '../../src/lib/prng.ts';
import { limitConcurrency, limitOperations } from './base.ts';
import { RotatingKeyOperationSource } from './key-rotation.ts';
import { mixByWeight, type WeightedOperation } from './mix.ts';
import { type SimulatedOperation, simulateSource, type OperationTrace } from './testing/drive.ts';
import { endlessSource } from './testing/waiting-sources.ts';

const endless = (f: string): OperationSource => endlessSource(() => ({ f, value: 0 }));
const some = (f: string, count: number): OperationSource => limitOperations(count, endless(f));
const names = ({ operations }: OperationTrace): string[] =>
  operations.map(({ invocation }) => invocation.f);
const of = ({ operations }: OperationTrace, f: string): SimulatedOperation[] =>
  operations.filter(({ invocation }) => invocation.f === f);

const seeds = fc.record({ seed: fc.string(), clients: fc.integer({ min: 1, max: 8 }) });

describe('basic sources', () => {
  test('limit passes at most the given number of operations', () => {
    fc.assert(
      fc.property(seeds, fc.nat({ max: 30 }), fc.nat({ max: 30 }), (by, most, count) => {
        expect(names(simulateSource(limitOperations(most, some('a', count)), by))).toHaveLength(
          Math.min(most, count),
        );
        expect(names(simulateSource(limitOperations(most, endless('a')), by))).toHaveLength(most);
      }),
    );
  });
});

describe('limitConcurrency', () => {
  test('limitConcurrency bounds concurrency and loses no operation, whatever the outcomes', () => {
    fc.assert(
      fc.property(seeds, fc.integer({ min: 1, max: 4 }), fc.nat({ max: 30 }), (by, most, count) => {
        const outcomes = ['ok', 'fail', 'info'] as const;
        const trace = simulateSource(limitConcurrency(most, some('a', count)), {
          ...by,
          outcome: (_, random) => random.pick(outcomes),
        });
        expect(trace.operations).toHaveLength(count);
        for (const { beganNs } of trace.operations) {
          const pending = trace.operations.filter(
            (one) => one.beganNs <= beganNs && one.endedNs > beganNs,
          );
          expect(pending.length).toBeLessThanOrEqual(most);
        }
      }),
    );
  });
});

describe('mix', () => {
  test('a mix draws from its sources in proportion to their weights', () => {
    fc.assert(
      fc.property(
        fc.string(),
        fc.array(fc.integer({ min: 1, max: 9 }), { minLength: 1, maxLength: 5 }),
        (seed, weights) => {
          const shares = weights.map((weight, i): WeightedOperation => [
            weight,
            () => ({ f: `${i}`, value: 0 }),
          ]);
          const trace = simulateSource(mixByWeight(shares, makeRandom(seed)), {
            clients: 3,
            seed,
            max: 4_000,
          });
          const total = weights.reduce((a, b) => a + b, 0);
          for (const [i, weight] of weights.entries()) {
            const share = of(trace, `${i}`).length / 4_000;
            expect(Math.abs(share - weight / total)).toBeLessThan(0.05);
          }
        },
      ),
      { numRuns: 30 },
    );
  });
});

describe('key rotation', () => {
  const rotation = (seed: string, change: { keyOps?: number; perKey?: number } = {}) => {
    const { keyOps = 10, perKey = Infinity } = change;
    const source = (key: string): OperationSource =>
      limitOperations(
        perKey,
        endlessSource(() => ({ f: 'read', key, value: null })),
      );
    return new RotatingKeyOperationSource(
      { weights: [4, 2, 1], keyOps, lastKeysMax: 6, source },
      makeRandom(seed),
    );
  };
  const keysOf = ({ operations }: OperationTrace): string[] =>
    operations.map(({ invocation }) => invocation.key ?? '');

  test('a key is retired after keyOps operations or when its source ends', () => {
    fc.assert(
      fc.property(
        seeds,
        fc.integer({ min: 1, max: 20 }),
        fc.integer({ min: 1, max: 20 }),
        (by, keyOps, perKey) => {
          const trace = simulateSource(rotation(by.seed, { keyOps, perKey }), { ...by, max: 600 });
          const most = Math.min(keyOps, perKey);
          const perEach = [...Map.groupBy(keysOf(trace), (key) => key).values()];
          expect(Math.max(...perEach.map(({ length }) => length))).toBe(most);
          const ended = perEach.filter(({ length }) => length === most);
          expect(ended.length).toBeGreaterThanOrEqual(perEach.length - 3);
        },
      ),
    );
  });

  test('a finished key is reported once and never used again, and the most recent keys stay unfinished', () => {
    fc.assert(
      fc.property(fc.string(), (seed) => {
        const keys = rotation(seed);
        const finished = new Set<string>();
        for (let i = 0; i < 500; i++) {
          const draw = keys.next({ process: 0, client: 0, nowNs: i });
          const key = draw.type === 'invoke' ? draw.invocation.key : undefined;
          expect(key).toMatch(/^k\d+$/);
          expect(finished).not.toContain(key);
          for (const one of keys.takeFinishedKeys()) {
            expect(finished).not.toContain(one);
            finished.add(one);
          }
          const last = keys.finalReadKeys();
          expect(new Set(last).size).toBe(last.length);
          expect(last.filter((key) => finished.has(key))).toEqual([]);
          expect(last.length).toBeLessThanOrEqual(6);
          // A key in neither group would get no final read, not even after a fault.
          const created = 1 + Math.max(...last.map((one) => Number(one.slice(1))));
          expect(finished.size + last.length).toBe(created);
        }
        expect(finished.size).toBeGreaterThan(20);
      }),
      { numRuns: 20 },
    );
  });

  test('a key rotation is exhausted if new keys have no operations', () => {
    const empty = rotation('empty', { perKey: 0 });
    expect(simulateSource(empty, { clients: 2, seed: 'x' })).toEqual({
      operations: [],
      isExhausted: true,
    });
  });

  test('a key rotation forwards completions to the source of each key', () => {
    // Without completions, each key would wait forever after its first operation.
    const source = (key: string): OperationSource =>
      limitConcurrency(
        1,
        endlessSource(() => ({ f: 'read', key, value: null })),
      );
    const options = { weights: [1, 1], keyOps: 30, lastKeysMax: 4, source };
    const keys = new RotatingKeyOperationSource(options, makeRandom('completions'));
    const trace = simulateSource(keys, { clients: 4, seed: 'x', max: 300 });
    expect(trace.operations.length).toBeGreaterThanOrEqual(300);
  });
});

/** A factory that builds a fresh source for each run. */
interface Recipe {
  readonly text: string;
  /** Whether a limit may prevent some operations from being drawn. */
  readonly cuts: boolean;
  readonly operations: number;
  readonly build: (clients: number) => OperationSource;
}

const recipes = fc.letrec<{ tree: Recipe }>((tie) => {
  const one = (
    name: string,
    cuts: boolean,
    build: (source: OperationSource, n: number) => OperationSource,
  ) =>
    fc.tuple(tie('tree'), fc.integer({ min: 0, max: 40 })).map(([part, n]): Recipe => ({
      text: `${name}(${n}, ${part.text})`,
      cuts: cuts || part.cuts,
      operations: part.operations,
      build: (clients) => build(part.build(clients), n),
    }));
  const leaf = fc.integer({ min: 0, max: 6 }).map((n): Recipe => ({
    text: `some(${n})`,
    cuts: false,
    operations: n,
    build: () => some('a', n),
  }));
  return {
    tree: fc.oneof(
      { maxDepth: 4, depthSize: 'small' },
      leaf,
      one('limit', true, (source, n) => limitOperations(n, source)),
      one('limitConcurrency', false, (source, n) => limitConcurrency(1 + (n % 4), source)),
    ),
  };
});

describe('composition', () => {
  const setting = fc.record({
    recipe: recipes.tree,
    seed: fc.string(),
    clients: fc.integer({ min: 3, max: 8 }),
  });

  test('any composition of sources terminates and draws every operation that no limit cuts off', () => {
    fc.assert(
      fc.property(setting, ({ recipe, seed, clients }) => {
        const trace = simulateSource(recipe.build(clients), {
          clients,
          seed,
          outcome: (_, random) => random.pick(['ok', 'fail', 'info'] as const),
        });
        expect(trace.isExhausted).toBe(true);
        const least = recipe.cuts ? 0 : recipe.operations;
        expect(trace.operations.length).toBeGreaterThanOrEqual(least);
        expect(trace.operations.length).toBeLessThanOrEqual(recipe.operations);
      }),
      { numRuns: 500 },
    );
  });

  test('any composition of sources is deterministic for a seed', () => {
    fc.assert(
      fc.property(setting, ({ recipe, seed, clients }) => {
        const once = () => simulateSource(recipe.build(clients), { clients, seed });
        expect(once()).toEqual(once());
      }),
    );
  });
});
