import type { Invocation } from '../../contracts/client.ts';
import type { NodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';

/**
 * The node that a client reads from: its assigned node (`any`), the last known leader, or a
 * follower. All other operations go to the assigned node.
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
  const { nodes, members, leader, readFrom, isRead, nowNs, lingerNs } = options;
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
  return (client, { f }) => {
    const bound = assignedNode(client);
    if (readFrom === 'any' || !isRead(f)) return bound;
    lastLeader = leader() ?? lastLeader;
    if (lastLeader === undefined) return bound;
    if (readFrom === 'leader') return lastLeader;
    const others = members().filter((node) => node !== lastLeader);
    return bound !== lastLeader || others.length === 0 ? bound : assignRoundRobin(others)(client);
  };
}
