import { afterEach, expect, test, vi } from 'vitest';
import { RewindableHistoryInput } from '../histories/input.ts';
import { checkText, formatEdn } from './testing/check-text.ts';

afterEach(() => void vi.restoreAllMocks());

test.each([
  [', :final? true', true],
  ['', 'unknown'],
])('one pass over a log finds the flags of its reads: "%s"', async (flag, valid) => {
  const source = vi.spyOn(RewindableHistoryInput.prototype, 'source');
  const text = formatEdn(['0 invoke add 1', '0 ok add 1', '0 invoke read', `0 ok read [1]${flag}`]);
  expect(await checkText(text, 'eventual-set')).toMatchObject({ valid });
  expect(source).toHaveBeenCalledOnce();
});
