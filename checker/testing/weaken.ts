import { asOpen } from '../evidence/weakening.ts';
import type { Operation } from '../history/history.ts';
import type { Model } from '../models/model.ts';
import type { Counterexample } from '../verdict.ts';

/** Weakens an operation: a read is dropped, and a mutation gets an unknown outcome. */
export function weakenOperation(operation: Operation, model: Model): readonly Operation[] {
  return model.isReadOnly(operation) ? [] : [asOpen(operation)];
}

/**
 * Returns the history that a counterexample represents.
 *
 * @param also - the id of one more operation to weaken
 */
export function counterexampleHistory(
  { operations }: Counterexample,
  model: Model,
  also?: number,
): readonly Operation[] {
  return operations.flatMap(({ operation, isWeak }) =>
    isWeak || operation.id === also ? weakenOperation(operation, model) : [operation],
  );
}
