import { fileURLToPath } from 'node:url';
import type { AdminOutcome } from '../../contracts/cluster.ts';
import type {
  ConsistencyPromise,
  ContainerLaunch,
  LaunchRequest,
  LaunchSpec,
  NodeStatus,
  ProbeFailure,
  Role,
  Target,
  TargetVersions,
  HttpRequest,
  HuntSettings,
  TargetAdmin,
} from '../../contracts/target.ts';
import {
  parseNodeSettings,
  settingWarnings,
  resolveSettings,
  NODEJS_RUNTIME_FLAGS,
} from '../../raft/node/config.ts';
import {
  toStoreCall,
  SUPPORTED_OPERATION_NAMES,
  modelHasReads,
  SUPPORTED_MODELS,
} from '../../raft/client/calls.ts';
import { TXN_OPERATIONS_MAX } from '../../raft/kv/limits.ts';
import { Connection, type HttpExchangeResult } from '../http/connection.ts';
import { type JsonObject, parseJsonObject, parseMembers } from '../responses.ts';
import { hasOwnAddress } from '../relay/announced.ts';
import { connectTo, parseCompletion } from './client.ts';
import { chooseFileCorruption } from './damage.ts';
import { RAFT_FOOTPRINT } from './footprint.ts';
import { readMetric } from '../http/metrics.ts';
import { toHttpRequest } from './requests.ts';
import { acceptAddresses } from '../endpoints/address-only.ts';

const NODE_ENTRY_POINT_PATH = fileURLToPath(new URL('../../raft/node/main.ts', import.meta.url));

/** The version name of this installation's node. Any other version name is a commit. */
const CURRENT_VERSION_NAME = 'current';

const SURVIVED_FAULTS =
  'partition kill pause slow reset flap membership transfer wipe loss clock'.split(' ');

/** Short timeouts fit more elections into a trial. Each group makes a rare code path common. */
const HUNT_SETTINGS: HuntSettings = {
  always: { 'raft.electionTimeout': '250..500ms', 'raft.heartbeatInterval': '40ms' },
  sometimes: [
    { 'raft.maxEntriesPerAppend': '6', 'raft.maxInflightAppends': '1' },
    { 'raft.snapshotThreshold': '100', 'raft.snapshotTrailing': '0' },
    { 'raft.preVote': 'false', 'raft.electionTimeout': '250..260ms' },
    { 'raft.sessionExpiry': '1s' },
  ],
};

export interface RaftTarget extends Target {
  launch(request: LaunchRequest): LaunchSpec;
  probe(url: string, timeoutNs: number): Promise<NodeStatus | ProbeFailure>;
}

/**
 * Creates the target for the reference Raft node.
 *
 * @param entry - the program to start; the production node unless a defect is requested
 * @param extraArgs - extra arguments that precede the standard ones
 */
export function makeRaftTarget(
  entry: string = NODE_ENTRY_POINT_PATH,
  extraArgs: readonly string[] = [],
): RaftTarget {
  /** The bundled node program of each requested commit. */
  const built = new Map<string | undefined, string>();
  const versions: TargetVersions = {
    async prepare(commit, options) {
      if (commit === CURRENT_VERSION_NAME) return;
      const { buildProgramAtCommit } = await import('../install/commit.ts');
      built.set(commit, await buildProgramAtCommit({ entry, commit }, options));
    },
  };
  return {
    name: 'raft',
    acceptEndpoints: (urls) => acceptAddresses('raft', urls, { tlsScheme: 'https' }),
    readModes: ['linearizable', 'lease', 'stale'],
    functions: SUPPORTED_OPERATION_NAMES,
    hasLeader: true,
    protocol: 'raft',
    survivesPowerFailure: (settings) => parseNodeSettings(settings).fsync === 'always',
    survives: SURVIVED_FAULTS,
    survivesWith: (settings) =>
      parseNodeSettings(settings).fsync === 'always' ? ['power', 'disk'] : [],
    huntSettings: HUNT_SETTINGS,
    hasSessions: true,
    promises: ({ readMode, model = 'register' }) =>
      promisedConsistency(modelHasReads(model) ? readMode : 'linearizable'),
    launch: (request) => ({
      command: process.execPath,
      args: [
        ...NODEJS_RUNTIME_FLAGS,
        built.get(request.version) ?? entry,
        ...extraArgs,
        ...buildArgs(request),
        // Such an address is in a network that only Gong and the nodes can reach.
        ...(hasOwnAddress(request.host) ? ['--insecure'] : []),
      ],
      env: {},
    }),
    ...(entry === NODE_ENTRY_POINT_PATH ? { container: CONTAINER_LAUNCH_SPEC, versions } : {}),
    clientSettings: [],
    resolveSettings,
    settingWarnings: (settings) => settingWarnings(parseNodeSettings(settings)),
    electionTimeoutNsMax: (settings) => parseNodeSettings(settings).electionTimeout.maxNs,
    probe: probeNodeStatus,
    serverVersion,
    admin: raftAdmin,
    footprint: RAFT_FOOTPRINT,
    damage: chooseFileCorruption,
    dataFiles: ['wal-*', 'snapshot-*'],
    snapshots: { logPattern: /installed the snapshot/ },
    connect: connectTo,
    batchLoading: { keysMax: TXN_OPERATIONS_MAX },
    requests: {
      buildRequest(invocation, { readMode, model }) {
        const call = toStoreCall(model, invocation);
        return call && toHttpRequest(call, { readMode, stamp: undefined });
      },
      parseResponse: (invocation, body, { model }) => parseCompletion(model, invocation, body),
    },
    readLogSyncCount: (url, timeoutNs) =>
      readMetric(url, 'gong_raft_fsync_seconds_count', timeoutNs),
  };
}

