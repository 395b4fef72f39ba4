import { expect, test } from 'vitest';
import { toStoreError } from './store-error.ts';

test.each([
  ['mvcc: required revision has been compacted', 'revision'],
  ['etcdserver: requested lease not found', 'lease'],
  ['etcdserver: no leader', undefined],
])('the error "%s" is kept and classified', (error, missing) => {
  expect(toStoreError(error)).toEqual({ error, missing });
});
