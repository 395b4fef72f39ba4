/** The faults on the links between nodes and a role: a server, a Compose service or Gong's clients. */
import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import { type NodeId, nodeId } from '../src/contracts/names.ts';
import type { ClusterView, NemesisShape } from '../src/contracts/nemesis.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { CLIENTS_ROLE, OTHER_NODES, parseRoleName, selectServingNodes } from '../src/lib/roles.ts';
import { preferActive } from './active-links.ts';
import { linksCut } from './cut-evidence.ts';
import { readAffectedLinks } from './fault-value.ts';
import { excludeNodes, makeVictimSelectionShapes } from './node-shapes.ts';

/**
 * Evidence that the cut links dropped packets and forwarded none. Clients need not be affected: a
 * node may serve from a cache, or need the services only for an election.
 */
export const servicesCut: EvidenceRequirement = {
  ...linksCut,
  name: 'services-cut',
  describeMissing: (fault, context) =>
    (fault.links?.heldBytes ?? 0) > 0
      ? linksCut.describeMissing(fault, context)
      : `expected the cut links to hold traffic, but they held nothing: ${fault.victims.join(', ')} ` +
        'may use these services rarely, or only through another service: use a longer ' +
        '--fault-duration, or name another role',
  describeObserved(fault) {
    const ends = readAffectedLinks('partition', fault.value)
      .filter(({ from }) => fault.victims.includes(from))
      .map(({ to }) => (parseRoleName(to) === undefined ? to : `the role ${parseRoleName(to)}`));
    return [
      `cut off from ${[...new Set(ends)].join(' and ')}`,
      `${fault.links?.heldBytes ?? 0} bytes dropped, ${fault.links?.forwardedBytes ?? 0} leaked`,
    ];
  },
};

const ROLE_SHAPE_PATTERN = /^(?:(\w+)-)?from=([\w.-]+(?:\+[\w.-]+)*)$/;

/**
 * Builds a shape such as `from=etcd`, `leader-from=etcd+nodes` or `all-from=pd+tikv`. The part before
 * `from` selects the victims, by default one node. Returns undefined for any other name.
 *
 * @param draw - draws the fields of the fault's value other than its links
 */
export function buildRoleLinkShape(
  shape: string,
  evidence: EvidenceRequirement,
  draw: (random: SeededRandomGenerator) => Readonly<Record<string, number>> = () => ({}),
): NemesisShape | undefined {
  const [, selection = 'one', list] = ROLE_SHAPE_PATTERN.exec(shape) ?? [];
  const named = new Set(list?.split('+'));
  const hasOtherNodes = named.delete(OTHER_NODES);
  if (named.size === 0) return undefined;
  const serviceRoles = [...named];
  const found = makeVictimSelectionShapes({
    evidence: [evidence],
    valueForVictims: (victims, nodes, random) => {
      const others = hasOtherNodes ? excludeNodes(nodes, victims) : [];
      const ends = serviceRoles.map((one) => nodeId(`role=${one}`));
      return { groups: [victims, [...others, ...ends]], ...draw(random) };
    },
  }).find((one) => one.shape === selection);
  if (found === undefined) return undefined;
  return {
    ...found,
    shape,
    serviceRoles,
    // A role is the second end of the link.
    ...(selection === 'all' && { nodesMin: 1 }),
    ...(named.has(CLIENTS_ROLE) && { effects: ['disturbs-clients'] }),
    resolve(view, random) {
      const candidates = listCandidates(view, named);
      const isFree = selection === 'one' && !hasOtherNodes && !named.has(CLIENTS_ROLE);
      const voters = isFree ? preferUsersOfRoles(candidates, named, view) : candidates;
      return voters.length === 0 ? undefined : found.resolve({ ...view, voters }, random);
    },
  };
}

function listCandidates({ voters, roles }: ClusterView, named: ReadonlySet<string>) {
  const others = voters.filter((node) => !named.has(roles?.[node]?.name ?? ''));
  return named.has(CLIENTS_ROLE) ? selectServingNodes(others, roles) : others;
}

/** A fault between a node and a role with which it exchanges nothing would have no effect. */
function preferUsersOfRoles(
  candidates: readonly NodeId[],
  named: ReadonlySet<string>,
  view: ClusterView,
): readonly NodeId[] {
  const ends = view.nodes.filter((node) => named.has(view.roles?.[node]?.name ?? ''));
  const linksOf = (node: NodeId) =>
    ends.flatMap((end) => [
      { from: node, to: end },
      { from: end, to: node },
    ]);
  const active = preferActive(candidates, linksOf, view);
  const isKnown = active.some((node) => linksOf(node).some((one) => view.lastTrafficNs?.(one)));
  // Only link proxies report their traffic. Without them, a frontend is the likeliest user of a role.
  const frontends = active.filter((node) => view.roles?.[node]?.isFrontend === true);
  return isKnown || frontends.length === 0 ? active : frontends;
}
