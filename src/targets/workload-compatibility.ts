import type { ConsistencyPromise, Target } from '../contracts/target.ts';
import type { Workload } from '../contracts/workload.ts';
import { defined } from '../lib/assert.ts';
import type { UserError } from '../lib/user-error.ts';
import { namedWorkloads, workloads } from '../../workloads/index.ts';
import { isModulePath } from '../lib/module-path.ts';
import { usageError } from '../lib/failure-message.ts';
import { describeForClients } from './renamed-functions.ts';
import { staleness } from '../../workloads/staleness.ts';
import { visibility } from '../../workloads/visibility.ts';

const WORKLOAD_DEFAULT = defined(workloads.get('register'), 'the default workload is missing');

/** A target's functions decide whether it supports these models. Only `txn` has several forms. */
export const MODELS_WITHOUT_TXN: readonly string[] = [...namedWorkloads.values()].flatMap(
  ({ functions, model }) => (functions.includes('txn') ? [] : [model]),
);

export interface WorkloadChoice {
  readonly workload: Workload;
  /** Explains why Gong chose a workload other than the default. */
  readonly workloadNote: string | undefined;
}

/**
 * Returns the requested workload, or else the default, or else the first one the target supports.
 * For a target without `cas`, `visibility` replaces `staleness`.
 *
 * @throws UserError (`usage`, GONG-E147) when the target supports neither it nor a fallback
 */
export function chooseWorkload(
  target: Target,
  promise: ConsistencyPromise,
  requested: Workload | undefined,
): WorkloadChoice {
  const wanted = requested ?? WORKLOAD_DEFAULT;
  const mismatch = findWorkloadMismatch(target, promise, wanted);
  if (mismatch === undefined) return { workload: wanted, workloadNote: undefined };
  const substitutes = requested === staleness ? [visibility] : [];
  const workload = (requested === undefined ? [...workloads.values()] : substitutes).find(
    (one) => findWorkloadMismatch(target, promise, one) === undefined,
  );
  if (workload === undefined)
    throw (requested ? undefined : explainOwnFunctions(target)) ?? mismatch;
  return {
    workload,
    workloadNote: `using workload ${workload.name}, because ${mismatch.message}: ${mismatch.why}`,
  };
}

/** Returns an error for a target with functions of its own, which only a workload file can call. */
function explainOwnFunctions(target: Target): UserError | undefined {
  const builtIn = new Set([...namedWorkloads.values()].flatMap(({ functions }) => functions));
  const own = target.functions.filter((f) => !builtIn.has(f));
  if (target.hasCustomClients !== true || own.length === 0) return undefined;
  return usageError({
    code: 'GONG-E147',
    what: `${target.name} supports no built-in workload`,
    why: `the target's clients support ${target.functions.join(', ')}, and no built-in workload calls ${own.join(', ')}`,
    fix: 'pass your workload file as --workload, such as --workload ./workload.ts (docs/guides/custom-workloads.md)',
  });
}

/**
 * Returns the workload with clients that resend unanswered writes within a session.
 *
 * @throws UserError (`usage`, GONG-E147) if the target has no sessions
 */
export function addSessions(system: { target: Target; workload: Workload }): Workload {
  const { target, workload } = system;
  if (target.hasSessions === true) return { ...workload, inSessions: true };
  throw usageError({
    code: 'GONG-E147',
    what: `${target.name} does not support --sessions`,
    why: 'the target does not declare hasSessions, so a resent write could take effect twice',
    fix: 'omit --sessions',
  });
}

/** Returns a GONG-E147 error if the target lacks the workload's operations or model. */
export function findWorkloadMismatch(
  target: Target,
  { models, leases }: ConsistencyPromise,
  workload: Workload,
): UserError | undefined {
  const unsupported = (why: string, fix: string): UserError => {
    const what = `${target.name} does not support --workload ${workload.name}`;
    return usageError({ code: 'GONG-E147', what, why, fix });
  };
  const hasCustomModel = isModulePath(workload.model);
  if (hasCustomModel && target.hasCustomClients !== true) {
    return unsupported(
      'the workload has no built-in model, so a built-in client cannot perform its operations',
      'pass a target file as --target, or a driver as --client',
    );
  }
  const { model, functions } = describeForClients(workload);
  const needed = [
    ...functions,
    ...(workload.finalFunction === undefined ? [] : [workload.finalFunction]),
  ];
  const missing = needed.filter((f) => !target.functions.includes(f));
  if (missing.length > 0) {
    return unsupported(
      `the workload needs ${missing.join(', ')}, but the target's clients support ${target.functions.join(', ')}`,
      workload.model === 'kubernetes' && target.resources !== undefined
        ? 'pass --workload informer, or run this workload with --target etcd'
        : `add ${missing.join(', ')} to the target, or choose another workload`,
    );
  }
  const owner = ['put', 'create'].find((f) => target.functions.includes(f));
  if (workload.sentAs !== undefined && owner !== undefined) {
    const why = `the target's delete removes what ${owner} has stored, which may not include registers`;
    return unsupported(why, 'choose a workload that uses both functions');
  }
  if (workload.inSessions === true && target.hasSessions !== true) {
    const why = 'the workload needs client sessions, which the target does not support';
    return unsupported(why, 'choose a workload without sessions');
  }
  if (workload.resource !== undefined && target.resources?.includes(workload.resource) !== true) {
    const why = `the workload operates on the ${workload.resource} of a Kubernetes API server`;
    return unsupported(why, 'pass --target kubernetes, or choose another workload');
  }
  if (workload.check === 'lease-timing' && leases === undefined) {
    const why = 'the target does not promise how exactly its leases expire';
    return unsupported(
      why,
      'return leases: { toleranceNs } from promises, or pass --workload lock',
    );
  }
  // Other workloads also use `txn`, for conditional transactions in a different format.
  if (models === undefined && workload.needsListedModel === true) {
    return unsupported(
      `the target's consistency guarantee does not list the model ${workload.model}`,
      `if its clients support these transactions, return models: ['${workload.model}'] from promises`,
    );
  }
  if (models === undefined || hasCustomModel || models.includes(model)) return undefined;
  return usageError({
    code: 'GONG-E147',
    what: `${target.name} cannot be checked with --workload ${workload.name}`,
    why: `the workload uses the model ${model}, but the target's guarantee covers ${models.join(', ')}`,
    fix: 'choose a workload with one of these models, or another --read-mode or --set',
  });
}
