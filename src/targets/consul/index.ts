import { fileURLToPath } from 'node:url';
import type {
  NodeStatus,
  ProbeFailure,
  Role,
  ConsistencyPromise,
  LaunchableTarget,
  Target,
} from '../../contracts/target.ts';
import { SECOND } from '../../lib/duration.ts';
import { CONSUL_ENVIRONMENT } from '../client-environment.ts';
import { Connection, type HttpExchangeResult } from '../http/connection.ts';
import { requireProgram } from '../install/find.ts';
import { tryParseJson } from '../responses.ts';
import { connectTo, SUPPORTED_MODELS } from './client.ts';
import { CONSUL_FOOTPRINT } from './footprint.ts';
import { consulContainerSpec, consulLaunchSpec, hasGrpcTlsPort } from './launch.ts';
import { SESSION_TTL_SECONDS_MIN } from './locks.ts';
import { consulSettings } from './settings.ts';
import { acceptAddresses } from '../endpoints/address-only.ts';

const WRAPPER_PATH = fileURLToPath(new URL('./wrapper.ts', import.meta.url));

/** Creates the target for Consul's key-value store, which uses the HTTP API. */
export function makeConsulTarget(): Target & LaunchableTarget {
  const prober = new ConsulStatusProber();
  let hasGrpcTls: boolean | undefined;
  let sessionSecondsMin: number = SESSION_TTL_SECONDS_MIN.default;
  return {
    name: 'consul',
    acceptEndpoints: (urls) => acceptAddresses('consul', urls, { tlsScheme: 'https' }),
    asServer: {
      formatUrl: (address) => `http://${address}`,
      clientEnvironment: CONSUL_ENVIRONMENT,
    },
    standardPorts: { client: 8500, others: [53, 8300, 8301, 8302, 8400, 8502, 8503, 8600] },
    readModes: ['default', 'consistent', 'stale'],
    functions: ['read', 'write', 'cas', 'acquire', 'renew', 'release'],
    registerRequests: { delete: true },
    // Consul 1.8 limits a transaction to this many operations.
    batchLoading: { keysMax: 64 },
    hasLeader: true,
    // The read mode applies to registers only.
    promises: ({ readMode, model = 'register' }) =>
      promisedConsistency(model.endsWith('register') ? readMode : 'consistent'),
    survivesWith: () => ['power', 'disk'],
    fatalPatterns: FATAL_LOG_PATTERNS,
    launch(request) {
      sessionSecondsMin = SESSION_TTL_SECONDS_MIN.launched;
      const program = requireProgram('consul', request.version);
      hasGrpcTls ??= hasGrpcTlsPort(program);
      const wrapper = [process.execPath, WRAPPER_PATH] as const;
      return consulLaunchSpec(request, { program, hasGrpcTls, wrapper });
    },
    container: {
      image: 'consul',
      launch(request) {
        sessionSecondsMin = SESSION_TTL_SECONDS_MIN.launched;
        return consulContainerSpec(request);
      },
    },
    dataFiles: ['raft/raft.db', 'raft/wal/*', 'raft/snapshots/*/*'],
    snapshots: { logPattern: /Installed remote snapshot/ },
    huntSettings: {
      sometimes: [
        {
          'consul.server.raft_snapshot_threshold': '100',
          'consul.server.raft_trailing_logs': '100',
          'consul.server.raft_snapshot_interval': '500ms',
        },
      ],
    },
    footprint: CONSUL_FOOTPRINT,
    clientSettings: [],
    resolveSettings: consulSettings.resolve,
    // A follower times out after 1 to 2 s, and an election takes at most as long again.
    electionTimeoutNsMax: (settings) => 4 * SECOND * consulSettings.parse(settings).raftMultiplier,
    probe: (url, timeoutNs) => prober.probe(url, timeoutNs),
    connect: (url, options) =>
      connectTo(url, options, { nameOf: () => prober.nodeNameAtUrl(url), sessionSecondsMin }),
  };
}

/** Matches Go crashes, and panics in request handlers, which the process survives. */
const FATAL_LOG_PATTERNS = [/^(panic|fatal error): /, /\bhttp: panic serving /];

