import { findBalanceViolation } from '../../engines/balances.ts';
import { parseBankRead } from '../../models/bank.ts';
import { show } from '../../models/register.ts';
import type { ExplanationContext } from '../explanation.ts';

/** Explains a bank read with a wrong total, or with a missing, new or overdrawn account. */
export function explainBankViolation({
  model,
  strong,
  before,
  phrases,
}: ExplanationContext): string | undefined {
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
  if (finding.type === 'total') {
    return (
      `${phrases.named(read)} returned a total of ${finding.sum}, but the total must be ${finding.expected}` +
      (isInitial ? '' : `, as in ${reference}`)
    );
  }
  if (finding.type === 'overdrawn') {
    return (
      `${phrases.named(read)} returned the balance ${show(finding.balance)} for account ` +
      `${show(finding.account)}, but overdrafts are not allowed`
    );
  }
  return finding.isNew
    ? `${phrases.named(read)} returned account ${show(finding.account)}, which is missing from ${reference}`
    : `${phrases.named(read)} did not return account ${show(finding.account)}, which is present in ${reference}`;
}
