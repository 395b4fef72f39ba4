import { accountsOf, findingOf } from '../../engines/totals.ts';
import { partsOf } from '../../models/txn-kv.ts';
import { sameJson } from '../../history/json.ts';
import { show } from '../../models/register.ts';
import { onlyRefused } from '../refused.ts';
import type { Scene } from '../sentence.ts';

/**
 * Explains a wrong read of accounts between which money is moved: a total that they never had, or a
 * balance that no transaction would leave.
 */
export function totalSentence({ strong, all, before, whole, say }: Scene): string | undefined {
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
      return `${say.named(one)} found ${show(value)} in ${show(key)}, which ${onlyRefused(refused, say)}`;
    }
    return `${say.named(one)} found ${show(value)} in ${show(key)}, but no transaction would leave that there`;
  }
  const found = partsOf(one)
    .map(({ key, value }) => `${show(key)} ${value === null ? 'absent' : show(value)}`)
    .join(', ');
  const seen = finding.sum === undefined ? found : `${finding.sum} in all (${found})`;
  return (
    `${say.named(one)} found ${seen}, but the ${accounts.count} accounts hold ` +
    `${accounts.total} together: every transaction opens all of them at once, or moves some from one to another`
  );
}
