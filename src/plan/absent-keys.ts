/** Decides which requests on absent keys a workload sends. */
import type { AbsentKeyRequest, OmittedRequest } from '../contracts/absent-keys.ts';
import type { Workload } from '../contracts/workload.ts';
import type { PlanInputs } from './inputs.ts';
import type { SystemUnderTest } from './system.ts';

export interface AbsentKeyPlan {
  readonly requests: readonly AbsentKeyRequest[];
  /** Whether each request must first succeed outside the history. */
  readonly isProbed: boolean;
  /** The conditions that a built-in target lacks. */
  readonly omitted: readonly OmittedRequest[];
}

/**
 * Returns undefined if the run has no such tests. Measurements omit them by default, so that their
 * load stays comparable with stored results.
 *
 * @param limitsStaleness - true if the age of every read counts, which a delete would hide
 */
export function planAbsentKeys(
  { flags, purpose }: PlanInputs,
  { target, isUserTarget }: SystemUnderTest,
  workload: Workload,
  limitsStaleness: boolean,
): AbsentKeyPlan | undefined {
  const isTest = purpose === 'test' || purpose === 'trial';
  if (workload.testsAbsentKeys !== true || !(flags.absentKeys ?? isTest)) return undefined;
  const hasCustomClients = target.hasCustomClients === true;
  // A driver inherits the other members of the built-in target whose nodes it uses.
  const declared = hasCustomClients ? undefined : target.registerRequests;
  const conditions = ['create', 'expect'] as const;
  const requests: AbsentKeyRequest[] = conditions.filter((one) => declared?.[one] !== false);
  if ((declared?.delete ?? target.functions.includes('delete')) && !limitsStaleness)
    requests.push('delete', ...(requests.includes('create') ? (['recreate'] as const) : []));
  return {
    requests,
    isProbed: isUserTarget || hasCustomClients,
    omitted: conditions
      .filter((request) => !requests.includes(request))
      .map((request) => ({ request, why: `${target.name} does not support it` })),
  };
}
