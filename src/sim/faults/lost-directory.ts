import type { Random } from '../../lib/prng.ts';
import { nodeId } from '../../raft/core/types.ts';
import type { SimCluster } from '../cluster.ts';
import { type Victims, chooseVictims } from './victims.ts';

/**
 * Stops a node and restarts it with an empty directory when the fault ends, as after a disk
 * replacement. It hits the first victim whose loss the cluster can tolerate, if any.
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
  const victim = chooseVictims(cluster, victims, random).find((one) =>
    cluster.mayErase(nodeId(one)),
  );
  const node = victim === undefined ? undefined : cluster.node(victim);
  if (node !== undefined) {
    node.stop({ type: 'killed' });
    cluster.eraseDirectory(node.node);
  }
  return { [Symbol.asyncDispose]: async () => node?.start() };
}
