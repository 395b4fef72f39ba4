import type { IsolationLevel } from '../../../checker/index.ts';
import type {
  ConsistencyPromise,
  LaunchRequest,
  LaunchSpec,
  NodeStatus,
  ProbeFailure,
  PromiseContext,
  Target,
} from '../../contracts/target.ts';
import { SECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { connectTo } from './client.ts';
import { Connection, type ConnectionOptions, describeError } from './connection.ts';
import { FUNCTIONS, MODELS } from './operations.ts';
import { parseTunables, requireOwnLogin, type SettingsOwner, type Tunables } from './settings.ts';
import { Table } from './table.ts';
import type { Query } from './wire.ts';

type Launch = (request: LaunchRequest, tunables: Tunables) => LaunchSpec;

/** What a system documents for its settings. */
export interface Documented {
  readonly isolation: IsolationLevel;
  /** Why even single statements need not be linearizable; absent when they must be. */
  readonly weakness?: string | undefined;
}

/** What sets one SQL database apart from the others. */
export interface SqlSystem extends SettingsOwner {
  readonly portDefault: number;
  readonly readModes?: readonly string[];
  documented(
    tunables: Tunables,
    run: { readonly nodes: number; readonly readMode: string },
  ): Documented;
  /** Sets up a client's session: its isolation level, at least. */
  prepare(query: Query, tunables: Tunables, readMode: string): Promise<void>;
  /** See `Target.answersAlone`. */
  answersAlone?(tunables: Tunables): boolean;
  /** For a primary with standbys, which dial it. */
  readonly isStandby?: (query: Query) => Promise<boolean>;
  /** For a system that replaces its primary. Only the primary serves clients. */
  readonly failover?: {
    status(query: Query): Promise<NodeStatus>;
    timeoutNs(tunables: Tunables): number;
  };
  /** Absent: it is reached by `--endpoints` only. */
  readonly launch?: Launch;
  readonly launchInContainer?: Launch;
  readonly fatalPatterns?: readonly RegExp[];
  /** See `Target.remarks`. */
  remarks?(
    tunables: Tunables,
    run: { readonly nodes: number; readonly isLaunched: boolean },
  ): readonly string[];
}

/** The target for a SQL database. `configured` makes it again with the settings of a run. */
export function sqlTarget(
  system: SqlSystem,
  settings: Readonly<Record<string, string>> = {},
  endpoints?: readonly string[],
): Target {
  const { name, wire, portDefault, launch, launchInContainer } = system;
  const tunables = parseTunables(system, settings);
  const isLaunched = endpoints === undefined;
  for (const url of endpoints ?? []) requireAddressOnly(system, url);
  /** URLs of nodes that have accepted the login. */
  const admitted = new Set<string>();
  const reach = (url: string): ConnectionOptions => {
    const { user, database, tls } = tunables;
    const password = isLaunched ? '' : (process.env[wire.passwordVariable] ?? '');
    return { url, portDefault, wire, login: { user, database, password, hasTls: tls === 'true' } };
  };
  const launching = (how: Launch) => (request: LaunchRequest) => {
    const its = parseTunables(system, request.settings);
    requireOwnLogin(name, its);
    return how(request, its);
  };
  return {
    name,
    readModes: system.readModes ?? ['default'],
    functions: FUNCTIONS,
    isolation: { setting: `${name}.isolation`, levels: system.levels },
    ...leadershipOf(system),
    // Nodes copy their data from each other, one at a time.
    startNsMax: 90 * SECOND,
    answersAlone: system.answersAlone?.(tunables) ?? false,
    onlyFollowersDial: system.isStandby !== undefined,
    fatalPatterns: system.fatalPatterns ?? [],
    remarks: (_, nodes = 1) => system.remarks?.(tunables, { nodes, isLaunched }) ?? [],
    promises: (context) => promiseOf(system, context),
    ...(launch && { launch: launching(launch) }),
    ...(launchInContainer && {
      container: { image: name, switchesUser: true, launch: launching(launchInContainer) },
    }),
    configured: (...run) => sqlTarget(system, ...run),
    resolveSettings(given) {
      const entries = Object.entries(parseTunables(system, given));
      return Object.fromEntries(entries.map(([key, value]) => [`${name}.${key}`, value]));
    },
    async probe(url, timeoutNs): Promise<NodeStatus | ProbeFailure> {
      try {
        using connection = new Connection(reach(url));
        const status = await connection.within(timeoutNs, (query) => statusOf(system, query));
        admitted.add(url);
        return status;
      } catch (error) {
        const failure = describeError(wire, error);
        const isDenied = wire.errorOf(error)?.kind === 'denied';
        if (isDenied && !isLaunched && !admitted.has(url)) throw denied(system, url, failure);
        return { failure };
      }
    },
    connect(url, { readMode, model }) {
      const prepare = (query: Query): Promise<void> => system.prepare(query, tunables, readMode);
      return connectTo({ ...reach(url), prepare }, model);
    },
  };
}

function leadershipOf(system: SqlSystem): Partial<Target> {
  const { failover } = system;
  if (failover === undefined) return { nodesDefault: () => 1 };
  return {
    nodesDefault: () => 3,
    hasLeader: true,
    needsLeader: () => true,
    electionTimeoutNsMax: (settings) => failover.timeoutNs(parseTunables(system, settings)),
  };
}

function promiseOf(system: SqlSystem, context: PromiseContext): ConsistencyPromise {
  const { settings, readMode, nodes = 1 } = context;
  const tunables = parseTunables(system, settings);
  const { isolation, weakness: note } = system.documented(tunables, { nodes, readMode });
  const common = { models: MODELS, isolation };
  return note === undefined
    ? { consistency: 'linearizable', ...common }
    : { consistency: 'weaker', note, ...common };
}

/** A node serves when it has the table. The first probe of a node that takes writes creates it. */
async function statusOf(
  { wire, isStandby, failover }: SqlSystem,
  query: Query,
): Promise<NodeStatus> {
  try {
    await new Table(wire, query).read('gong-probe');
  } catch (error) {
    if (wire.errorOf(error)?.kind !== 'no-table') throw error;
    await query(wire.createTable);
  }
  if (failover !== undefined) return failover.status(query);
  if (isStandby === undefined) return {};
  return { role: (await isStandby(query)) ? 'follower' : 'leader', term: 0 };
}

/** A password in a query would be stored with the run, and `sslmode` would be ignored. */
function requireAddressOnly({ name, wire }: SqlSystem, url: string): void {
  const { host, pathname, search } = new URL(url);
  if (pathname.length <= 1 && search === '') return;
  throw new UserError({
    kind: 'usage',
    code: 'GONG-E484',
    what: `the endpoint ${host} has a path or a query`,
    why: 'Gong would ignore them, and store them in the run directory',
    fix: `name host and port only; use --set ${name}.database=NAME, --set ${name}.tls=true and ${wire.passwordVariable}`,
  });
}

function denied({ name, wire }: SqlSystem, url: string, why: string): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E467',
    what: `${url} refuses Gong's user or database`,
    why,
    fix:
      `name a user who may create a table: --set ${name}.user=NAME --set ${name}.database=NAME, ` +
      `with the password in the environment variable ${wire.passwordVariable}`,
  });
}
