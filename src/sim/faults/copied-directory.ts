import type { Random } from '../../lib/prng.ts';
import type { SimCluster } from '../cluster.ts';
import { type Victims, chooseVictims } from './victims.ts';

/**
 * Powers a node off and starts it on a copy of another node's directory, as after mounting the
 * wrong disk or restoring the wrong backup. When the fault ends, the node restarts on its own
 * directory.
 */
export interface CopiedDirectoryFault {
  readonly type: 'copied-directory';
  /** The first victim gets the copy. */
  readonly victims: Victims;
}

export function injectCopiedDirectoryFault(
  cluster: SimCluster,
  { victims }: CopiedDirectoryFault,
  random: Random,
): AsyncDisposable {
  const [victim] = chooseVictims(cluster, victims, random);
  const others = cluster.nodes.filter((one) => one !== victim);
  if (victim === undefined || others.length === 0) return { [Symbol.asyncDispose]: async () => {} };
  const node = cluster.node(victim);
  node.stop({ type: 'power-failure' });
  const giveBack = node.disk.replaceWithCopy(cluster.node(random.pick(others)).disk);
  node.start();
  return {
    [Symbol.asyncDispose]: async () => {
      if (giveBack !== undefined) node.stop({ type: 'killed' });
      giveBack?.();
      node.start();
    },
  };
}
