import { PATTERN_SHAPES } from '../../../nemesis/damage.ts';
import { flap } from '../../../nemesis/flap.ts';
import { lookUpShape } from '../../../nemesis/index.ts';
import { ONE_WAY_PARTITION, partition } from '../../../nemesis/partition.ts';
import { hasOneWayLink } from '../../clusters/packets/packet-filter.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { Nemesis, NemesisShape, PlannedFault } from '../../contracts/nemesis.ts';
import type { Target } from '../../contracts/target.ts';
import { usageError } from '../../lib/failure-message.ts';
import { assignRoles, CLIENTS_ROLE, parseRoleName } from '../../lib/roles.ts';
import type { ClusterKind } from '../cluster-kinds/kind.ts';
import type { SystemUnderTest } from '../system.ts';
import { adaptShapesToBackends } from './backend-shapes.ts';
import { findSharedDataProblem, type SharingSystem } from './shared-data.ts';

type ClusterLimits = SharingSystem & Pick<SystemUnderTest, 'unsupportedFaults'>;
type NemesesByKind = ReadonlyMap<string, Nemesis>;

/** A schedule file can list the links of one direction under any shape. */
export function isOneWayCut({ kind, shape, resolved }: PlannedFault): boolean {
  const names = [`${kind}:${shape}`, lookUpShape({ kind, shape })?.countsAs];
  if (names.includes(ONE_WAY_PARTITION)) return true;
  const nemesis = [partition, flap].find((one) => one.kind === kind);
  return resolved !== undefined && hasOneWayLink(nemesis?.links?.(resolved) ?? []);
}

/**
 * Returns the nemeses without the shapes that the cluster cannot inject.
 *
 * @param specs - the value of `--nemesis`
 * @throws UserError (`usage`, GONG-E024) if `--nemesis` names such a fault
 */
export function dropUnsupportedShapes(
  system: ClusterLimits,
  nemeses: NemesesByKind,
  specs: string,
): NemesesByKind {
  for (const spec of specs.split(',')) requireSupportedFault(system, spec.trim());
  const isUsable = (spec: string): boolean =>
    !system.unsupportedFaults.has(spec) && findSharedDataProblem(system, spec) === undefined;
  return mapShapes(nemeses, ({ kind, shapes }) =>
    shapes.filter(({ shape }) => isUsable(`${kind}:${shape}`)),
  );
}

/** @param spec - `kind` or `kind:shape` */
export function requireSupportedFault(system: ClusterLimits, spec: string): void {
  const { unsupportedFaults, clusterKind } = system;
  const what = `this cluster does not support ${spec} faults`;
  const problem = findSharedDataProblem(system, spec);
  if (problem !== undefined) throw usageError({ code: 'GONG-E024', what, ...problem });
  const why = unsupportedFaults.get(spec) ?? unsupportedFaults.get(spec.split(':', 1)[0] ?? '');
  if (why === undefined) return;
  const [kind = '', shape = 'one'] = spec.split(':');
  const { isAtSite, needsLinkProxies } = lookUpShape({ kind, shape }) ?? {};
  const other = `pass --cluster ${needsLinkProxies === true ? 'local' : 'docker'}`;
  throw usageError({
    code: 'GONG-E024',
    what,
    why,
    fix: `remove ${spec}, or ${clusterKind.unsupportedFaultFix ?? (isAtSite === true ? 'run gong doctor' : other)}`,
  });
}

/**
 * Returns the nemeses with the shapes that suit the target. Some shapes need a leader.
 *
 * @param specs - the value of `--nemesis`
 * @throws UserError (`usage`, GONG-E154) if `--nemesis` names such a shape
 */
