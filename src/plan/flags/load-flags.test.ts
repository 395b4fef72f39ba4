import { expect, test } from 'vitest';
import { register } from '../../../workloads/register.ts';
import { UserError } from '../../lib/user-error.ts';
import { parseLoadFlags, parseOperationTimeout } from './load-flags.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../../lib/options/values.ts';

const read = (change: Partial<RunFlags>) =>
  parseLoadFlags({ ...DEFAULT_RUN_FLAGS, ...change }, register);

function codeOf(parse: () => unknown): string {
  try {
    parse();
  } catch (error) {
    if (error instanceof UserError) return error.code;
    throw error;
  }
  return 'accepted';
}

test("without --rate the load is a closed loop with the workload's default settings", () => {
  expect(read({})).toEqual({
    concurrency: 10,
    keyOps: 200,
    values: undefined,
    ratePerSecond: undefined,
    settings: { readShare: 0.5, keys: 8 },
  });
});

test('workload settings are separated from target settings in --set', () => {
  const set = ['raft.fsync=never', 'workload.readShare=0.9', 'raft.readMode=stale'];
  expect(read({ set }).settings).toEqual({ readShare: 0.9, keys: 8 });
});

test.each<[string, Partial<RunFlags>]>([
  ['GONG-E062', { rate: '0/s' }],
  ['GONG-E062', { keyOps: '0' }],
  ['GONG-E062', { concurrency: '0' }],
  ['accepted', { rate: '0.001/s' }],
  ['GONG-E161', { set: ['workload.readShare=2'] }],
  ['GONG-E161', { set: ['workload.=1'] }],
])('parsing the load flags yields %s for %j', (code, change) => {
  expect(codeOf(() => read(change))).toBe(code);
});

test('--operation-timeout accepts any positive duration that a timer supports', () => {
  expect(parseOperationTimeout('5s')).toBe(5e9);
  expect(parseOperationTimeout('1us')).toBe(1e3);
  expect(parseOperationTimeout('1h')).toBe(3600e9);
  expect(codeOf(() => parseOperationTimeout('600h'))).toBe('GONG-E164');
  expect(codeOf(() => parseOperationTimeout('0s'))).toBe('GONG-E062');
});
