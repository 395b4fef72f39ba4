import { expect, test } from 'vitest';
import { OperationStream } from './operations.ts';
import { findIgnoredUpdate, findShortScans, type PerformOperation } from './spot-checks.ts';

const stream = new OperationStream({ keys: 30, distribution: 'uniform', valueBytes: 20 }, [], '1');

function createStore({ updates = true, rowsMax = Infinity } = {}): PerformOperation {
  const values = new Map(Array.from({ length: 30 }, (_, i) => [stream.keyName(i), 'old']));
  return async ({ f, key = '', value }) => {
    if (f === 'write' && updates) values.set(key, value as string);
    if (f !== 'scan') return values.get(key);
    // The collation is descending.
    return [...values.keys()]
      .filter((one) => one <= key)
      .slice(0, Math.min(rowsMax, Number(value)));
  };
}

test.for([findIgnoredUpdate, findShortScans])(
  'neither a correct store nor an error is accused (%#)',
  async (check) => {
    expect(await check(stream, createStore())).toBeUndefined();
    expect(await check(stream, async () => undefined)).toBeUndefined();
  },
);

test('ignored updates and truncated scans are found', async () => {
  expect(await findIgnoredUpdate(stream, createStore({ updates: false }))).toContain('old value');
  expect(await findShortScans(stream, createStore({ rowsMax: 29 }))).toContain('no scan of 30');
});
