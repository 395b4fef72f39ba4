import { fileURLToPath } from 'node:url';
import type { ConsistencyPromise, LaunchableTarget, Target } from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { requireProgram } from '../install/find.ts';
import { debianVersions } from '../install/versions.ts';
import { BARRIERS, connectTo, MODELS } from './client.ts';
import { zooKeeperNode } from './launch.ts';
import { probe } from './probe.ts';
import { INIT_LIMIT, resolveSettings, SYNC_LIMIT, tickTimeMs } from './settings.ts';

const WRAPPER_PATH = fileURLToPath(new URL('./wrapper.ts', import.meta.url));

/** Creates the ZooKeeper target, which uses the native wire protocol. */
export function makeZooKeeperTarget(): Target & LaunchableTarget {
  return {
    name: 'zookeeper',
    readModes: [...BARRIERS.keys()],
    functions: ['read', 'write', 'cas', 'enqueue', 'dequeue', 'acquire', 'renew', 'release'],
    hasLeader: true,
    nodesDefault: () => 3,
    versions: debianVersions('zookeeper'),
    // "Severe unrecoverable error" is excluded: a follower may log it on leader loss and recover.
    fatalPatterns: [
      /Unable to load database on disk/,
      /java\.lang\.(OutOfMemoryError|AssertionError)/,
    ],
    // The read mode applies to registers only.
    promises: ({ readMode, model = 'register' }) =>
      promises(model.endsWith('register') ? readMode : 'quorum'),
    launch(request) {
      const launch = zooKeeperNode(request, requireProgram('zookeeper', request.version));
      return { command: process.execPath, args: [WRAPPER_PATH, JSON.stringify(launch)], env: {} };
    },
    resolveSettings,
    // Followers must detect the failure, elect a new leader and join it.
    electionTimeoutNsMax: (settings) =>
      (SYNC_LIMIT + INIT_LIMIT) * tickTimeMs(settings) * MILLISECOND,
    probe,
    connect: connectTo,
  };
}

/** Source: "Consistency Guarantees" in ZooKeeper Internals. */
function promises(readMode: string): ConsistencyPromise {
  if (readMode === 'quorum') return { consistency: 'linearizable', models: MODELS };
  const needsOldLeader = readMode === 'sync';
  const note = needsOldLeader
    ? 'sync does not contact a quorum, so a deposed leader may return stale data'
    : 'a server serves reads from its own copy, which may be stale';
  return { consistency: 'weaker', models: MODELS, allows: ['stale-read'], note, needsOldLeader };
}
