import { expect, test } from 'vitest';
import { allEnded } from './all-ended.ts';

test('waiting for all tasks reports the first failure only after every task has settled', async () => {
  const last = Promise.withResolvers<string>();
  let isTold = false;
  const all = allEnded([last.promise, Promise.reject(new Error('first')), Promise.reject('later')]);
  const told = all.catch((error: unknown) => {
    isTold = true;
    return error;
  });
  await new Promise((resolve) => setImmediate(resolve));
  expect(isTold).toBe(false);
  last.resolve('done');
  expect(await told).toEqual(new Error('first'));
  expect(await allEnded([Promise.resolve(1), Promise.resolve(2)])).toEqual([1, 2]);
});