export function adaptShapesToTarget(
  target: Target,
  all: NemesesByKind,
  specs: string,
): NemesesByKind {
  const adapted = adaptDamageToTarget(target, allowPartitionsOfTwoNodes(target, all));
  const nemeses = mapShapes(includeSurvivedShapes(target, adapted), (one) =>
    adaptShapesToBackends(target, one),
  );
  if (target.hasLeader === true) return nemeses;
  // A fixed primary can be identified, but there is no failover if it is hit.
  const isPossible = ({ hitsLeader, needsLeader = false }: NemesisShape): boolean =>
    !hitsLeader && (!needsLeader || target.onlyFollowersDial === true);
  for (const word of specs.split(',').map((one) => one.trim())) {
    const [kind = '', shape = ''] = word.split(':');
    const nemesis = nemeses.get(kind);
    const named =
      nemesis?.shapes.find((one) => one.shape === shape) ?? nemesis?.parseShape?.(shape);
    if (named === undefined || isPossible(named)) continue;
    throw usageError({
      code: 'GONG-E154',
      what: `--nemesis ${word} needs a leader, but ${target.name} does not declare one`,
      why: 'Gong identifies the leader by the role and term that each node reports',
      fix: `choose another shape of ${kind}; or set hasLeader and return role and term from the target's probe, or support the status request in a driver or a Maelstrom node`,
    });
  }
  return mapShapes(nemeses, ({ shapes }) => shapes.filter(isPossible));
}

/** @throws UserError (`usage`) if a shape names a role that the target (GONG-E023) or the stack (GONG-E803) lacks */
export function requireKnownRoles(
  { target: { name, roles = [] }, clusterKind }: Pick<SystemUnderTest, 'target' | 'clusterKind'>,
  faults: readonly Pick<PlannedFault, 'kind' | 'shape'>[],
): void {
  const names = roles.map((role) => role.name);
  const { serviceRoles } = clusterKind;
  for (const { kind, shape } of faults) {
    const spec = `${kind}:${shape}`;
    const ends = lookUpShape({ kind, shape })?.serviceRoles ?? [];
    for (const end of ends.filter((one) => !names.includes(one))) {
      if (serviceRoles?.includes(end) === true) requireCut(spec, kind, end);
      else if (end === CLIENTS_ROLE) requireProxiedClients(spec, clusterKind);
      else throw unknownServiceRoleError(spec, end, names, serviceRoles);
    }
    if (ends.length > 0) requireLinkProxies(spec, clusterKind);
    const role = parseRoleName(shape);
    if (role === undefined || names.includes(role)) continue;
    throw usageError({
      code: 'GONG-E023',
      what: `${kind}:${shape} names an unknown role`,
      why: `the nodes of ${name} have ${names.length === 0 ? 'no roles' : `the roles ${names.join(', ')}`}`,
      fix:
        serviceRoles?.includes(role) === true
          ? `the services of that role are not nodes; pass partition:from=${role} to cut a node off from them`
          : `pass ${kind}:${names.length === 0 ? 'one' : `role=${names[0]}`}`,
    });
  }
}

/** @throws UserError (`usage`, GONG-E023) if a directed shape selects no link between these nodes, or not the named one */
export function requireKnownLinks(
  { target, nodes: count, spares }: Pick<SystemUnderTest, 'target' | 'nodes' | 'spares'>,
  nodes: readonly NodeId[],
  faults: readonly Pick<PlannedFault, 'kind' | 'shape' | 'resolved'>[],
): void {
  const roles = assignRoles(target.roles, { nodes, spares: nodes.slice(count, count + spares) });
  const view = { nodes, voters: nodes.slice(0, count), leader: undefined, ...(roles && { roles }) };
  for (const { resolved, ...fault } of faults) {
    // A spare node may have become a member before a recorded fault.
    const own = resolved === undefined ? view : { ...view, voters: nodes };
    const possible = lookUpShape(fault)?.listDirectedVictims?.(own);
    const spec = `${fault.kind}:${fault.shape}`;
    if (possible?.length === 0) {
      const ends = [...nodes, ...(target.roles ?? []).map(({ name }) => name)];
      throw usageError({
        code: 'GONG-E023',
        what: `${spec} selects no link`,
        why: `a link joins two different nodes, and the possible ends are ${ends.join(', ')} and *`,
        fix: 'correct the ends, or increase --nodes',
      });
    }
    const named = resolved?.victims.join(', ');
    if (named !== undefined && possible?.some((one) => one.join(', ') === named) === false)
      throw usageError({
        code: 'GONG-E023',
        what: `the nodes ${named} contradict the shape of ${spec}`,
        why: `"nodes" lists the ends that the shape selects, such as ${JSON.stringify(possible[0])}`,
        fix: 'correct or remove "nodes" in the schedule',
      });
  }
}

