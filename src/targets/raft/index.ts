import { fileURLToPath } from 'node:url';
import type {
  ConsistencyPromise,
  ContainerLaunch,
  LaunchRequest,
  LaunchSpec,
  NodeStatus,
  Role,
  Target,
  TargetRequests,
  TargetVersions,
} from '../../contracts/target.ts';
import {
  parseTunables,
  remarksOn,
  resolveSettings,
  RUNTIME_FLAGS,
} from '../../raft/node/config.ts';
import { callOf, FUNCTIONS_KNOWN, hasReads, MODELS_KNOWN } from '../../raft/client/calls.ts';
import { connectTo } from './client.ts';
import { raftAdmin } from './admin.ts';
import { chooseDamage } from './damage.ts';
import { Connection } from '../http/connection.ts';
import { readMetric } from '../http/metrics.ts';
import { httpOf } from './requests.ts';

const PRODUCTION_ENTRY = fileURLToPath(new URL('../../raft/node/main.ts', import.meta.url));

/** The version that names this Gong's own node. Every other one is a commit. */
const CURRENT = 'current';

/** It can be launched, and says everything of itself. */
export interface RaftTarget extends Target {
  launch(request: LaunchRequest): LaunchSpec;
  probe(url: string, timeoutNs: number): Promise<NodeStatus | undefined>;
}

/**
 * The reference Raft node as a target.
 *
 * @param entry - the program to start; the production node unless a defect is asked for
 * @param words - what that program takes before what every node takes
 */
export function makeRaftTarget(
  entry: string = PRODUCTION_ENTRY,
  words: readonly string[] = [],
): RaftTarget {
  /** The node's program of each commit that was asked for. */
  const built = new Map<string | undefined, string>();
  const versions: TargetVersions = {
    async prepare(commit, options) {
      if (commit === CURRENT) return;
      const { programOfCommit } = await import('../install/commit.ts');
      built.set(commit, await programOfCommit({ entry, commit }, options));
    },
  };
  return {
    name: 'raft',
    readModes: ['linearizable', 'lease', 'stale'],
    functions: FUNCTIONS_KNOWN,
    hasLeader: true,
    hasSessions: true,
    promises: ({ readMode, model = 'register' }) =>
      promises(hasReads(model) ? readMode : 'linearizable'),
    launch: (request) => ({
      command: process.execPath,
      args: [...RUNTIME_FLAGS, built.get(request.version) ?? entry, ...words, ...argsOf(request)],
      env: {},
    }),
    ...(entry === PRODUCTION_ENTRY ? { container: IN_CONTAINER, versions } : {}),
    resolveSettings,
    remarks: (settings) => remarksOn(parseTunables(settings)),
    electionTimeoutNsMax: (settings) => parseTunables(settings).electionTimeout.maxNs,
    probe,
    serverVersion,
    admin: raftAdmin,
    damage: chooseDamage,
    connect: connectTo,
    requests: { requestOf },
    logSyncs: (url, timeoutNs) => readMetric(url, 'gong_raft_fsync_seconds_count', timeoutNs),
  };
}

const requestOf: TargetRequests['requestOf'] = (invocation, { readMode, model }) => {
  const call = callOf(model, invocation);
  return call === undefined ? undefined : httpOf(call, { readMode, stamp: undefined });
};

/** The image of the reference node has Node, and the production node as one file. */
const IN_CONTAINER: ContainerLaunch = {
  image: 'raft',
  hasLibcClock: true,
  launch: (request) => ({
    command: 'node',
    // The cluster's own network is closed: nobody but its nodes and this machine is in it.
    args: [...RUNTIME_FLAGS, '/gong/raft.mjs', ...argsOf(request), '--insecure'],
    env: {},
  }),
};

function argsOf(request: LaunchRequest): readonly string[] {
  return [
    `--id=${request.node}`,
    `--cluster-id=${request.clusterId}`,
    `--data-dir=${request.dataDir}`,
    `--host=${request.host}`,
    `--client-port=${request.clientPort}`,
    `--peer-port=${request.peerPort}`,
    '--stop-with-stdin',
    ...request.peers.map(({ id, host, port }) => `--peer=${id}=${host}:${port}`),
    ...joining(request),
    ...settingsOf(request).map(([name, value]) => `--set=${name}=${value}`),
  ];
}

/** An older node refuses settings that it does not know, so a version gets only those that were changed. */
function settingsOf({ settings, version }: LaunchRequest): readonly (readonly [string, string])[] {
  const defaults = version === undefined ? {} : resolveSettings({});
  return Object.entries(settings).filter(([name, value]) => defaults[name] !== value);
}

/** By default a node begins with all that it knows. */
function joining({ node, peers, initial }: LaunchRequest): readonly string[] {
  if (initial.length === peers.length + 1) return [];
  return [initial.includes(node) ? `--initial=${initial.join(',')}` : '--join'];
}

function promises(readMode: string): ConsistencyPromise {
  // `lease` as well, while no clock is more wrong than raft.leaseDrift says.
  if (readMode !== 'stale') return { consistency: 'linearizable', models: MODELS_KNOWN };
  return {
    consistency: 'weaker',
    models: MODELS_KNOWN,
    allows: ['stale-read'],
    note: 'a node answers reads from what it has, however old that is',
  };
}

const ROLES: readonly Role[] = ['leader', 'follower', 'candidate', 'pre-candidate'];

/** The body of `GET /status`; empty when the node sent no JSON object. */
async function requestStatus(url: string, timeoutNs: number): Promise<Record<string, unknown>> {
  await using connection = new Connection(url);
  const result = await connection.exchange({ method: 'GET', path: '/status' }, timeoutNs);
  if (result.type !== 'answer' || result.status !== 200) return {};
  try {
    const parsed: unknown = JSON.parse(result.body);
    return typeof parsed === 'object' ? { ...parsed } : {};
  } catch {
    return {};
  }
}

/** Not part of the probe: an upgrade would require it to change, and two commits may have one version. */
async function serverVersion(url: string, timeoutNs: number): Promise<string | undefined> {
  const { version } = await requestStatus(url, timeoutNs);
  return typeof version === 'string' ? version : undefined;
}

async function probe(url: string, timeoutNs: number): Promise<NodeStatus | undefined> {
  const status = await requestStatus(url, timeoutNs);
  const { id, leader, pid, term, commitIndex, lastApplied } = status;
  const role = ROLES.find((known) => known === status['role']);
  if (role === undefined || typeof id !== 'string' || typeof term !== 'number') return undefined;
  if (typeof commitIndex !== 'number' || typeof lastApplied !== 'number') return undefined;
  return {
    id,
    role,
    term,
    leader: typeof leader === 'string' ? leader : undefined,
    commitIndex,
    lastApplied,
    pid: typeof pid === 'number' ? pid : undefined,
  };
}
