import { nodeId } from '../../raft/core/types.ts';
import type { Random } from '../../lib/prng.ts';
import type { SimCluster } from '../cluster.ts';
import { type Victims, chooseVictims } from './victims.ts';

/** Sends a leadership transfer request to a random node (thesis §3.10). */
export interface TransferFault {
  readonly type: 'transfer';
  /** The first of these nodes is the target. If omitted, the leader chooses. */
  readonly to?: Victims;
}

export function injectTransferFault(
  cluster: SimCluster,
  { to }: TransferFault,
  random: Random,
): void {
  const [target] = to === undefined ? [] : chooseVictims(cluster, to, random);
  const request = {
    type: 'transfer',
    to: target === undefined ? undefined : nodeId(target),
  } as const;
  cluster.node(random.pick(cluster.nodes)).submit(request, () => {});
}
