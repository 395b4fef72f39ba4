import { expect, test } from 'vitest';
import { formatCheckTime } from './check-time.ts';

test.each([
  ['unknown', 0, 'stopped after 500 ms'],
  ['unknown', 2e8, 'stopped after 700 ms'],
  [true, 2e8, 'decided in 200 ms'],
] as const)('the time of the verdict %s after a search of %d ns', (valid, elapsedNs, text) => {
  expect(formatCheckTime({ valid, readNs: 5e8, elapsedNs })).toBe(text);
});
