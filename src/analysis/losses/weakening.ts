import type { Operation } from '../../../checker/index.ts';
import { makeIndeterminate } from '../anomalies/relaxation.ts';

/** The time around an event in which a store may lose operations. Both limits may be infinite. */
export interface LossWindow {
  readonly startNs: number;
  readonly eventNs: number;
  readonly endNs: number;
}

/** The operations that a permission concerns. */
export interface Extent {
  readonly fromNs: number;
  readonly toNs: number;
  readonly key: string | undefined;
  readonly f?: string | undefined;
}

export const EVERYWHERE: Extent = { fromNs: -Infinity, toNs: Infinity, key: undefined };

/** The `Allowance` of a run, apart from its loss windows, as data that a thread can receive. */
export interface AllowedFlaws {
  readonly stale: readonly Extent[];
  readonly lost: readonly Extent[];
  readonly repeated: readonly Extent[];
  readonly appliedDespiteFailure: readonly Extent[];
  /** The times at which a node was down, so that the requests to it have certainly failed. */
  readonly outages: readonly (Extent & { readonly node: string })[];
  /** The start of each round of final reads. */
  readonly finalRoundsNs: readonly number[];
}

export function hasFlawedWrites({ lost, repeated, appliedDespiteFailure }: AllowedFlaws): boolean {
  return lost.length + repeated.length + appliedDespiteFailure.length > 0;
}

export function mayHaveTakenEffect(
  failed: Timed & Pick<Operation, 'key' | 'node'>,
  allowed: AllowedFlaws,
): boolean {
  const outages = allowed.outages.filter(({ node }) => node === failed.node);
  return isWithin(allowed.appliedDespiteFailure, failed) && !isWithin(outages, failed);
}

export function isWithin(extents: readonly Extent[], one: Timed & Pick<Operation, 'key'>): boolean {
  const endNs = one.returnTime < Infinity ? one.returnTime : one.invokeTime;
  return extents.some(
    ({ key = one.key, fromNs, toNs }) =>
      key === one.key && fromNs <= endNs && one.invokeTime <= toNs,
  );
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
