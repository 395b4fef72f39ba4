import type { ConsistencyPromise, Target } from '../contracts/target.ts';
import type { Workload } from '../contracts/workload.ts';
import { defined } from '../lib/assert.ts';
import type { UserError } from '../lib/user-error.ts';
import { workloads } from '../../workloads/index.ts';
import { usageError } from '../lib/failure-message.ts';

/** What clients do where nobody says it. */
const WORKLOAD_DEFAULT = defined(workloads.get('register'), 'the default is a workload');

export interface FittingWorkload {
  readonly workload: Workload;
  /** Why it is not the default one, where nobody named it. */
  readonly workloadRemark: string | undefined;
}

/**
 * The workload that was named; else the default one, or the first that this target can do.
 *
 * @throws UserError (`usage`, GONG-E147) when the target cannot do the named one, or none at all
 */
export function fittingWorkload(
  target: Target,
  promise: ConsistencyPromise,
  named: Workload | undefined,
): FittingWorkload {
  const wanted = named ?? WORKLOAD_DEFAULT;
  const unfit = misfit(target, promise, wanted);
  if (unfit === undefined) return { workload: wanted, workloadRemark: undefined };
  const workload =
    named ?? [...workloads.values()].find((one) => misfit(target, promise, one) === undefined);
  if (workload === undefined || workload === named) throw unfit;
  return {
    workload,
    workloadRemark: `clients do ${workload.name}, as ${unfit.message}: ${unfit.why}`,
  };
}

/** GONG-E147: a workload that the target's clients cannot do, or whose model does not describe it. */
export function misfit(
  target: Target,
  { models }: ConsistencyPromise,
  workload: Workload,
): UserError | undefined {
  const missing = workload.functions.filter((f) => !target.functions.includes(f));
  if (missing.length > 0) {
    return usageError({
      code: 'GONG-E147',
      what: `${target.name} cannot do --workload ${workload.name}`,
      why: `the workload needs ${missing.join(', ')}, its clients know ${target.functions.join(', ')}`,
      fix: `add ${missing.join(', ')} to the target, or choose a workload without`,
    });
  }
  if (workload.inSessions === true && target.hasSessions !== true) {
    return usageError({
      code: 'GONG-E147',
      what: `${target.name} cannot do --workload ${workload.name}`,
      why: 'its clients would have to hold sessions, which this target does not say that they can',
      fix: 'choose a workload without sessions',
    });
  }
  // `txn` also names the conditional transactions of other workloads, which have another form.
  if (models === undefined && workload.isolationBy === 'dependencies') {
    return usageError({
      code: 'GONG-E147',
      what: `${target.name} cannot do --workload ${workload.name}`,
      why: `its promise does not name the model ${workload.model}`,
      fix: `if its clients do such transactions, let promises return models: ['${workload.model}']`,
    });
  }
  if (models === undefined || models.includes(workload.model)) return undefined;
  return usageError({
    code: 'GONG-E147',
    what: `${target.name} is not to be judged by --workload ${workload.name}`,
    why: `that is judged by the model ${workload.model}; its promise is for ${models.join(', ')}`,
    fix: 'choose a workload of one of these models, or another --read-mode or --set',
  });
}
