import { ANOMALY_KINDS, WEAKNESS_CONDITIONS } from '../../contracts/anomaly.ts';
import type { FootprintDefinition } from '../../contracts/footprint.ts';
import type { ServerDefinition } from '../../contracts/servers.ts';
import type {
  BuiltInClient,
  BuiltInClientTargetDefinition,
  ConsistencyPromise,
  ContainerDefinition,
  DriverTargetDefinition,
  TargetAdmin,
  TargetDefinition,
  TargetTraits,
} from '../../contracts/target.ts';
import { usageError } from '../../lib/failure-message.ts';
import { INSTANCE_ROLE, type NodeRole } from '../../lib/roles.ts';
import type { UserError } from '../../lib/user-error.ts';
import { isRecord } from '../responses.ts';
import { OPTIONAL_STEPS } from '../../contracts/transaction-steps.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { findWindowProblem } from '../../contracts/anomaly.ts';

const SEE_DOCS_HINT = 'see docs/reference/target-file.md';

export function invalidPropertyError(file: string, member: string, why: string): UserError {
  const hint = /^uses\b/.test(member) ? 'see docs/guides/services.md' : SEE_DOCS_HINT;
  return usageError({
    code: 'GONG-E143',
    what: `${file}: target.${member} ${why}`,
    why: 'Gong cannot use the target without a valid value',
    fix: `correct the member in the target file; ${hint}`,
  });
}

/** Rejects an unknown property, which would otherwise be ignored silently. */
function rejectUnknownProperty(file: string, prefix: string, of: object, known: string[]): void {
  const name = Object.keys(of).find((each) => !known.includes(each));
  if (name === undefined) return;
  const member = prefix + name;
  throw usageError({
    code: 'GONG-E143',
    what: `${file}: target.${member} is not a known member`,
    why: `the known members are ${known.join(', ')}; a misspelled one would be ignored silently`,
    fix: `correct the name, or declare it outside the target object; ${SEE_DOCS_HINT}`,
  });
}

const isNonEmptyString = (value: unknown): boolean => typeof value === 'string' && value !== '';
const isFunction = (value: unknown): boolean => typeof value === 'function';
export const isStringList = (value: unknown): boolean =>
  Array.isArray(value) && value.length > 0 && value.every(isNonEmptyString);

/** The check of each property type, by its name in error messages. */
const TYPE_PREDICATES_BY_NAME = {
  string: isNonEmptyString,
  function: isFunction,
  boolean: (value) => typeof value === 'boolean',
  list: Array.isArray,
  object: isRecord,
  port: (value) => Number.isInteger(value) && Number(value) > 0 && Number(value) < 2 ** 16,
  'absolute path': (value) => typeof value === 'string' && /^\/./.test(value),
  'list of strings, or function': (value) => isFunction(value) || isArgumentList(value),
  'object of strings, or function': (value) => isFunction(value) || isStringRecord(value),
  "'raft'": (value) => value === 'raft',
  "'redis', 'etcd', 'postgres' or 's3'": (value) =>
    value === 'redis' || value === 'etcd' || value === 'postgres' || value === 's3',
  '{ builtIn } or { command }': isRecord,
  'list of error prefixes': (value) => Array.isArray(value) && value.every(isNonEmptyString),
  'positive integer': (value) => Number.isInteger(value) && Number(value) > 0,
  'list of fault names': (value) => Array.isArray(value) && value.every(isNonEmptyString),
  '{ always?: settings, sometimes?: settings[] }': (value) => {
    if (!isRecord(value)) return false;
    const { always = {}, sometimes = [], ...unknown } = value;
    const groups = Array.isArray(sometimes) ? [always, ...sometimes] : [undefined];
    return Object.keys(unknown).length === 0 && groups.every(isStringRecord);
  },
  '{ logPattern: RegExp, retainedWrites?: number }': (value) => {
    if (!isRecord(value)) return false;
    const { logPattern, retainedWrites = 1, ...unknown } = value;
    const isCount = Number.isInteger(retainedWrites) && Number(retainedWrites) >= 0;
    return Object.keys(unknown).length === 0 && logPattern instanceof RegExp && isCount;
  },
  'list of regular expressions': (value) =>
    Array.isArray(value) && value.every((one) => one instanceof RegExp),
  'list of strings': isStringList,
  'list of setting names': (value) =>
    Array.isArray(value) && (value.length === 0 || isStringList(value)),
  'list of arguments': isArgumentList,
  'path, or { command, args }': (value) =>
    isNonEmptyString(value) || (isRecord(value) && value['command'] !== undefined),
  'object of strings': isStringRecord,
  'object of functions': (value) => isRecord(value) && Object.values(value).every(isFunction),
} satisfies Record<string, (value: unknown) => boolean>;

