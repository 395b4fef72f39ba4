/** The shapes that select one directed link, or all links of one sender or receiver. */
import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { Link, NodeId } from '../src/contracts/names.ts';
import type { ClusterView, NemesisShape } from '../src/contracts/nemesis.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { preferActive } from './active-links.ts';
import { linksCut } from './cut-evidence.ts';
import { makeLinksValue, readAffectedLinks } from './fault-value.ts';
import { excludeNodes } from './node-shapes.ts';

const ANY_END = '*';
const NODE_SHAPE_PATTERN = /^(sender|receiver)(?:=([\w.-]+|\*))?$/;
const LINK_SHAPE_PATTERN = /^link(?:=([\w.-]+|\*)->([\w.-]+|\*))?$/;

export const DIRECTED_SHAPES_HINT = 'link=n1->n2, sender and receiver select directed links';

/**
 * Evidence that the cut links held traffic and forwarded none. Clients need not be affected, because
 * the nodes keep other paths. A link may be idle during a short cut.
 */
export const directedLinksCut: EvidenceRequirement = {
  name: 'directed-links-cut',
  isOfCut: true,
  mayBeIdle: true,
  describeMissing(fault, context) {
    const missing = linksCut.describeMissing(fault, context);
    if (missing === undefined || (fault.links?.forwardedBytes ?? 0) > 0) return missing;
    return (
      'expected the cut links to hold traffic, but they held nothing: a link carries only the ' +
      'connections that its first node opens: name another link, or use a longer fault'
    );
  },
  describeObserved: ({ value, links }) => [
    `${makeLinksValue(readAffectedLinks('partition', value)).links.join(', ')} cut`,
    `${links?.heldBytes ?? 0} bytes held, ${links?.forwardedBytes ?? 0} leaked`,
  ],
};

interface LinkSelection {
  readonly about: string;
  /** Lists the possible victims of the fault. */
  readonly listChoices: (view: ClusterView) => readonly (readonly NodeId[])[];
  readonly linksOf: (victims: readonly NodeId[], nodes: readonly NodeId[]) => readonly Link[];
}

/**
 * Builds the shape `link`, `sender` or `receiver`, or one with ends, such as `link=n1->n2` and
 * `sender=front`. An end is a node, a role or `*`. Returns undefined for any other name.
 *
 * @param draw - draws the fields of the fault's value other than its links
 */
export function buildDirectedShape(
  shape: string,
  evidence: EvidenceRequirement,
  draw: (random: SeededRandomGenerator) => Readonly<Record<string, number>> = () => ({}),
): NemesisShape | undefined {
  const selection = parseLinkSelection(shape) ?? parseNodeSelection(shape);
  if (selection === undefined) return undefined;
  const { about, listChoices, linksOf } = selection;
  const listPossible = (view: ClusterView) =>
    listChoices(view).filter((one) => linksOf(one, view.nodes).length > 0);
  const valueForVictims: NonNullable<NemesisShape['valueForVictims']> = (
    victims,
    nodes,
    random,
  ) => ({ ...makeLinksValue(linksOf(victims, nodes)), ...draw(random) });
  return {
    shape,
    about,
    hitsLeader: false,
    listDirectedVictims: listPossible,
    // The second end may be a server, which is not counted. A plan checks that the links exist.
    nodesMin: 1,
    evidence: [evidence],
    valueForVictims,
    resolve(view, random) {
      // Shuffling first lets two faults with one seed agree, even if the traffic changes slightly.
      const possible = random.shuffle(listPossible(view));
      const [victims] = preferActive(possible, (one) => linksOf(one, view.nodes), view);
      if (victims === undefined) return undefined;
      return { victims, leader: undefined, value: valueForVictims(victims, view.nodes, random) };
    },
  };
}

function parseLinkSelection(shape: string): LinkSelection | undefined {
  const [isMatch, senders = ANY_END, receivers = ANY_END] = LINK_SHAPE_PATTERN.exec(shape) ?? [];
  if (isMatch === undefined) return undefined;
  return {
    about: 'one directed link',
    listChoices: (view) =>
      listNodesOfEnd(senders, view).flatMap((from) =>
        excludeNodes(listNodesOfEnd(receivers, view), [from]).map((to) => [from, to]),
      ),
    linksOf: (victims) => listLinks(victims.slice(0, 1), victims.slice(1)),
  };
}

function parseNodeSelection(shape: string): LinkSelection | undefined {
  const [, side, end = ANY_END] = NODE_SHAPE_PATTERN.exec(shape) ?? [];
  if (side === undefined) return undefined;
  return {
    about: `all links of one ${side}`,
    listChoices: (view) => listNodesOfEnd(end, view).map((node) => [node]),
    linksOf: (victims, nodes) =>
      side === 'sender' ? listLinks(victims, nodes) : listLinks(nodes, victims),
  };
}

function listLinks(senders: readonly NodeId[], receivers: readonly NodeId[]): readonly Link[] {
  return senders.flatMap((from) => excludeNodes(receivers, [from]).map((to) => ({ from, to })));
}

/** A spare node is an end only by its name. */
function listNodesOfEnd(end: string, { nodes, voters, roles }: ClusterView): readonly NodeId[] {
  const named = nodes.filter((node) => node === end);
  if (named.length > 0) return named;
  return nodes
    .filter((node) => voters.includes(node) || roles?.[node]?.isServer === true)
    .filter((node) => end === ANY_END || roles?.[node]?.name === end);
}
