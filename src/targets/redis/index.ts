import type {
  LaunchableTarget,
  LaunchRequest,
  LaunchSpec,
  Target,
} from '../../contracts/target.ts';
import { REDIS_ENVIRONMENT } from '../client-environment.ts';
import { makeVersionProvider } from '../install/versions.ts';
import { connectTo } from './client.ts';
import { SUPPORTED_FUNCTIONS } from './commands.ts';
import { Deployment } from './deployment.ts';
import { makeRedisFootprint } from './footprint.ts';
import {
  announcedAddress,
  FATAL_LOG_PATTERNS,
  CONTAINER_OPTIONS,
  localNodeOptions,
  redisLaunchSpec,
  type RedisNodeOptions,
} from './launch.ts';
import { connectForCommands } from './own-commands.ts';
import { RedisStatusProber } from './probe.ts';
import { promisedConsistency } from './promises.ts';
import { mapEndpointAddresses } from './redirects.ts';
import { sentinelFailoverNsMax, nodeRolesFor } from './sentinel.ts';
import { readServerSettings } from './server-settings.ts';
import { arrangeRedisServices } from './services.ts';
import { findEffectiveFsync, makeRedisSettingsParser } from './settings.ts';
import { readRedisTopology } from './topology.ts';
import type { UnparsedSettingValues } from '../define-settings.ts';
import { acceptRedisEndpoints } from './url.ts';

/** Creates the Redis or Valkey target: a primary, replicas, and optional Sentinels for failover. */
export function makeRedisTarget(
  flavor: 'redis' | 'valkey' = 'redis',
  runSettings: UnparsedSettingValues = {},
  isUserConfigured = false,
  endpoints?: readonly string[],
): Target & LaunchableTarget {
  const config = makeRedisSettingsParser(flavor).parse(runSettings);
  const hasFailover = config.sentinels > 0;
  const prober = new RedisStatusProber(config.sentinels);
  const listed = endpoints && mapEndpointAddresses(endpoints);
  let names: ReadonlyMap<string, string> = new Map();
  const launch = (request: LaunchRequest, setup: RedisNodeOptions): LaunchSpec => {
    if (hasFailover) {
      const { host, port } = announcedAddress(request, request.node);
      prober.registerNode(request.node, `${host}:${port}`);
      prober.registerNode(request.node, `${request.host}:${request.clientPort}`);
    }
    return redisLaunchSpec(request, setup, flavor);
  };
  return {
    name: flavor,
    standardPorts: { client: 6379, others: [16_379] },
    arrangeServices: (...stack) => arrangeRedisServices(flavor, ...stack),
    asServer: {
      formatUrl: (address) => `redis://${address}`,
      clientEnvironment: REDIS_ENVIRONMENT,
    },
    readModes: ['any', 'primary'],
    functions: SUPPORTED_FUNCTIONS,
    registerRequests: { delete: true },
    // An MSET blocks the other clients of the server, so it must stay short.
    batchLoading: { keysMax: 500 },
    hasLeader: hasFailover,
    reportsLaggingTerm: true,
    roles: nodeRolesFor(config),
    answersAlone: true,
    onlyFollowersDial: true,
    fatalPatterns: FATAL_LOG_PATTERNS,
    needsLeader: (f, readMode) => f !== 'read' || readMode === 'primary',
    withSettings: (settings, urls, isOfUser) => makeRedisTarget(flavor, settings, isOfUser, urls),
    acceptEndpoints: acceptRedisEndpoints,
    nodesDefault(settings) {
      const { sentinels } = makeRedisSettingsParser(flavor).parse(settings);
      return flavor === 'redis' && sentinels === 0 ? 5 : 3 + sentinels;
    },
    survivesWith: (settings) =>
      findEffectiveFsync(flavor, settings) === 'always' ? ['power', 'disk'] : [],
    promises: (context) => promisedConsistency(flavor, context),
    readServerSettings: (request) => readServerSettings(flavor, request, isUserConfigured),
    dataFiles: ['appendonlydir/*.{aof,rdb}', '*.{aof,rdb}'],
    snapshots: { logPattern: /REPLICA sync: Finished with success/ },
    footprint: makeRedisFootprint(
      flavor,
      endpoints,
      (urls) => prober.deployment?.addDiscovered(urls) ?? urls,
    ),
    topology: {
      read: readRedisTopology,
      adopt: (topology, use) => void (prober.deployment = new Deployment(topology, use)),
    },
    launch: (request) => launch(request, localNodeOptions(flavor, request)),
    ...(flavor === 'redis' && {
      versions: {
        ...makeVersionProvider('redis'),
        whyNoDowngrade:
          'an older Redis cannot read the snapshots of a newer one, either from disk or from a primary',
      },
      container: { image: 'redis', launch: (request) => launch(request, CONTAINER_OPTIONS) },
    }),
    clientSettings: [`${flavor}.wait`, ...(isUserConfigured ? [`${flavor}.sentinels`] : [])],
    resolveSettings: makeRedisSettingsParser(flavor).resolve,
    ...(hasFailover && { electionTimeoutNsMax: () => sentinelFailoverNsMax(config) }),
    registerAddresses(nodes) {
      names = nodes;
      if (hasFailover) for (const [address, node] of nodes) prober.registerNode(node, address);
    },
    probe: (url, timeoutNs) => prober.probe(url, timeoutNs),
    connect(url, options, urls = listed) {
      const routing = { urls, names, ...prober.deployment?.routeClient(url, options) };
      return connectTo(url, options, config.wait, routing);
    },
    connectForCommands: (url) =>
      connectForCommands(url, { urls: listed, names, ...prober.deployment?.cluster }),
  };
}
