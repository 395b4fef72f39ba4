import type { Invocation } from '../contracts/client.ts';
import { usageError } from '../lib/failure-message.ts';
import type { UserError } from '../lib/user-error.ts';

/** Returns the usage error for an operation that a target's client cannot perform. */
export function unsupportedOperationError(
  { f, value }: Invocation,
  model: string,
  { target, code, models }: { target: string; code: string; models: readonly string[] },
): UserError {
  return usageError({
    code,
    what: `the ${target} target does not support ${f} ${JSON.stringify(value)} with the model ${model}`,
    why: `its client supports only the operations of these models: ${models.join(', ')}`,
    fix: 'choose a workload with one of these models (see gong workloads)',
  });
}
