import type { Client } from '../../contracts/client.ts';
import type { AdminOutcome, Cluster, MembershipConfig } from '../../contracts/cluster.ts';
import type {
  AdminDefinition,
  ConsistencyPromise,
  PromiseContext,
  StartedNode,
  Target,
  TargetDefinition,
  TargetAdmin,
} from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { hideSecrets } from '../../lib/secrets.ts';
import { UserError } from '../../lib/user-error.ts';
import type { UnparsedSettingValues } from '../define-settings.ts';
import { revealUrl } from '../endpoints/url.ts';
import { NeverSentError } from '../http/http-client.ts';
import { invokeNotingRedirect } from '../http/redirected-operation.ts';
import { redirectTargets } from '../http/request-context.ts';
import { isRecord, parseMembers } from '../responses.ts';
import {
  asConsistencyPromise,
  copyPlainTraits,
  isArgumentList,
  isStringList,
  findMalformedSteps,
  findMalformedTiming,
  findMalformedWeakness,
  isStringRecord,
} from './definition.ts';
import { formatError, firstLine, formatValue } from './error-text.ts';
import { ContractCheckingClient } from './guarded-client.ts';
import { wrapFootprint } from './guarded-footprint.ts';
import { GuardedLauncher } from './guarded-launch.ts';
import { probeNodeStatus } from './guarded-probe.ts';
import {
  callUserFunction,
  targetFileError,
  TIMEOUT_GRACE_MS,
  type UserCodeBoundary,
} from './user-code.ts';
import { WrittenTypesByModel } from './values.ts';

/** A target file's definition, and the error boundary in which its functions must run. */
interface DefinitionWithErrorBoundary {
  readonly definition: Partial<TargetDefinition>;
  readonly code: UserCodeBoundary;
}

/** Wraps a target file's definition and enforces the contract that the harness relies on. */
export function wrapWithContractChecks(
  definition: Partial<TargetDefinition>,
  setup: { readonly code: UserCodeBoundary; readonly name: string },
): Target {
  const { code } = setup;
  const file = { definition, code };
  const written = new WrittenTypesByModel();
  const launcher = new GuardedLauncher(definition, code);
  const { roles, snapshots, nodes, footprint } = definition;
  let runSettings: UnparsedSettingValues = {};
  let runCluster: Cluster | undefined;
  const listNodes = (): readonly StartedNode[] => launcher.listStartedNodes(runCluster);
  return {
    name: definition.name ?? setup.name,
    readModes: [...(definition.readModes ?? ['default'])],
    functions: [...(definition.functions ?? [])],
    hasCustomClients: true,
    hasLeader: false,
    answersAlone: false,
    ...copyPlainTraits(definition),
    roles,
    snapshots,
    ...(nodes !== undefined && { nodesDefault: () => nodes }),
    needsLeader: (f, readMode) =>
      callUserFunction(code, 'needsLeader', () => definition.needsLeader?.(f, readMode)) === true,
    promises: (context) => readPromisedConsistency(file, context),
    resolveSettings: (settings) => resolveSettings(file, settings),
    ...launcher.buildTargetMembers(),
    ...(definition.survivesWith !== undefined && {
      survivesWith: (settings, count) => readSurvivedFaults(file, settings, count),
    }),
    ...(definition.survivesPowerFailure !== undefined && {
      survivesPowerFailure: (settings) => readPowerSurvival(file, settings),
    }),
    ...(footprint !== undefined && { footprint: wrapFootprint(footprint, code) }),
    ...(definition.electionTimeoutNsMax !== undefined && {
      electionTimeoutNsMax: (settings: UnparsedSettingValues) =>
        readElectionTimeout(file, settings),
    }),
    probe: (url, timeoutNs, isStrict = false) =>
      probeNodeStatus(
        file,
        { url: revealUrl(url), role: launcher.roleAt(url), nodes: listNodes(), isStrict },
        timeoutNs,
      ),
    attach({ cluster, settings, priorValue = null }) {
      written.recordPriorValue(priorValue);
      runSettings = settings;
      runCluster = cluster;
      return { [Symbol.asyncDispose]: async () => {} };
    },
    connect(url, options, nodeUrls) {
      const revealed = revealUrl(url);
      const connect = () =>
        definition.connect?.(revealed, { ...options, settings: { ...runSettings } });
      const diverted = options.isProbe === true ? code.divertErrors() : undefined;
      const client = new ContractCheckingClient(diverted?.boundary ?? code, connect, {
        ...options,
        written: written.of(options.model),
      });
      const invoke: Client['invoke'] = (...args) =>
        invokeNotingRedirect(() => client.invoke(...args), runCluster);
      return {
        invoke: (...args) =>
          nodeUrls === undefined
            ? invoke(...args)
            : redirectTargets.run(nodeUrls, () => invoke(...args)),
        [Symbol.asyncDispose]: () => client[Symbol.asyncDispose]().finally(diverted?.end),
      };
    },
    ...(definition.admin === undefined
      ? {}
      : { admin: wrapAdminCatchingErrors(definition.admin, code, listNodes) }),
  };
}

