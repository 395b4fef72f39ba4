/** Combines the nodes and the promise of a target file with the client of a built-in target. */
import type { Client } from '../../contracts/client.ts';
import type { ServerAccess } from '../../contracts/servers.ts';
import type {
  BuiltInClient,
  BuiltInClientTargetDefinition,
  Target,
} from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import type { UnparsedSettingValues } from '../define-settings.ts';
import { makeEtcdTarget } from '../etcd/index.ts';
import { makePostgresTarget } from '../postgres/index.ts';
import { makeCompatibleProbe } from '../redis/compatible-probe.ts';
import { makeRedisTarget } from '../redis/index.ts';
import { makeS3Target } from '../s3/index.ts';
import { invalidPropertyError } from './definition.ts';

interface ClientSource {
  readonly makeTarget: () => Target;
  /** Replaces a probe that suits only the original store. */
  readonly makeProbe?: () => Target['probe'];
  /** True if the probe creates the clients' table or bucket, so that it must run beside the file's probe. */
  readonly probePreparesStore?: boolean;
  /** True if a store may refuse a request with keys of several shards. */
  readonly mayRefuseBatches?: boolean;
}

const CLIENT_SOURCES: Readonly<Record<BuiltInClient['builtIn'], ClientSource>> = {
  redis: { makeTarget: makeRedisTarget, makeProbe: makeCompatibleProbe, mayRefuseBatches: true },
  etcd: { makeTarget: makeEtcdTarget },
  postgres: { makeTarget: makePostgresTarget, probePreparesStore: true },
  s3: { makeTarget: makeS3Target, probePreparesStore: true },
};

/**
 * Builds a target for one run. The store inherits no weakness, fault or admin operation.
 *
 * @param own - the target that the file's other members describe
 * @throws UserError (`usage`, GONG-E143) if the file declares what the client cannot do
 */
export function addBuiltInClient(
  file: string,
  definition: BuiltInClientTargetDefinition,
  own: Target,
): Target {
  const { builtIn, definiteErrors = [] } = definition.client;
  const source = CLIENT_SOURCES[builtIn];
  const base = source.makeTarget();
  requireSupportedMembers(file, definition, base);
  const { clientSettings = [], isolation, standardPorts, batchLoading, topology } = base;
  const { sql, asServer, registerRequests, meter, footprint } = base;
  const select = (settings: UnparsedSettingValues, isOfClient: boolean): UnparsedSettingValues =>
    Object.fromEntries(
      Object.entries(settings).filter(([name]) => clientSettings.includes(name) === isOfClient),
    );
  let configured = base;
  let endpoints: readonly string[] | undefined;
  // A store that reports replicas has the roles of the original, which keep writes away from them.
  let hasReplicas = false;
  const compatibleProbe = source.makeProbe?.();
  const probe: Target['probe'] = (...args) =>
    compatibleProbe === undefined || hasReplicas
      ? configured.probe(...args)
      : compatibleProbe(...args);
  return {
    ...own,
    ...(isolation && { isolation }),
    ...(standardPorts && { standardPorts }),
    ...(batchLoading &&
      source.mayRefuseBatches !== true && {
        batchLoading: {
          keysMax: batchLoading.keysMax,
          finish: async (...args) => configured.batchLoading?.finish?.(...args),
        },
      }),
    ...(definition.probe === undefined
      ? { probe, reportsLaggingTerm: true }
      : source.probePreparesStore === true && { probe: probeAndPrepare(own, probe) }),
    ...(sql && {
      sql: { ...sql, openSession: (...args) => (configured.sql ?? sql).openSession(...args) },
    }),
    ...(asServer && { asServer: followServerAccess(() => configured.asServer ?? asServer) }),
    // Objects that a provider bills must be removable, even without a footprint in the file.
    ...(meter && { meter }),
    ...(meter && footprint && { footprint: own.footprint ?? { ...footprint, targetFile: file } }),
    hasCustomClients: false,
    functions: definition.functions ?? base.functions,
    ...(definition.functions === undefined && registerRequests && { registerRequests }),
    // A promise that ignores the read mode must not be applied to a weaker one.
    readModes: definition.readModes ?? base.readModes.slice(0, 1),
    clientSettings: [...clientSettings, ...(own.clientSettings ?? [])],
    promises(context) {
      const promise = own.promises(context);
      const settings = select(context.settings, true);
      const ofClient = base.promises({ readMode: context.readMode, settings, nodes: 1 });
      return {
        ...promise,
        models: ofClient.models?.filter((model) => promise.models?.includes(model) !== false),
        isolation: promise.isolation ?? ofClient.isolation,
        steps: promise.steps?.filter((step) => ofClient.steps?.includes(step) === true),
      };
    },
    acceptEndpoints(urls, given) {
      const accepted = base.acceptEndpoints?.(urls, select(given, true)) ?? { urls, warnings: [] };
      endpoints = accepted.urls;
      return accepted;
    },
    resolveSettings(given) {
      const ofFile = own.resolveSettings(select(given, false));
      const ofClient = select(base.resolveSettings(select({ ...ofFile, ...given }, true)), true);
      configured = base.withSettings?.(ofClient, endpoints, endpoints === undefined) ?? base;
      return { ...ofFile, ...ofClient };
    },
    ...(topology && {
      topology: {
        read: (request) => (configured.topology ?? topology).read(request),
        adopt(found, use) {
          hasReplicas = found.servers.some(({ role }) => role === 'replica');
          configured.topology?.adopt(found, use);
        },
      },
    }),
    registerAddresses: (nodes) => configured.registerAddresses?.(nodes),
    ...(base.serverVersion &&
      definition.probe === undefined && {
        serverVersion: async (...args) => configured.serverVersion?.(...args),
      }),
    attachAsServer: (settings) => configured.attachAsServer?.(settings),
    attach(context) {
      const attached = new AsyncDisposableStack();
      attached.use(own.attach?.(context));
      const clients = attached.use(configured.attach?.(context));
      return { ...clients, [Symbol.asyncDispose]: () => attached.disposeAsync() };
    },
    connect: (...args) => addDefiniteErrors(configured.connect(...args), definiteErrors),
    ...(base.connectForCommands && {
      connectForCommands: (url) => defined(configured.connectForCommands?.(url), 'no such client'),
    }),
  };
}

