import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { arePackedCountsAtMost, ConfigurationCache, computePackedCounterLayout } from './memo.ts';

test('arePackedCountsAtMost on packed counters agrees with comparing each counter separately', () => {
  let atMost = 0;
  fc.assert(
    fc.property(
      fc
        .array(fc.constantFrom(1, 2, 3, 7, 8, 100, 70_000, 2 ** 30), {
          minLength: 1,
          maxLength: 12,
        })
        .chain((maxima) =>
          fc.record({
            maxima: fc.constant(maxima),
            a: fc.tuple(...maxima.map((max) => fc.integer({ min: 0, max }))),
            more: fc.tuple(...maxima.map(() => fc.constantFrom(0, 0, 0, 1, -1))),
          }),
        ),
      ({ maxima, a, more }) => {
        const { wordCount, wordOf, increments, guards } = computePackedCounterLayout(maxima);
        const b = a.map((each, i) => Math.min(maxima[i] ?? 0, Math.max(0, each + (more[i] ?? 0))));
        const pack = (numbers: readonly number[]): Int32Array => {
          const packed = new Int32Array(wordCount);
          for (const [i, each] of numbers.entries()) {
            const word = wordOf[i] ?? 0;
            packed[word] = (packed[word] ?? 0) + Math.imul(each, increments[i] ?? 0);
          }
          return packed;
        };
        const [packedA, packedB] = [pack(a), pack(b)];
        const found = guards.every((guard, i) =>
          arePackedCountsAtMost(packedA[i] ?? 0, packedB[i] ?? 0, guard),
        );
        const expected = a.every((each, i) => each <= (b[i] ?? 0));
        if (expected) atMost++;
        expect(found).toBe(expected);
      },
    ),
    { numRuns: 5_000 },
  );
  expect(atMost).toBeGreaterThan(500);
  expect(atMost).toBeLessThan(4_500);
});

test('the search cache reports a hit only if an equal or dominating configuration was added', () => {
  const seen = { known: 0, forgotten: 0 };
  fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.nat(9), fc.nat(3), fc.nat(15), fc.nat(3)), {
        minLength: 100,
        maxLength: 300,
      }),
      fc.constantFrom(0, 3_000, Infinity),
      (steps, bytesMax) => {
        const key = new Int32Array(1);
        const constraints = new Int32Array(1);
        const used = new Int32Array(1);
        const { guards } = computePackedCounterLayout([3]);
        const memo = new ConfigurationCache({ key, constraints, used, guards }, bytesMax);
        const added: (readonly number[])[] = [];
        for (const [position, stepKey, stepConstraints, stepUsed] of steps) {
          key[0] = stepKey;
          constraints[0] = stepConstraints;
          used[0] = stepUsed;
          const isNew = memo.addUnlessDominated(position, 7);
          const isDominated = added.some(
            ([p, k, b = 0, u = 0]) =>
              p === position && k === stepKey && (b & ~stepConstraints) === 0 && u <= stepUsed,
          );
          if (!isNew) seen.known++;
          // An evicted configuration may count as new again, but a false hit is never allowed.
          expect([isDominated, isDominated && bytesMax === Infinity]).toContain(!isNew);
          added.push([position, stepKey, stepConstraints, stepUsed]);
        }
        seen.forgotten += memo.evictedCount;
        expect(memo.bytes).toBeLessThanOrEqual(Math.max(bytesMax, 2_000));
      },
    ),
    { numRuns: 300 },
  );
  expect(seen.known).toBeGreaterThan(1_000);
  expect(seen.forgotten).toBeGreaterThan(1_000);
});
