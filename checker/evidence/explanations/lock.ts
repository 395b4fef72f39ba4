import type { Operation } from '../../history/history.ts';
import { describeFailedWrites, formatFirstInvoker } from '../failed-writes.ts';
import type { ExplanationContext } from '../explanation.ts';

/** Explains an acquire that succeeded while the lock was held and no release was invoked. */
export function explainAcquireWhileHeld(
  context: ExplanationContext,
  { state, position }: NonNullable<ExplanationContext['before']>,
): string | undefined {
  const { model, strong, all, phrases } = context;
  const [only, ...others] = strong;
  if (only === undefined || others.length > 0 || only.f !== 'acquire') return undefined;
  if (all.some(({ f }) => f === 'release')) return undefined;
  const noneInvoked = formatNoneInvoked(context, 'release', {
    from: position,
    until: only.return,
    when: ' since',
  });
  if (noneInvoked === undefined) return undefined;
  const left = phrases.ofModel(model.describeState(state), model);
  return `${phrases.named(only)} succeeded, but earlier operations had left the lock ${left}, and ${noneInvoked}`;
}

/** Explains a release of a lock that was never acquired, or two acquires without a release. */
export function explainMutexViolation(context: ExplanationContext): string | undefined {
  const { strong, phrases } = context;
  const [first, second, ...others] = strong;
  if (first === undefined || others.length > 0) return undefined;
  if (second === undefined) {
    if (first.f !== 'release') return undefined;
    const noneInvoked = formatNoneInvoked(context, 'acquire', {
      until: first.return,
      when: ' by then',
    });
    return noneInvoked && `${phrases.named(first)} was acknowledged, but ${noneInvoked}`;
  }
  if (first.f !== 'acquire' || second.f !== 'acquire') return undefined;
  const until = Math.max(first.return, second.return);
  const noneInvoked = formatNoneInvoked(context, 'release', { until, when: '' });
  return (
    noneInvoked &&
    `${phrases.named(first)} succeeded, and so did ${phrases.named(second)}, but ${noneInvoked}`
  );
}

/** Returns the clause that no `f` was invoked, or only failed ones, if that is true. */
function formatNoneInvoked(
  { whole, phrases }: ExplanationContext,
  f: 'acquire' | 'release',
  range: { readonly from?: number | undefined; readonly until: number; readonly when: string },
): string | undefined {
  const { from = 0, until, when } = range;
  const matches = (each: Operation): boolean => each.f === f;
  if (whole.invokedBefore(until).some((each) => matches(each) && each.invoke >= from))
    return undefined;
  const failed = whole.failedOperations(matches, { from, until });
  return failed.length === 0
    ? `no ${f} had been invoked${when}`
    : `only ${describeFailedWrites(failed)} had been invoked${when}${formatFirstInvoker(failed, phrases)}`;
}