/** Returns the guarantee that Consul's documentation gives for a consistency mode. */
function promisedConsistency(readMode: string): ConsistencyPromise {
  const models = SUPPORTED_MODELS;
  if (readMode === 'consistent')
    return { consistency: 'linearizable', models, leaderServesReads: true };
  const needsOldLeader = readMode === 'default';
  const note = needsOldLeader
    ? 'a deposed leader serves reads until its lease expires'
    : 'any server serves reads from its local state, without contacting the others';
  return {
    consistency: 'weaker',
    models,
    allows: ['stale-read'],
    note,
    needsOldLeader,
    leaderServesReads: needsOldLeader,
  };
}

const ROLE_BY_RAFT_STATE: Readonly<Record<string, Role>> = {
  Leader: 'leader',
  Follower: 'follower',
  Candidate: 'candidate',
};

/** The fields of `/v1/agent/self` that the probe reads. Other servers may omit any of them. */
interface AgentSelfResponse {
  readonly Config?: { readonly NodeName?: string; readonly Version?: string };
  readonly Member?: { readonly Addr?: string; readonly Tags?: { readonly port?: string } };
  readonly Stats?: {
    readonly raft?: Readonly<Record<string, string>>;
    readonly consul?: Readonly<Record<string, string>>;
  };
}

/**
 * Probes the local state of Consul servers. Only `/v1/agent/self` reports the term, but it can
 * block throughout a partition while the server still serves clients. `/v1/status/leader` does not
 * block; if only it responds, the term is the last one in which any server reported that leader.
 */
export class ConsulStatusProber {
  /** Node names by URL and by advertised address. */
  readonly #names = new Map<string, string>();
  /** The last term in which each node was reported as the leader. */
  readonly #terms = new Map<string, number>();

  nodeNameAtUrl(url: string): string | undefined {
    return this.#names.get(url);
  }

  async probe(url: string, timeoutNs: number): Promise<NodeStatus | ProbeFailure | undefined> {
    await using first = new Connection(url);
    await using second = new Connection(url);
    const leaderAddress = fetchJsonIfOk(second, '/v1/status/leader', timeoutNs);
    const result = await first.sendAndReadResponse(
      { method: 'GET', path: '/v1/agent/self' },
      timeoutNs,
    );
    return (
      this.#parseAgentStatus(url, parseJsonIfOk(result) as AgentSelfResponse | undefined) ??
      this.#inferStatusFromLeader(url, await leaderAddress) ??
      (result.type === 'never-sent' ? { failure: result.error } : undefined)
    );
  }

  #parseAgentStatus(url: string, self: AgentSelfResponse | undefined): NodeStatus | undefined {
    const id = self?.Config?.NodeName;
    const raft = self?.Stats?.raft;
    const role = ROLE_BY_RAFT_STATE[raft?.['state'] ?? ''];
    if (id === undefined || raft === undefined || role === undefined) return undefined;
    this.#names.set(url, id);
    this.#names.set(`${self?.Member?.Addr}:${self?.Member?.Tags?.port}`, id);
    const term = Number(raft['term']);
    const leader = this.#names.get(self?.Stats?.consul?.['leader_addr'] ?? '');
    if (leader !== undefined) this.#terms.set(leader, term);
    return {
      id,
      role,
      term,
      leader,
      commitIndex: Number(raft['commit_index']),
      lastApplied: Number(raft['applied_index']),
      version: self?.Config?.Version,
    };
  }

  #inferStatusFromLeader(url: string, address: unknown): NodeStatus | undefined {
    const id = this.#names.get(url);
    const leader = typeof address === 'string' ? this.#names.get(address) : undefined;
    const term = leader === undefined ? undefined : this.#terms.get(leader);
    if (id === undefined || term === undefined) return undefined;
    return { id, role: leader === id ? 'leader' : 'follower', term, leader };
  }
}

/** Returns undefined unless the server responds with status 200 and JSON. */
async function fetchJsonIfOk(
  connection: Connection,
  path: string,
  timeoutNs: number,
): Promise<unknown> {
  return parseJsonIfOk(await connection.sendAndReadResponse({ method: 'GET', path }, timeoutNs));
}

function parseJsonIfOk(result: HttpExchangeResult): unknown {
  return result.type === 'answer' && result.status === 200 ? tryParseJson(result.body) : undefined;
}
