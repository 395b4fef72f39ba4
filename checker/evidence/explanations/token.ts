import type { Operation } from '../../history/history.ts';
import { show } from '../../models/register.ts';
import { describePriorState, type Phrases } from '../phrases.ts';
import type { ExplanationContext } from '../explanation.ts';

/** Explains a lease lock violation: an invalid fencing token, or tokens that did not increase. */
export function explainTokenViolation(scene: ExplanationContext): string | undefined {
  const { model, strong, all, synthetic, before, phrases } = scene;
  const [first] = strong;
  if (first === undefined) return undefined;
  const nonIncreasing = explainNonIncreasingTokens(strong, phrases);
  if (nonIncreasing !== undefined || before === undefined || all.length > 1 + synthetic.length)
    return nonIncreasing;
  const why = model.explainRejection(before.state, first);
  return `${phrases.named(first)}: ${why}; ${describePriorState(before.state, model, phrases)}`;
}

/** Explains two acquires whose fencing tokens did not increase. */
function explainNonIncreasingTokens(
  strong: readonly Operation[],
  phrases: Phrases,
): string | undefined {
  const granted = strong.filter(({ f, applied }) => f === 'acquire' && applied);
  for (const one of granted) {
    const same = granted.find(({ id, output }) => id > one.id && output === one.output);
    if (same !== undefined) {
      return `${phrases.named(one)} returned token ${show(one.output)}, and so did ${phrases.named(same)}`;
    }
    const late = granted.find(
      ({ invoke, output }) => invoke > one.return && Number(output) < Number(one.output),
    );
    if (late === undefined) continue;
    return (
      `${phrases.named(late)} returned token ${show(late.output)}, but token ${show(one.output)} ` +
      `had been granted ${phrases.completedBy(one)}${phrases.earlier(one, late)}: fencing tokens must ` +
      'increase'
    );
  }
  return undefined;
}
