import { type Model, type Operation, REJECTED } from '../../../checker/index.ts';
import { countValuesBelow } from '../../lib/binary-search.ts';
import { isRead } from '../anomalies/relaxation.ts';
import { type AllowedFlaws, type Extent } from './weakening.ts';

interface DriftingCounter {
  readonly step: Model['step'];
  /** The transition of a read that may lag. */
  readonly readEarlier: Model['step'];
}

/**
 * Equal increments are interchangeable, so a sum does not show which of them were lost or repeated,
 * or when. Instead, the counter may fall before an operation if increments may be lost, and rise if
 * they may be repeated. Returns undefined for any other history.
 *
 * @param attempts - all operations of the key, including the failed ones
 */
export function makeDriftingCounter(
  attempts: readonly Operation[],
  model: Model,
  { lost, repeated }: AllowedFlaws,
): DriftingCounter | undefined {
  const increments = attempts.filter((one) => !isRead(one));
  const amount = Number(increments[0]?.input);
  const isUniform = amount !== 0 && increments.every(({ input }) => input === amount);
  if (model.structure !== 'counter' || !isUniform || lost.length + repeated.length === 0)
    return undefined;
  const invocationsNs = increments.map(({ invokeTime }) => invokeTime).toSorted((a, b) => a - b);
  const hasStarted = (extents: readonly Extent[], { key, returnTime }: Operation): boolean =>
    extents.some((one) => (one.key ?? key) === key && one.fromNs <= returnTime);
  const isPossible = (sum: number, one: Operation): boolean => {
    const sent = countValuesBelow(invocationsNs, one.returnTime + 1);
    const count = sum / amount;
    return (
      Number.isInteger(count) && count >= 0 && count <= sent * (hasStarted(repeated, one) ? 2 : 1)
    );
  };
  return {
    step(state, one) {
      if (one.f === 'add') return model.step(state, one);
      const found = Number(one.output) - (isRead(one) ? 0 : amount);
      const mayDrift = hasStarted((found - Number(state)) / amount < 0 ? lost : repeated, one);
      return model.step(mayDrift && isPossible(found, one) ? found : state, one);
    },
    readEarlier: (state, one) => (isPossible(Number(one.output), one) ? state : REJECTED),
  };
}
