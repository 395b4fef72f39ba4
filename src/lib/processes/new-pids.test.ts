import { expect, test } from 'vitest';
import { omitOlderPids } from './new-pids.ts';

const PIDS = [1, 400, 500, 20_000, 20_010, 30_000];
const FIRST = { pid: 20_000, forksBefore: 1_000 };
const CYCLE = { forks: 1_050, lastPid: 20_040, pidMax: 32_768 };

test('only the pids from the first to the last assigned one can be new, also across the end of the cycle', () => {
  expect(omitOlderPids(PIDS, FIRST, CYCLE)).toEqual([20_000, 20_010]);
  const wrapped = omitOlderPids(PIDS, { ...FIRST, pid: 30_000 }, { ...CYCLE, lastPid: 400 });
  expect(wrapped).toEqual([1, 400, 30_000]);
});

test.each([
  ['a whole cycle may have passed', { forks: 40_000 }],
  ['a sandbox reports a constant count', { forks: 1_000 }],
  ['the count is unknown', { forks: NaN }],
  ['the last pid is unknown', { lastPid: NaN }],
  ['the highest pid is unknown', { pidMax: NaN }],
])('any pid can be new if %s', (_, change) => {
  expect(omitOlderPids(PIDS, FIRST, { ...CYCLE, ...change })).toEqual(PIDS);
});
