import type { CounterFall } from '../engines/decision.ts';
import type { Operation } from '../history/history.ts';
import type { Table } from '../history/table.ts';
import type { Counterexample } from '../verdict.ts';
import { Phrases } from './phrases.ts';

/** Ends the sentence of each violation whose proof needs the declaration. */
export const COUNTER_PREMISE =
  "this relies on the model's declaration that its counter never falls";

/** Returns the evidence that a declared counter fell: two operations, whatever the others did. */
export function explainCounterFall(
  table: Table,
  { earlier: row, from, to }: CounterFall,
  later: Operation,
): { readonly counterexample: Counterexample; readonly sentence: string } {
  const earlier = table.operation(row);
  const phrases = new Phrases(table.columns);
  const operations = [earlier, later].map((operation) => ({
    operation,
    recorded: operation,
    isWeak: false,
    isOwn: false,
  }));
  return {
    counterexample: { isMinimal: false, operations },
    sentence:
      `${phrases.named(later)} saw the counter at ${to}, but ${earlier.f} had seen ${from} and ` +
      `completed ${phrases.completedBy(earlier)}${phrases.earlier(earlier, later)}`,
  };
}
