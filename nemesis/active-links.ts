import type { Link } from '../src/contracts/names.ts';
import type { ClusterView } from '../src/contracts/nemesis.ts';
import { SECOND } from '../src/lib/duration.ts';

/** Links that were last used longer than this before the others may have served only the startup. */
const RECENT_TRAFFIC_NS = SECOND;

/**
 * Returns the candidates whose links have carried traffic most recently, in the given order. If none
 * is known to have carried any, it returns all.
 */
export function preferActive<T>(
  candidates: readonly T[],
  linksOf: (candidate: T) => readonly Link[],
  { lastTrafficNs }: ClusterView,
): readonly T[] {
  const usedNs = candidates.map((one) =>
    Math.max(...linksOf(one).map((link) => lastTrafficNs?.(link) ?? -Infinity)),
  );
  const sinceNs = Math.max(...usedNs) - RECENT_TRAFFIC_NS;
  return candidates.filter((_, i) => (usedNs[i] ?? -Infinity) >= sinceNs);
}
