import type {
  ConsistencyPromise,
  LaunchableTarget,
  PromiseContext,
  Target,
} from '../../contracts/target.ts';
import { SECOND } from '../../lib/duration.ts';
import { NATS_ENVIRONMENT } from '../client-environment.ts';
import { requireProgram } from '../install/find.ts';
import { makeVersionProvider } from '../install/versions.ts';
import { connectTo, SUPPORTED_MODELS } from './client.ts';
import { NATS_FOOTPRINT } from './footprint.ts';
import { StreamSetupAndLeaderProber } from './probe.ts';
import { KV_BUCKET_STREAM, QUEUE_STREAM } from './streams.ts';
import { natsLaunchSpec } from './launch.ts';
import { findSyncIntervalNs, natsSettings } from './settings.ts';
import { limitLossTo, unsyncedWeakness } from '../unsynced-weakness.ts';
import { acceptAddresses } from '../endpoints/address-only.ts';
import { formatDuration } from '../../lib/duration.ts';

/** Creates the NATS JetStream target, with a key-value bucket and a stream for queues. */
export function makeNatsTarget(): Target & LaunchableTarget {
  let streams = new StreamSetupAndLeaderProber();
  return {
    name: 'nats',
    acceptEndpoints: (urls) => acceptAddresses('nats', urls, { tlsScheme: 'tls' }),
    asServer: { formatUrl: (address) => `nats://${address}`, clientEnvironment: NATS_ENVIRONMENT },
    standardPorts: { client: 4222, others: [6222, 7222, 7422, 8222] },
    readModes: ['leader', 'direct'],
    // NATS's clients create a bucket with `allow_direct`, and then read from any replica.
    unconfiguredReadMode: 'direct',
    functions: ['read', 'write', 'cas', 'enqueue', 'dequeue'],
    registerRequests: { delete: true },
    batchLoading: { keysMax: 128 },
    hasLeader: true,
    nodesDefault: () => 3,
    versions: makeVersionProvider('nats'),
    fatalPatterns: [/^panic: /, /^fatal error: /, /\[FTL\]/],
    survivesWith: (settings) =>
      findSyncIntervalNs(settings) === undefined ? ['power', 'disk'] : [],
    promises(context) {
      const promise = promisedConsistency(context);
      const intervalNs = findSyncIntervalNs(context.settings);
      if (intervalNs === undefined) return promise;
      // Source: "Syncing data to disk" in the JetStream concepts of NATS's manual.
      const unsynced = {
        ...unsyncedWeakness(`with a sync every ${formatDuration(intervalNs)}`),
        ...limitLossTo(intervalNs),
      };
      return { ...promise, weaknesses: [...(promise.weaknesses ?? []), unsynced] };
    },
    dataFiles: ['jetstream/**/msgs/*.blk', 'jetstream/**/snapshots/*'],
    footprint: NATS_FOOTPRINT,
    launch(request) {
      // A launch means a new cluster, which has no streams yet.
      streams = new StreamSetupAndLeaderProber();
      return natsLaunchSpec(request, requireProgram('nats', request.version));
    },
    clientSettings: [],
    resolveSettings: natsSettings.resolve,
    // The server's election timeout is fixed at four to nine seconds.
    electionTimeoutNsMax: () => 9 * SECOND,
    probe: (...args) => streams.probe(...args),
    separateModels: ['queue'],
    attach: () => ({
      watchData: () => () =>
        streams.hasStreamVanished ? `the stream ${streams.watched.name}` : undefined,
      async [Symbol.asyncDispose]() {},
    }),
    connect(url, options) {
      streams.watched = options.model === 'queue' ? QUEUE_STREAM : KV_BUCKET_STREAM;
      return connectTo(url, options);
    },
  };
}

/** NATS orders all writes through Raft, but serves reads without contacting a quorum. */
function promisedConsistency({ readMode, model }: PromiseContext): ConsistencyPromise {
  if (model === 'queue') {
    const note = 'the leader reports an empty queue without contacting a quorum';
    const weaknesses = [{ allows: ['stale-read'], needs: 'leader-change', note }] as const;
    return {
      consistency: 'linearizable',
      models: SUPPORTED_MODELS,
      weaknesses,
      leaderServesReads: true,
    };
  }
  const weaker = {
    consistency: 'weaker',
    models: SUPPORTED_MODELS,
    allows: ['stale-read'],
  } as const;
  if (readMode === 'direct')
    return { ...weaker, note: 'any replica serves reads from its own copy, which may be stale' };
  const note =
    'the leader serves reads without contacting a quorum, so they may be stale during a leader change';
  return { ...weaker, needs: 'leader-change', leaderServesReads: true, note };
}
