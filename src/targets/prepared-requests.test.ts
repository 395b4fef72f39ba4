import { expect, test } from 'vitest';
import type { Target } from '../contracts/target.ts';
import { makeEtcdTarget } from './etcd/index.ts';
import { makeRaftTarget } from './raft/index.ts';

const read = { f: 'read', key: 'k', value: null };

function prepareRequest(
  target: Target,
  readMode: string,
  model = 'cas-register',
  invocation = read,
) {
  return target.requests?.buildRequest(invocation, { readMode, model });
}

test('the raft and etcd targets convert an operation to an HTTP request in the given read mode', () => {
  expect(prepareRequest(makeRaftTarget(), 'lease')).toEqual({
    method: 'GET',
    path: '/kv/k?consistency=lease',
  });
  const body = (readMode: string): unknown =>
    JSON.parse(prepareRequest(makeEtcdTarget(), readMode)?.body ?? '');
  expect(body('linearizable')).toEqual({ key: 'aw==' });
  expect(body('serializable')).toEqual({ key: 'aw==', serializable: true });
});

test('an operation that needs several requests has no prepared request', () => {
  const acquire = { f: 'acquire', key: 'k', value: null };
  const expiring = { ...acquire, value: 500 as never };
  expect(prepareRequest(makeEtcdTarget(), 'linearizable', 'lease-lock', expiring)).toBeUndefined();
  expect(prepareRequest(makeRaftTarget(), 'lease', 'cas-register', acquire)).toBeUndefined();
});
