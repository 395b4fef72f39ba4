import { expect, test } from 'vitest';
import { OldKeys } from './old-keys.ts';

test('a small sample has keys of every age, and keeps exactly those open', () => {
  const open = new Set<string>();
  const holdKey = (key: string) => {
    open.add(key);
    return { [Symbol.dispose]: () => void open.delete(key) };
  };
  const old = new OldKeys({ holdKey });
  for (let i = 0; i < 10_000; i++) old.add(String(i));
  const read = new Set(Array.from({ length: open.size }, () => old.next()));
  expect(read).toEqual(open);
  expect(open.size).toBeLessThan(60);
  const ages = Array.from(open, (key) => 10_000 - Number(key));
  for (const least of [1, 10, 100, 1_000, 5_000])
    expect(ages.some((age) => age >= least && age <= 2 * least)).toBe(true);
  old[Symbol.dispose]();
  expect(open.size).toBe(0);
});
