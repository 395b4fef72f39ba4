import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { MinimumHeap } from './minimum-heap.ts';
import { RangeMinimumTree } from './queues/minimum-tree.ts';
import { DenseIdMap } from './numbering.ts';
import { PredecessorBitSet } from './queues/point-set.ts';
import { IntervalTree } from './queues/span-tree.ts';

const small = fc.integer({ min: 0, max: 70 });

test('MinimumHeap returns its items in ascending order', () => {
  fc.assert(
    fc.property(fc.array(fc.integer({ min: 0, max: 50 }), { maxLength: 60 }), (items) => {
      const heap = new MinimumHeap(items.length);
      for (const item of items) heap.push(item);
      const popped = items.map(() => heap.pop());
      expect(popped).toEqual(items.toSorted((a, b) => a - b));
      expect(heap.size).toBe(0);
    }),
  );
});

test('Numbering gives ids consecutive numbers in the order in which they are added', () => {
  const dense = fc.array(fc.integer({ min: -20, max: 60 }), { maxLength: 50 });
  const sparse = fc.array(fc.integer(), { maxLength: 50 });
  fc.assert(
    fc.property(fc.oneof(dense, sparse), fc.array(fc.integer()), (ids, others) => {
      const numbers = new DenseIdMap([ids]);
      const known: number[] = [];
      for (const id of ids) {
        if (!known.includes(id)) known.push(id);
        expect(numbers.getOrAssignNumber(id)).toBe(known.indexOf(id));
      }
      expect(numbers.size).toBe(known.length);
      for (const id of [...ids, ...others]) expect(numbers.get(id)).toBe(known.indexOf(id));
    }),
  );
});

/** Converts the large sentinel values of removed items to Infinity. */
function sentinelToInfinity(number: number): number {
  return number > 1_000_000 ? Infinity : number;
}

test('RangeMinimumTree finds the same range minima as a linear scan', () => {
  const change = fc.tuple(small, small, fc.integer({ min: -3, max: 3 }), fc.boolean());
  const numbers = fc.array(fc.integer({ min: 0, max: 9 }), { minLength: 1, maxLength: 70 });
  fc.assert(
    fc.property(numbers, fc.array(change, { maxLength: 40 }), (initial, changes) => {
      const tree = new RangeMinimumTree(Int32Array.from(initial));
      const array = [...initial];
      for (const [one, other, amount, takesOut] of changes) {
        const begin = Math.min(one, other, array.length - 1);
        const end = Math.min(Math.max(one, other), array.length);
        if (takesOut) {
          tree.remove(begin);
          array[begin] = Infinity;
        } else {
          tree.addToRange(begin, end, amount);
          for (let i = begin; i < end; i++) array[i] = (array[i] ?? 0) + amount;
        }
        const least = Math.min(...array);
        expect(sentinelToInfinity(tree.minimum)).toBe(least);
        const first = least === Infinity ? 0 : tree.indexOfMinimum();
        expect(first).toBe(least === Infinity ? 0 : array.indexOf(least));
        const beyond = Math.min(end + 1, array.length);
        expect(sentinelToInfinity(tree.rangeMinimum(begin, beyond))).toBe(
          Math.min(...array.slice(begin, beyond)),
        );
      }
    }),
  );
});

test('PredecessorBitSet finds the greatest member below a bound', () => {
  const point = fc.integer({ min: 0, max: 39_999 });
  fc.assert(
    fc.property(
      fc.array(point),
      fc.array(fc.integer({ min: 0, max: 40_000 })),
      (points, bounds) => {
        const set = new PredecessorBitSet(40_000);
        for (const each of points) set.add(each);
        for (const bound of [...bounds, ...points, 0, 40_000]) {
          expect(set.predecessor(bound)).toBe(
            Math.max(-1, ...points.filter((each) => each < bound)),
          );
        }
      },
    ),
  );
});

test('IntervalTree returns every interval that covers a point exactly once', () => {
  const span = fc.tuple(small, fc.integer({ min: 1, max: 30 }));
  fc.assert(
    fc.property(fc.array(span, { maxLength: 30 }), fc.array(small), (spans, points) => {
      const ends = new Int32Array(71);
      for (const [begin, length] of spans) ends[begin] = begin + length;
      const tree = new IntervalTree(ends.slice());
      for (const point of points) {
        const expected: number[] = [];
        for (const [begin, end] of ends.entries()) {
          if (begin > point || end <= point) continue;
          expected.push(begin);
          ends[begin] = 0;
        }
        const taken: number[] = [];
        for (
          let next = tree.removeIntervalCovering(point);
          next >= 0;
          next = tree.removeIntervalCovering(point)
        ) {
          taken.push(next);
        }
        expect(taken.toSorted((a, b) => a - b)).toEqual(expected);
      }
    }),
  );
});
