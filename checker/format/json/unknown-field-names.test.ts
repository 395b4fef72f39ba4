import { expect, test } from 'vitest';
import { UnknownFieldNames } from './unknown-field-names.ts';

test('each unknown field name gets a distinct number, up to 16 names', () => {
  const names = new UnknownFieldNames();
  const numbers = Array.from({ length: 18 }, (_, i) => {
    const bytes = new TextEncoder().encode(`"name${i}"`);
    const number = names.internName(bytes, 1, bytes.length - 1);
    expect(names.internName(bytes, 1, bytes.length - 1)).toBe(number);
    return number;
  });
  expect(numbers).toEqual([...Array.from({ length: 16 }, (_, i) => i), -1, -1]);
  expect(names.nameAt(3)).toBe('name3');
});
