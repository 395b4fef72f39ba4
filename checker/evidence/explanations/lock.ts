import type { Operation } from '../../history/history.ts';
import { formatTruncatedValue } from '../../models/register.ts';
import { describeStateAtCut, type Phrases } from '../phrases.ts';
import { describeFailedWrites, formatFirstInvocation } from '../failed-writes.ts';
import type { ExplanationContext } from './context.ts';
import { some } from '../../iterables.ts';

/** Explains an acquire that succeeded while the lock was held and no release was invoked. */
export function explainAcquireWhileHeld(
  context: ExplanationContext,
  { state, position }: NonNullable<ExplanationContext['before']>,
): string | undefined {
  const { model, strong, all, phrases } = context;
  const [acquire, ...others] = strong;
  if (acquire === undefined || others.length > 0 || acquire.f !== 'acquire') return undefined;
  if (all.some(({ f }) => f === 'release')) return undefined;
  const range = { from: position, until: acquire.return };
  const noRelease = formatNotInvokedClause(context, 'release', range, ' since');
  if (noRelease === undefined) return undefined;
  const lockState = phrases.ofModel(model.describeState(state), model);
  return `${phrases.named(acquire)} succeeded, but earlier operations had left the lock ${lockState}, and ${noRelease}`;
}

/** Explains a release of a lock that was never acquired, or two acquires without a release. */
export function explainMutexViolation(context: ExplanationContext): string | undefined {
  const { strong, phrases } = context;
  const [first, second, ...others] = strong;
  if (first === undefined || others.length > 0) return undefined;
  if (second === undefined) {
    if (first.f !== 'release') return undefined;
    const range = { until: first.return };
    const noAcquire = formatNotInvokedClause(context, 'acquire', range, ' by then');
    return noAcquire && `${phrases.named(first)} was acknowledged, but ${noAcquire}`;
  }
  if (first.f !== 'acquire' || second.f !== 'acquire') return undefined;
  const until = Math.max(first.return, second.return);
  const noRelease = formatNotInvokedClause(context, 'release', { until }, '');
  return (
    noRelease &&
    `${phrases.named(first)} succeeded, and so did ${phrases.named(second)}, but ${noRelease}`
  );
}

/** Returns the clause that no `f` was invoked, or only failed ones, if that is true. */
function formatNotInvokedClause(
  { history, phrases }: ExplanationContext,
  f: 'acquire' | 'release',
  { from = 0, until }: { readonly from?: number | undefined; readonly until: number },
  when: string,
): string | undefined {
  const matches = (each: Operation): boolean => each.f === f;
  if (some(history.iterateOpsInvokedBefore(until), (each) => matches(each) && each.invoke >= from))
    return undefined;
  const failed = history.failedOperations(matches, { from, until });
  return failed.length === 0
    ? `no ${f} had been invoked${when}`
    : `only ${describeFailedWrites(failed)} had been invoked${when}${formatFirstInvocation(failed, phrases)}`;
}

/** Explains a lease lock violation: an invalid fencing token, or tokens that did not increase. */
export function explainTokenViolation(context: ExplanationContext): string | undefined {
  const { model, strong, all, synthetic, before, phrases } = context;
  const [first] = strong;
  if (first === undefined) return undefined;
  const nonIncreasing = explainNonIncreasingTokens(strong, phrases);
  if (nonIncreasing !== undefined || before === undefined || all.length > 1 + synthetic.length)
    return nonIncreasing;
  const why = model.explainRejection(before.state, first);
  return `${phrases.named(first)}: ${why}; ${describeStateAtCut(before.state, model, phrases)}`;
}

/** Explains two acquires whose fencing tokens did not increase. */
function explainNonIncreasingTokens(
  strong: readonly Operation[],
  phrases: Phrases,
): string | undefined {
  const granted = strong.filter(({ f, applied }) => f === 'acquire' && applied);
  for (const earlier of granted) {
    const same = granted.find(({ id, output }) => id > earlier.id && output === earlier.output);
    if (same !== undefined) {
      return `${phrases.named(earlier)} returned token ${formatTruncatedValue(earlier.output)}, and so did ${phrases.named(same)}`;
    }
    const later = granted.find(
      ({ invoke, output }) => invoke > earlier.return && Number(output) < Number(earlier.output),
    );
    if (later === undefined) continue;
    return (
      `${phrases.named(later)} returned token ${formatTruncatedValue(later.output)}, but token ${formatTruncatedValue(earlier.output)} ` +
      `had been granted ${phrases.completedBy(earlier)}${phrases.earlier(earlier, later)}: fencing tokens must ` +
      'increase'
    );
  }
  return undefined;
}
