import { expect, test } from 'vitest';
import { makeEtcdTarget } from './index.ts';

test.each([
  ['panic: tocommit(12) is out of range [lastIndex(3)].', true],
  ['{"level":"warn","msg":"alarm raised","alarm":"CORRUPT","from":"8e9e"}', true],
  ['{"level":"warn","msg":"alarm raised","alarm":"NOSPACE","from":"8e9e"}', false],
  ['panic: failed to find local ID in cluster', false],
])('whether the etcd log line %s counts as a crash is %s', (line, isFatal) => {
  expect(makeEtcdTarget().fatalPatterns?.some((one) => one.test(line))).toBe(isFatal);
});
