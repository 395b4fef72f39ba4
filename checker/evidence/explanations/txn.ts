import type { Json, Operation } from '../../history/history.ts';
import { inferAccountInvariants, findAccountViolation } from '../../engines/totals.ts';
import { asArrayOrEmpty, sameJson } from '../../history/json.ts';
import { formatCount } from '../../models/describe.ts';
import { parseSteps } from '../../models/txn-kv.ts';
import { formatTruncatedValue } from '../../models/register.ts';
import { formatOnlyFailedWriters } from '../failed-writes.ts';
import type { ExplanationContext } from './context.ts';
import { some } from '../../iterables.ts';

/** Explains a transaction that read a wrong account total, or a balance that no transfer writes. */
export function explainWrongTotal(context: ExplanationContext): string | undefined {
  const { strong, all, before, history, phrases } = context;
  const [txn, ...others] = strong;
  if (txn === undefined || others.length > 0 || before !== undefined) return undefined;
  const accounts = inferAccountInvariants(all);
  const finding = accounts === undefined ? undefined : findAccountViolation(txn, accounts);
  if (accounts === undefined || finding === undefined) return undefined;
  if (finding.type === 'balance') {
    const { key, value } = finding;
    const failed = history.failedOperations(
      (each) =>
        parseSteps(each).some(
          (part) => part.kind === 'write' && sameJson([part.key, part.value], [key, value]),
        ),
      { until: txn.return },
    );
    const observation = `${phrases.named(txn)} read ${formatTruncatedValue(value)} from ${formatTruncatedValue(key)}`;
    return failed.length > 0
      ? `${observation}, which ${formatOnlyFailedWriters(failed, phrases)}`
      : `${observation}, but no transaction writes that value to that key`;
  }
  const found = parseSteps(txn)
    .map(
      ({ key, value }) =>
        `${formatTruncatedValue(key)} ${value === null ? 'absent' : formatTruncatedValue(value)}`,
    )
    .join(', ');
  const seen = finding.sum === undefined ? found : `a total of ${finding.sum} (${found})`;
  return (
    `${phrases.named(txn)} read ${seen}, but the ${formatCount(accounts.count, 'account')} must total ` +
    `${accounts.total}: every update either opens all accounts or is a transfer between them`
  );
}

/** Explains a transaction that read a value that only a failed transaction had written. */
export function explainAbortedRead(context: ExplanationContext): string | undefined {
  const { strong, history, phrases } = context;
  const [txn, ...others] = strong;
  if (txn === undefined || others.length > 0) return undefined;
  const until = txn.return;
  for (const [key, value] of extractMicroOpKeyValues(txn.output, ['read', 'r'])) {
    if (value === null) continue;
    const isWriter = (each: Operation): boolean =>
      extractMicroOpKeyValues(each.input, ['write', 'w']).some((pair) =>
        sameJson(pair, [key, value]),
      );
    const failed = history.failedOperations(isWriter, { until });
    if (failed.length === 0) continue;
    if (some(history.iterateOpsInvokedBefore(until), (each) => each.applied && isWriter(each)))
      continue;
    return `${phrases.named(txn)} read ${formatTruncatedValue(value)} from ${formatTruncatedValue(key)}, which ${formatOnlyFailedWriters(failed, phrases)}`;
  }
  return undefined;
}

/** Returns the [key, value] pairs of the micro-operations whose function is one of `functions`. */
function extractMicroOpKeyValues(
  microOps: Json,
  functions: readonly Json[],
): (readonly [Json, Json])[] {
  return asArrayOrEmpty(microOps).flatMap((microOp) => {
    const [f = null, key = null, value = null] = asArrayOrEmpty(microOp);
    return functions.includes(f) ? [[key, value] as const] : [];
  });
}
