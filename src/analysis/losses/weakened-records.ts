/** Weakens the operations that invariants receive. Only the function of the final reads is known to change nothing. */
import { MILLISECOND } from '../../lib/duration.ts';
import type { KeyedHistory, PlacedOperation } from '../invariants/read.ts';
import { mayLag } from './weakened-steps.ts';
import {
  type AllowedFlaws,
  findWindow,
  isWithin,
  mayHaveTakenEffect,
  type Weakening,
} from './weakening.ts';

export function weakenKeyedHistory(
  { byKey, rounds }: KeyedHistory,
  read: string | undefined,
  weakening: Weakening,
  allowed: AllowedFlaws,
): KeyedHistory['byKey'] {
  const weakenKey = (key: string, all: readonly PlacedOperation[]): readonly PlacedOperation[] => {
    // SAFETY: a final read that started earlier would no longer count as one, and nothing would be judged.
    const finalLine = rounds[0]?.line ?? all.findLast((one) => one.operation.f !== read)?.line ?? 0;
    const weaken = (placed: PlacedOperation): readonly PlacedOperation[] => {
      const { operation, line, node } = placed;
      const { f, outcome, start, end } = operation;
      const times = { invokeTime: start * MILLISECOND, returnTime: end * MILLISECOND };
      const one = { ...times, f, key, node: node ?? undefined };
      if (one.invokeTime >= weakening.cutNs) return [];
      const unknown: PlacedOperation = {
        ...placed,
        operation: { ...operation, outcome: 'info', output: undefined, end: Infinity },
      };
      if (outcome === 'fail')
        return [f !== read && mayHaveTakenEffect(one, allowed) ? unknown : placed];
      const isKnown = one.returnTime < weakening.cutNs && !findWindow(one, weakening);
      if (f !== read) {
        const own = isKnown && !isWithin(allowed.lost, one) ? placed : unknown;
        return isWithin(allowed.repeated, one) ? [own, unknown] : [own];
      }
      if (!isKnown) return [unknown];
      const isStale = line < finalLine && mayLag(one, allowed);
      return [isStale ? { ...placed, operation: { ...operation, start: 0 } } : placed];
    };
    return all.flatMap(weaken).toSorted((a, b) => a.operation.start - b.operation.start);
  };
  return new Map(Array.from(byKey, ([key, all]) => [key, weakenKey(key, all)]));
}
