import type { Workload } from '../src/contracts/workload.ts';
import { append } from './append.ts';
import { bank } from './bank.ts';
import { churn } from './churn.ts';
import { counter } from './counter.ts';
import { kubernetes } from './kubernetes.ts';
import { kv } from './kv.ts';
import { listAppend } from './list-append.ts';
import { lock } from './lock.ts';
import { longFork } from './long-fork.ts';
import { queue } from './queue.ts';
import { register } from './register.ts';
import { rwRegister } from './rw-register.ts';
import { rwTransactions } from './rw-transactions.ts';
import { sessions } from './sessions.ts';
import { set } from './set.ts';
import { staleness } from './staleness.ts';
import { txn } from './txn.ts';
import { watch } from './watch.ts';
import { writeSkew } from './write-skew.ts';

export { resolveWorkloadSettings } from './settings.ts';

/** All workloads by name. */
export const workloads: ReadonlyMap<string, Workload> = new Map(
  [
    register,
    rwRegister,
    sessions,
    kv,
    txn,
    bank,
    counter,
    append,
    set,
    queue,
    lock,
    staleness,
    churn,
    watch,
    kubernetes,
    listAppend,
    rwTransactions,
    longFork,
    writeSkew,
  ].map((workload) => [workload.name, workload]),
);
