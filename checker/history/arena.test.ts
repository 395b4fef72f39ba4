import { expect, test } from 'vitest';
import { SequenceInterner } from './arena.ts';
import { mulberry32 } from '../testing/generate.ts';

test('the arena keeps different contents apart even if their hashes collide', () => {
  // This many 32-bit hashes give about fifty collisions.
  const count = 600_000;
  const arena = new SequenceInterner(false);
  const random = mulberry32(1);
  const known = new Map<number, number>();
  const words = new Int32Array(2);
  const bytes = new Uint8Array(words.buffer);
  for (let i = 0; i < count; i++) {
    words[0] = i;
    words[1] = Math.floor(random() * 2 ** 32);
    const index = i % 2 === 0 ? arena.entry(1, words, 0, 2) : arena.internBytes(1, bytes, 0, 8);
    if (i % 97 === 0) known.set(i, words[1]);
    if (index !== i) throw new Error(`entry ${i} was confused with entry ${index}`);
  }
  expect(arena.count).toBe(count);
  for (const [i, second] of known) {
    words[0] = i;
    words[1] = second;
    const index = i % 2 === 0 ? arena.entry(1, words, 0, 2) : arena.internBytes(1, bytes, 0, 8);
    expect(index).toBe(i);
  }
});

test('arena entries that differ only in kind or length are distinct', () => {
  const arena = new SequenceInterner(false);
  const words = Int32Array.of(0, 0, 0);
  const bytes = new Uint8Array(8);
  const all = [
    arena.entry(0, words, 0, 0),
    arena.entry(1, words, 0, 0),
    ...[1, 2, 3].map((length) => arena.entry(1, words, 0, length)),
    ...[1, 2, 3, 4, 5].map((length) => arena.internBytes(2, bytes, 0, length)),
  ];
  expect(all).toEqual(all.map((_, i) => i));
  expect(all.map((index) => arena.kind(index))).toEqual([0, 1, 1, 1, 1, 2, 2, 2, 2, 2]);
  expect(all.map((index) => arena.getEntryLength(index))).toEqual([0, 0, 1, 2, 3, 1, 2, 3, 4, 5]);
});

test('an arena created from a snapshot sees the old entries and adds new ones privately', () => {
  for (const isShared of [false, true]) {
    const first = new SequenceInterner(isShared);
    const word = (value: number): Int32Array => Int32Array.of(value);
    for (let value = 0; value < 100; value++) first.entry(1, word(value), 0, 1);
    const others = [1, 2].map(() => SequenceInterner.from(structuredClone(first.snapshot())));
    for (let value = 100; value < 110; value++) {
      // The same new numbers refer to different entries in each arena.
      expect(first.entry(1, word(value), 0, 1)).toBe(value);
      for (const [i, other] of others.entries()) {
        expect(other.entry(1, word(1000 * i + value), 0, 1)).toBe(value);
      }
    }
    for (const [i, other] of others.entries()) {
      expect(other.count).toBe(110);
      for (let value = 0; value < 110; value++) {
        const content = value < 100 ? value : 1000 * i + value;
        expect(other.entry(1, word(content), 0, 1)).toBe(value);
        expect([...other.words(value)]).toEqual([content]);
      }
    }
    expect(() => others[0]?.snapshot()).toThrow('cannot snapshot');
  }
});
