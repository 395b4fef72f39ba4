import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { shareAllowances } from '../lib/processes/shared-allowance.ts';
import { UserError } from '../lib/user-error.ts';
import { applyRequestLimit } from '../plan/flags/request-limit-flag.ts';
import { makeEtcdTarget } from './etcd/index.ts';
import { SharedRequestMeter } from './request-meter.ts';
import { makeS3Target } from './s3/index.ts';

function createMeter(requests: number, bytes: number): SharedRequestMeter {
  const meter = new SharedRequestMeter({ requests, bytes });
  meter.enforce(meter.defaultLimit);
  return meter;
}

/** Lets the meters send in turn, and returns the number of requests until the first refusal. */
function countAdmitted(meters: readonly SharedRequestMeter[], sent: number, received = 0): number {
  for (let count = 0; ; count++) {
    try {
      meters[count % meters.length]?.admit(sent)(received);
    } catch (error) {
      if (error instanceof UserError && error.code === 'GONG-E921') return count;
      throw error;
    }
  }
}

test('the meters of one command share its limit, and the next command has a new one', () => {
  for (let command = 0; command < 2; command++) {
    const sharing = shareAllowances();
    const directory = process.env['GONG_ALLOWANCE_DIR'] ?? '';
    const [idle, ...meters] = Array.from({ length: 4 }, () => createMeter(20_001, Infinity));
    expect(idle?.isLoadSpent()).toBe(false);
    const count = countAdmitted(meters, 0);
    expect(count).toBeLessThanOrEqual(20_001);
    expect(count).toBeGreaterThan(19_990);
    expect(idle?.isLoadSpent()).toBe(true);
    expect(existsSync(directory)).toBe(true);
    sharing?.[Symbol.dispose]();
    expect(existsSync(directory)).toBe(false);
  }
});

test('the bytes of requests and of responses count', () => {
  expect(countAdmitted([createMeter(1000, 1000)], 300)).toBe(3);
  expect(countAdmitted([createMeter(1000, 1000)], 0, 300)).toBe(3);
  // The size of a first response is unknown, but nothing may follow it.
  expect(countAdmitted([createMeter(1000, 1000)], 0, 5000)).toBe(1);
});

test.each([
  [100_000, 90_000],
  [5000, 4000],
  [100, 50],
])('of %i requests, the load gets %i, and the final reads the rest', (limit, load) => {
  const meter = createMeter(limit, Infinity);
  for (let i = 0; i < load; i++) meter.admit(0);
  expect(meter.loadEnd.aborted).toBe(false);
  expect(countAdmitted([meter], 0)).toBe(limit - load);
  expect(meter.loadEnd.aborted).toBe(true);
});

test.each([
  [undefined, 100_000, 2 ** 30],
  ['500', 500, 2 ** 30],
  ['2MiB', 100_000, 2 ** 21],
  ['7, 1KiB', 7, 1024],
  ['none', Infinity, Infinity],
])('--request-limit %s means %d requests and %d bytes', (text, requests, bytes) => {
  expect(applyRequestLimit(text, makeS3Target(), true)).toEqual({ requests, bytes });
});

test.each(['', '0', '-1', '1.5', '5,6', '1GB', '5,0B', '5,'])('the limit %j is refused', (text) => {
  expect(() => applyRequestLimit(text, makeS3Target(), true)).toThrow('is not a number');
});

test('a limit that Gong would not enforce is refused', () => {
  expect(() => applyRequestLimit('5', makeEtcdTarget(), true)).toThrow('cannot be used');
  expect(() => applyRequestLimit('5', makeS3Target(), false)).toThrow('cannot be used');
  expect(applyRequestLimit(undefined, makeS3Target(), false)).toBeUndefined();
});
