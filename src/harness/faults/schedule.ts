import type { Capability } from '../../contracts/cluster.ts';
import { type Link, type NodeId, nodeId } from '../../contracts/names.ts';
import type {
  Nemesis,
  NemesisShape,
  PlannedFault,
  ResolvedFault,
} from '../../contracts/nemesis.ts';
import { SITE_OPERATIONS } from '../../contracts/storage.ts';
import { InvariantError } from '../../lib/assert.ts';
import { formatDuration, SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { plural } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import { computeReachability } from './open-paths.ts';
import { FINAL_RECOVERY_NS } from './plan.ts';
import { invalidScheduleError, readScheduleFile, type ScheduledFault } from './schedule-file.ts';
import { findShape, suggestSupportedCluster, faultUsageError } from './selection.ts';
import { applyStrength, type FaultStrength } from './strength.ts';

export interface ScheduleLoadOptions {
  /** The path of a run directory, one of its files, a plan, or a hand-written schedule. */
  readonly path: string;
  readonly nemeses: ReadonlyMap<string, Nemesis>;
  readonly capabilities: ReadonlySet<Capability>;
  readonly nodes: readonly NodeId[];
  /** The number of spare nodes at the end of `nodes`; by default 0. */
  readonly spares?: number | undefined;
  /** The seed of this run. It chooses the victims of faults that name only their shape. */
  readonly seed: string;
  readonly durationNs: number;
  /** How long the workload continues after the last heal; by default `FINAL_RECOVERY_NS`. */
  readonly recoveryNs?: number;
  /** If true, the load may end during a fault, which then lasts until the last update. */
  readonly endsWithFault?: boolean | undefined;
}

/**
 * Converts a schedule file into a plan, in time order. Faults that name their nodes hit exactly
 * those nodes at exactly their times. The others are resolved as with `--nemesis`, unless the file
 * has exact timing, overlapping faults, triggers, `after`, `latest`, rounds or lanes: then every
 * fault without a lane gets its own.
 *
 * @throws UserError (`usage`): GONG-E122 for an invalid file, GONG-E123 for an unknown kind or
 *   shape, GONG-E124 for an unsupported fault, GONG-E125 for an unknown node, GONG-E126 if the run
 *   is too short
 */
export function loadScheduleAsFaultPlan(request: ScheduleLoadOptions): readonly PlannedFault[] {
  const { faults, recordedNs, isExact } = readScheduleFile(request.path);
  const inOrder = faults.toSorted((a, b) => a.atNs - b.atNs);
  const hasLanes =
    isExact === true ||
    // A fault that waits for its site must not overlap the next one on the same nodes.
    inOrder.some(
      ({ victims, kind, shape }) => victims !== undefined && isAtSite(request, kind, shape),
    ) ||
    inOrder.some(
      ({ on, afterNs, lane, latestNs, round = 0, atNs, durationNs }, i) =>
        (on ?? afterNs ?? lane ?? latestNs) !== undefined ||
        round > 0 ||
        atNs + durationNs > (inOrder[i + 1]?.atNs ?? Infinity),
    );
  const early = inOrder.find(({ round = 0 }, i) => round < (inOrder[i - 1]?.round ?? 0));
  if (early !== undefined)
    throw invalidScheduleError(
      `${early.location}.round`,
      'a fault of a higher round starts earlier',
    );
  if (inOrder.length > 0 && inOrder.every((one) => one.isOptional || one.latestNs !== undefined))
    throw invalidScheduleError(
      request.path,
      'a run could pass without any of these faults; remove "isOptional" and "latest" from one',
    );
  const firstFreeLane = inOrder.reduce((max, { lane = -1 }) => Math.max(max, lane + 1), 0);
  const plan = inOrder.map((fault, position) => ({
    ...planScheduledFault(fault, position, request),
    ...(hasLanes && { lane: fault.lane ?? firstFreeLane + position }),
    ...(fault.round !== undefined && { round: fault.round }),
    ...(fault.latestNs !== undefined && { latestNs: fault.latestNs }),
    ...(fault.isOptional === true && { isOptional: true }),
    ...(fault.on !== undefined && { on: fault.on }),
    ...(fault.waitNs !== undefined && { waitNs: fault.waitNs }),
    ...(fault.afterNs !== undefined && { afterNs: fault.afterNs }),
    ...(fault.untilFailover === true && { untilFailover: true }),
    ...(fault.untilWrites !== undefined && { untilWrites: fault.untilWrites }),
    ...(fault.onlyReads === true && { onlyReads: true }),
  }));
  // Extended faults can outlast the recorded --duration, which must still suffice for a replay.
  const { durationNs: loadNs, recoveryNs = FINAL_RECOVERY_NS, endsWithFault = false } = request;
  if (loadNs >= (recordedNs ?? Infinity)) return plan;
  const endNs = Math.max(...plan.map(({ atNs, durationNs }) => atNs + durationNs));
  const lastStartNs = plan.at(-1)?.atNs ?? 0;
  if (endsWithFault && lastStartNs < loadNs)
    return plan.map((one) => ({ ...one, durationNs: Math.min(one.durationNs, loadNs - one.atNs) }));
  const leastNs = Math.min(endNs + (endsWithFault ? 0 : recoveryNs), recordedNs ?? Infinity);
  if (loadNs < leastNs) throw durationTooShortError(request, leastNs);
  return plan;
}

function isAtSite({ nemeses }: ScheduleLoadOptions, kind: string, shape: string): boolean {
  const nemesis = nemeses.get(kind);
  return nemesis !== undefined && findShape(nemesis, shape)?.isAtSite === true;
}

interface NemesisShapeAndSeed {
  readonly nemesis: Nemesis;
  readonly shape: NemesisShape;
  readonly seed: string;
}

function planScheduledFault(
  fault: ScheduledFault,
  position: number,
  request: ScheduleLoadOptions,
): PlannedFault {
  const { kind, shape, atNs, durationNs, word } = fault;
  const nemesis = requireNemesis(fault, request);
  const known = requireShape(fault, nemesis);
  const seed = fault.seed ?? `${request.seed}/schedule/${position}`;
  const resolved = resolveScheduledVictims(fault, { nemesis, shape: known, seed }, request.nodes);
  const strength = readStrength(fault, { nemesis, shape: known, seed }, request.nodes);
  const planned = {
    kind,
    shape,
    atNs,
    durationNs,
    seed,
    ...(word !== undefined && { word }),
    ...strength,
    ...readSiteFields(fault, known),
  };
  if (resolved !== undefined) return { ...planned, resolved };
  const { nodes, spares = 0 } = request;
  const length = nodes.length - spares;
  const { nodesMin, sparesMin = 0 } = known;
  if (sparesMin > spares) {
    throw faultUsageError('GONG-E124', {
      what: `${fault.location}: too few spare nodes (${spares}) for ${kind}:${shape}`,
      why: `this fault needs at least ${plural(sparesMin, 'spare node')}`,
      fix: `pass --spares ${sparesMin}`,
    });
  }
  if (nodesMin > length) {
    throw faultUsageError('GONG-E124', {
      what: `${fault.location}: too few nodes (${length}) for ${kind}:${shape}`,
      why: `this fault needs at least ${nodesMin} nodes`,
      fix: `pass --nodes ${nodesMin}`,
    });
  }
  return planned;
}

function readSiteFields(
  { location, kind, point, testedPoints, provocationNs, siteWaitNs, recovery }: ScheduledFault,
  { shape, isAtSite = false }: NemesisShape,
): Pick<PlannedFault, 'point' | 'testedPoints' | 'provocationNs' | 'siteWaitNs' | 'recovery'> {
  if ((point ?? testedPoints ?? provocationNs ?? siteWaitNs ?? recovery) !== undefined && !isAtSite)
    throw invalidScheduleError(
      `${location}.site`,
      `${kind}:${shape} does not strike at a storage site; crash-point, power:site, power:site-all and the disk errors do`,
    );
  if (point !== undefined && !SITE_OPERATIONS.some((op) => point.site.startsWith(`${op} `))) {
    const why = `a site is a file operation (${SITE_OPERATIONS.join(', ')}) and a file pattern`;
    throw invalidScheduleError(`${location}.site`, why);
  }
  return {
    ...(point && { point }),
    ...(testedPoints && { testedPoints }),
    ...(provocationNs !== undefined && { provocationNs }),
    ...(siteWaitNs !== undefined && { siteWaitNs }),
    ...(recovery && { recovery }),
  };
}

function readStrength(
  { location, kind, delayNs, probability }: ScheduledFault,
  { nemesis, shape, seed }: NemesisShapeAndSeed,
  nodes: readonly NodeId[],
): FaultStrength {
  if (delayNs === undefined && probability === undefined) return {};
  if (delayNs !== undefined && nemesis.withDelay === undefined)
    throw invalidScheduleError(`${location}.delay`, `${kind} has no delay`);
  if (probability !== undefined && nemesis.withProbability === undefined)
    throw invalidScheduleError(`${location}.probability`, `${kind} has no probability`);
  const strength = {
    ...(delayNs !== undefined && { delayNs }),
    ...(probability !== undefined && { probability }),
  };
  // The nemesis checks the limits in an example. A directed link needs two victims.
  const victims = nodes.slice(0, 2);
  const value = shape.valueForVictims?.(victims, nodes, makeRandom(seed)) ?? null;
  const example = applyStrength(nemesis, { victims, leader: undefined, value }, strength);
  readAffectedLinks(nemesis, example, location);
  return strength;
}

function requireNemesis({ kind, location }: ScheduledFault, request: ScheduleLoadOptions): Nemesis {
  const nemesis = request.nemeses.get(kind);
  if (nemesis === undefined) {
    throw faultUsageError('GONG-E123', {
      what: `${location}.kind: unknown fault kind ${JSON.stringify(kind)}`,
      why: `the fault kinds are ${[...request.nemeses.keys()].join(', ')}`,
      fix: 'run gong nemeses for a description of each kind',
    });
  }
  if (!request.capabilities.has(nemesis.requires)) {
    throw faultUsageError('GONG-E124', {
      what: `${location}: this cluster does not support ${kind} faults`,
      why: `the cluster lacks the capability ${nemesis.requires}`,
      fix: suggestSupportedCluster(nemesis, 'the fault', request.capabilities),
    });
  }
  return nemesis;
}

function requireShape({ kind, shape, location }: ScheduledFault, nemesis: Nemesis): NemesisShape {
  const known = findShape(nemesis, shape);
  if (known !== undefined) return known;
  throw faultUsageError('GONG-E123', {
    what: `${location}.shape: ${kind} has no shape ${JSON.stringify(shape)}`,
    why: `the shapes of ${kind} are ${nemesis.shapes.map((one) => one.shape).join(', ')}`,
    fix: `run gong nemeses ${kind} for a description of each shape`,
  });
}

/** Returns the victims and value from the file, or undefined if the shape chooses them. */
function resolveScheduledVictims(
  { location, kind, victims: named, value: given }: ScheduledFault,
  { nemesis, shape, seed }: NemesisShapeAndSeed,
  nodes: readonly NodeId[],
): ResolvedFault | undefined {
  if (named === undefined) {
    if (given === undefined) return undefined;
    const why = 'a fault with a "value" must list its "nodes"';
    throw invalidScheduleError(`${location}.nodes`, why);
  }
  const victims = [...new Set(named)].map((name) => nodeId(name));
  requireKnownNodes(victims, nodes, `${location}.nodes`);
  // A script may choose its own victims.
  if (victims.length === 0 && (given === undefined || nemesis.requires !== 'hooks')) {
    const why =
      'the list is empty; omit both "nodes" and "value" to let the shape choose the victims';
    throw invalidScheduleError(`${location}.nodes`, why);
  }
  const value = given ?? shape.valueForVictims?.(victims, nodes, makeRandom(seed));
  const invalidValue = (why: string): UserError => invalidScheduleError(`${location}.value`, why);
  if (value === undefined) {
    throw invalidValue(
      `${kind}:${shape.shape} needs a "value" in addition to its nodes; copy one from the ` +
        'cluster.jsonl of a run with this fault',
    );
  }
  const resolved = { victims, leader: undefined, value };
  const links = readAffectedLinks(nemesis, resolved, location);
  requireKnownNodes(nemesis.referencedNodes?.(resolved) ?? [], nodes, `${location}.value`);
  if (links === undefined) return resolved;
  const ends = links.flatMap(({ from, to }) => [from, to]);
  const roles = shape.serviceRoles?.map((role) => `role=${role}`) ?? [];
  requireKnownNodes(
    ends.filter((end) => !roles.includes(end)),
    nodes,
    `${location}.value`,
  );
  const untouched = victims.filter((victim) => !ends.includes(victim));
  if (untouched.length > 0) {
    throw invalidValue(`the value does not affect the victims ${untouched.join(', ')}`);
  }
  if (!shape.evidence.some((one) => one.isOfCut === true && one.service === 'gone'))
    return resolved;
  // A partition tests nothing if a victim can still reach other nodes.
  const reaches = computeReachability(nodes, links);
  for (const victim of victims) {
    const other = nodes.find((node) => !victims.includes(node) && reaches(victim, node));
    if (other === undefined) continue;
    throw invalidValue(
      `${victim} should be isolated but can still reach ${other}; list every node of this run ` +
        'in the groups, or choose a partial partition such as bridge',
    );
  }
  return resolved;
}

/** Returns the links that the fault affects. Throws if the nemesis rejects the fault's value. */
function readAffectedLinks(
  nemesis: Nemesis,
  resolved: ResolvedFault,
  location: string,
): readonly Link[] | undefined {
  try {
    nemesis.validateFault?.(resolved);
    return nemesis.links?.(resolved);
  } catch (error) {
    if (error instanceof UserError) {
      throw invalidScheduleError(`${location}.value`, `${error.message}: ${error.why}`, error);
    }
    if (error instanceof InvariantError)
      throw invalidScheduleError(`${location}.value`, error.message, error);
    throw error;
  }
}

function requireKnownNodes(
  named: readonly NodeId[],
  nodes: readonly NodeId[],
  location: string,
): void {
  const unknownNodes = [...new Set(named)].filter((node) => !nodes.includes(node));
  if (unknownNodes.length === 0) return;
  throw faultUsageError('GONG-E125', {
    what: `${location} names unknown nodes: ${unknownNodes.join(', ')}`,
    why: `the nodes of this run are ${nodes.join(', ')}`,
    fix: 'increase --nodes, or change the nodes in the schedule',
  });
}

function durationTooShortError(
  { durationNs, path, endsWithFault = false }: ScheduleLoadOptions,
  leastNs: number,
): UserError {
  const least = Math.ceil(leastNs / (SECOND / 10)) / 10;
  return faultUsageError('GONG-E126', {
    what: `${formatDuration(durationNs)} is too short for the schedule ${path}`,
    why: `the last fault ${endsWithFault ? 'needs' : 'and the recovery from it need'} ${least} s`,
    fix: `pass at least --duration ${least}s`,
  });
}