/** The login depends on settings that are known only later. The store may replicate in another way. */
function followServerAccess(current: () => ServerAccess): ServerAccess {
  return {
    formatUrl: (address) => current().formatUrl(address),
    get clientEnvironment() {
      return current().clientEnvironment;
    },
    ...(current().runScript && { runScript: async (...args) => current().runScript?.(...args) }),
  };
}

function requireSupportedMembers(
  file: string,
  definition: BuiltInClientTargetDefinition,
  base: Target,
): void {
  for (const member of ['functions', 'readModes'] as const) {
    const unknown = definition[member]?.find((name) => !base[member].includes(name));
    if (unknown === undefined) continue;
    const why = `lists ${unknown}, but the ${base.name} client has only ${base[member].join(', ')}`;
    throw invalidPropertyError(file, member, why);
  }
  if (definition.probe !== undefined) return;
  const why = `requires a probe, because that of the ${base.name} client`;
  if (definition.hasLeader === true && base.hasLeader !== true)
    throw invalidPropertyError(file, 'hasLeader', `${why} reports no elections`);
  if (definition.protocol !== undefined)
    throw invalidPropertyError(file, 'protocol', `${why} may report an outdated term`);
}

/** Once any node has prepared the store, only the file's probe counts: a follower may refuse clients. */
function probeAndPrepare(own: Target, prepare: Target['probe']): Target['probe'] {
  let isPrepared = false;
  return async (...args) => {
    const [status, prepared] = await Promise.all([own.probe(...args), prepare(...args)]);
    isPrepared ||= prepared !== undefined && !('failure' in prepared);
    return isPrepared ? status : prepared;
  };
}

function addDefiniteErrors(client: Client, prefixes: readonly string[]): Client {
  if (prefixes.length === 0) return client;
  return {
    async invoke(invocation, deadlineNs) {
      const completion = await client.invoke(invocation, deadlineNs);
      const isDefinite =
        completion.type === 'info' && prefixes.some((one) => completion.error.startsWith(one));
      return isDefinite ? { ...completion, type: 'fail' } : completion;
    },
    [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
  };
}
