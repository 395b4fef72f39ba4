import { fileURLToPath } from 'node:url';
import type { Invocation } from '../../contracts/client.ts';
import type {
  ConsistencyPromise,
  HttpRequest,
  LaunchableTarget,
  LeasePromise,
  NodeStatus,
  ProbeFailure,
  Target,
} from '../../contracts/target.ts';
import { ETCD_ENVIRONMENT } from '../client-environment.ts';
import { makeVersionProvider } from '../install/versions.ts';
import { toStoreCall } from '../../raft/client/calls.ts';
import { readMetric } from '../http/metrics.ts';
import {
  type EtcdCredentials,
  anonymousCredentials,
  CREDENTIALS_HINT,
  readCredentials,
  explainAccessError,
} from './access.ts';
import { makeEtcdFootprint } from './footprint.ts';
import { parseGatewayResponse } from './gateway-response.ts';
import { makeEtcdAdmin } from './admin.ts';
import { connectTo } from './client.ts';
import {
  JsonGatewayClient,
  type GatewayFailure,
  type GatewayResult,
  asNumber,
  toBase64,
} from './gateway.ts';
import { connectAlone, GrpcClientPool } from './grpc.ts';
import { etcdLaunchSpec, locateEtcd } from './launch.ts';
import { headerOf, LaunchedNodeUrls, MemberIdNameMap } from './members.ts';
import { SUPPORTED_FUNCTIONS, SUPPORTED_MODELS, toGatewayRequest } from './requests.ts';
import { AUTH_SETTING_NAMES, isSynced, parseSettings, resolveSettings } from './settings.ts';
import { ETCD_SNAPSHOTS, shortenLog } from './snapshots.ts';
import { STANDBY_STATUS_FIELD } from './standby.ts';
import { unsyncedWeakness } from '../unsynced-weakness.ts';
import { LockServiceClient } from './lock-service.ts';
import { makeMaintenanceFaults } from './maintenance.ts';
import { SECOND } from '../../lib/duration.ts';
import { acceptAddresses } from '../endpoints/address-only.ts';

const WRAPPER_PATH = fileURLToPath(new URL('./wrapper.ts', import.meta.url));

/**
 * Log lines that count as a crash under any fault. A plain `panic:` is excluded, because a removed
 * member may panic while exiting (etcd#21966). Other panics are reported as process exits.
 */
const FATAL_LOG_PATTERNS: readonly RegExp[] = [
  // A Go runtime error, for example after concurrent writes to a map.
  /^fatal error: /,
  // Raft has lost entries that it had acknowledged.
  /tocommit\(\d+\) is out of range/,
  /entry \d+ conflict with committed entry/,
  // Members hold different data at the same revision.
  /found data inconsistency with peers/,
  /alarm CORRUPT raised|"alarm raised".*"CORRUPT"/,
];

export type EtcdTarget = Target & LaunchableTarget;

/**
 * etcd rounds a time to live up to whole seconds and to 1.5 election timeouts, and revokes expired
 * leases twice a second. The lock service waits for a lock, so its refusals show no time.
 */
function promiseLeases(settings: Readonly<Record<string, string>>): LeasePromise | undefined {
  const { electionTimeoutNs, locks } = parseSettings(settings);
  const shortestSeconds = Math.ceil((1.5 * electionTimeoutNs) / SECOND);
  return locks === 'service' ? undefined : { toleranceNs: (shortestSeconds + 1.5) * SECOND };
}

