import type { Operation } from '../../history/history.ts';
import { show } from '../../models/register.ts';
import { counted } from '../../models/describe.ts';
import type { Phrases } from '../phrases.ts';
import { formatUncountedFailures } from '../failed-writes.ts';
import type { ExplanationContext } from '../explanation.ts';
import type { WholeHistory } from '../whole-history.ts';

/**
 * Explains a result of a grow-only counter that is below the sum of the acknowledged additions,
 * above the sum of all invoked additions, or the same for two different increments.
 */
export function explainCounterViolation({
  strong,
  all,
  whole,
  phrases,
}: ExplanationContext): string | undefined {
  if (all.some(({ f, input }) => f !== 'read' && Number(input) < 0)) return undefined;
  const observers = strong.filter(({ f }) => f !== 'add');
  return (
    explainSumTooLow(observers, whole, phrases) ??
    explainSumTooHigh(observers, whole, phrases) ??
    explainDuplicateSum(observers, phrases)
  );
}

interface AdditionTotals {
  readonly count: number;
  readonly sum: number;
  /** The last of the additions to be acknowledged. */
  readonly last: Operation | undefined;
}

/** Sums the additions invoked before `until` and, if given, completed before `acknowledgedBy`. */
function sumAdditions(
  whole: WholeHistory,
  until: number,
  acknowledgedBy: number = Infinity,
): AdditionTotals {
  let count = 0;
  let sum = 0;
  let last: Operation | undefined;
  for (const each of whole.invokedBefore(until)) {
    if (each.f === 'read' || (acknowledgedBy < Infinity && each.return >= acknowledgedBy)) continue;
    count++;
    sum += Number(each.input);
    if (last === undefined || each.return > last.return) last = each.copy();
  }
  return { count, sum, last };
}

function explainSumTooLow(
  observers: readonly Operation[],
  whole: WholeHistory,
  phrases: Phrases,
): string | undefined {
  for (const one of observers) {
    const { count, sum, last } = sumAdditions(whole, one.invoke, one.invoke);
    const own = one.f === 'read' ? 0 : Number(one.input);
    if (typeof one.output !== 'number' || sum + own <= one.output || last === undefined) continue;
    const ownClause = own === 0 ? '' : `, and this operation added ${own}`;
    return (
      `${phrases.named(one)} returned ${one.output}, but ${counted(count, 'addition')} totalling ${sum} ` +
      `had been acknowledged earlier, the last ${phrases.completedBy(last)}${ownClause}`
    );
  }
  return undefined;
}

function explainSumTooHigh(
  observers: readonly Operation[],
  whole: WholeHistory,
  phrases: Phrases,
): string | undefined {
  for (const one of observers) {
    const { count, sum } = sumAdditions(whole, one.return);
    if (typeof one.output !== 'number' || one.output <= sum) continue;
    const failed = whole.failedOperations(({ f, input }) => f !== 'read' && Number(input) > 0, {
      until: one.return,
    });
    const which =
      count === 0 ? 'no addition' : `only ${counted(count, 'addition')} totalling ${sum}`;
    return (
      `${phrases.named(one)} returned ${one.output}, but ${which} had been invoked by then` +
      formatUncountedFailures(failed, phrases)
    );
  }
  return undefined;
}

/** Explains two increments by a positive amount that returned the same sum. */
function explainDuplicateSum(
  observers: readonly Operation[],
  phrases: Phrases,
): string | undefined {
  const incrs = observers.filter(({ f, input }) => f === 'incr' && Number(input) > 0);
  for (const [i, one] of incrs.entries()) {
    const other = incrs.slice(i + 1).find(({ output }) => output === one.output);
    if (other === undefined) continue;
    return (
      `${phrases.named(one)} returned ${show(one.output)}, and so did ${phrases.named(other)}: one ` +
      'increment was lost'
    );
  }
  return undefined;
}
