import { defined } from '../../assert.ts';
import { explainRuleViolation } from '../../models/kubernetes/violation.ts';
import { extractObservations } from '../../models/kubernetes/facts.ts';
import { findRuleViolations } from '../../models/kubernetes/ledger.ts';
import type { Table } from '../../history/table.ts';
import type { Counterexample } from '../../verdict.ts';
import type { Phrases } from '../phrases.ts';
import { find } from '../../iterables.ts';

/** Checking the rules takes quadratic time, so a longer history needs a counterexample. */
const RULE_CHECK_OPS_MAX = 2_000;

/** Explains the `kubernetes` rule that the counterexample, or else the history, violates. */
export function explainRevisionViolation(
  table: Table,
  counterexample: Counterexample | undefined,
  phrases: Phrases,
): string | undefined {
  if (counterexample === undefined && table.size > RULE_CHECK_OPS_MAX) return undefined;
  const all = table.operations().map(extractObservations);
  const checked =
    counterexample?.operations.map(({ operation }) => extractObservations(operation)) ?? all;
  const breach = find(findRuleViolations(checked, all), (found) => found !== undefined);
  if (breach === undefined) return undefined;
  return explainRuleViolation(breach, (operation) => {
    const found = checked.find((one) => one === operation);
    return phrases.named(defined(found, 'the violation cites an unknown operation').call);
  });
}