function readPromisedConsistency(
  { definition, code }: DefinitionWithErrorBoundary,
  context: PromiseContext,
): ConsistencyPromise {
  const promise = asConsistencyPromise(
    callUserFunction(code, 'promises', () => definition.promises?.(context)),
  );
  if (promise === undefined) {
    throw targetFileError(
      code,
      "promises returned neither { consistency: 'linearizable' } nor { consistency: 'weaker', note }",
    );
  }
  const problem =
    findMalformedWeakness(promise) ?? findMalformedTiming(promise) ?? findMalformedSteps(promise);
  if (problem !== undefined) throw targetFileError(code, `in the result of promises, ${problem}`);
  return moveFaultsToWeakness(promise);
}

/** A `weaker` promise with `faults` allows its anomalies only with those faults, as a weakness does. */
function moveFaultsToWeakness(promise: ConsistencyPromise): ConsistencyPromise {
  if (promise.consistency !== 'weaker' || !isStringList(promise.faults)) return promise;
  const {
    allows = ['stale-read'],
    faults,
    needs,
    needsOldLeader,
    windowNs,
    weaknesses = [],
    ...rest
  } = promise;
  const weakness = { allows, note: rest.note, faults, needs, needsOldLeader, windowNs };
  return { ...rest, allows: [], weaknesses: [weakness, ...weaknesses] };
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

function readSurvivedFaults(
  { definition, code }: DefinitionWithErrorBoundary,
  settings: UnparsedSettingValues,
  nodes: number,
): readonly string[] {
  const faults: unknown = callUserFunction(code, 'survivesWith', () =>
    definition.survivesWith?.({ ...settings }, nodes),
  );
  if (isArgumentList(faults)) return faults;
  throw targetFileError(code, "survivesWith must return a list of fault names, such as ['power']");
}

function readPowerSurvival(
  { definition, code }: DefinitionWithErrorBoundary,
  settings: UnparsedSettingValues,
): boolean {
  const survives: unknown = callUserFunction(code, 'survivesPowerFailure', () =>
    definition.survivesPowerFailure?.({ ...settings }),
  );
  if (typeof survives === 'boolean') return survives;
  throw targetFileError(code, 'survivesPowerFailure must return true or false');
}

/** Wraps a target file's admin operations, so that any misbehaviour becomes an unknown outcome. */
export function wrapAdminCatchingErrors(
  admin: AdminDefinition,
  code: UserCodeBoundary,
  listNodes: () => readonly StartedNode[] = () => [],
): TargetAdmin {
  const within = <T>(timeoutNs: number, act: () => T | Promise<T>): Promise<T> =>
    code.runWithTimeout(timeoutNs / MILLISECOND + TIMEOUT_GRACE_MS, act);
  const guarded: Required<TargetAdmin> = {
    members: (url, timeoutNs) =>
      within(timeoutNs, () => admin.members?.(url, timeoutNs, listNodes())).then(
        parseClusterMembers,
        () => undefined,
      ),
    changeMembers: (url, voters, timeoutNs) =>
      toAdminOutcome(
        within(timeoutNs, () => admin.changeMembers?.(url, [...voters], timeoutNs, listNodes())),
      ),
    transferLeadership: (url, to, timeoutNs) =>
      toAdminOutcome(
        within(timeoutNs, () => admin.transferLeadership?.(url, to, timeoutNs, listNodes())),
      ),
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
    return { type, error: hideSecrets(error) };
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
