import type { Link, NodeId } from '../../contracts/names.ts';

/** Returns whether a message can get from one node to another, possibly through other nodes. */
export type ReachabilityPredicate = (from: string, to: string) => boolean;

/**
 * Computes which nodes can still reach each other when some links are cut. An open connection
 * carries data both ways, so two nodes count as connected while either direction works. Nodes that
 * count as separated therefore cannot exchange messages, however a store uses its links.
 */
export function computeReachability(
  nodes: readonly NodeId[],
  cut: readonly Link[],
): ReachabilityPredicate {
  const isCut = new Set(cut.map(({ from, to }) => `${from} ${to}`));
  const groupOf = new Map<string, number>();
  for (const [group, first] of nodes.entries()) {
    if (groupOf.has(first)) continue;
    const reached = [first];
    // Breadth-first search: the loop appends to the list that it iterates over.
    for (const one of reached) {
      groupOf.set(one, group);
      for (const other of nodes) {
        const isOpen = !isCut.has(`${one} ${other}`) || !isCut.has(`${other} ${one}`);
        if (isOpen && !groupOf.has(other) && !reached.includes(other)) reached.push(other);
      }
    }
  }
  return (from, to) => groupOf.get(from) === groupOf.get(to);
}
