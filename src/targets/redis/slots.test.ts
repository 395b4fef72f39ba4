import { expect, test } from 'vitest';
import { findHashTag, slotOf } from './slots.ts';

test('a slot is the CRC16 of the bytes of a key (Redis Cluster specification, appendix A)', () => {
  expect(['123456789', 'foo', '', 'ключ'].map(slotOf)).toEqual([0x31c3, 12_182, 0, 10_303]);
});

test.each([
  ['{user1000}.following', 'user1000'],
  ['foo{{bar}}zap', '{bar'],
  ['foo{bar}{zap}', 'bar'],
  ['a}b{c}', 'c'],
])('only the hash tag of %s counts', (key, tag) => {
  expect(slotOf(key)).toBe(slotOf(tag));
});

test('an empty or open tag is no tag', () => {
  expect(slotOf('foo{}{bar}')).toBe(8363);
  expect(slotOf('foo{bar')).not.toBe(slotOf('bar'));
});

test.each([0, 5460, 16_383])('a shard with only the slot %i has a hash tag', (slot) => {
  expect(slotOf(`gong-run-k0${findHashTag([[slot, slot]])}`)).toBe(slot);
});
