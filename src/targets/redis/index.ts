import type {
  LaunchableTarget,
  LaunchRequest,
  LaunchSpec,
  Target,
} from '../../contracts/target.ts';
import { debianVersions } from '../install/versions.ts';
import { connectTo } from './client.ts';
import { FUNCTIONS } from './commands.ts';
import {
  announcedAddress,
  FATAL_PATTERNS,
  CONTAINER_OPTIONS,
  localOptions,
  redisNode,
  type RedisNodeOptions,
} from './launch.ts';
import { Prober } from './probe.ts';
import { promises } from './promises.ts';
import { electionTimeoutNsMax, rolesOf } from './sentinel.ts';
import { readServerSettings } from './server-settings.ts';
import { redisSettings, type Settings } from './settings.ts';

/** Creates the Redis or Valkey target: a primary, replicas, and optional Sentinels for failover. */
export function makeRedisTarget(
  flavor: 'redis' | 'valkey' = 'redis',
  runSettings: Settings = {},
): Target & LaunchableTarget {
  const config = redisSettings(flavor).parse(runSettings);
  const hasFailover = config.sentinels > 0;
  const prober = new Prober();
  const launch = (request: LaunchRequest, setup: RedisNodeOptions): LaunchSpec => {
    if (hasFailover) prober.add(request.node, announcedAddress(request, request.node));
    return redisNode(request, setup, flavor);
  };
  return {
    name: flavor,
    readModes: ['any', 'primary'],
    functions: FUNCTIONS,
    hasLeader: hasFailover,
    roles: rolesOf(config),
    answersAlone: true,
    onlyFollowersDial: true,
    fatalPatterns: FATAL_PATTERNS,
    needsLeader: (f, readMode) => f !== 'read' || readMode === 'primary',
    configured: (settings) => makeRedisTarget(flavor, settings),
    nodesDefault(settings) {
      const { sentinels } = redisSettings(flavor).parse(settings);
      return flavor === 'redis' && sentinels === 0 ? 5 : 3 + sentinels;
    },
    promises: (context) => promises(flavor, context),
    readServerSettings: (request) => readServerSettings(flavor, request),
    launch: (request) => launch(request, localOptions(flavor, request)),
    ...(flavor === 'redis' && {
      versions: {
        ...debianVersions('redis'),
        whyNoDowngrade:
          'Redis 7.0 cannot read the snapshots of 8.0, either from disk or from a primary',
      },
      container: { image: 'redis', launch: (request) => launch(request, CONTAINER_OPTIONS) },
    }),
    resolveSettings: redisSettings(flavor).resolve,
    ...(hasFailover && { electionTimeoutNsMax: () => electionTimeoutNsMax(config) }),
    probe: (url, timeoutNs) => prober.probe(url, timeoutNs),
    connect: (url, options) => connectTo(url, options, config.wait),
  };
}
