import type { Json, Operation } from '../../history/history.ts';
import { isArray, sameJson } from '../../history/json.ts';
import { show } from '../../models/register.ts';
import { formatOnlyFailedWriters } from '../failed-writes.ts';
import type { ExplanationContext } from '../explanation.ts';

/** Explains a transaction that read a value that only a failed transaction had written. */
export function explainAbortedRead({
  strong,
  whole,
  phrases,
}: ExplanationContext): string | undefined {
  const [one, ...others] = strong;
  if (one === undefined || others.length > 0) return undefined;
  const until = one.return;
  for (const [key, value] of keyValuePairs(one.output, ['read', 'r'])) {
    if (value === null) continue;
    const isWriter = (each: Operation): boolean =>
      keyValuePairs(each.input, ['write', 'w']).some((pair) => sameJson(pair, [key, value]));
    const failed = whole.failedOperations(isWriter, { until });
    if (failed.length === 0) continue;
    if (whole.invokedBefore(until).some((each) => each.applied && isWriter(each))) continue;
    return `${phrases.named(one)} read ${show(value)} from ${show(key)}, which ${formatOnlyFailedWriters(failed, phrases)}`;
  }
  return undefined;
}

/** Returns the [key, value] pairs of the micro-operations whose function is one of `functions`. */
function keyValuePairs(
  microOps: Json,
  functions: readonly Json[],
): readonly (readonly [Json, Json])[] {
  if (!isArray(microOps)) return [];
  return microOps.flatMap((microOp) => {
    const [f = null, key = null, value = null] = isArray(microOp) ? microOp : [];
    return functions.includes(f) ? [[key, value] as const] : [];
  });
}
