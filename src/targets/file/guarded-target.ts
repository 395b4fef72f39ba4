import type { AdminOutcome, MembershipConfig } from '../../contracts/cluster.ts';
import type {
  ConsistencyPromise,
  LaunchRequest,
  LaunchSpec,
  NodeStatus,
  ProbeFailure,
  PromiseContext,
  Target,
  TargetDefinition,
  TargetAdmin,
} from '../../contracts/target.ts';
import path from 'node:path';
import { MILLISECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import type { UnparsedSettingValues } from '../define-settings.ts';
import { NeverSentError } from '../http/http-client.ts';
import { isRecord, parseMembers } from '../responses.ts';
import { mapNodesToRoleNames } from '../roles.ts';
import { asConsistencyPromise, findMalformedWeakness, isStringRecord } from './definition.ts';
import { formatError, firstLine, formatValue } from './error-text.ts';
import { ContractCheckingClient } from './guarded-client.ts';
import { resolveLaunchPaths } from './launch-paths.ts';
import { UserCodeTimeoutError, type UserCodeBoundary } from './user-code.ts';
import { WrittenTypeTracker } from './values.ts';

/** How far a probe or admin request may overrun its timeout before it is abandoned. */
const TIMEOUT_GRACE_MS = 250;

/** A target file's definition, and the error boundary in which its functions must run. */
interface DefinitionWithErrorBoundary {
  readonly definition: TargetDefinition;
  readonly code: UserCodeBoundary;
}

/** Wraps a target file's definition and enforces the contract that the harness relies on. */
export function wrapWithContractChecks(
  definition: TargetDefinition,
  setup: { readonly code: UserCodeBoundary; readonly name: string },
): Target {
  const { code } = setup;
  const file = { definition, code };
  const written = new WrittenTypeTracker();
  const hasLeader = definition.hasLeader ?? false;
  const searchDirs = { workingDir: process.cwd(), folder: path.dirname(path.resolve(code.file)) };
  const missing = new Set<string>();
  const { roles, answersAlone = false, protocol, survives, huntSettings, nodes } = definition;
  /** The role of each launched node, by URL. */
  const roleByUrl = new Map<string, string | undefined>();
  const withRoles = (request: LaunchRequest): LaunchRequest => {
    if (roles === undefined) return request;
    const names = mapNodesToRoleNames(roles, request);
    roleByUrl.set(`http://${request.host}:${request.clientPort}`, names[request.node]);
    return { ...request, roles: names };
  };
  return {
    name: definition.name ?? setup.name,
    readModes: [...(definition.readModes ?? ['default'])],
    functions: [...definition.functions],
    hasLeader,
    roles,
    answersAlone,
    protocol,
    survives,
    huntSettings,
    ...(nodes !== undefined && { nodesDefault: () => nodes }),
    needsLeader: (f, readMode) =>
      callUserFunction(code, 'needsLeader', () => definition.needsLeader?.(f, readMode)) === true,
    promises: (context) => readPromisedConsistency(file, context),
    resolveSettings: (settings) => resolveSettings(file, settings),
    ...(definition.launch !== undefined && {
      launch(request: LaunchRequest) {
        const found = resolveLaunchPaths(readLaunchSpec(file, withRoles(request)), searchDirs);
        for (const one of found.missing) missing.add(one);
        return found.spec;
      },
      launchNotes: () => [...missing],
      versions: {},
      fatalPatterns: [...(definition.fatalPatterns ?? [])],
    }),
    ...(definition.electionTimeoutNsMax !== undefined && {
      electionTimeoutNsMax: (settings: UnparsedSettingValues) =>
        readElectionTimeout(file, settings),
    }),
    probe: (url, timeoutNs) =>
      probeNodeStatus({ ...file, hasLeader, role: roleByUrl.get(url) }, url, timeoutNs),
    connect: (url, options) =>
      new ContractCheckingClient(
        code,
        () => definition.connect(url, options),
        written,
        options.model,
      ),
    ...(definition.admin === undefined
      ? {}
      : { admin: wrapAdminCatchingErrors(definition.admin, code) }),
  };
}

/** Calls a synchronous function of the target file. @throws UserError (`usage`, GONG-E144) */
function callUserFunction<T>(code: UserCodeBoundary, member: string, act: () => T): T {
  try {
    return code.run(act);
  } catch (error) {
    throw targetFileError(code, `${member} threw: ${formatError(error)}`, error);
  }
}

function targetFileError(code: UserCodeBoundary, what: string, cause?: unknown): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E144',
    what: `${code.file}: ${what}`,
    why: 'Gong cannot continue without a valid return value',
    fix: 'correct the function in the target file; see docs/guides/own-store.md',
    cause,
  });
}

