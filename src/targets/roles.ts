import type { LaunchRequest } from '../contracts/target.ts';
import { assignRoles, type NodeRole } from '../lib/roles.ts';

/** Returns the role name of each node in the cluster. @throws UserError like `assignRoles` */
export function mapNodesToRoleNames(
  roles: readonly NodeRole[] | undefined,
  { node, peers, initial }: LaunchRequest,
): Readonly<Record<string, string>> {
  const spares = [node, ...peers.map(({ id }) => id)].filter((one) => !initial.includes(one));
  const assigned = assignRoles(roles, { nodes: [...initial, ...spares], spares }) ?? {};
  return Object.fromEntries(Object.entries(assigned).map(([id, { name }]) => [id, name]));
}
