import type { Operation } from '../../history/history.ts';
import { show } from '../../models/register.ts';
import type { Phrases } from '../phrases.ts';
import type { Scene } from '../sentence.ts';

/**
 * Explains a violation by a lock with fencing tokens: an invalid one, or ones that did not grow.
 */
export function tokenSentence({ model, strong, all, own, before, say }: Scene): string | undefined {
  const [first] = strong;
  if (first === undefined) return undefined;
  const grown = notGrown(strong, say);
  if (grown !== undefined) return grown;
  if (before !== undefined) {
    if (all.length > 1 + own.length) return undefined;
    const why = model.explainRejection(before.state, first);
    const left = model.describeState(before.state);
    return `${say.named(first)}: ${why}; all that happened before had left ${left}`;
  }
  return undefined;
}

/** Explains two acquires whose tokens did not grow, whoever got them. */
function notGrown(strong: readonly Operation[], say: Phrases): string | undefined {
  const granted = strong.filter(({ f, applied }) => f === 'acquire' && applied);
  for (const one of granted) {
    const same = granted.find(({ id, output }) => id > one.id && output === one.output);
    if (same !== undefined) {
      return `${say.named(one)} returned token ${show(one.output)}, and so did ${say.named(same)}`;
    }
    const late = granted.find(
      ({ invoke, output }) => invoke > one.return && Number(output) < Number(one.output),
    );
    if (late === undefined) continue;
    return (
      `${say.named(late)} returned token ${show(late.output)}, but ${show(one.output)} had been given ` +
      `${say.completedBy(one)}${say.earlier(one, late)}: tokens must grow`
    );
  }
  return undefined;
}