function readPromisedConsistency(
  { definition, code }: DefinitionWithErrorBoundary,
  context: PromiseContext,
): ConsistencyPromise {
  const promise = asConsistencyPromise(
    callUserFunction(code, 'promises', () => definition.promises(context)),
  );
  if (promise === undefined) {
    throw targetFileError(
      code,
      "promises returned neither { consistency: 'linearizable' } nor { consistency: 'weaker', note }",
    );
  }
  const problem = findMalformedWeakness(promise);
  if (problem !== undefined) throw targetFileError(code, `in the result of promises, ${problem}`);
  return promise;
}

/** An exception from the file's `resolveSettings` means invalid settings, not a broken file. */
function resolveSettings(
  { definition, code }: DefinitionWithErrorBoundary,
  settings: UnparsedSettingValues,
): UnparsedSettingValues {
  const [first] = Object.keys(settings);
  if (definition.resolveSettings === undefined) {
    if (first === undefined) return settings;
    throw new UserError({
      kind: 'usage',
      code: 'GONG-E148',
      what: `--set ${first}: ${code.file} has no settings`,
      why: 'the target does not define resolveSettings',
      fix: 'remove --set, or add resolveSettings to the target file',
    });
  }
  let resolved: unknown;
  try {
    resolved = code.run(() => definition.resolveSettings?.(settings));
  } catch (error) {
    throw new UserError({
      kind: 'usage',
      code: 'GONG-E148',
      what: `${code.file} rejected the settings: ${formatError(error)}`,
      why: `the values from --set were: ${first === undefined ? 'none' : JSON.stringify(settings)}`,
      fix: 'correct --set, or resolveSettings in the target file',
      cause: error,
    });
  }
  if (isStringRecord(resolved)) return resolved;
  throw targetFileError(code, 'resolveSettings must return an object of strings');
}

function readLaunchSpec(
  { definition, code }: DefinitionWithErrorBoundary,
  request: LaunchRequest,
): LaunchSpec {
  const spec: unknown = callUserFunction(code, 'launch', () => definition.launch?.(request));
  if (!isRecord(spec)) throw targetFileError(code, 'launch must return an object with a command');
  const { command, args = [], env = {}, cwd } = spec;
  if (typeof command !== 'string' || command === '') {
    throw targetFileError(code, 'launch returned no command');
  }
  if (!Array.isArray(args) || !args.every((one) => typeof one === 'string')) {
    throw targetFileError(code, 'launch must return args as an array of strings');
  }
  if (!isStringRecord(env))
    throw targetFileError(code, 'launch must return env as an object of strings');
  if (cwd !== undefined && typeof cwd !== 'string') {
    throw targetFileError(code, 'launch must return cwd as a string');
  }
  return { command, args, env, ...(cwd === undefined ? {} : { cwd }) };
}

function readElectionTimeout(
  { definition, code }: DefinitionWithErrorBoundary,
  settings: UnparsedSettingValues,
): number {
  const ns: unknown = callUserFunction(code, 'electionTimeoutNsMax', () =>
    definition.electionTimeoutNsMax?.(settings),
  );
  if (typeof ns === 'number' && Number.isFinite(ns) && ns > 0) return ns;
  throw targetFileError(code, 'electionTimeoutNsMax must return a positive number of nanoseconds');
}

