import type { Capability } from '../../contracts/cluster.ts';
import type { Nemesis, NemesisShape } from '../../contracts/nemesis.ts';
import { parseRoleName } from '../../lib/roles.ts';
import { UserError } from '../../lib/user-error.ts';
import { plural } from '../../lib/text.ts';

/** One comma-separated entry of `--nemesis`. */
export interface NemesisSelection {
  readonly spec: string;
  readonly nemesis: Nemesis;
  /** The shape that the entry names, or else all shapes that the node count allows. */
  readonly shapes: readonly NemesisShape[];
}

export interface NemesisSelectionOptions {
  /** The value of `--nemesis`, such as `partition,kill:leader`; empty or `none` for no faults. */
  readonly specs: string;
  readonly nemeses: ReadonlyMap<string, Nemesis>;
  readonly capabilities: ReadonlySet<Capability>;
  readonly nodes: number;
  /** The number of spare nodes; by default 0. */
  readonly spares?: number | undefined;
  /** If true, a kind also stands for its shapes with `isForHunts`. */
  readonly isForHunt?: boolean;
}

/**
 * Parses the entries of `--nemesis`.
 *
 * @throws UserError (`usage`): GONG-E021 for an unknown kind, GONG-E023 for an unknown shape,
 *   GONG-E024 for a fault that this cluster does not support or is too small for
 */
export function selectNemeses(request: NemesisSelectionOptions): readonly NemesisSelection[] {
  const specs = request.specs.split(',').map((spec) => spec.trim());
  const named = specs.filter((spec) => spec !== '' && spec !== 'none');
  return [...new Set(named)].map((spec) => parseNemesisEntry(spec, request));
}

/** Returns the fix to suggest if the cluster does not support this kind of fault. */
export function suggestSupportedCluster(
  { requires }: Nemesis,
  kind: string,
  capabilities: ReadonlySet<Capability>,
): string {
  if (capabilities.size === 1 && capabilities.has('hooks'))
    return `remove ${kind}, or pass --ssh, --pods or --containers; otherwise a running cluster supports only custom faults, such as --nemesis ./fault.ts or exec:./fault.sh`;
  if (requires === 'loss') return `remove ${kind}, or pass --cluster docker or --cluster netns`;
  if (requires === 'resources') return `remove ${kind}, or pass --cluster docker`;
  if (requires === 'messages') return `remove ${kind}; only Maelstrom nodes (--bin) support it`;
  if (requires === 'wipe')
    return `remove ${kind}, or choose a target that Gong starts and that lists wipe in survives`;
  if (requires === 'damage')
    return `remove ${kind}, or choose a target that Gong starts and that names its files, as in dataFiles: ['wal/*']`;
  if (requires === 'leadership')
    return `remove ${kind}, or choose a target that Gong starts and that defines hasLeader and admin.transferLeadership`;
  return requires === 'membership'
    ? `remove ${kind}, or choose a target that Gong starts and that defines admin.members and admin.changeMembers`
    : `remove ${kind}, or pass --cluster local`;
}

export function findShape(nemesis: Nemesis, shape: string): NemesisShape | undefined {
  return (
    nemesis.shapes.find((one) => one.shape === shape) ??
    nemesis.buildShapeFromName?.(shape) ??
    nemesis.parseShape?.(shape) ??
    buildRoleShape(nemesis, shape)
  );
}

/** The shape `role=NAME` is the shape `one`, with a victim of that role. */
function buildRoleShape({ shapes }: Nemesis, shape: string): NemesisShape | undefined {
  const role = parseRoleName(shape);
  const one = shapes.find((each) => each.shape === 'one');
  if (role === undefined || one === undefined) return undefined;
  return {
    ...one,
    shape,
    resolve(view, random) {
      const { nodes, roles } = view;
      const servers = nodes.filter((node) => roles?.[node]?.isServer === true);
      const voters = [...new Set([...view.voters, ...servers])].filter(
        (node) => roles?.[node]?.name === role,
      );
      return voters.length === 0 ? undefined : one.resolve({ ...view, voters }, random);
    },
  };
}

