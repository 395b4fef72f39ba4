/** Reads the topology of running SQL servers, and keeps writes away from their replicas. */
import {
  SEARCHES_FOR_PRIMARY_MAX,
  type Topology,
  type TopologyAccess,
  type TopologyRequest,
} from '../../contracts/topology.ts';
import { SECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { ProbeConnections } from '../endpoints/probe-connections.ts';
import { Connection, type ConnectionOptions } from './connection.ts';
import {
  acceptsWrites,
  assignRoles,
  type ReplicationDialect,
  type ReplicationState,
  type ReportingServer,
  type SessionOpener,
  type SqlServer,
  toTopology,
} from './replication.ts';
import { withServerSession } from './server-settings.ts';
import type { QueryFunction } from './wire.ts';

/** While clients write, a separate session reads the state of their server this often. */
const REFRESH_AFTER_MS = 100;
/** A write waits for a new state if the last one is older than this. */
const STATE_AGE_MS_MAX = 1000;
const REFRESH_TIMEOUT_NS = 2 * SECOND;

/** The guard of one client's session. */
export interface SessionGuard {
  /** Resolves to whether the session's server counts as a replica. It may use the session. */
  isReplica(query: QueryFunction): Promise<boolean>;
  /** Called when the server has refused a write, which may be the first step of a switchover. */
  distrust(): void;
}

interface Observation {
  /** True for a replica that would accept a write of Gong's user. */
  readonly needsProtection: boolean;
  readonly atMs: number;
}

/** The topology of a system whose servers all accept writes. */
export const PEER_TOPOLOGY: TopologyAccess = {
  read: async ({ endpoints, primary }) => ({
    servers: endpoints.map((url) => ({ url, role: 'peer' })),
    summary: ['every server accepts writes by design'],
    warnings: primary === undefined ? [] : ['--primary has no effect on this store'],
  }),
  adopt() {},
};

/** The topology of a system with replicas. Until `adopt`, it guards nothing. */
export class ReplicatedTopology implements TopologyAccess {
  readonly #name: string;
  readonly #dialect: ReplicationDialect;
  readonly #optionsOf: (url: string) => ConnectionOptions;
  readonly #refreshers: ProbeConnections<Connection>;
  /** By the id of the server, because one endpoint may lead to several. */
  readonly #observations = new Map<string, Observation>();
  readonly #refreshedAtMs = new Map<string, number>();
  #servers: readonly SqlServer[] = [];

  constructor(
    name: string,
    dialect: ReplicationDialect,
    optionsOf: (url: string) => ConnectionOptions,
  ) {
    this.#name = name;
    this.#dialect = dialect;
    this.#optionsOf = optionsOf;
    this.#refreshers = new ProbeConnections(
      (url) => new Connection(optionsOf(url)),
      () => true,
    );
  }

  async read(request: TopologyRequest): Promise<Topology> {
    const { endpoints, primary, timeoutNs } = request;
    const { privilege } = this.#dialect;
    for (let search = 1; ; search++) {
      const isLast = search === SEARCHES_FOR_PRIMARY_MAX;
      const reports = await Promise.all(endpoints.map((url) => this.#ask(url, request)));
      const servers = this.#tryRoles(reports, primary, isLast);
      if (!isLast && servers.every(({ role }) => role === 'replica')) continue;
      const clauses =
        request.storesNothing === true
          ? []
          : await this.#dialect.inspectTable(servers, this.#sessions(timeoutNs));
      return toTopology(servers, clauses, privilege);
    }
  }

  adopt({ servers }: Topology): void {
    this.#servers = servers.filter((one): one is SqlServer => 'state' in one);
  }

  /**
   * Adopts the servers that respond, and returns their roles. An earlier `primary` counts only if the
   * roles are otherwise unclear, because it may have been demoted since.
   */
  async adoptReachable(request: TopologyRequest, search = 1): Promise<readonly SqlServer[]> {
    const { endpoints, primary } = request;
    const results = await Promise.allSettled(endpoints.map((url) => this.#ask(url, request)));
    const reports = results.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    const failed = results.find((one) => one.status === 'rejected');
    const mayFindPrimary = failed === undefined && search < SEARCHES_FOR_PRIMARY_MAX;
    if (mayFindPrimary && reports.every(({ state }) => state.replication === 'running'))
      return this.adoptReachable(request, search + 1);
    const seen = this.#tryRoles(reports, undefined, primary === undefined && failed === undefined);
    const isClear = seen.some(({ role }) => role === 'primary' || role === 'peer');
    const isStated = primary !== undefined && !isClear;
    if (isStated && !reports.some(({ url }) => url === primary)) throw failed?.reason;
    this.#servers = isStated ? this.#tryRoles(reports, primary, true) : seen;
    if (failed !== undefined && this.#servers.every(({ role }) => role === 'replica'))
      throw failed.reason;
    return this.#servers;
  }

  /** Returns whether the server of this session would accept a write that it must not get. */
  async needsProtection(url: string, query: QueryFunction): Promise<boolean> {
    if (this.#servers.length === 0) return false;
    return (await this.#observe(url, query)).needsProtection;
  }

  /** Like `needsProtection`, but also true for a replica that refuses writes itself. */
  async isReplica(url: string, query: QueryFunction): Promise<boolean> {
    return !this.#acceptsWrites(url, await this.#dialect.readState(query));
  }

  /** Returns undefined if no topology was adopted. */
  async guardSession(url: string, session: QueryFunction): Promise<SessionGuard | undefined> {
    if (this.#servers.length === 0) return undefined;
    let { id } = await this.#observe(url, session);
    return {
      isReplica: async (query) => {
        if (this.#isRecentlyWritable(url, id)) return false;
        const observed = await this.#observe(url, query);
        id = observed.id;
        return observed.needsProtection;
      },
      distrust: () => {
        if (this.#dialect.demotesInPlace) this.#observations.delete(id);
      },
    };
  }

  #isRecentlyWritable(url: string, id: string): boolean {
    const observation = this.#observations.get(id);
    if (observation?.needsProtection !== false) return false;
    if (!this.#dialect.demotesInPlace) return true;
    const nowMs = performance.now();
    if (nowMs - observation.atMs > STATE_AGE_MS_MAX) return false;
    if (nowMs - Math.max(observation.atMs, this.#refreshedAtMs.get(url) ?? 0) > REFRESH_AFTER_MS) {
      this.#refreshedAtMs.set(url, nowMs);
      // After a failure the state grows old, and the clients read it themselves.
      this.#refreshers
        .lend(url, REFRESH_TIMEOUT_NS, (one, limitNs) =>
          one.runInSession(limitNs, (query) => this.#observe(url, query)),
        )
        .catch(() => {});
    }
    return true;
  }

  async #observe(url: string, query: QueryFunction): Promise<Observation & { id: string }> {
    const atMs = performance.now();
    const state = await this.#dialect.readState(query);
    const needsProtection = state.readOnly !== 'enforced' && !this.#acceptsWrites(url, state);
    const observation = { needsProtection, atMs };
    if (atMs >= (this.#observations.get(state.id)?.atMs ?? 0))
      this.#observations.set(state.id, observation);
    return { ...observation, id: state.id };
  }

  #acceptsWrites(url: string, now: ReplicationState): boolean {
    const start =
      this.#servers.find(({ state }) => state.id === now.id) ??
      this.#servers.find((one) => one.url === url);
    return start !== undefined && acceptsWrites(now, start);
  }

  /** Returns no server instead of a refusal, unless it is final. */
  #tryRoles(
    reports: readonly ReportingServer[],
    primary: string | undefined,
    isFinal: boolean,
  ): readonly SqlServer[] {
    try {
      return assignRoles(reports, primary, this.#dialect.privilege);
    } catch (error) {
      if (isFinal || !(error instanceof UserError)) throw error;
      return [];
    }
  }

  async #ask(url: string, { endpoints, timeoutNs }: TopologyRequest): Promise<ReportingServer> {
    const state = await this.#sessions(timeoutNs)(url, (query) => this.#dialect.readState(query));
    return { url, node: `n${endpoints.indexOf(url) + 1}`, state };
  }

  #sessions(timeoutNs: number): SessionOpener {
    return (url, work) =>
      withServerSession(this.#name, { ...this.#optionsOf(url), timeoutNs }, work);
  }
}
