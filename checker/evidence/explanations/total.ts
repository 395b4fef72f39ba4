import { inferAccountInvariants, findAccountViolation } from '../../engines/totals.ts';
import { parseSteps } from '../../models/txn-kv.ts';
import { counted } from '../../models/describe.ts';
import { sameJson } from '../../history/json.ts';
import { show } from '../../models/register.ts';
import { formatOnlyFailedWriters } from '../failed-writes.ts';
import type { ExplanationContext } from '../explanation.ts';

/** Explains a transaction that read a wrong account total, or a balance that no transfer writes. */
export function explainWrongTotal({
  strong,
  all,
  before,
  whole,
  phrases,
}: ExplanationContext): string | undefined {
  const [one, ...others] = strong;
  if (one === undefined || others.length > 0 || before !== undefined) return undefined;
  const accounts = inferAccountInvariants(all);
  const finding = accounts === undefined ? undefined : findAccountViolation(one, accounts);
  if (accounts === undefined || finding === undefined) return undefined;
  if (finding.type === 'balance') {
    const { key, value } = finding;
    const failed = whole.failedOperations(
      (each) =>
        parseSteps(each).some(
          (part) => part.kind === 'write' && sameJson([part.key, part.value], [key, value]),
        ),
      { until: one.return },
    );
    if (failed.length > 0) {
      return `${phrases.named(one)} read ${show(value)} from ${show(key)}, which ${formatOnlyFailedWriters(failed, phrases)}`;
    }
    return (
      `${phrases.named(one)} read ${show(value)} from ${show(key)}, but no transaction writes that ` +
      'value to that key'
    );
  }
  const found = parseSteps(one)
    .map(({ key, value }) => `${show(key)} ${value === null ? 'absent' : show(value)}`)
    .join(', ');
  const seen = finding.sum === undefined ? found : `a total of ${finding.sum} (${found})`;
  return (
    `${phrases.named(one)} read ${seen}, but the ${counted(accounts.count, 'account')} must total ` +
    `${accounts.total}: every update either opens all accounts or is a transfer between them`
  );
}
