import { UserError } from './user-error.ts';

/** A kind of node, in a store that has several: Sentinel beside Redis, PD beside TiKV. */
export interface NodeRole {
  readonly name: string;
  /** How many nodes have it. Exactly one role leaves this out, and gets all other nodes. */
  readonly nodes?: number;
  /** False when clients do not talk to these nodes. By default true. */
  readonly servesClients?: boolean;
}

/** The role of each node by its name. Undefined when all nodes are alike. */
export type RolesByNode = Readonly<Record<string, NodeRole>> | undefined;

/**
 * The role of the first node, the second and so on: roles take nodes in the order of their list.
 *
 * @throws UserError (`usage`, GONG-E450) when there are too few nodes
 */
export function dealRoles(roles: readonly NodeRole[], nodes: number): readonly NodeRole[] {
  const fixed = roles.reduce((sum, role) => sum + (role.nodes ?? 0), 0);
  if (nodes > fixed) {
    return roles.flatMap((role) => Array<NodeRole>(role.nodes ?? nodes - fixed).fill(role));
  }
  const needs = roles.map((role) => `${role.nodes ?? 'at least 1'} as ${role.name}`);
  throw new UserError({
    kind: 'usage',
    code: 'GONG-E450',
    what: `--nodes ${nodes} is too few for the roles of this target`,
    why: `it counts the nodes of all roles: ${needs.join(', ')}`,
    fix: `pass --nodes ${fixed + 1} or more`,
  });
}

/** Spare nodes get the role that has no fixed number. @throws UserError as `dealRoles` */
export function assignRoles(
  roles: readonly NodeRole[] | undefined,
  {
    nodes,
    spares = [],
  }: { readonly nodes: readonly string[]; readonly spares?: readonly string[] | undefined },
): RolesByNode {
  const open = roles?.find((role) => role.nodes === undefined);
  if (roles === undefined || open === undefined) return undefined;
  const members = nodes.filter((node) => !spares.includes(node));
  const dealt = dealRoles(roles, members.length);
  return Object.fromEntries(nodes.map((node) => [node, dealt[members.indexOf(node)] ?? open]));
}

/** Those of these nodes that clients talk to. */
export function withClients<Node extends string>(
  nodes: readonly Node[],
  roles: RolesByNode,
): readonly Node[] {
  return roles === undefined ? nodes : nodes.filter((node) => roles[node]?.servesClients !== false);
}

/** True when more than half of the nodes of each role are not among the victims. */
export function leavesMajorities(victims: readonly string[], roles: RolesByNode): boolean {
  const groups = Map.groupBy(Object.entries(roles ?? {}), ([, { name }]) => name);
  return groups
    .values()
    .every((all) => all.filter(([node]) => victims.includes(node)).length < all.length / 2);
}
