import { UserError } from './user-error.ts';

/** A kind of node, in a store that has several: Sentinel beside Redis, PD beside TiKV. */
export interface NodeRole {
  /** The name by which a shape selects the role, as in `kill:role=pd`. */
  readonly name: string;
  /** The number of nodes with this role. Exactly one role omits it and gets all remaining nodes. */
  readonly nodes?: number;
  /** Whether clients connect to nodes of this role. Default true. */
  readonly servesClients?: boolean;
  /**
   * True if the nodes only forward requests to another role, as an API server does. No other node
   * connects to them, and they are not followers.
   */
  readonly isFrontend?: boolean;
}

export interface ClusterRole extends NodeRole {
  /** True for a server that the target `uses`. `--nodes` does not count it, and only `role=NAME` selects it. */
  readonly isServer?: true;
}

/** The role of each node by node name. Undefined if the target has no roles. */
export type RolesByNode = Readonly<Record<string, ClusterRole>> | undefined;

/**
 * Returns the role of each node position, assigning roles in list order.
 *
 * @throws UserError (`usage`, GONG-E450) if there are too few nodes
 */
export function listRolesByPosition(
  roles: readonly NodeRole[],
  nodes: number,
): readonly NodeRole[] {
  const fixed = roles.reduce((sum, role) => sum + (role.nodes ?? 0), 0);
  if (nodes > fixed) {
    return roles.flatMap((role) => Array<NodeRole>(role.nodes ?? nodes - fixed).fill(role));
  }
  const needs = roles.map((role) => `${role.nodes ?? 'at least 1'} as ${role.name}`);
  throw new UserError({
    kind: 'usage',
    code: 'GONG-E450',
    what: `--nodes ${nodes} is too few for the roles of this target`,
    why: `--nodes counts the nodes of all roles: ${needs.join(', ')}`,
    fix: `pass --nodes ${fixed + 1} or more`,
  });
}

/** Maps nodes to roles, like `listRolesByPosition`. Spares get the role without a fixed count. */
export function assignRoles(
  roles: readonly NodeRole[] | undefined,
  cluster: { readonly nodes: readonly string[]; readonly spares?: readonly string[] | undefined },
): RolesByNode {
  const { nodes, spares = [] } = cluster;
  const open = roles?.find((role) => role.nodes === undefined);
  if (roles === undefined || open === undefined) return undefined;
  const members = nodes.filter((node) => !spares.includes(node));
  const dealt = listRolesByPosition(roles, members.length);
  return Object.fromEntries(nodes.map((node) => [node, dealt[members.indexOf(node)] ?? open]));
}

export function selectServingNodes<Node extends string>(
  nodes: readonly Node[],
  roles: RolesByNode,
): readonly Node[] {
  return roles === undefined ? nodes : nodes.filter((node) => roles[node]?.servesClients !== false);
}

/** Whether a majority of the nodes of each role is outside the victims. */
export function leavesMajorityOfEachRole(victims: readonly string[], roles: RolesByNode): boolean {
  const nodes = Object.entries(roles ?? {});
  return nodes.every(([, role]) => {
    const all = nodes.filter(([, { name }]) => name === role.name);
    return all.filter(([node]) => victims.includes(node)).length < all.length / 2;
  });
}

export function excludeFrontends<Node extends string>(
  nodes: readonly Node[],
  roles: RolesByNode,
): readonly Node[] {
  return nodes.filter((node) => roles?.[node]?.isFrontend !== true);
}

export function excludeServers<Node extends string>(
  nodes: readonly Node[],
  roles: RolesByNode,
): readonly Node[] {
  return nodes.filter((node) => roles?.[node]?.isServer !== true);
}

export function hasServers(roles: RolesByNode): boolean {
  return Object.values(roles ?? {}).some(({ isServer }) => isServer === true);
}

/** Returns the names of the roles to which the other nodes send their requests. */
export function listBackendRoles(target: {
  readonly roles?: readonly ClusterRole[] | undefined;
  readonly hasLeader?: boolean | undefined;
}): readonly string[] {
  const { roles = [], hasLeader = false } = target;
  const isService = roles.some(({ isServer }) => isServer === true);
  const hasFrontends = roles.some(({ isFrontend }) => isFrontend === true);
  const isBackend = ({ isServer, isFrontend, servesClients, nodes }: ClusterRole): boolean => {
    if (isService) return isServer === true;
    if (hasFrontends) return isFrontend !== true;
    // Several nodes beside a leader and its followers only watch them, as Sentinels do.
    return servesClients === false && (nodes === 1 || !hasLeader);
  };
  return roles.filter(isBackend).map(({ name }) => name);
}

/** The role of the instances of a service, unless its target has `roles`. */
export const INSTANCE_ROLE = 'app';

/** In the shape `from=clients`, this word stands for Gong's clients. */
export const CLIENTS_ROLE = 'clients';

/** In the shape `from=ROLE+nodes`, this word stands for the nodes that are not victims. */
export const OTHER_NODES = 'nodes';

/** Returns the role of an end of a link, or of a shape, that has the form `role=NAME`. */
export function parseRoleName(text: string): string | undefined {
  return /^role=(.+)$/s.exec(text)?.[1];
}
