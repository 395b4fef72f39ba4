import { accountsOf, findingOf } from '../../engines/totals.ts';
import { partsOf } from '../../models/txn-kv.ts';
import { counted } from '../../models/wording.ts';
import { sameJson } from '../../history/json.ts';
import { show } from '../../models/register.ts';
import { onlyRefused } from '../refused.ts';
import type { Scene } from '../sentence.ts';

/** Explains a transaction that read a wrong account total, or a balance that no transfer writes. */
export function totalSentence({ strong, all, before, whole, phrases }: Scene): string | undefined {
  const [one, ...others] = strong;
  if (one === undefined || others.length > 0 || before !== undefined) return undefined;
  const accounts = accountsOf(all);
  const finding = accounts === undefined ? undefined : findingOf(one, accounts);
  if (accounts === undefined || finding === undefined) return undefined;
  if (finding.type === 'balance') {
    const { key, value } = finding;
    const refused = whole.refused(
      (each) =>
        partsOf(each).some(
          (part) => part.kind === 'write' && sameJson([part.key, part.value], [key, value]),
        ),
      { until: one.return },
    );
    if (refused.length > 0) {
      return `${phrases.named(one)} read ${show(value)} from ${show(key)}, which ${onlyRefused(refused, phrases)}`;
    }
    return (
      `${phrases.named(one)} read ${show(value)} from ${show(key)}, but no transaction writes that ` +
      'value to that key'
    );
  }
  const found = partsOf(one)
    .map(({ key, value }) => `${show(key)} ${value === null ? 'absent' : show(value)}`)
    .join(', ');
  const seen = finding.sum === undefined ? found : `a total of ${finding.sum} (${found})`;
  return (
    `${phrases.named(one)} read ${seen}, but the ${counted(accounts.count, 'account')} must total ` +
    `${accounts.total}: every update either opens all accounts or is a transfer between them`
  );
}
