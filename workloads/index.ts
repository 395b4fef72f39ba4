import type { Workload } from '../src/contracts/workload.ts';
import { append, listing, set } from './elements.ts';
import { bank } from './bank.ts';
import { churn } from './churn.ts';
import { counter } from './counter.ts';
import { putDelete, writeDelete } from './deletes.ts';
import { makeCounterWorkloads } from './eventual.ts';
import { informer } from './informer.ts';
import { kubernetes } from './kubernetes.ts';
import { kv } from './kv.ts';
import { listAppend, rwTransactions, longFork, writeSkew } from './isolation.ts';
import { leaderElection } from './leader-election.ts';
import { lock } from './lock.ts';
import { maelstromWorkloads } from './maelstrom.ts';
import { queue } from './queue.ts';
import { register, rwRegister, sessions } from './register.ts';
import { staleness } from './staleness.ts';
import { txn } from './txn.ts';
import { watch } from './watch.ts';
import { lease } from './lease.ts';
import { visibility } from './visibility.ts';

export { maelstromWorkloads };
export { resolveWorkloadSettings } from './settings.ts';

/** The workloads from which a hunt or a suite chooses, by name. */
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
    informer,
    leaderElection,
    listAppend,
    rwTransactions,
    longFork,
    writeSkew,
    putDelete,
    writeDelete,
    lease,
    listing,
  ].map((workload) => [workload.name, workload]),
);

/** Every workload that `--workload` may name. */
export const namedWorkloads: ReadonlyMap<string, Workload> = new Map([
  ...workloads,
  [visibility.name, visibility],
  ...maelstromWorkloads,
  ...makeCounterWorkloads('incr').map((workload) => [workload.name, workload] as const),
]);
