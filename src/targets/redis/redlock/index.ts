import { createRequire } from 'node:module';
import type {
  ConsistencyPromise,
  LaunchableTarget,
  PromiseContext,
  Target,
} from '../../../contracts/target.ts';
import { defined } from '../../../lib/assert.ts';
import { makeRedisFootprint } from '../footprint.ts';
import { FATAL_LOG_PATTERNS, localNodeOptions, redisLaunchSpec } from '../launch.ts';
import { RedisStatusProber } from '../probe.ts';
import { restartWeaknesses } from '../promises.ts';
import { readServerSettings } from '../server-settings.ts';
import { makeRedisSettingsParser } from '../settings.ts';
import { acceptRedisEndpoints } from '../url.ts';
import { HeldLockRegistry, RedlockAppClient } from './client.ts';

const models = ['lease-lock'];

/** Creates the target for the npm package `redlock`, over independent Redis servers. */
export function makeRedlockTarget(endpoints: readonly string[] = []): Target & LaunchableTarget {
  /** For each node's URL, the URLs at which its clients reach the other servers. */
  const others = new Map(endpoints.map((url) => [url, endpoints.filter((one) => one !== url)]));
  const grants = new HeldLockRegistry();
  const prober = new RedisStatusProber();
  return {
    name: 'redlock',
    readModes: ['default'],
    functions: ['acquire', 'renew', 'release'],
    fatalPatterns: FATAL_LOG_PATTERNS,
    withSettings: (_, urls) => makeRedlockTarget(urls),
    acceptEndpoints: acceptRedisEndpoints,
    nodesDefault: () => 3,
    promises: promisedConsistency,
    readServerSettings: (request) => readServerSettings('redlock', request),
    footprint: makeRedisFootprint('redlock', endpoints),
    needsLinkProxies: true,
    launch(request) {
      const links = request.peers.map(({ host, port }) => `redis://${host}:${port}`);
      others.set(`http://${request.host}:${request.clientPort}`, links);
      return redisLaunchSpec(request, localNodeOptions('redis', request), 'redlock');
    },
    clientSettings: [],
    resolveSettings: makeRedisSettingsParser('redlock').resolve,
    async probe(url, timeoutNs) {
      const status = await prober.probe(url, timeoutNs);
      if (status === undefined || 'failure' in status) return status;
      return status.role === 'leader'
        ? { evictedKeys: status.evictedKeys }
        : { failure: 'the server is a replica, but Redlock needs independent servers' };
    },
    async serverVersion(url, timeoutNs) {
      const status = await prober.probe(url, timeoutNs);
      const redis = status === undefined || 'failure' in status ? undefined : status.version;
      const { version } = createRequire(import.meta.url)('redlock/package.json');
      return `${version} on Redis ${redis ?? 'of unknown version'}`;
    },
    connect(url, _, nodeUrls) {
      const ofStack = nodeUrls && [...new Set(nodeUrls.values())].filter((one) => one !== url);
      const urls = defined(others.get(url) ?? ofStack, 'the URL is neither a node nor an endpoint');
      return new RedlockAppClient(url, urls, grants);
    },
  };
}

function promisedConsistency(context: PromiseContext): ConsistencyPromise {
  const note = 'a server that restarts may forget its locks';
  const weaknesses = restartWeaknesses('redlock', context, ['two-holders'], note);
  if (weaknesses.length === 0) return { consistency: 'linearizable', models };
  // Only the weakness allows an anomaly.
  return { consistency: 'weaker', models, allows: [], note, weaknesses };
}
