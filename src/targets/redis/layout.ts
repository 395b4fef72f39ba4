/** What the Redis target adds to a `Topology`. It is plain data too. */
import type { Topology, TopologyServer } from '../../contracts/topology.ts';
import type { SlotRange } from './slots.ts';
import type { WriteGuard } from './write-guard.ts';

export interface RedisServer extends TopologyServer {
  /** Absent if the server itself refuses writes while it replicates. */
  readonly guard?: WriteGuard | undefined;
  readonly canGuardWrites?: boolean;
}

export interface RedisTopology extends Topology {
  readonly servers: readonly RedisServer[];
  /** Present for Redis Cluster. */
  readonly layout?: ClusterLayout;
}

/** A server to which a client may send a request. */
export interface ClusterMember {
  readonly url: string;
  /** The name of its node, or else its address. */
  readonly name: string;
  /** See `ClusterNode.addresses`. */
  readonly addresses: readonly string[];
  /** The position of its shard; -1 for a server without slots. */
  readonly shard: number;
  readonly slots: readonly SlotRange[];
}

export interface ClusterLayout {
  readonly members: readonly ClusterMember[];
  /** Whether the Cluster has replicas, and the login may send `READONLY`. */
  readonly hasReadableReplicas: boolean;
}
