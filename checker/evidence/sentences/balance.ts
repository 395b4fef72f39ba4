import { balanceFinding } from '../../engines/balances.ts';
import { toldBy } from '../../models/bank.ts';
import { show } from '../../models/register.ts';
import type { Scene } from '../sentence.ts';

/** Explains a wrong read of a bank: a wrong total, a missing or new account, an overdrawn one. */
export function balanceSentence({ model, strong, before, say }: Scene): string | undefined {
  const [first, second, ...others] = strong.toSorted((a, b) => a.return - b.return);
  if (first === undefined || others.length > 0 || before !== undefined) return undefined;
  if (strong.some(({ f }) => f !== 'read')) return undefined;
  const read = second ?? first;
  const known = second === undefined ? undefined : toldBy(first.output);
  const finding = balanceFinding(model, toldBy(read.output) ?? [], known);
  if (finding === undefined) return undefined;
  // A negative process: nobody read this, the history was given with these opening balances.
  const isTold = first.process < 0;
  const since = isTold ? 'at first' : say.completedBy(first);
  if (finding.type === 'total') {
    return (
      `${say.named(read)} found ${finding.sum} in all accounts, but they hold ${finding.expected} together` +
      (isTold ? '' : `, as was read ${since}`)
    );
  }
  if (finding.type === 'overdrawn') {
    return `${say.named(read)} found ${show(finding.balance)} in ${show(finding.account)}, which is overdrawn`;
  }
  return finding.isNew
    ? `${say.named(read)} found an account ${show(finding.account)}, which was not there ${since}`
    : `${say.named(read)} did not find the account ${show(finding.account)}, which was there ${since}`;
}
