import { expect, test } from 'vitest';
import { ELLE_CASES, mistakeIn } from './testing/elle-cases.ts';

test.each(ELLE_CASES)('$objects $history at $level, where Elle finds $elle', (its) => {
  expect(mistakeIn(its)).toBeUndefined();
});
