import type { Operation } from '../../history/history.ts';
import { formatTruncatedValue } from '../../models/register.ts';
import { formatCount } from '../../models/describe.ts';
import { formatFailedWritesSuffix } from '../failed-writes.ts';
import type { ExplanationContext } from './context.ts';
import type { FullKeyHistory } from '../full-key-history.ts';

/**
 * Explains a result of a grow-only counter that is below the sum of the acknowledged additions,
 * above the sum of all invoked additions, or the same for two different increments.
 */
export function explainCounterViolation(context: ExplanationContext): string | undefined {
  const { strong, all } = context;
  if (all.some(({ f, input }) => f !== 'read' && Number(input) < 0)) return undefined;
  const observers = strong.filter(({ f }) => f !== 'add');
  return (
    explainSumTooLow(context, observers) ??
    explainSumTooHigh(context, observers) ??
    explainDuplicateSum(context, observers)
  );
}

interface AdditionTotals {
  readonly count: number;
  readonly sum: number;
  /** The last of the additions to be acknowledged. */
  readonly last: Operation | undefined;
}

/** Sums the additions invoked before `until` and, if given, completed before `acknowledgedBy`. */
function sumAdditionsBefore(
  history: FullKeyHistory,
  until: number,
  acknowledgedBy: number = Infinity,
): AdditionTotals {
  let count = 0;
  let sum = 0;
  let last: Operation | undefined;
  for (const each of history.iterateOpsInvokedBefore(until)) {
    if (each.f === 'read' || (acknowledgedBy < Infinity && each.return >= acknowledgedBy)) continue;
    count++;
    sum += Number(each.input);
    if (last === undefined || each.return > last.return) last = each.copy();
  }
  return { count, sum, last };
}

function explainSumTooLow(
  { history, phrases }: ExplanationContext,
  observers: readonly Operation[],
): string | undefined {
  for (const read of observers) {
    const { count, sum, last } = sumAdditionsBefore(history, read.invoke, read.invoke);
    const own = read.f === 'read' ? 0 : Number(read.input);
    if (typeof read.output !== 'number' || sum + own <= read.output || last === undefined) continue;
    const ownClause = own === 0 ? '' : `, and this operation added ${own}`;
    return (
      `${phrases.named(read)} returned ${read.output}, but ${formatCount(count, 'addition')} totalling ${sum} ` +
      `had been acknowledged earlier, the last ${phrases.completedBy(last)}${ownClause}`
    );
  }
  return undefined;
}

function explainSumTooHigh(
  { history, phrases }: ExplanationContext,
  observers: readonly Operation[],
): string | undefined {
  for (const read of observers) {
    const { count, sum } = sumAdditionsBefore(history, read.return);
    if (typeof read.output !== 'number' || read.output <= sum) continue;
    const failed = history.failedOperations(({ f, input }) => f !== 'read' && Number(input) > 0, {
      until: read.return,
    });
    const additions =
      count === 0 ? 'no addition' : `only ${formatCount(count, 'addition')} totalling ${sum}`;
    return (
      `${phrases.named(read)} returned ${read.output}, but ${additions} had been invoked by then` +
      formatFailedWritesSuffix(failed, phrases)
    );
  }
  return undefined;
}

/** Explains two increments by a positive amount that returned the same sum. */
function explainDuplicateSum(
  { phrases }: ExplanationContext,
  observers: readonly Operation[],
): string | undefined {
  const incrs = observers.filter(({ f, input }) => f === 'incr' && Number(input) > 0);
  for (const [i, increment] of incrs.entries()) {
    const other = incrs.slice(i + 1).find(({ output }) => output === increment.output);
    if (other === undefined) continue;
    return (
      `${phrases.named(increment)} returned ${formatTruncatedValue(increment.output)}, and so did ${phrases.named(other)}: one ` +
      'increment was lost'
    );
  }
  return undefined;
}
