import { expect, test } from 'vitest';
import { SECOND } from '../src/lib/duration.ts';
import { makeRandom } from '../src/lib/prng.ts';
import { staleness } from './staleness.ts';

test.each([
  [10, 2],
  [10, 15],
  [10, 1_000],
  [80, 50],
  [2_000, 100],
])('%d clients at %d/s keep sending mostly reads, and some mutations', (concurrency, rate) => {
  const generator = staleness.generator(
    { concurrency, keyOps: 200, values: undefined },
    makeRandom('1'),
  );
  const functions = Array.from({ length: 1_000 }, (_, i) => {
    const decision = generator.next({
      client: i % concurrency,
      process: i,
      nowNs: (i * SECOND) / rate,
    });
    return decision.type === 'invoke' ? decision.invocation.f : undefined;
  });
  const reads = functions.slice(-500).filter((f) => f === 'read').length;
  expect(reads).toBeGreaterThan(350);
  expect(reads).toBeLessThan(490);
});
