import { fileURLToPath } from 'node:url';
import type {
  ConsistencyPromise,
  LaunchableTarget,
  Target,
  NodeStatus,
  ProbeFailure,
  Role,
} from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { requireProgram } from '../install/find.ts';
import { makeVersionProvider } from '../install/versions.ts';
import { errorMessageOrName } from '../stepwise/client.ts';
import { BARRIER_BY_READ_MODE, connectTo, SUPPORTED_MODELS } from './client.ts';
import { ZOOKEEPER_FOOTPRINT } from './footprint.ts';
import { buildWrapperConfig } from './launch.ts';
import { NO_OP_WRITE_REQUEST } from './requests.ts';
import { Session } from './session.ts';
import {
  isSynced,
  readTickLimits,
  resolveSettings,
  serverOptions,
  tickTimeMs,
} from './settings.ts';
import { ServerSocket } from './wire.ts';
import { unsyncedWeakness } from '../unsynced-weakness.ts';
import { warnOfIgnoredOptions } from '../server-options.ts';

const WRAPPER_PATH = fileURLToPath(new URL('./wrapper.ts', import.meta.url));

/** Creates the ZooKeeper target, which uses the native wire protocol. */
export function makeZooKeeperTarget(): Target & LaunchableTarget {
  return {
    name: 'zookeeper',
    asServer: { formatUrl: (address) => address },
    standardPorts: { client: 2181, others: [2888, 3888, 7000, 8080] },
    readModes: [...BARRIER_BY_READ_MODE.keys()],
    // ZooKeeper's clients send `sync` only if the application calls it.
    unconfiguredReadMode: 'local',
    functions: ['read', 'write', 'cas', 'enqueue', 'dequeue', 'acquire', 'renew', 'release'],
    registerRequests: { delete: true },
    batchLoading: { keysMax: 250 },
    hasLeader: true,
    nodesDefault: () => 3,
    versions: makeVersionProvider('zookeeper'),
    // "Severe unrecoverable error" is excluded: a follower may log it on leader loss and recover.
    fatalPatterns: [
      /Unable to load database on disk/,
      /java\.lang\.(OutOfMemoryError|AssertionError)/,
    ],
    // The Programmer's Guide states that real time is used only for the timestamps of znodes.
    survivesWith: (settings) => ['clock', ...(isSynced(settings) ? ['power', 'disk'] : [])],
    promises: ({ readMode, model = 'register', settings }) => ({
      // The read mode applies to registers only.
      ...promisedConsistency(model.endsWith('register') ? readMode : 'quorum'),
      ...(!isSynced(settings) && { weaknesses: [unsyncedWeakness('with forceSync=no')] }),
    }),
    launch(request) {
      const launch = buildWrapperConfig(request, requireProgram('zookeeper', request.version));
      const args = [WRAPPER_PATH, JSON.stringify(launch)];
      return { command: process.execPath, args, env: {}, needsLoopbackRange: true };
    },
    dataFiles: ['data/version-2/{log,snapshot}.*'],
    snapshots: { logPattern: /Getting a snapshot from leader/ },
    huntSettings: {
      // Beyond 500 entries, the leader then sends a snapshot instead of its log.
      sometimes: [{ 'zookeeper.server.snapshotSizeFactor': '-1' }],
    },
    footprint: ZOOKEEPER_FOOTPRINT,
    clientSettings: [],
    resolveSettings,
    settingWarnings: (settings) => warnOfIgnoredOptions('ZooKeeper', serverOptions(settings)),
    // Followers must detect the failure, elect a new leader and join it.
    electionTimeoutNsMax(settings) {
      const { initLimit, syncLimit } = readTickLimits(settings);
      return (syncLimit + initLimit) * tickTimeMs(settings) * MILLISECOND;
    },
    probe,
    connect: connectTo,
  };
}

/** Source: "Consistency Guarantees" in ZooKeeper Internals. */
function promisedConsistency(readMode: string): ConsistencyPromise {
  const models = SUPPORTED_MODELS;
  if (readMode === 'quorum') return { consistency: 'linearizable', models };
  const needsOldLeader = readMode === 'sync';
  const note = needsOldLeader
    ? 'sync does not contact a quorum, so a deposed leader may return stale data'
    : 'a server serves reads from its own copy, which may be stale';
  return { consistency: 'weaker', models, allows: ['stale-read'], note, needsOldLeader };
}

const ROLE_BY_SERVER_MODE: ReadonlyMap<string, Role> = new Map<string, Role>([
  ['leader', 'leader'],
  ['standalone', 'leader'],
  ['follower', 'follower'],
  ['observer', 'follower'],
]);

/**
 * Probes with `srvr`, the only four-letter command that servers allow by default. The term is the
 * epoch, which is the upper half of the last transaction id.
 */
async function probe(url: string, timeoutNs: number): Promise<NodeStatus | ProbeFailure> {
  const endMs = performance.now() + timeoutNs / MILLISECOND;
  using wire = new ServerSocket(url);
  wire.send('srvr');
  const text = await wire.readUntilClosed(endMs).catch(errorMessageOrName);
  const role = ROLE_BY_SERVER_MODE.get(/^Mode: (\S+)$/m.exec(text)?.[1] ?? '');
  const hex = /^Zxid: (0x[0-9a-f]+)$/m.exec(text)?.[1];
  if (role === undefined || hex === undefined) {
    return {
      failure:
        text.trim().split('\n', 1)[0]?.slice(0, 200) ||
        'the server did not respond to the srvr command',
    };
  }
  const zxid = BigInt(hex);
  if (role === 'leader' && BigInt.asUintN(32, zxid) === 0n) await commitFirstTxnOfEpoch(url, endMs);
  const version = /^Zookeeper version: ([\d.]+)/m.exec(text)?.[1];
  return { role, term: Number(zxid >> 32n), version };
}

/** Followers report a new epoch only after its first transaction, so an idle cluster needs one. */
async function commitFirstTxnOfEpoch(url: string, endMs: number): Promise<void> {
  await using session = new Session(url);
  // If this fails, the next probe tries again.
  await session.send(NO_OP_WRITE_REQUEST, endMs).catch(() => {});
}
