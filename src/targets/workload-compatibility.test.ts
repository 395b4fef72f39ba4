import { expect, test } from 'vitest';
import { workloads } from '../../workloads/index.ts';
import type { Target } from '../contracts/target.ts';
import { makeEtcdTarget } from './etcd/index.ts';
import { makeRaftTarget } from './raft/index.ts';
import { chooseWorkload } from './workload-compatibility.ts';

const choose = (target: Target, name?: string, models?: readonly string[]) =>
  chooseWorkload(target, { consistency: 'linearizable', models }, workloads.get(name ?? ''));

const targetWithFunctions = (...functions: readonly string[]): Target => ({
  ...makeRaftTarget(),
  name: 'mine',
  functions,
  hasSessions: false,
});

test.each([makeRaftTarget(), makeEtcdTarget(), targetWithFunctions('read', 'write', 'cas')])(
  'the register workload is the default for a target that supports it',
  (target) => {
    expect(choose(target)).toMatchObject({
      workload: { name: 'register' },
      workloadNote: undefined,
    });
  },
);

test.each([
  [['read', 'write'], 'rw-register'],
  [['read', 'incr'], 'counter'],
  [['enqueue', 'dequeue'], 'queue'],
  [['txn'], 'txn'],
])(
  'a target that supports only %j defaults to the %s workload, with an explanation',
  (functions, name) => {
    const { workload, workloadNote } = choose(targetWithFunctions(...functions));
    expect(workload.name).toBe(name);
    expect(workloadNote).toMatch(`using workload ${name},`);
  },
);

test("the default workload matches a model that the target's guarantee lists", () => {
  const all = ['read', 'write', 'cas', 'get', 'put', 'delete', 'append'];
  expect(choose(targetWithFunctions(...all), undefined, ['kv']).workload.name).toBe('kv');
});

test('a workload that the user requested is never replaced', () => {
  const target = targetWithFunctions('read', 'write');
  expect(choose(target, 'churn').workload.name).toBe('churn');
  expect(() => choose(target, 'register')).toThrow('--workload register');
});

test('the error for a target that supports no workload lists the operations that the default needs', () => {
  expect(() => choose(targetWithFunctions('read'))).toThrow(
    expect.objectContaining({ code: 'GONG-E147', why: expect.stringContaining('write, cas') }),
  );
});

test('the error for a target file with custom functions suggests a workload file', () => {
  const target = { ...targetWithFunctions('deposit', 'balance'), hasCustomClients: true };
  expect(() => choose(target)).toThrow(
    expect.objectContaining({
      code: 'GONG-E147',
      why: expect.stringContaining('no built-in workload calls deposit'),
      fix: expect.stringContaining('pass your workload file as --workload'),
    }),
  );
  expect(() => choose(target, 'register')).toThrow('--workload register');
});
