import { fileURLToPath } from 'node:url';
import { SECOND } from '../../lib/duration.ts';
import type {
  ConsistencyPromise,
  LaunchableTarget,
  NodeStatus,
  Role,
  Target,
} from '../../contracts/target.ts';
import { requireProgram } from '../../programs/find.ts';
import { Connection } from '../http/connection.ts';
import { parse } from './api.ts';
import { connectTo } from './client.ts';
import { consulInContainer, consulNode } from './launch.ts';
import { SESSION_SECONDS_MIN } from './locks.ts';
import { parseTunables, resolveSettings } from './settings.ts';

const KEEPER = fileURLToPath(new URL('./keeper.ts', import.meta.url));

/** Consul's key-value store, spoken to through its HTTP API. */
export function makeConsulTarget(): Target & LaunchableTarget {
  /** Names of nodes by their URL, and by the address that other nodes know. */
  const names = new Map<string, string>();
  let sessionSecondsMin: number = SESSION_SECONDS_MIN.usual;
  return {
    name: 'consul',
    readModes: ['default', 'consistent', 'stale'],
    functions: ['read', 'write', 'cas', 'acquire', 'renew', 'release'],
    hasLeader: true,
    // The read mode applies to registers only.
    promises: ({ readMode, model = 'register' }) =>
      promises(model.endsWith('register') ? readMode : 'consistent'),
    fatalPatterns: FATAL_PATTERNS,
    launch(request) {
      sessionSecondsMin = SESSION_SECONDS_MIN.launched;
      return consulNode(request, {
        program: requireProgram('consul', request.version),
        keeper: [process.execPath, KEEPER],
      });
    },
    container: {
      image: 'consul',
      launch(request) {
        sessionSecondsMin = SESSION_SECONDS_MIN.launched;
        return consulInContainer(request);
      },
    },
    resolveSettings,
    // A follower waits for one to two seconds, and asks for votes for as long at most.
    electionTimeoutNsMax: (settings) => 4 * SECOND * parseTunables(settings).raftMultiplier,
    probe: (url, timeoutNs) => probe(url, timeoutNs, names),
    connect: (url, options) =>
      connectTo(url, options, { nameOf: () => names.get(url), sessionSecondsMin }),
  };
}

/** Go's own last words, and a panic in a request handler, which the process survives. */
const FATAL_PATTERNS = [/^(panic|fatal error): /, /\bhttp: panic serving /];

const MODELS = ['register', 'cas-register', 'lease-lock'];

/** As Consul documents its consistency modes. */
function promises(readMode: string): ConsistencyPromise {
  if (readMode === 'consistent') return { consistency: 'linearizable', models: MODELS };
  const note =
    readMode === 'stale'
      ? 'a server answers reads from what it has, without asking the others'
      : 'a leader that was just replaced answers reads until its lease has run out';
  return { consistency: 'weaker', models: MODELS, note };
}

const ROLES: Readonly<Record<string, Role>> = {
  Leader: 'leader',
  Follower: 'follower',
  Candidate: 'candidate',
};

/** The parts of `/v1/agent/self` that are read here. Whoever else answers there may leave out any. */
interface AgentSelf {
  readonly Config?: { readonly NodeName?: string };
  readonly Member?: { readonly Addr?: string; readonly Tags?: { readonly port?: string } };
  readonly Stats?: {
    readonly raft?: Readonly<Record<string, string>>;
    readonly consul?: Readonly<Record<string, string>>;
  };
}

/** What the server knows itself: it asks no other one. */
async function probe(
  url: string,
  timeoutNs: number,
  names: Map<string, string>,
): Promise<NodeStatus | undefined> {
  await using connection = new Connection(url);
  const result = await connection.exchange({ method: 'GET', path: '/v1/agent/self' }, timeoutNs);
  if (result.type !== 'answer' || result.status !== 200) return undefined;
  const self = parse(result.body) as AgentSelf | undefined;
  const name = self?.Config?.NodeName;
  const raft = self?.Stats?.raft;
  const role = ROLES[raft?.['state'] ?? ''];
  if (name === undefined || raft === undefined || role === undefined) return undefined;
  names.set(url, name);
  names.set(`${self?.Member?.Addr}:${self?.Member?.Tags?.port}`, name);
  return {
    id: name,
    role,
    term: Number(raft['term']),
    leader: names.get(self?.Stats?.consul?.['leader_addr'] ?? ''),
    commitIndex: Number(raft['commit_index']),
    lastApplied: Number(raft['applied_index']),
  };
}
