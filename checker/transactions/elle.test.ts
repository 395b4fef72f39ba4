import { expect, test } from 'vitest';
import { ELLE_CASES, mistakeIn } from './testing/elle-cases.ts';

test.each(ELLE_CASES)(
  'the Elle test case $objects $history gets the expected verdict at $level (Elle finds $elle)',
  (its) => {
    expect(mistakeIn(its)).toBeUndefined();
  },
);
