import type { Cluster } from '../src/contracts/cluster.ts';
import { type Link, nodeId, type NodeId } from '../src/contracts/names.ts';
import type { ResolvedFault } from '../src/contracts/nemesis.ts';
import { SITE_MOMENTS, type StoragePoint } from '../src/contracts/storage.ts';
import { parseRoleName } from '../src/lib/roles.ts';
import { UserError } from '../src/lib/user-error.ts';

/**
 * The parameters of a resolved fault. They may come from a file, so the readers below validate
 * them. Links have two notations: `{"groups":[["n1"],["n2","n3"]]}` means all links between
 * different groups in both directions, ignoring nodes in no group; `{"links":["n1->n2"]}` lists
 * each directed link.
 */
export type FaultParameters = ResolvedFault['value'];

type NodeGroups = readonly (readonly NodeId[])[];

/**
 * Returns the links that a fault affects: at least one, without duplicates.
 *
 * @throws UserError (`usage`, GONG-E131) if the value is malformed or inconsistent
 */
export function readAffectedLinks(kind: string, value: FaultParameters): readonly Link[] {
  const [groups, links] = [getField(value, 'groups'), getField(value, 'links')];
  const example = '{"groups":[["n1"],["n2","n3"]]}';
  const malformed = (why: string) => invalidValueError('GONG-E131', kind, { value, why, example });
  if ((groups === undefined) === (links === undefined)) {
    throw malformed('the value must have either "groups" of nodes or "links"');
  }
  const found = groups === undefined ? parseLinks(links) : parseGroupsToLinks(groups);
  if (typeof found === 'string') throw malformed(found);
  return found;
}

/** Returns a fault value of the form `{"links":["n1->n2"]}`. */
export function makeLinksValue(links: readonly Link[]): { readonly links: readonly string[] } {
  return { links: links.map(({ from, to }) => `${from}->${to}`) };
}

function linksBetweenGroups(groups: NodeGroups): readonly Link[] {
  return groups.flatMap((group, i) =>
    groups.flatMap((other, j) =>
      i === j ? [] : group.flatMap((from) => other.map((to) => ({ from, to }))),
    ),
  );
}

/** Returns one group for each node in `alone`, and one group for all other nodes. */
export function groupsIsolatingNodes(
  nodes: readonly NodeId[],
  alone: readonly NodeId[],
): NodeGroups {
  const rest = nodes.filter((node) => !alone.includes(node));
  return [...alone.map((node) => [node]), ...(rest.length === 0 ? [] : [rest])];
}

interface FieldBounds {
  readonly name: string;
  readonly min: number;
  readonly max: number;
}

/**
 * Reads an integer field. A field whose name ends in `Ns` holds nanoseconds.
 *
 * @throws UserError (`usage`, GONG-E133) if the field is missing, not an integer or out of range
 */
export function readInteger(kind: string, value: FaultParameters, field: FieldBounds): number {
  const { name, min, max } = field;
  const found = getField(value, name);
  if (typeof found === 'number' && Number.isInteger(found) && found >= min && found <= max) {
    return found;
  }
  const [unit, exampleValue] = name.endsWith('Ns') ? [' number of nanoseconds', 1e8] : ['', 10];
  throw invalidValueError('GONG-E133', kind, {
    value,
    why: `"${name}" must be an integer${unit} from ${min} to ${max}`,
    example: `"${name}":${Math.min(max, Math.max(min, exampleValue))}`,
  });
}

/** @throws UserError (`usage`, GONG-E133) if the field is missing, not a number or out of range */
export function readNumber(
  kind: string,
  value: FaultParameters,
  { name, min, max }: FieldBounds,
): number {
  const found = getField(value, name);
  if (typeof found === 'number' && found >= min && found <= max) return found;
  const why = `"${name}" must be a number from ${min} to ${max}`;
  throw invalidValueError('GONG-E133', kind, { value, why, example: `"${name}":${max}` });
}

/** Returns the fault with these fields in its value. */
export function withFields(
  fault: ResolvedFault,
  fields: Readonly<Record<string, number>>,
): ResolvedFault {
  return { ...fault, value: Object.assign({}, fault.value, fields) };
}

/**
 * Reads a non-empty list of distinct node names.
 *
 * @throws UserError (`usage`, GONG-E134) if the field is missing or malformed
 */
export function readNodes(kind: string, value: FaultParameters, name: string): readonly NodeId[] {
  const found = parseDistinctNodes(getField(value, name));
  if (found !== undefined) return found;
  const why = `"${name}" must be a list of distinct nodes`;
  throw invalidValueError('GONG-E134', kind, { value, why, example: `"${name}":["n3"]` });
}

/**
 * Reads a non-empty list of node lists.
 *
 * @throws UserError (`usage`, GONG-E134)
 */
export function readNodeLists(kind: string, value: FaultParameters, name: string): NodeGroups {
  const field = getField(value, name);
  const lists = isList(field) ? field.map(parseDistinctNodes) : [];
  const found = lists.filter((list) => list !== undefined);
  if (found.length > 0 && found.length === lists.length) return found;
  const why = `"${name}" must be a list of lists of distinct nodes`;
  const example = `"${name}":[["n1","n2","n4"]]`;
  throw invalidValueError('GONG-E134', kind, { value, why, example });
}

