import type { Clock } from '../src/contracts/clock.ts';
import type { LinkControl } from '../src/contracts/cluster.ts';
import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { Link } from '../src/contracts/names.ts';
import type { Nemesis } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { buildDirectedShape, DIRECTED_SHAPES_HINT } from './directed-links.ts';
import { checkVictimsHadLoad, UNUSED_LINKS_NOTE } from './evidence.ts';
import {
  type FaultParameters,
  groupsIsolatingNodes,
  readClusterLinks,
  readAffectedLinks,
} from './fault-value.ts';
import { makeVictimSelectionShapes } from './node-shapes.ts';
import { buildRoleLinkShape } from './role-links.ts';

interface LinkNemesisDefinition<T> extends Pick<
  Nemesis,
  'kind' | 'requires' | 'effects' | 'about' | 'band' | 'withDelay'
> {
  readonly evidence: EvidenceRequirement;
  /** Replaces `evidence` for the links to a role and for directed links, which need not affect any client. */
  readonly roleEvidence?: EvidenceRequirement;
  /** Draws the fields of the fault's value other than its links. */
  readonly draw: (random: SeededRandomGenerator) => Readonly<Record<string, number>>;
  /** Reads those fields, and throws if they are invalid. */
  readonly read: (value: FaultParameters) => T;
  readonly apply: (
    control: LinkControl,
    links: readonly Link[],
    parameters: T,
    clock: Clock,
    shape: string,
  ) => Promise<AsyncDisposable>;
}

/** Creates a nemesis that degrades all links of its victims without deposing a leader. */
export function makeLinkDegradingNemesis<T>(definition: LinkNemesisDefinition<T>): Nemesis {
  const { evidence, roleEvidence, draw, read, apply, ...named } = definition;
  const { kind } = named;
  return {
    ...named,
    shapes: makeVictimSelectionShapes({
      evidence: [excuseUnusedLinks(evidence)],
      nodesMin: 2,
      valueForVictims: (victims, nodes, random) => ({
        groups: groupsIsolatingNodes(nodes, victims),
        ...draw(random),
      }),
    }),
    ...(roleEvidence && {
      parseShape: (name) =>
        buildRoleLinkShape(name, roleEvidence, draw) ??
        buildDirectedShape(name, roleEvidence, draw),
      shapeHint: `${DIRECTED_SHAPES_HINT}; ${kind}:from=ROLE affects the links of a node to a role, or to the clients`,
    }),
    async inject(cluster, { value }, shape, clock) {
      const control = defined(cluster.links, `the ${kind} fault requires link control`);
      return apply(control, readClusterLinks(cluster, kind, value), read(value), clock, shape);
    },
    healAll: async (cluster) => cluster.links?.healAll(),
    links({ value }) {
      read(value);
      return readAffectedLinks(kind, value);
    },
  };
}

function excuseUnusedLinks(evidence: EvidenceRequirement): EvidenceRequirement {
  return {
    ...evidence,
    describeMissing: (fault, context) =>
      fault.links?.isUnused === true
        ? checkVictimsHadLoad(fault)
        : evidence.describeMissing(fault, context),
    describeObserved: (fault) =>
      fault.links?.isUnused === true
        ? [UNUSED_LINKS_NOTE]
        : (evidence.describeObserved?.(fault) ?? []),
  };
}
