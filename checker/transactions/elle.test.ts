import { expect, test } from 'vitest';
import { ELLE_CASES, checkElleCase } from './testing/elle-cases.ts';

test.each(ELLE_CASES)(
  'the Elle test case $objects $history gets the expected verdict at $level (Elle finds $elle)',
  (elleCase) => {
    expect(checkElleCase(elleCase)).toBeUndefined();
  },
);
