import { expect, test } from 'vitest';
import { Forms, Incomplete } from './forms.ts';

test('names that begin alike stay apart, and a repeated text counts its lines again', () => {
  const forms = new Forms();
  forms.bytes = new TextEncoder().encode(':stock :stocks :stock "a\nb" "a\nb" :stock');
  const names = Array.from({ length: 5 }, () => forms.textOf(forms.atom()));
  expect(names).toEqual(['stock', 'stocks', 'stock', 'a\nb', 'a\nb']);
  expect(forms.line).toBe(3);
  expect(() => forms.atom(), 'the last name may go on in the next piece').toThrow(Incomplete);
});
