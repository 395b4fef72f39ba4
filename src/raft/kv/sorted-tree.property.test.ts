import fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Cursor, SortedTree } from './sorted-tree.ts';

type Rows = [string, number][];

function rowsOf(cursor: Cursor<number>, max = Infinity): Rows {
  const rows: Rows = [];
  while (rows.length < max && cursor.next()) rows.push([cursor.key, cursor.value]);
  return rows;
}

const sorted = (map: ReadonlyMap<string, number>): Rows =>
  [...map].sort(([a], [b]) => (a < b ? -1 : 1));

/** A run of ascending, descending or scattered keys that are all written or all deleted. */
const keyRun = fc.record({
  isDelete: fc.boolean(),
  from: fc.nat(3000),
  step: fc.constantFrom(1, -1, 7, 1009),
  count: fc.integer({ min: 1, max: 400 }),
});
const keyOf = (number: number): string => `${((number % 3000) + 3000) % 3000}`;

test('SortedTree behaves like a sorted Map, and frozen cursors are unaffected by later changes', () => {
  fc.assert(
    fc.property(fc.array(keyRun, { maxLength: 30 }), fc.nat(50), (keyRuns, read) => {
      const tree = new SortedTree<number>();
      const map = new Map<string, number>();
      const frozen: { cursor: Cursor<number>; expected: Rows; seen: Rows }[] = [];
      let value = 0;
      for (const { isDelete, from, step, count } of keyRuns) {
        const expected = sorted(map);
        frozen.push({ cursor: tree.createSnapshotCursor(), expected, seen: [] });
        for (let i = 0; i < count; i++) {
          const key = keyOf(from + i * step);
          const wasThere = isDelete ? tree.delete(key) : tree.set(key, value);
          expect(wasThere).toBe(isDelete ? map.delete(key) : undefined);
          if (!isDelete) map.set(key, value++);
          // The frozen cursors are read incrementally while the tree changes.
          if (i % 50 === 0) for (const f of frozen) f.seen.push(...rowsOf(f.cursor, read));
        }
        expect(tree.size).toBe(map.size);
      }
      expect(rowsOf(tree.cursor())).toEqual(sorted(map));
      for (let i = 0; i < 3000; i += 97) {
        expect(tree.get(keyOf(i))).toBe(map.get(keyOf(i)));
        const from = keyOf(i);
        const expected = sorted(map).filter(([key]) => key >= from);
        expect(rowsOf(tree.cursor(from), 3)).toEqual(expected.slice(0, 3));
      }
      for (const { cursor, expected, seen } of frozen) {
        expect([...seen, ...rowsOf(cursor)]).toEqual(expected);
      }
    }),
    { numRuns: 100 },
  );
});

test('SortedTree accepts any Unicode string as a key, including the empty string', () => {
  fc.assert(
    fc.property(fc.array(fc.string({ unit: 'binary', maxLength: 5 })), (keys) => {
      const tree = new SortedTree<number>();
      for (const [i, key] of keys.entries()) tree.set(key, i);
      const map = new Map(keys.map((key, i) => [key, i]));
      expect(rowsOf(tree.cursor())).toEqual(sorted(map));
    }),
  );
});