/** The types of the traits, all of which are optional. */
const TRAIT_PROPERTIES: Record<keyof TargetTraits, keyof typeof TYPE_PREDICATES_BY_NAME> = {
  hasLeader: 'boolean',
  needsLeader: 'function',
  protocol: "'raft'",
  survives: 'list of fault names',
  survivesWith: 'function',
  survivesPowerFailure: 'function',
  faults: 'object',
  dataFiles: 'list of strings',
  sharesDataDir: 'boolean',
  huntSettings: '{ always?: settings, sometimes?: settings[] }',
  valueBytesMax: 'positive integer',
  answersAlone: 'boolean',
  simultaneous: 'boolean',
  isHeavy: 'boolean',
  startNsMax: 'positive integer',
  fatalPatterns: 'list of regular expressions',
  huntLogPatterns: 'list of regular expressions',
  clientSettings: 'list of setting names',
  electionTimeoutNsMax: 'function',
};

/** Returns the traits that are plain values. Each function needs a guard of its own. */
export function copyPlainTraits(definition: TargetTraits): TargetTraits {
  const names = Object.entries(TRAIT_PROPERTIES).filter(([, kind]) => kind !== 'function');
  const entries = names.map(([name]) => [name, Reflect.get(definition, name)]);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

/** The members of a target definition, with their types and whether they are optional. */
const DEFINITION_PROPERTIES: readonly (readonly [
  member: keyof (TargetDefinition & DriverTargetDefinition),
  kind: keyof typeof TYPE_PREDICATES_BY_NAME,
  isOptional: boolean,
])[] = [
  ['name', 'string', true],
  ['functions', 'list of strings', false],
  ['readModes', 'list of strings', true],
  ['snapshots', '{ logPattern: RegExp, retainedWrites?: number }', true],
  ['nodes', 'positive integer', true],
  ['roles', 'list', true],
  ['uses', 'object', true],
  ['promises', 'function', false],
  ['launch', 'function', true],
  ['container', 'object', true],
  ['bootstrap', 'function', true],
  ['resolveSettings', 'function', true],
  ['probe', 'function', false],
  ['connect', 'function', false],
  ['client', '{ builtIn } or { command }', true],
  ['admin', 'object of functions', true],
  ['footprint', 'object of functions', true],
  ...Object.entries(TRAIT_PROPERTIES).map(
    ([member, kind]) => [member as keyof TargetTraits, kind, true] as const,
  ),
];

export const DEFINITION_MEMBER_NAMES: string[] = DEFINITION_PROPERTIES.map(([member]) => member);

/** The members of `container`, all of which are optional. */
const CONTAINER_PROPERTIES: Record<
  keyof ContainerDefinition,
  keyof typeof TYPE_PREDICATES_BY_NAME
> = {
  image: 'string',
  dockerfile: 'string',
  command: 'list of strings, or function',
  restartCommand: 'list of strings, or function',
  env: 'object of strings, or function',
  dataDir: 'absolute path',
  clientPort: 'port',
  peerPort: 'port',
};

const CLIENT_PROPERTIES: Record<
  keyof DriverTargetDefinition['client'],
  keyof typeof TYPE_PREDICATES_BY_NAME
> = { command: 'string', args: 'list of arguments', cwd: 'string', env: 'object of strings' };

const BUILT_IN_CLIENT_PROPERTIES: Record<
  keyof BuiltInClient,
  keyof typeof TYPE_PREDICATES_BY_NAME
> = { builtIn: "'redis', 'etcd', 'postgres' or 's3'", definiteErrors: 'list of error prefixes' };

type DefinitionWithClient = DriverTargetDefinition | BuiltInClientTargetDefinition;

const ADMIN_METHOD_NAMES: (keyof TargetAdmin)[] = [
  'members',
  'changeMembers',
  'transferLeadership',
];

const FOOTPRINT_METHOD_NAMES: (keyof FootprintDefinition)[] = ['findVolatileData', 'removeKeys'];

/**
 * Validates the export of a target file.
 *
 * @throws UserError (`usage`, GONG-E143) that names the file and the member
 */
export function validateTargetDefinition(
  file: string,
  exported: unknown,
): TargetDefinition | DefinitionWithClient {
  if (typeof exported !== 'object' || exported === null) {
    throw usageError({
      code: 'GONG-E143',
      what: `${file}: the target is ${exported === null ? 'null' : `a ${typeof exported}`}, not an object`,
      why: 'a target must be an object with functions, promises, probe and connect',
      fix: `export an object: export const target = { … }; ${SEE_DOCS_HINT}`,
    });
  }
  const hasClient = declaresClient(exported);
  const isPlainObject = Object.getPrototypeOf(exported) === Object.prototype;
  if (!hasClient && isPlainObject && 'client' in exported)
    throw invalidPropertyError(file, 'client', 'cannot be combined with connect');
  for (const [member, kind, isOptional] of DEFINITION_PROPERTIES) {
    const value: unknown = Reflect.get(exported, member);
    if (member === 'client' && !hasClient) continue;
    if (value === undefined && (isOptional || hasClient)) continue;
    if (value === undefined)
      throw invalidPropertyError(file, member, `is missing (expected type: ${kind})`);
    if (!TYPE_PREDICATES_BY_NAME[kind](value))
      throw invalidPropertyError(file, member, `has the wrong type (expected: ${kind})`);
  }
  if (isPlainObject && 'damage' in exported)
    throw invalidPropertyError(
      file,
      'damage',
      "is not supported; name the files, as in dataFiles: ['wal/*']",
    );
  if (isPlainObject) rejectUnknownProperty(file, '', exported, DEFINITION_MEMBER_NAMES);
  const definition = exported as TargetDefinition;
  rejectUnknownProperty(file, 'admin.', definition.admin ?? {}, ADMIN_METHOD_NAMES);
  rejectUnknownProperty(file, 'footprint.', definition.footprint ?? {}, FOOTPRINT_METHOD_NAMES);
  if (definition.roles !== undefined) validateRoles(file, definition.roles);
  if (definition.uses !== undefined) validateServers(file, definition);
  if (definition.container !== undefined) validateContainer(file, definition.container);
  if (hasClient) validateClient(file, exported);
  for (const member of ['protocol', 'needsLeader'] as const) {
    if (definition[member] !== undefined && definition.hasLeader !== true)
      throw invalidPropertyError(file, member, 'requires hasLeader: true');
  }
  return definition;
}

/** An instance of a class with `connect` may have a field `client` of its own. */
export function declaresClient(definition: object): definition is DefinitionWithClient {
  return (
    Reflect.get(definition, 'client') !== undefined &&
    Reflect.get(definition, 'connect') === undefined
  );
}

export function usesBuiltInClient(
  definition: DefinitionWithClient,
): definition is BuiltInClientTargetDefinition {
  return Reflect.get(definition.client, 'builtIn') !== undefined;
}

function validateClient(file: string, definition: DefinitionWithClient): void {
  const members = Object.keys({ ...CLIENT_PROPERTIES, ...BUILT_IN_CLIENT_PROPERTIES });
  rejectUnknownProperty(file, 'client.', definition.client, members);
  if (usesBuiltInClient(definition)) {
    validateMembers(file, 'client', definition.client, BUILT_IN_CLIENT_PROPERTIES);
    if (definition.promises === undefined)
      throw invalidPropertyError(file, 'promises', 'is missing (expected type: function)');
    return;
  }
  validateMembers(file, 'client', definition.client, CLIENT_PROPERTIES);
  if (definition.client.command === undefined)
    throw invalidPropertyError(file, 'client.command', 'is missing (expected type: string)');
}

function validateMembers(
  file: string,
  name: string,
  object: object,
  kinds: Record<string, keyof typeof TYPE_PREDICATES_BY_NAME>,
): void {
  rejectUnknownProperty(file, `${name}.`, object, Object.keys(kinds));
  for (const [member, kind] of Object.entries(kinds)) {
    const value: unknown = Reflect.get(object, member);
    if (value === undefined || TYPE_PREDICATES_BY_NAME[kind](value)) continue;
    throw invalidPropertyError(file, `${name}.${member}`, `has the wrong type (expected: ${kind})`);
  }
}

function validateContainer(file: string, container: ContainerDefinition): void {
  validateMembers(file, 'container', container, CONTAINER_PROPERTIES);
  if ((container.image === undefined) === (container.dockerfile === undefined))
    throw invalidPropertyError(file, 'container', 'must have either image or dockerfile');
}

const SERVER_PROPERTIES: Record<keyof ServerDefinition, keyof typeof TYPE_PREDICATES_BY_NAME> = {
  target: 'string',
  nodes: 'positive integer',
  set: 'object of strings',
  init: 'path, or { command, args }',
  exitOnOutage: 'boolean',
};

/** The name of a server is also that of its role, its node, its log and its settings. */
const RESERVED_SERVER_NAME = /^(?:n\d+|nodes|clients|workload|server|supervisor|hooks|.*-\d+)$/;

function validateServers(file: string, { uses = {}, roles }: TargetDefinition): void {
  const taken = roles?.map(({ name }) => name) ?? [INSTANCE_ROLE];
  for (const [name, server] of Object.entries<unknown>(uses)) {
    const member = `uses.${name}`;
    if (!/^[a-z][\w-]*$/i.test(name) || RESERVED_SERVER_NAME.test(name) || taken.includes(name))
      throw invalidPropertyError(
        file,
        member,
        'has a reserved or invalid name; use one such as db',
      );
    if (!isRecord(server) || server['target'] === undefined)
      throw invalidPropertyError(file, member, "must be an object such as { target: 'postgres' }");
    validateMembers(file, member, server, SERVER_PROPERTIES);
    if (isRecord(server['init']))
      validateMembers(file, `${member}.init`, server['init'], CLIENT_PROPERTIES);
  }
}

const ROLE_PROPERTY_NAMES: (keyof NodeRole)[] = ['name', 'nodes', 'servesClients', 'isFrontend'];

function validateRoles(file: string, list: readonly unknown[]): void {
  const roles = list.map((role, i) => validateRole(file, `roles[${i}]`, role));
  if (new Set(roles.map(({ name }) => name)).size < roles.length) {
    throw invalidPropertyError(file, 'roles', 'contains a duplicate name');
  }
  if (roles.filter(({ nodes }) => nodes === undefined).length !== 1) {
    const why = 'must have exactly one role without a nodes count, which gets the remaining nodes';
    throw invalidPropertyError(file, 'roles', why);
  }
  if (roles.every(({ servesClients }) => servesClients === false)) {
    throw invalidPropertyError(file, 'roles', 'has no role that serves clients');
  }
}

function validateRole(file: string, member: string, role: unknown): Record<string, unknown> {
  if (!isRecord(role) || !isNonEmptyString(role['name'])) {
    throw invalidPropertyError(file, member, 'must be an object with a name');
  }
  rejectUnknownProperty(file, `${member}.`, role, ROLE_PROPERTY_NAMES);
  const { nodes = 1 } = role;
  if (!Number.isInteger(nodes) || Number(nodes) < 1) {
    throw invalidPropertyError(file, `${member}.nodes`, 'must be a positive integer');
  }
  const invalid = ['servesClients', 'isFrontend'].find(
    (name) => role[name] !== undefined && typeof role[name] !== 'boolean',
  );
  if (invalid === undefined) return role;
  throw invalidPropertyError(file, `${member}.${invalid}`, 'must be a boolean');
}

/** Returns undefined unless the value is a valid consistency guarantee. */
export function asConsistencyPromise(value: unknown): ConsistencyPromise | undefined {
  if (!isRecord(value)) return undefined;
  const { consistency, note, models } = value;
  if (models !== undefined && !isStringList(models)) return undefined;
  const isWeaker = consistency === 'weaker' && isNonEmptyString(note);
  return consistency === 'linearizable' || isWeaker ? (value as ConsistencyPromise) : undefined;
}

/** Describes a malformed `steps` field. Returns undefined if it is valid. */
export function findMalformedSteps({ steps = [] }: ConsistencyPromise): string | undefined {
  const isValid = Array.isArray(steps) && steps.every((one) => OPTIONAL_STEPS.includes(one));
  return isValid
    ? undefined
    : `steps must be a list of ${OPTIONAL_STEPS.map((one) => `'${one}'`).join(' and ')}`;
}

/** Describes a malformed `clockOffset` or `leases` field. Returns undefined if both are valid. */
export function findMalformedTiming({
  clockOffset,
  leases,
}: ConsistencyPromise): string | undefined {
  const fields = [
    ['clockOffset', clockOffset, 'maxNs', 'mayExitBeyond'],
    ['leases', leases, 'toleranceNs', 'followWallClock'],
  ] as const;
  for (const [name, value, time, flag] of fields) {
    if (value === undefined) continue;
    const {
      [time]: ns,
      [flag]: isSet = false,
      ...unknown
    } = Object(value) as Record<string, unknown>;
    const isTime = typeof ns === 'number' && Number.isFinite(ns) && ns >= MILLISECOND;
    if (!isTime || typeof isSet !== 'boolean' || Object.keys(unknown).length > 0)
      return `${name} must be { ${time}: number, ${flag}?: boolean }, with at least 1 ms in nanoseconds`;
  }
  return undefined;
}

/** Describes a malformed `allows` or `weaknesses` field. Returns undefined if both are valid. */
export function findMalformedWeakness(promise: ConsistencyPromise): string | undefined {
  const { consistency, allows, needs, weaknesses = [] }: Record<string, unknown> = { ...promise };
  if (allows !== undefined && consistency === 'linearizable') {
    return "allows requires consistency: 'weaker'; a linearizable guarantee may only have weaknesses";
  }
  if (allows !== undefined && !areAnomalyKinds(allows))
    return `allows ${INVALID_ANOMALIES_MESSAGE}`;
  if (!isCondition(needs)) return `needs ${INVALID_CONDITION_MESSAGE}`;
  if (!Array.isArray(weaknesses)) return 'weaknesses must be an array';
  for (const [i, weakness] of weaknesses.entries()) {
    const label = `weaknesses[${i}]`;
    if (!isRecord(weakness)) return `${label} must be an object with allows and note`;
    const {
      allows: kinds,
      note,
      faults,
      needs: condition,
      needsOldLeader: _,
      windowNs: __,
      ...rest
    } = weakness;
    const [unknown] = Object.keys(rest);
    if (unknown !== undefined)
      return `${label}.${unknown} is not a known member (allows, note, faults, needs, needsOldLeader, windowNs)`;
    if (!isCondition(condition)) return `${label}.needs ${INVALID_CONDITION_MESSAGE}`;
    if (!areAnomalyKinds(kinds)) return `${label}.allows ${INVALID_ANOMALIES_MESSAGE}`;
    if (!isNonEmptyString(note)) return `${label}.note must be a string`;
    if (faults !== undefined && !isStringList(faults)) {
      return `${label}.faults must be an array of fault kinds, such as ['kill']`;
    }
    const problem = findWindowProblem(weakness);
    if (problem !== undefined) return `${label}.${problem}`;
  }
  return consistency === 'weaker'
    ? findWindowProblem({ ...promise, allows: allows ?? [] })
    : undefined;
}

const INVALID_ANOMALIES_MESSAGE = `must be an array of anomaly kinds: ${ANOMALY_KINDS.join(', ')}`;

const INVALID_CONDITION_MESSAGE = `must be ${WEAKNESS_CONDITIONS.join(' or ')}`;

function isCondition(value: unknown): boolean {
  return value === undefined || WEAKNESS_CONDITIONS.some((condition) => condition === value);
}

function areAnomalyKinds(value: unknown): boolean {
  return Array.isArray(value) && value.every((name) => ANOMALY_KINDS.some((kind) => kind === name));
}

export function isStringRecord(value: unknown): value is Readonly<Record<string, string>> {
  return isRecord(value) && Object.values(value).every((one) => typeof one === 'string');
}

export function isArgumentList(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((one) => typeof one === 'string');
}
