import type { Random } from '../../lib/prng.ts';
import { nodeId } from '../../raft/core/types.ts';
import type { SimCluster } from '../cluster.ts';
import { type Victims, victimsOf } from './victims.ts';

/**
 * A node goes down, and comes back at the end with an empty directory: its disk was replaced, or somebody
 * took it for another one's. It is the first of the victims whose loss the cluster bears; where it bears none,
 * nothing happens.
 */
export interface LostDirectoryFault {
  readonly type: 'lost-directory';
  readonly victims: Victims;
}

export function injectLostDirectoryFault(
  cluster: SimCluster,
  { victims }: LostDirectoryFault,
  random: Random,
): AsyncDisposable {
  const victim = victimsOf(cluster, victims, random).find((one) => cluster.mayForget(nodeId(one)));
  const node = victim === undefined ? undefined : cluster.node(victim);
  if (node !== undefined) {
    node.stop({ type: 'killed' });
    cluster.forget(node.node);
  }
  return { [Symbol.asyncDispose]: async () => node?.start() };
}
