import { findBalanceViolation } from '../../engines/balances.ts';
import { parseBankRead } from '../../models/bank.ts';
import { formatTruncatedValue } from '../../models/register.ts';
import type { ExplanationContext } from './context.ts';

/** Explains a bank read with a wrong total, or with a missing, new or overdrawn account. */
export function explainBankViolation(context: ExplanationContext): string | undefined {
  const { model, strong, before, phrases } = context;
  const [first, second, ...others] = strong.toSorted((a, b) => a.return - b.return);
  if (first === undefined || others.length > 0 || before !== undefined) return undefined;
  if (strong.some(({ f }) => f !== 'read')) return undefined;
  const read = second ?? first;
  const known = second === undefined ? undefined : parseBankRead(first.output);
  const finding = findBalanceViolation(model, parseBankRead(read.output) ?? [], known);
  if (finding === undefined) return undefined;
  // A negative process id marks the synthetic read that declares the initial balances.
  const isInitial = first.process < 0;
  const reference = isInitial
    ? 'the initial balances'
    : `the read completed ${phrases.completedBy(first)}`;
  const readText = phrases.named(read);
  if (finding.type === 'total') {
    const source = isInitial ? '' : `, as in ${reference}`;
    return `${readText} returned a total of ${finding.sum}, but the total must be ${finding.expected}${source}`;
  }
  const account = formatTruncatedValue(finding.account);
  if (finding.type === 'overdrawn') {
    return `${readText} returned the balance ${formatTruncatedValue(finding.balance)} for account ${account}, but overdrafts are not allowed`;
  }
  return finding.isNew
    ? `${readText} returned account ${account}, which is missing from ${reference}`
    : `${readText} did not return account ${account}, which is present in ${reference}`;
}
