import type { Operation } from '../../../checker/index.ts';
import { makeIndeterminate } from '../anomalies/relaxation.ts';

/** The time around an event in which a store may lose operations. Both limits may be infinite. */
export interface LossWindow {
  readonly startNs: number;
  readonly eventNs: number;
  readonly endNs: number;
}

/** Describes a history to check: the operations before `cutNs`, with those in the windows weakened. */
export interface Weakening {
  /** In the order of their events. */
  readonly windows: readonly LossWindow[];
  readonly cutNs: number;
  /** The reads before this time may lag, and so return a write after its loss. */
  readonly lagEndNs: number;
}

type Timed = Pick<Operation, 'invokeTime' | 'returnTime'>;

/** Lists the whole history, and then the history before each event, so that no window hides an earlier bug. */
export function listWeakenings(all: readonly LossWindow[], lagEndNs: number): readonly Weakening[] {
  const windows = all.toSorted((a, b) => a.eventNs - b.eventNs);
  const prefixes = windows
    .map(({ eventNs }, i) => ({ windows: windows.slice(0, i), cutNs: eventNs, lagEndNs }))
    .filter(({ windows: earlier, cutNs }) => earlier.every(({ endNs }) => endNs < cutNs));
  return [{ windows, cutNs: Infinity, lagEndNs }, ...prefixes];
}

/** Returns the first window that a successful operation overlaps. */
export function findWindow(
  { invokeTime, returnTime }: Timed,
  { windows }: Pick<Weakening, 'windows'>,
): LossWindow | undefined {
  if (returnTime === Infinity) return undefined;
  return windows.find(({ startNs, endNs }) => startNs <= returnTime && invokeTime < endNs);
}

export function cutHistory(
  operations: readonly Operation[],
  { cutNs }: Pick<Weakening, 'cutNs'>,
): readonly Operation[] {
  return operations
    .filter(({ invokeTime }) => invokeTime < cutNs)
    .map((one) => (one.returnTime < cutNs ? one : makeIndeterminate(one)));
}

/** Gives the operations in the windows an unknown outcome. A failed comparison stays without effect. */
export function weakenOutcomes(
  operations: readonly Operation[],
  weakening: Weakening,
): readonly Operation[] {
  return cutHistory(operations, weakening).flatMap((one) => {
    if (findWindow(one, weakening) === undefined) return one;
    return one.applied ? makeIndeterminate(one) : [];
  });
}