/** The raft image contains Node and the bundled production node. */
const CONTAINER_LAUNCH_SPEC: ContainerLaunch = {
  image: 'raft',
  hasLibcClock: true,
  launch: (request) => ({
    command: 'node',
    // `--insecure` is safe, because only the nodes and this machine are on the cluster's network.
    args: [...NODEJS_RUNTIME_FLAGS, '/gong/raft.mjs', ...buildArgs(request), '--insecure'],
    env: {},
  }),
};

function buildArgs(request: LaunchRequest): readonly string[] {
  return [
    `--id=${request.node}`,
    `--cluster-id=${request.clusterId}`,
    `--data-dir=${request.dataDir}`,
    `--host=${request.host}`,
    `--client-port=${request.clientPort}`,
    `--peer-port=${request.peerPort}`,
    '--stop-with-stdin',
    ...request.peers.map(({ id, host, port }) => `--peer=${id}=${host}:${port}`),
    ...membershipFlags(request),
    ...settingFlags(request),
  ];
}

/** An older node rejects unknown settings, so an explicit version gets only non-default ones. */
function settingFlags({ settings, version }: LaunchRequest): readonly string[] {
  const defaults = version === undefined ? {} : resolveSettings({});
  const changed = Object.entries(settings).filter(([name, value]) => defaults[name] !== value);
  return changed.map(([name, value]) => `--set=${name}=${value}`);
}

/** Returns the membership flags. Without them, all known peers are initial members. */
function membershipFlags({ node, peers, initial }: LaunchRequest): readonly string[] {
  if (initial.length === peers.length + 1) return [];
  return [initial.includes(node) ? `--initial=${initial.join(',')}` : '--join'];
}

/**
 * A lock expires by the times in the log, which follow the leader's monotonic clock. The weaker
 * `followWallClock` spares the hunts `lease-steps`, a scenario that exposes no planted bug.
 */
const LEASES = { toleranceNs: 500_000_000, followWallClock: true };

function promisedConsistency(readMode: string): ConsistencyPromise {
  // Lease reads are linearizable too, as long as clock drift stays within raft.leaseDrift.
  const common = { models: SUPPORTED_MODELS, leases: LEASES };
  if (readMode !== 'stale') return { consistency: 'linearizable', ...common };
  const note = 'a node serves reads from its local state, which may be arbitrarily stale';
  return { consistency: 'weaker', ...common, allows: ['stale-read'], note };
}

const RAFT_ROLES: readonly Role[] = ['leader', 'follower', 'candidate', 'pre-candidate'];

/** Returns the body of a response with status 200, or an empty object if there is none. */
async function getJson(url: string, path: string, timeoutNs: number): Promise<JsonObject> {
  const result = await sendOnNewConnection(url, { method: 'GET', path }, timeoutNs);
  if (result.type !== 'answer' || result.status !== 200) return {};
  return parseJsonObject(result.body) ?? {};
}

/** Kept out of the probe, where an upgrade must change the version: two commits may share one. */
async function serverVersion(url: string, timeoutNs: number): Promise<string | undefined> {
  const { version } = await getJson(url, '/status', timeoutNs);
  return typeof version === 'string' ? version : undefined;
}

async function probeNodeStatus(url: string, timeoutNs: number): Promise<NodeStatus | ProbeFailure> {
  const result = await sendOnNewConnection(url, { method: 'GET', path: '/status' }, timeoutNs);
  if (result.type !== 'answer') return { failure: result.error };
  if (result.status !== 200) return { failure: `GET /status returned status ${result.status}` };
  const status = parseJsonObject(result.body) ?? {};
  const foreign = { failure: 'GET /status did not return the status of a raft node' };
  const { id, leader, pid, term, commitIndex, lastApplied } = status;
  const role = RAFT_ROLES.find((known) => known === status['role']);
  if (role === undefined || typeof id !== 'string' || typeof term !== 'number') return foreign;
  if (typeof commitIndex !== 'number' || typeof lastApplied !== 'number') return foreign;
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

/** Admin operations of the reference node, through `/cluster/members` and `/cluster/transfer`. */
export const raftAdmin: Required<TargetAdmin> = {
  async members(url, timeoutNs) {
    const fields = await getJson(url, '/cluster/members', timeoutNs);
    const members = parseMembers(fields);
    return members && { ...members, isCommitted: fields['committed'] !== false };
  },
  // Nodes know all addresses from the start, so a change needs only the voters' names.
  changeMembers: (url, voters, timeoutNs) =>
    postAdminRequest(url, { path: '/cluster/members', body: { voters } }, timeoutNs),
  transferLeadership: (url, to, timeoutNs) =>
    postAdminRequest(url, { path: '/cluster/transfer', body: { to } }, timeoutNs),
};

async function postAdminRequest(
  url: string,
  { path, body }: { readonly path: string; readonly body: object },
  timeoutNs: number,
): Promise<AdminOutcome> {
  const request = { method: 'POST', path, body: JSON.stringify(body) } as const;
  const result = await sendOnNewConnection(url, request, timeoutNs);
  if (result.type === 'never-sent') return { type: 'refused', error: result.error };
  if (result.type === 'maybe-sent') return { type: 'unknown', error: result.error };
  if (result.status === 200) return { type: 'done' };
  const response = parseJsonObject(result.body);
  const error = `${result.status} ${JSON.stringify(response?.['error'] ?? null)}`;
  return { type: response?.['definite'] === true ? 'refused' : 'unknown', error };
}

async function sendOnNewConnection(
  url: string,
  request: HttpRequest,
  timeoutNs: number,
): Promise<HttpExchangeResult> {
  await using connection = new Connection(url);
  return await connection.sendAndReadResponse(request, timeoutNs);
}
