import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { StalenessTracker } from './staleness.ts';

const MS = 1_000_000;

/** Generates runs with one writer of increasing versions and reads of arbitrary versions. */
const runs = fc.record({
  writes: fc.array(
    fc.record({ step: fc.integer({ min: 1, max: 3 }), ms: fc.integer({ min: 1, max: 50 }) }),
    { maxLength: 30 },
  ),
  reads: fc.array(
    fc.record({
      ms: fc.integer({ min: 0, max: 1_500 }),
      version: fc.nat({ max: 90 }),
      node: fc.constantFrom('n1', 'n2', 'n3'),
    }),
    { minLength: 1, maxLength: 40 },
  ),
});

interface Write {
  readonly version: number;
  readonly ns: number;
}

function writesOf(steps: readonly { readonly step: number; readonly ms: number }[]): Write[] {
  let [version, ns] = [0, 0];
  return steps.map(({ step, ms }) => ({ version: (version += step), ns: (ns += ms * MS) }));
}

/** Computes a read's staleness by brute force over all writes. */
function lateness(
  writes: readonly Write[],
  read: { readonly ms: number; readonly version: number },
): { readonly ns: number; readonly versions: number } {
  const invokedNs = read.ms * MS;
  const newer = writes.filter(({ version, ns }) => ns < invokedNs && version > read.version);
  return {
    ns: Math.max(0, ...newer.map(({ ns }) => invokedNs - ns)),
    versions: Math.max(0, ...newer.map(({ version }) => version - read.version)),
  };
}

/** Returns the exact quantile of the values, or 0 if there are none. */
function quantile(values: readonly number[], fraction: number): number {
  const sorted = values.toSorted((a, b) => a - b);
  return sorted[Math.ceil(sorted.length * fraction) - 1] ?? 0;
}

test('measured staleness matches a brute-force computation over the acknowledged writes', () => {
  fc.assert(
    fc.property(runs, ({ writes: steps, reads }) => {
      const writes = writesOf(steps);
      const watch = new StalenessTracker();
      for (const { version, ns } of writes) watch.recordWrite('k', version, ns);
      for (const { ms, ...read } of reads)
        watch.recordRead({ ...read, key: 'k', invokedNs: ms * MS });
      const rows = watch.rows('stale');
      expect(rows.map(({ node }) => node)).toEqual([
        null,
        ...new Set(reads.map(({ node }) => node).toSorted()),
      ]);
      for (const { node, reads: count, stale, age, versions } of rows) {
        const its = reads.filter((read) => node === null || read.node === node);
        const late = its.map((read) => lateness(writes, read)).filter((one) => one.versions > 0);
        expect([count, stale, age.count]).toEqual([its.length, late.length, late.length]);
        const inVersions = late.map((one) => one.versions);
        const inTime = late.map(({ ns }) => ns);
        expect(versions).toEqual({
          p50: quantile(inVersions, 0.5),
          p90: quantile(inVersions, 0.9),
          p99: quantile(inVersions, 0.99),
          max: quantile(inVersions, 1),
        });
        for (const [found, expected] of [
          [age.p50Ns, quantile(inTime, 0.5)],
          [age.p99Ns, quantile(inTime, 0.99)],
          [age.maxNs, quantile(inTime, 1)],
        ] as const) {
          // The histogram keeps three significant digits.
          expect(Math.abs(found - expected)).toBeLessThanOrEqual(expected / 500);
        }
      }
    }),
  );
});

test('a write acknowledged at the moment a read begins does not make the read stale', () => {
  const watch = new StalenessTracker();
  watch.recordWrite('k', 1, 5 * MS);
  watch.recordWrite('k', 2, 9 * MS);
  watch.recordRead({ key: 'k', version: 1, node: 'n1', invokedNs: 9 * MS });
  expect(watch.rows('linearizable')[0]).toMatchObject({ reads: 1, stale: 0 });
});