function parseNemesisEntry(
  spec: string,
  { nemeses, capabilities, nodes, spares = 0, isForHunt = false }: NemesisSelectionOptions,
): NemesisSelection {
  // Split at the first colon only: the shape may be the path of a script.
  const colon = spec.indexOf(':');
  const kind = colon < 0 ? spec : spec.slice(0, colon);
  const shape = colon < 0 ? undefined : spec.slice(colon + 1);
  const nemesis = nemeses.get(kind);
  if (nemesis === undefined) {
    throw faultUsageError('GONG-E021', {
      what: `unknown fault kind ${JSON.stringify(kind)}`,
      why: `the fault kinds are ${[...nemeses.keys()].join(', ')}`,
      fix: 'use one of these kinds, for example --nemesis partition,kill:leader, or the path of a custom fault',
    });
  }
  if (!capabilities.has(nemesis.requires)) {
    throw faultUsageError('GONG-E024', {
      what: `this cluster does not support ${kind} faults`,
      why: `the cluster lacks the capability ${nemesis.requires}`,
      fix: suggestSupportedCluster(nemesis, kind, capabilities),
    });
  }
  const shapes =
    shape === undefined
      ? nemesis.shapes.filter(
          (one) => one.isOnlyByName !== true || (isForHunt && one.isForHunts === true),
        )
      : findShapesByName(nemesis, shape);
  if (shapes.length === 0) throw unknownShapeError(nemesis, shape);
  const compatible = shapes.filter((one) => one.nodesMin <= nodes);
  if (compatible.length === 0) {
    const nodesMin = Math.min(...shapes.map((one) => one.nodesMin));
    throw faultUsageError('GONG-E024', {
      what: `${spec} cannot be injected with ${plural(nodes, 'node')}`,
      why: `this fault needs at least ${nodesMin} nodes`,
      fix: `pass --nodes ${nodesMin}, or remove ${spec}`,
    });
  }
  const possible = compatible.filter(({ sparesMin = 0 }) => sparesMin <= spares);
  if (possible.length > 0) return { spec, nemesis, shapes: possible };
  const sparesMin = Math.min(...compatible.map((one) => one.sparesMin ?? 0));
  throw faultUsageError('GONG-E024', {
    what: `${spec} cannot be injected with ${plural(spares, 'spare node')}`,
    why: `this fault adds spare nodes to the cluster and needs at least ${sparesMin}`,
    fix: `pass --spares ${sparesMin}, or remove ${spec}`,
  });
}

function findShapesByName(nemesis: Nemesis, shape: string): readonly NemesisShape[] {
  const found = shape === '' ? undefined : findShape(nemesis, shape);
  return found === undefined ? [] : [found];
}

function unknownShapeError(
  { kind, shapes, ...nemesis }: Nemesis,
  shape: string | undefined,
): UserError {
  if (nemesis.buildShapeFromName !== undefined && shapes.length === 0) {
    return faultUsageError('GONG-E023', {
      what: `${kind} needs a script to run`,
      why: `no script path follows ${kind}:`,
      fix: `add the path, for example --nemesis ${kind}:./cut.sh`,
    });
  }
  const known = shapes.map((one) => one.shape);
  return faultUsageError('GONG-E023', {
    what: `${kind} has no shape ${JSON.stringify(shape ?? '')}`,
    why: `the shapes of ${kind} are ${known.join(', ')}`,
    fix:
      `use one of these shapes, for example --nemesis ${kind}:${known[0]}` +
      (known.includes('one') ? `; ${kind}:role=NAME selects a node by its role` : '') +
      (nemesis.shapeHint === undefined ? '' : `, and ${nemesis.shapeHint}`),
  });
}

export function faultUsageError(
  code: string,
  fields: { what: string; why: string; fix: string },
): UserError {
  return new UserError({ kind: 'usage', code, ...fields });
}
