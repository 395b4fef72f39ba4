import type { Chains, VersionSpans } from './chains.ts';
import { NONE } from './effects.ts';
import { INITIAL } from './versions.ts';

/**
 * Decides linearizability of a register with unique values in one pass (Gibbons & Korach 1997,
 * extended to compare-and-set; the proof is in `checker/engines/zones.ts`).
 *
 * Within a chain, no operation may end before an operation on an earlier version begins. Each chain
 * has a zone between its first completion `f` and its last invocation `s`. If `f < s` the zone is
 * *forward*: the register held that chain throughout. Forward zones must not overlap or contain
 * another zone.
 *
 * @param readBegins - per row: the rank at which a read counts as invoked; ascending
 */
export function isLinearizableByZones(
  chains: Chains,
  spans: VersionSpans,
  readBegins: Int32Array,
): boolean {
  const { order, starts } = chains;
  const { writeBegins, firstEnds, lastReads } = spans;
  const zones = starts.length - 1;
  const ends = new Float64Array(zones);
  const begins = new Float64Array(zones);
  for (let chain = 0; chain < zones; chain++) {
    let firstEnd = Infinity;
    let lastBegin = -Infinity;
    const stop = starts[chain + 1] as number;
    for (let at = starts[chain] as number; at < stop; at++) {
      const version = order[at] as number;
      const end = firstEnds[version] as number;
      if (version !== INITIAL && end < lastBegin) return false;
      const read = lastReads[version] as number;
      const readBegin = read === NONE ? -Infinity : (readBegins[read] as number);
      firstEnd = Math.min(firstEnd, end);
      lastBegin = Math.max(lastBegin, writeBegins[version] as number, readBegin);
    }
    ends[chain] = firstEnd;
    begins[chain] = lastBegin;
  }
  return areZonesCompatible(ends, begins);
}

/** Whether no zones conflict, given each zone's `f` (ascending) in `ends` and `s` in `begins`. */
function areZonesCompatible(ends: Float64Array, begins: Float64Array): boolean {
  // The forward zones so far are disjoint, so only the last one can reach the next zone.
  let heldFrom = -Infinity;
  let heldUntil = -Infinity;
  for (let zone = 0; zone < ends.length; zone++) {
    const end = ends[zone] as number;
    const begin = begins[zone] as number;
    if (end < begin) {
      if (end < heldUntil) return false;
      heldFrom = end;
      heldUntil = begin;
    } else if (heldFrom < begin && end < heldUntil) {
      return false;
    }
  }
  return true;
}