/** Creates the target for etcd 3.4 and later. */
export function makeEtcdTarget(nodes: LaunchedNodeUrls = new LaunchedNodeUrls()): EtcdTarget {
  const names = new MemberIdNameMap();
  const admitted = new Set<string>();
  let access = anonymousCredentials();
  let parsed = parseSettings({});
  /** Undefined if the clients use the gateway. */
  let grpc: GrpcClientPool | undefined;
  // A launched node in standby speaks only the gateway's protocol, so there only operations use gRPC.
  const getAccess = (): EtcdCredentials =>
    nodes.peerUrls.size === 0 ? access : { ...access, protocol: 'gateway' };
  // A prepared request cannot carry a login or a client certificate.
  const canPrepareRequests = (): boolean =>
    grpc === undefined && access.user === undefined && access.tls === undefined;
  return {
    name: 'etcd',
    acceptEndpoints: (urls) =>
      acceptAddresses('etcd', urls, { tlsScheme: 'https', loginFix: CREDENTIALS_HINT }),
    asServer: { formatUrl: (address) => `http://${address}`, clientEnvironment: ETCD_ENVIRONMENT },
    standardPorts: { client: 2379, others: [2380, 2381] },
    readModes: ['linearizable', 'serializable'],
    functions: SUPPORTED_FUNCTIONS,
    // The default of --max-txn-ops.
    batchLoading: { keysMax: 128 },
    hasLeader: true,
    // The status has the term of the last applied entry.
    reportsLaggingTerm: true,
    // `disk` is absent, because a failed write can corrupt the WAL (docs/systems/etcd.md).
    survives: 'partition kill pause slow reset flap membership transfer loss clock'.split(' '),
    survivesWith: (settings) => (isSynced(settings) ? ['power'] : []),
    huntSettings: {
      always: { 'etcd.electionTimeout': '300ms', 'etcd.heartbeatInterval': '30ms' },
      sometimes: [
        { 'etcd.snapshotCount': '100' },
        { 'etcd.preVote': 'false' },
        { 'etcd.progressRequests': 'true' },
        { 'etcd.locks': 'service' },
      ],
    },
    faults: makeMaintenanceFaults(getAccess),
    dataFiles: ['member/wal/*.wal', 'member/snap/*'],
    snapshots: { ...ETCD_SNAPSHOTS, shortenLog },
    fatalPatterns: FATAL_LOG_PATTERNS,
    // The read mode also applies to read-only transactions, but not to lock operations.
    promises: ({ readMode, model, settings, controlsNodes }) => ({
      ...promisedConsistency(model === 'lease-lock' ? 'linearizable' : readMode),
      ...(!isSynced(settings) && { weaknesses: [unsyncedWeakness('with unsafe-no-fsync')] }),
      ...(controlsNodes === true && { leases: promiseLeases(settings) }),
    }),
    launch: (request) =>
      etcdLaunchSpec(request, {
        nodes,
        wrapper: [process.execPath, WRAPPER_PATH],
        program: locateEtcd(request.version),
      }),
    versions: {
      ...makeVersionProvider('etcd'),
      whyNoDowngrade: 'an etcd 3.4.23 member refuses to start in a cluster whose version is 3.5',
    },
    container: {
      image: (settings) => `etcd:${parseSettings(settings).containerVersion}`,
      launch: (request) =>
        etcdLaunchSpec(request, { nodes, wrapper: ['node', '/gong/etcd-keeper.mjs'] }),
    },
    clientSettings: ['etcd.protocol', 'etcd.progressRequests', 'etcd.locks', ...AUTH_SETTING_NAMES],
    benchSettings: { 'etcd.protocol': 'grpc' },
    clientProtocol: (settings) => (settings['etcd.protocol'] === 'grpc' ? 'gRPC' : 'JSON gateway'),
    resolveSettings(settings) {
      // Store the credentials now, because clients and probes do not receive settings.
      parsed = parseSettings(settings);
      access = readCredentials(parsed);
      grpc = parsed.protocol === 'grpc' ? new GrpcClientPool(access) : undefined;
      return resolveSettings(settings);
    },
    // A follower's randomized timeout is at most twice the configured value.
    electionTimeoutNsMax: (settings) => 2 * parseSettings(settings).electionTimeoutNs,
    probe: (url, timeoutNs) =>
      probeMemberStatus(url, timeoutNs, { names, nodes, access: getAccess(), admitted }),
    admin: makeEtcdAdmin(names, nodes, getAccess),
    footprint: makeEtcdFootprint(getAccess),
    connect(url, options) {
      if (options.model === 'lease-lock' && parsed.locks === 'service')
        return new LockServiceClient(url, getAccess());
      const api = grpc?.connect(url) ?? new JsonGatewayClient(url, access);
      return connectTo(url, api, options, {
        names,
        access: getAccess(),
        requestsProgress: parsed.progressRequests,
      });
    },
    requests: {
      isAvailable: canPrepareRequests,
      buildRequest: (invocation, options) =>
        canPrepareRequests() ? toHttpRequest(invocation, options) : undefined,
      parseResponse: parseGatewayResponse,
    },
    readLogSyncCount: (url, timeoutNs) => readMetric(url, FSYNC_COUNT_METRIC, timeoutNs),
  };
}