/** @throws UserError (`usage`, GONG-E146) only after an uncaught error in the target file */
async function probeNodeStatus(
  setup: DefinitionWithErrorBoundary & {
    readonly hasLeader: boolean;
    readonly role: string | undefined;
  },
  url: string,
  timeoutNs: number,
): Promise<NodeStatus | ProbeFailure | undefined> {
  const { definition, code, hasLeader, role } = setup;
  code.rethrowUncaughtError();
  let status: unknown;
  try {
    status = await code.runWithTimeout(timeoutNs / MILLISECOND + TIMEOUT_GRACE_MS, () =>
      definition.probe(url, timeoutNs, role),
    );
  } catch (error) {
    if (error instanceof UserCodeTimeoutError) return { failure: 'the probe timed out' };
    return { failure: `the probe failed: ${formatError(error)}` };
  }
  if (status === undefined) return undefined;
  if (!isRecord(status)) return { failure: 'the probe returned neither an object nor undefined' };
  const read = parseNodeStatus(status);
  const isOutsideElections =
    role !== undefined && read.role === undefined && read.term === undefined;
  if (hasLeader && !isOutsideElections && (read.role === undefined || read.term === undefined)) {
    return {
      failure:
        `the probe returned ${firstLine(formatValue(status))}, but with hasLeader it must return a ` +
        `role (${RAFT_ROLES.join(', ')}) and a term (a number)`,
    };
  }
  return read;
}

const RAFT_ROLES = ['leader', 'follower', 'candidate', 'pre-candidate'] as const;

/** Treats fields of the wrong type as absent. */
function parseNodeStatus(status: Record<string, unknown>): NodeStatus {
  const text = (name: string): string | undefined => {
    const value = status[name];
    return typeof value === 'string' ? value : undefined;
  };
  const number = (name: string): number | undefined => {
    const value = status[name];
    return typeof value === 'number' && Number.isFinite(value) ? value : undefined;
  };
  return {
    id: text('id'),
    role: RAFT_ROLES.find((role) => role === status['role']),
    term: number('term'),
    leader: text('leader'),
    commitIndex: number('commitIndex'),
    lastApplied: number('lastApplied'),
    pid: number('pid'),
    version: text('version'),
  };
}

/** Wraps a target file's admin operations, so that any misbehaviour becomes an unknown outcome. */
export function wrapAdminCatchingErrors(admin: TargetAdmin, code: UserCodeBoundary): TargetAdmin {
  const within = <T>(timeoutNs: number, act: () => T | Promise<T>): Promise<T> =>
    code.runWithTimeout(timeoutNs / MILLISECOND + TIMEOUT_GRACE_MS, act);
  const guarded: Required<TargetAdmin> = {
    members: (url, timeoutNs) =>
      within(timeoutNs, () => admin.members?.(url, timeoutNs)).then(
        parseClusterMembers,
        () => undefined,
      ),
    changeMembers: (url, voters, timeoutNs) =>
      toAdminOutcome(within(timeoutNs, () => admin.changeMembers?.(url, [...voters], timeoutNs))),
    transferLeadership: (url, to, timeoutNs) =>
      toAdminOutcome(within(timeoutNs, () => admin.transferLeadership?.(url, to, timeoutNs))),
  };
  const entries = Object.entries(guarded);
  return Object.fromEntries(entries.filter(([name]) => Reflect.get(admin, name) !== undefined));
}

async function toAdminOutcome(request: Promise<unknown>): Promise<AdminOutcome> {
  let returned: unknown;
  try {
    returned = await request;
  } catch (error) {
    const isUnsent = error instanceof Error && error.name === NeverSentError.name;
    return { type: isUnsent ? 'refused' : 'unknown', error: formatError(error) };
  }
  const { type, error } = isRecord(returned) ? returned : {};
  if (type === 'done') return { type };
  if ((type === 'refused' || type === 'unknown') && typeof error === 'string') {
    return { type, error };
  }
  const text = firstLine(formatValue(returned));
  return { type: 'unknown', error: `the target's admin function returned ${text}` };
}

/** Returns undefined for an invalid result. `outgoing` and `learners` are optional. */
function parseClusterMembers(returned: unknown): MembershipConfig | undefined {
  if (!isRecord(returned)) return undefined;
  const { voters, outgoing = [], learners = [] } = returned;
  return parseMembers({ voters, outgoing, learners });
}
