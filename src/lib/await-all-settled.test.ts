import { expect, test } from 'vitest';
import { awaitAllSettled } from './await-all-settled.ts';

test('waiting for all tasks reports the first failure only after every task has settled', async () => {
  const last = Promise.withResolvers<string>();
  let isReported = false;
  const all = awaitAllSettled([
    last.promise,
    Promise.reject(new Error('first')),
    Promise.reject('later'),
  ]);
  const reported = all.catch((error: unknown) => {
    isReported = true;
    return error;
  });
  await new Promise((resolve) => setImmediate(resolve));
  expect(isReported).toBe(false);
  last.resolve('done');
  expect(await reported).toEqual(new Error('first'));
  expect(await awaitAllSettled([Promise.resolve(1), Promise.resolve(2)])).toEqual([1, 2]);
});
