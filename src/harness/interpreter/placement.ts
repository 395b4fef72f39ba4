import type { Invocation } from '../../contracts/client.ts';
import type { NodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { classifyOperation } from '../outage-watch.ts';

/**
 * The node that a client reads from: its assigned node (`any`), the last known leader, or a
 * follower. All other operations go to the assigned node, unless only the leader accepts them.
 */
export const READ_ROUTING_MODES = ['any', 'leader', 'follower'] as const;
export type ReadRoutingMode = (typeof READ_ROUTING_MODES)[number];

/** Chooses the node for a client's operation. The choice is stable while the cluster is. */
export type ClientNodeChooser = (client: number, invocation: Invocation) => NodeId;

export interface ClientRoutingOptions {
  readonly nodes: readonly NodeId[];
  readonly members: () => readonly NodeId[];
  readonly leader: () => NodeId | undefined;
  readonly readFrom: ReadRoutingMode;
  readonly isRead: (f: string) => boolean;
  readonly nowNs: () => number;
  /** How long clients keep using a removed node, whose responses must be correct too. */
  readonly lingerNs: number;
  /** Absent if every node accepts every operation. */
  readonly leaderRouting?: LeaderRouting | undefined;
  /** Whether the node must get no writes at present. */
  readonly getsOnlyReads?: (node: NodeId) => boolean;
}

/** How to route the operations that only the leader accepts. */
export interface LeaderRouting {
  readonly needsLeader: (f: string) => boolean;
  /** Whether a fault affects the node. Its clients then stay, so that the fault meets requests. */
  readonly isAffected: (node: NodeId) => boolean;
  /** One of this many operations goes to another node, which must refuse or forward it. */
  readonly period: number;
  /** A client that uses only the other nodes, so that a silent leader cannot block all clients. */
  readonly followerClient?: number | undefined;
}

/** Assigns clients to the nodes round-robin, whether or not the nodes are members. */
export function assignRoundRobin(nodes: readonly NodeId[]): (client: number) => NodeId {
  return (client) => defined(nodes[client % nodes.length], 'there is no node to assign');
}

/**
 * Assigns clients to all nodes round-robin, and reassigns those of non-members to members. Every
 * member thus has clients, and no other client moves when the membership changes.
 */
export function createClientNodeChooser(options: ClientRoutingOptions): ClientNodeChooser {
  const {
    nodes,
    members,
    leader,
    readFrom,
    isRead,
    nowNs,
    lingerNs,
    leaderRouting,
    getsOnlyReads,
  } = options;
  const memberAtNs = new Map<NodeId, number>();
  let lastLeader: NodeId | undefined;
  const assignedNode = (client: number): NodeId => {
    const own = assignRoundRobin(nodes)(client);
    const now = members();
    if (now.length === 0) return own;
    for (const node of now) memberAtNs.set(node, nowNs());
    const isNear = nowNs() - (memberAtNs.get(own) ?? -Infinity) <= lingerNs;
    return isNear ? own : assignRoundRobin(now)(client);
  };
  let [routed, diverted] = [0, 0];
  const preferLeader = (client: number, bound: NodeId, routing: LeaderRouting): NodeId => {
    const { isAffected, period, followerClient } = routing;
    lastLeader = leader() ?? lastLeader;
    if (lastLeader === undefined || isAffected(lastLeader) || isAffected(bound)) return bound;
    if (client !== followerClient && ++routed % period !== 0) return lastLeader;
    const others = members().filter((node) => node !== lastLeader);
    return others.length === 0 ? lastLeader : assignRoundRobin(others)(diverted++);
  };
  const avoidReadOnlyNode = (client: number, node: NodeId, invocation: Invocation): NodeId => {
    if (getsOnlyReads?.(node) !== true || classifyOperation({ invocation }, true) === 'read')
      return node;
    const others = members().filter((other) => !getsOnlyReads(other));
    return others.length === 0 ? node : assignRoundRobin(others)(client);
  };
  return (client, invocation) => {
    const { f } = invocation;
    const bound = assignedNode(client);
    if (readFrom === 'any' || !isRead(f)) {
      const node = leaderRouting?.needsLeader(f)
        ? preferLeader(client, bound, leaderRouting)
        : bound;
      return isRead(f) ? node : avoidReadOnlyNode(client, node, invocation);
    }
    lastLeader = leader() ?? lastLeader;
    if (lastLeader === undefined) return bound;
    if (readFrom === 'leader') return lastLeader;
    const others = members().filter((node) => node !== lastLeader);
    return bound !== lastLeader || others.length === 0 ? bound : assignRoundRobin(others)(client);
  };
}