const FSYNC_COUNT_METRIC = 'etcd_disk_wal_fsync_duration_seconds_count';

function toHttpRequest(
  invocation: Invocation,
  { readMode, model }: { readonly readMode: string; readonly model: string },
): HttpRequest | undefined {
  const call = toStoreCall(model, invocation);
  const isSerializable = readMode === 'serializable';
  const request = call && toGatewayRequest(model, call, { isSerializable });
  if (request === undefined || request.leaseSeconds !== undefined) return undefined;
  return { method: 'POST', path: request.path, body: JSON.stringify(request.body()) };
}

/** Adds a TLS hint, because a TLS listener closes a plain connection without a message. */
function describeProbeFailure(url: string, { error, isClosedByServer }: GatewayFailure): string {
  const isPlain = url.startsWith('http:') && isClosedByServer === true;
  return isPlain ? `${error}; the node may require https:// instead of http://` : error;
}

/** A range request for the key prefix that Gong uses in an existing cluster. */
const ACCESS_CHECK_RANGE_REQUEST = {
  key: toBase64('gong-'),
  range_end: toBase64('gong.'),
  limit: '1',
  keys_only: true,
  serializable: true,
};

function promisedConsistency(readMode: string): ConsistencyPromise {
  if (readMode !== 'serializable') return { consistency: 'linearizable', models: SUPPORTED_MODELS };
  const note = 'a member serves reads from its local state, without contacting the others';
  return { consistency: 'weaker', models: SUPPORTED_MODELS, allows: ['stale-read'], note };
}

interface ClusterProbeState {
  readonly names: MemberIdNameMap;
  readonly nodes: LaunchedNodeUrls;
  readonly access: EtcdCredentials;
  /** The URLs of nodes that have accepted Gong's credentials. */
  readonly admitted: Set<string>;
}

/**
 * Reads a member's local status. `/health` is unsuitable, because it needs a quorum.
 *
 * @throws UserError (`usage`, GONG-E229) when an existing cluster's node rejects the credentials
 *   and has never accepted them, because no operation could succeed
 */
async function probeMemberStatus(
  url: string,
  timeoutNs: number,
  { names, nodes, access, admitted }: ClusterProbeState,
): Promise<NodeStatus | ProbeFailure | undefined> {
  await using gateway = connectAlone(url, access);
  const mustCheckAccess = nodes.peerUrls.size === 0 && !admitted.has(url);
  const requireAccess = (result: GatewayResult): void => {
    const refusal =
      result.type === 'answer' ? undefined : explainAccessError(url, result.error, access);
    if (mustCheckAccess && refusal !== undefined) throw refusal;
  };
  const result = await gateway.send('/v3/maintenance/status', {}, timeoutNs);
  requireAccess(result);
  if (result.type !== 'answer')
    return mustCheckAccess ? { failure: describeProbeFailure(url, result) } : undefined;
  if (mustCheckAccess) {
    // Many releases report their status without authentication, so also try reading keys.
    const read = await gateway.send('/v3/kv/range', ACCESS_CHECK_RANGE_REQUEST, timeoutNs);
    requireAccess(read);
    if (read.type === 'answer') admitted.add(url);
  }
  const { response } = result;
  const { [STANDBY_STATUS_FIELD]: name } = response;
  if (typeof name === 'string') {
    nodes.standbyUrls.set(name, url);
    return { id: name, role: 'follower', term: 0 };
  }
  const { member_id: id } = headerOf(response);
  const { leader, raftTerm, raftIndex, raftAppliedIndex, version } = response;
  if (typeof id !== 'string') return undefined;
  const isKnown = (member: unknown): boolean => names.nameOf(member) !== undefined;
  if (!isKnown(id) || (leader !== undefined && !isKnown(leader))) {
    await names.loadMemberList(gateway, timeoutNs);
  }
  return {
    id: names.nameOf(id),
    role: leader === id ? 'leader' : 'follower',
    term: asNumber(raftTerm),
    leader: names.nameOf(leader),
    commitIndex: asNumber(raftIndex),
    lastApplied: asNumber(raftAppliedIndex),
    version: typeof version === 'string' ? version : undefined,
  };
}
