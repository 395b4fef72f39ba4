import type { NodeId } from '../../contracts/names.ts';
import type { PolledShard, Polling } from '../../contracts/workload.ts';
import { defined } from '../../lib/assert.ts';
import { assignRoundRobin, type ClientNodeChooser, type ReadRoutingMode } from './placement.ts';

export interface ShardPlacementOptions {
  readonly shards: readonly PolledShard[];
  readonly route: Polling['route'];
  readonly readFrom: ReadRoutingMode;
  /** Whether the node reports at present that it is a primary. */
  readonly isPrimary: (node: NodeId) => boolean;
}

/** Sends each operation of a polling workload to a node of the shard that holds its key. */
export function createShardChooser(options: ShardPlacementOptions): ClientNodeChooser {
  const { shards, route, readFrom, isPrimary } = options;
  const ownNodeOf = assignRoundRobin(shards.flatMap(({ nodes }) => nodes));
  const states = shards.map((shard) => ({ ...shard, turns: { own: 0, replicas: 0, nodes: 0 } }));
  return (client, { f, key = '' }) => {
    const shard = defined(
      states.find(({ keySuffix }) => key.endsWith(keySuffix)),
      'a polled key belongs to no shard',
    );
    if (!isPrimary(shard.primary)) shard.primary = shard.members.find(isPrimary) ?? shard.primary;
    const { primary, nodes, turns } = shard;
    const way = route(client, f);
    if (way === 'primary' || readFrom === 'leader') return primary;
    const avoidsPrimary = way === 'replicas' || readFrom === 'follower';
    const candidates = nodes.filter((node) => !avoidsPrimary || node !== primary);
    if (way === 'own' && candidates.includes(ownNodeOf(client))) return ownNodeOf(client);
    return candidates[turns[way]++ % candidates.length] ?? primary;
  };
}
