import { expect, test } from 'vitest';
import { formatSize, parseSize } from './size.ts';

test.each([
  ['0B', 0],
  ['512B', 512],
  ['256KiB', 262_144],
  ['1.5MiB', 1_572_864],
  ['2GiB', 2 ** 31],
])('parseSize reads %s as %d bytes', (text, bytes) => expect(parseSize(text)).toBe(bytes));

test.each(['', '12', 'MiB', '1MB', '1 MiB', '-1B', '1e3B', '0x1B'])(
  'parseSize rejects %o',
  (text) => expect(parseSize(text)).toBeUndefined(),
);

test('formatSize shows a decimal only for values below 10', () => {
  const sizes = [0, 5, 1536, 25 * 1024 ** 2, 2.25 * 1024 ** 3];
  expect(sizes.map(formatSize)).toEqual(['0 B', '5 B', '1.5 KiB', '25 MiB', '2.3 GiB']);
});
