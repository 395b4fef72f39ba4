import { nodeId, type NodeId } from '../../raft/core/types.ts';
import { assert } from '../../lib/assert.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { SimCluster } from '../cluster.ts';

/**
 * The nodes that a fault hits, either by name or chosen at injection. `leader` is the leader of the
 * highest term, or a random node if there is none. `follower` is a random non-leader. `minority`
 * and `majority` are the largest random minority and the smallest random majority.
 */
export type VictimSelector =
  | 'one'
  | 'leader'
  | 'follower'
  | 'minority'
  | 'majority'
  | 'all'
  | readonly string[];

/** Returns at least one victim, in node order. */
export function chooseVictims(
  cluster: SimCluster,
  victims: VictimSelector,
  random: SeededRandomGenerator,
): readonly NodeId[] {
  const { nodes } = cluster;
  const chosen = drawVictims(cluster, victims, random);
  for (const name of chosen)
    assert(nodes.includes(nodeId(name)), `the cluster has no node ${name}`);
  return nodes.filter((node) => chosen.includes(node));
}

function drawVictims(
  cluster: SimCluster,
  victims: VictimSelector,
  random: SeededRandomGenerator,
): readonly string[] {
  const { nodes, leader } = cluster;
  const some = (count: number): readonly NodeId[] => random.shuffle(nodes).slice(0, count);
  switch (victims) {
    case 'one':
      return some(1);
    case 'leader':
      return leader === undefined ? some(1) : [leader];
    case 'follower':
      return random
        .shuffle(nodes.filter((node) => nodes.length === 1 || node !== leader))
        .slice(0, 1);
    case 'minority':
      return some(Math.max(1, Math.floor((nodes.length - 1) / 2)));
    case 'majority':
      return some(Math.floor(nodes.length / 2) + 1);
    case 'all':
      return nodes;
    default:
      return victims;
  }
}

/** Returns the handle of a fault. Disposal ends the fault on each victim, in order. */
export function toFaultHandle(ends: readonly (() => void)[]): AsyncDisposable {
  return {
    [Symbol.asyncDispose]: async () => {
      for (const end of ends) end();
    },
  };
}