function unsupportedLinkError(spec: string, why: string, fix: string): Error {
  return usageError({ code: 'GONG-E024', what: `this cluster does not support ${spec}`, why, fix });
}

function requireCut(spec: string, kind: string, role: string): void {
  if (kind === partition.kind) return;
  const why = 'Gong can only cut the links to the other services of a Compose file';
  throw unsupportedLinkError(spec, why, `pass partition:from=${role}`);
}

function requireProxiedClients(spec: string, kind: ClusterKind): void {
  if (kind.startsNodes && kind.loadTarget === undefined) return;
  const why = 'Gong proxies only the TCP connections of its clients to nodes that it starts';
  throw unsupportedLinkError(spec, why, `remove ${spec}, or pass --cluster local`);
}

function requireLinkProxies(spec: string, { sharesAddress = false }: ClusterKind): void {
  const [kind = '', shape = ''] = spec.split(':');
  const { needsLinkProxies = false, serviceRoles = [] } = lookUpShape({ kind, shape }) ?? {};
  if (!needsLinkProxies || sharesAddress || serviceRoles.every((one) => one === CLIENTS_ROLE))
    return;
  throw unsupportedLinkError(
    spec,
    'only a link proxy sees the data of a connection',
    'pass --cluster local',
  );
}

/** @param services - undefined without a Compose file */
function unknownServiceRoleError(
  spec: string,
  role: string,
  ofNodes: readonly string[],
  services: readonly string[] | undefined,
): Error {
  return usageError({
    code: 'GONG-E803',
    what: `${spec} names the unknown role ${role}`,
    why: `the roles are ${[...ofNodes, ...(services ?? []), CLIENTS_ROLE].join(', ')}`,
    fix:
      services === undefined
        ? 'correct the role; a target file declares roles in uses or in roles'
        : `correct the role; a running service that is not a node gets it with the label gong.role=${role}`,
  });
}

/** Nodes that serve clients alone need no side with a quorum. */
export function allowPartitionsOfTwoNodes(target: Target, nemeses: NemesesByKind): NemesesByKind {
  if (target.answersAlone !== true) return nemeses;
  return mapShapes(nemeses, ({ shapes }) =>
    shapes.map((one) => ({ ...one, nodesMin: one.nodesMinWithoutQuorum ?? one.nodesMin })),
  );
}

/** Only a target that knows its file formats can tell a log file or a snapshot from the other files. */
function adaptDamageToTarget(target: Target, nemeses: NemesesByKind): NemesesByKind {
  if (target.damage !== undefined) return nemeses;
  return mapShapes(nemeses, ({ requires, shapes }) =>
    requires === 'damage'
      ? shapes.map((one) => ({ ...one, isOnlyByName: !PATTERN_SHAPES.includes(one.shape) }))
      : shapes,
  );
}

/** See `NemesisShape.impliesKind`. */
function includeSurvivedShapes({ survives = [] }: Target, nemeses: NemesesByKind): NemesesByKind {
  return mapShapes(nemeses, ({ kind, shapes }) =>
    shapes.map((one) =>
      one.impliesKind === true && survives.includes(`${kind}:${one.shape}`)
        ? { ...one, isOnlyByName: false }
        : one,
    ),
  );
}

function mapShapes(
  nemeses: NemesesByKind,
  shapesOf: (nemesis: Nemesis) => readonly NemesisShape[],
): NemesesByKind {
  return new Map(Array.from(nemeses, ([kind, one]) => [kind, { ...one, shapes: shapesOf(one) }]));
}

/** Returns a warning for each of these kinds of fault that no heal can undo in a running cluster. */
export function warnOfIrreversibleFaults(
  {
    clusterKind,
    nemeses,
  }: Pick<SystemUnderTest, 'clusterKind'> & { readonly nemeses: NemesesByKind },
  faults: readonly { readonly kind: string }[],
): readonly string[] {
  return [...new Set(clusterKind.startsNodes ? [] : faults.map(({ kind }) => kind))]
    .filter((kind) => nemeses.get(kind)?.effects.includes('discards-history'))
    .map(
      (kind) =>
        `${kind} irreversibly deletes the old versions of all keys in this cluster, also those of other clients`,
    );
}