/**
 * Returns the point in the value of a fault, which a recorded fault has.
 *
 * @throws UserError (`usage`, GONG-E771)
 */
export function readPoint(kind: string, { value }: ResolvedFault): StoragePoint | undefined {
  const [site, named = 'before'] = [getField(value, 'site'), getField(value, 'moment')];
  if (site === undefined) return undefined;
  const moment = SITE_MOMENTS.find((one) => one === named);
  if (typeof site === 'string' && moment !== undefined) return { site, moment };
  throw invalidValueError('GONG-E771', kind, {
    value,
    why: '"site" must be text, and "moment" must be "before" or "after"',
    example: '"site":"rename snapshot.tmp after sync","moment":"after"',
  });
}

export function getField(value: FaultParameters, name: string): FaultParameters | undefined {
  return typeof value === 'object' && value !== null && !isList(value) ? value[name] : undefined;
}

/**
 * Returns the victims of a fault.
 *
 * @throws UserError (`usage`, GONG-E132) if there are none or one is not in the cluster
 */
export function requireVictims(
  cluster: Cluster,
  kind: string,
  { victims }: ResolvedFault,
): readonly NodeId[] {
  if (victims.length === 0) throw unknownNodeError(cluster, kind, 'an empty list of nodes');
  return requireKnownNodes(cluster, kind, victims);
}

/**
 * Like `readAffectedLinks`, but also checks that every node is in the cluster.
 *
 * @throws UserError (`usage`, GONG-E131 or GONG-E132)
 */
export function readClusterLinks(
  cluster: Cluster,
  kind: string,
  value: FaultParameters,
): readonly Link[] {
  const links = readAffectedLinks(kind, value);
  const ends = links.flatMap(({ from, to }) => [from, to]);
  requireKnownNodes(
    cluster,
    kind,
    ends.filter((end) => parseRoleName(end) === undefined),
  );
  return links;
}

/** @throws UserError (`usage`, GONG-E132) if a node is not in the cluster */
export function requireKnownNodes(
  cluster: Cluster,
  kind: string,
  nodes: readonly NodeId[],
): readonly NodeId[] {
  const unknownNode = nodes.find((node) => !cluster.nodes.includes(node));
  if (unknownNode !== undefined) throw unknownNodeError(cluster, kind, unknownNode);
  return nodes;
}

/** Returns the links between the groups, or an error message if the groups are malformed. */
function parseGroupsToLinks(groups: FaultParameters): readonly Link[] | string {
  const lists = isList(groups) ? groups.map(parseNodeNames) : [];
  const named = lists.filter((list) => list !== undefined);
  if (named.length === 0 || named.length < lists.length)
    return '"groups" must contain lists of nodes';
  const twice = named.flat().find((node, i, all) => all.indexOf(node) !== i);
  if (twice !== undefined) return `${twice} is listed twice`;
  const links = linksBetweenGroups(named);
  return links.length === 0 ? 'a single group has no links to cut' : links;
}

/** Returns the listed links, or an error message if the list is malformed. */
function parseLinks(links: FaultParameters | undefined): readonly Link[] | string {
  const texts = parseNodeNames(links);
  if (texts === undefined) return '"links" must be a list such as ["n1->n2","n2->n1"]';
  if (texts.length === 0) return '"links" is empty';
  const found = texts.map(parseLink);
  const strange = texts.find((_, i) => found[i] === undefined);
  if (strange !== undefined) return `${JSON.stringify(strange)} is not a link such as "n1->n2"`;
  const twice = texts.find((text, i) => texts.indexOf(text) !== i);
  if (twice !== undefined) return `${twice} is listed twice`;
  return found.filter((link) => link !== undefined);
}

function parseLink(text: string): Link | undefined {
  const [from, to, ...rest] = text.split('->');
  if (!from || !to || rest.length > 0 || from === to) return undefined;
  return { from: nodeId(from), to: nodeId(to) };
}

function parseNodeNames(value: FaultParameters | undefined): readonly NodeId[] | undefined {
  if (!isList(value)) return undefined;
  const names = value.flatMap((name) =>
    typeof name === 'string' && name !== '' ? [nodeId(name)] : [],
  );
  return names.length === value.length ? names : undefined;
}

/** Returns undefined unless the value is a non-empty list of distinct names. */
function parseDistinctNodes(value: FaultParameters | undefined): readonly NodeId[] | undefined {
  const names = parseNodeNames(value);
  return names !== undefined && names.length > 0 && new Set(names).size === names.length
    ? names
    : undefined;
}

function isList(value: FaultParameters | undefined): value is readonly FaultParameters[] {
  return Array.isArray(value);
}

function invalidValueError(
  code: string,
  kind: string,
  about: { readonly value: FaultParameters; readonly why: string; readonly example: string },
): UserError {
  return new UserError({
    kind: 'usage',
    code,
    what: `invalid value for a ${kind} fault: ${JSON.stringify(about.value)}`,
    why: about.why,
    fix: `correct the value in the schedule, for example ${about.example}`,
  });
}

function unknownNodeError(cluster: Cluster, kind: string, what: string): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E132',
    what: `a ${kind} fault cannot be applied to ${what}`,
    why: `the nodes of this cluster are ${cluster.nodes.join(', ')}`,
    fix: 'name existing nodes in the schedule, or pass the --nodes that the schedule was made for',
  });
}
