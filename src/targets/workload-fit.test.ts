import { expect, test } from 'vitest';
import { workloads } from '../../workloads/index.ts';
import type { Target } from '../contracts/target.ts';
import { makeEtcdTarget } from './etcd/index.ts';
import { makeRaftTarget } from './raft/index.ts';
import { fittingWorkload } from './workload-fit.ts';

const fit = (target: Target, word?: string, models?: readonly string[]) =>
  fittingWorkload(target, { consistency: 'linearizable', models }, workloads.get(word ?? ''));

const mine = (...functions: readonly string[]): Target => ({
  ...makeRaftTarget(),
  name: 'mine',
  functions,
  hasSessions: false,
});

test.each([makeRaftTarget(), makeEtcdTarget(), mine('read', 'write', 'cas')])(
  'the default is register where the target can do it',
  (target) => {
    expect(fit(target)).toMatchObject({
      workload: { name: 'register' },
      workloadRemark: undefined,
    });
  },
);

test.each([
  [['read', 'write'], 'rw-register'],
  [['read', 'incr'], 'counter'],
  [['enqueue', 'dequeue'], 'queue'],
  [['txn'], 'txn'],
])('a target that knows %j alone is given %s, and why is said', (functions, name) => {
  const { workload, workloadRemark } = fit(mine(...functions));
  expect(workload.name).toBe(name);
  expect(workloadRemark).toMatch(`clients do ${name}, as mine cannot do --workload register`);
});

test('a target whose promise is for other models is given one of these', () => {
  const all = ['read', 'write', 'cas', 'get', 'put', 'delete', 'append'];
  expect(fit(mine(...all), undefined, ['kv']).workload.name).toBe('kv');
});

test('a workload that the user named is never replaced', () => {
  const target = mine('read', 'write');
  expect(fit(target, 'churn').workload.name).toBe('churn');
  expect(() => fit(target, 'register')).toThrow('mine cannot do --workload register');
});

test('a target that can do no workload at all is told what the default one needs', () => {
  expect(() => fit(mine('read'))).toThrow(
    expect.objectContaining({ code: 'GONG-E147', why: expect.stringContaining('write, cas') }),
  );
});
