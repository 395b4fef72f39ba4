import { addAbortListener } from 'node:events';
import type { IsolationLevel } from '../../../checker/index.ts';
import type { AnomalyKind, Weakness } from '../../contracts/anomaly.ts';
import type {
  ConsistencyPromise,
  LaunchRequest,
  LaunchSpec,
  NodeStatus,
  ProbeFailure,
  PromiseContext,
  Target,
} from '../../contracts/target.ts';
import { OPTIONAL_STEPS } from '../../contracts/transaction-steps.ts';
import { SECOND } from '../../lib/duration.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { connectTo, type SessionRules } from './client.ts';
import { Connection, describeError } from './connection.ts';
import { acceptSqlEndpoints, explainLoginError, SqlLogins } from './endpoints.ts';
import { makeSqlFootprint, type SqlFootprintTraits } from './footprint.ts';
import { LoginThrottle } from './login-throttle.ts';
import { SUPPORTED_FUNCTIONS, SUPPORTED_MODELS } from './operations.ts';
import {
  withServerSession,
  mergeServerSettings,
  type ServerSettings,
  stripTargetPrefix,
} from './server-settings.ts';
import {
  requireDefaultLogin,
  type SqlSettingsSpec,
  makeSqlSettingsParser,
  type SqlSettings,
} from './settings.ts';
import { Table } from './table.ts';
import { openUserSession } from './user-session.ts';
import {
  type CatchUpCheck,
  KV_TABLE_NAME,
  type QueryFunction,
  type SessionSetup,
  type SqlDriverAndDialect,
} from './wire.ts';
import type { ServerOptions } from '../server-options.ts';
import type { ReplicationDialect } from './replication.ts';
import { PEER_TOPOLOGY, ReplicatedTopology } from './topology.ts';

/** The time in which a new stack may still create the user and the database, after a server has denied them. */
const LOGIN_SETUP_MS = 20_000;

const ANALYZE_TIMEOUT_NS = 600 * SECOND;

type LaunchSpecBuilder = (
  request: LaunchRequest,
  config: SqlSettings,
  options: ServerOptions,
) => LaunchSpec;

/** The guarantee that a system's documentation gives for its settings. */
export interface DocumentedGuarantee {
  readonly isolation: IsolationLevel;
  /** Set if even single statements need not be linearizable, with the reason. */
  readonly weaker?: Pick<Weakness, 'note' | 'allows' | 'needs'> | undefined;
  /** Further documented anomalies, which also apply to transactions. */
  readonly weaknesses?: readonly Weakness[];
  /** The models that the guarantee covers; by default all that the clients support. */
  readonly models?: readonly string[];
}

/** The properties of a run, besides its settings, that determine a system's guarantee. */
export interface GuaranteeContext {
  readonly nodes: number;
  readonly readMode: string;
  /** See `PromiseContext.model`. */
  readonly model: string | undefined;
  /** The result of `readSettings`, or of `deriveSettings` for servers that Gong configures. */
  readonly servers: ServerSettings;
}

/** The anomalies that clients can see when a server forgets commits and continues from the older state. */
export const LOST_COMMIT_ANOMALIES: readonly AnomalyKind[] = [
  'lost-write',
  'lost-update',
  'dirty-read',
];

/** The definition of one SQL database system. */
export interface SqlDatabaseDefinition extends SqlSettingsSpec {
  readonly portDefault: number;
  /** See `StandardPorts.others`. */
  readonly otherPorts?: readonly number[];
  /** The `choices` that configure a server at its start. Clients apply all other settings. */
  readonly launchChoices?: readonly string[];
  /** For each of the other `choices`: the statement that applies a value to a session of the user's SQL. */
  readonly sessionChoices?: Readonly<Record<string, (value: string) => string>>;
  readonly readModes?: readonly string[];
  /** See `Target.unconfiguredReadMode`. */
  readonly unconfiguredReadMode?: string;
  /** The SQL that follows the table's name in the read of a register, by read mode. */
  readonly readClauses?: Readonly<Record<string, string>>;
  /** The statement that updates the planner's statistics of Gong's table: see `BatchLoading.finish`. */
  readonly analyzeTable: string;
  /** Whether a cluster that Gong starts syncs each commit before it acknowledges the commit. */
  isDurable?(nodes: number, servers: ServerSettings): boolean;
  /** Returns the results of `readSettings` that these server options change. */
  deriveSettings?(options: ServerOptions, nodes: number): ServerSettings;
  documentedGuarantee(config: SqlSettings, deployment: GuaranteeContext): DocumentedGuarantee;
  /**
   * Prepares a client's session, so that its operations run at the configured isolation level.
   *
   * @param client - `endpoints` is the number of `--endpoints`, and 0 for servers that Gong starts
   */
  prepareSession(
    query: QueryFunction,
    config: SqlSettings,
    client: { readonly readMode: string; readonly endpoints: number; readonly isLaunched: boolean },
  ): Promise<Partial<SessionRules>>;
  readVersion(query: QueryFunction): Promise<string | undefined>;
  /**
   * Reads one server of `--endpoints` or `--compose`: see `Target.readServerSettings`.
   *
   * @param explicit - the settings that the user passed
   */
  readSettings?(
    query: QueryFunction,
    config: SqlSettings,
    explicit: ServerSettings,
  ): Promise<ServerSettings>;
  /** @throws UserError (`usage`) if the servers of a Compose stack do not form one store */
  requireOneStore?(servers: readonly ServerSettings[]): void;
  /** Undefined if every server accepts writes. */
  readonly replication?: ReplicationDialect;
  /** See `ServerAccess.markWrites`. Undefined if every server shows each commit at once. */
  readonly markWrites?: (primary: QueryFunction) => Promise<CatchUpCheck>;
  /** Replaces that of the protocol. */
  readonly clientEnvironment?: SqlDriverAndDialect['clientEnvironment'];
  readonly footprint?: SqlFootprintTraits;
  /** See `Target.isReplicated`. */
  readonly isReplicated?: (query: QueryFunction, nodes: number) => Promise<boolean>;
  /** See `Target.answersAlone`. */
  answersAlone?(config: SqlSettings, options: ServerOptions): boolean;
  /** Returns whether a server is a read-only replica; undefined if all servers are peers. */
  readonly isStandby?: (query: QueryFunction) => Promise<boolean | undefined>;
  /** See `Target.onlyFollowersDial`. */
  readonly onlyFollowersDial?: boolean;
  /** Defined for a system with failover, where only the primary serves clients. */
  readonly failover?: {
    readNodeStatus(query: QueryFunction): Promise<NodeStatus>;
    electionTimeoutNs(config: SqlSettings): number;
  };
  /** Undefined for a system that can be tested only through `--endpoints`. */
  readonly launch?: LaunchSpecBuilder;
  readonly launchInContainer?: LaunchSpecBuilder;
  /** Adds the features that only a cluster which Gong configures has. */
  extendLaunched?(target: Target, config: SqlSettings): Target;
  readonly fatalPatterns?: readonly RegExp[];
  /** See `Target.dataFiles`. */
  readonly dataFiles?: readonly string[];
  /** See `Target.settingWarnings`. */
  settingWarnings?(
    config: SqlSettings,
    run: { readonly nodes: number; readonly isLaunched: boolean; readonly options: ServerOptions },
  ): readonly string[];
}

/** Creates the target for a SQL database. `configured` recreates it with a run's settings. */
export function makeSqlTarget(
  system: SqlDatabaseDefinition,
  settings: Readonly<Record<string, string>> = {},
  endpoints?: readonly string[],
  isUserConfigured = false,
): Target {
  const { name, wire, portDefault, launch, launchInContainer, isReplicated } = system;
  const { unconfiguredReadMode, markWrites } = system;
  const parser = makeSqlSettingsParser(system);
  const config = parser.parse(settings);
  const isLaunched = endpoints === undefined && !isUserConfigured;
  /** URLs of nodes that have accepted the login. */
  const admitted = new Set<string>();
  const throttles = new Map<string, LoginThrottle>();
  const throttleOf = (url: string) => getOrCreate(throttles, url, () => new LoginThrottle());
  /** A probe creates a missing table, so that the history shows which writes were lost with it. */
  const table = { isNeeded: true, isInUse: false, hasVanished: false };
  let firstDenialMs: number | undefined;
  const isDenialFinal = (): boolean =>
    !isUserConfigured || performance.now() - (firstDenialMs ??= performance.now()) > LOGIN_SETUP_MS;
  const logins = new SqlLogins(system, config, isLaunched);
  const connectionOptions = (url: string) => logins.connectionOptions(url);
  const replicated =
    system.replication && new ReplicatedTopology(name, system.replication, connectionOptions);
  const withSession = <T>(
    url: string,
    timeoutNs: number,
    work: (query: QueryFunction) => Promise<T>,
  ) => withServerSession(name, { ...connectionOptions(url), timeoutNs }, work);
  const withParsedSettings = (how: LaunchSpecBuilder) => (request: LaunchRequest) => {
    const launchConfig = parser.parse(request.settings);
    requireDefaultLogin(name, launchConfig);
    return how(request, launchConfig, parser.serverOptions(request.settings));
  };
  const target: Target = {
    name,
    readModes: system.readModes ?? ['default'],
    ...(unconfiguredReadMode !== undefined && { unconfiguredReadMode }),
    functions: SUPPORTED_FUNCTIONS,
    isolation: { setting: `${name}.isolation`, levels: system.levels },
    ...failoverTargetProperties(system),
    // Nodes copy their data from each other, one at a time.
    startNsMax: 90 * SECOND,
    standardPorts: { client: portDefault, others: system.otherPorts },
    asServer: {
      formatUrl: (address) => `${wire.scheme}://${config.user}@${address}/${config.database}`,
      clientEnvironment: (system.clientEnvironment ?? wire.clientEnvironment)({
        ...config,
        isLaunched,
      }),
      async markWrites(primary, timeoutNs) {
        const check = markWrites && (await withSession(primary, timeoutNs, markWrites));
        return async (url) => check === undefined || withSession(url, timeoutNs, check);
      },
      async runScript(url, script, timeoutNs) {
        const options = connectionOptions(url);
        using connection = new Connection({
          ...options,
          login: { ...options.login, allowsScripts: true },
        });
        await connection.runInSession(timeoutNs, (query) => wire.runScript(query, script));
      },
    },
    sql: {
      protocol: wire.scheme,
      openSession(url, explicitSettings) {
        const explicit = stripTargetPrefix(name, explicitSettings);
        const options = { ...connectionOptions(url), throttle: throttleOf(url) };
        const setup: SessionSetup =
          explicit['isolation'] === undefined
            ? options
            : wire.withDefaultIsolation(options.login, parser.parse(explicitSettings).isolation);
        return openUserSession({
          ...options,
          login: setup.login,
          async prepare(query) {
            await setup.prepare?.(query);
            for (const [setting, format] of Object.entries(system.sessionChoices ?? {}))
              if (explicit[setting] !== undefined) await query(format(explicit[setting]));
          },
        });
      },
    },
    answersAlone: system.answersAlone?.(config, parser.serverOptions(settings)) ?? false,
    onlyFollowersDial: system.onlyFollowersDial === true,
    fatalPatterns: system.fatalPatterns ?? [],
    dataFiles: system.dataFiles,
    survivesWith: (given, nodes) =>
      system.isDurable?.(nodes, deriveServerSettings(system, given, nodes)) === true
        ? ['power', 'disk']
        : [],
    settingWarnings: (_, nodes = 1) =>
      system.settingWarnings?.(config, {
        nodes,
        isLaunched,
        options: parser.serverOptions(settings),
      }) ?? [],
    promises: (context) => promisedConsistency(system, context),
    ...(launch && { launch: withParsedSettings(launch) }),
    ...(launchInContainer && {
      container: { image: name, switchesUser: true, launch: withParsedSettings(launchInContainer) },
    }),
    withSettings: (...run) => makeSqlTarget(system, ...run),
    acceptEndpoints: (urls, given) => acceptSqlEndpoints(system, parser.parse(given), urls),
    clientSettings: Object.keys(config)
      .filter((key) => system.launchChoices?.includes(key) !== true)
      .map((key) => `${name}.${key}`),
    resolveSettings: parser.resolve,
    topology: replicated ?? PEER_TOPOLOGY,
    footprint: makeSqlFootprint(
      system,
      logins.listDatabases(endpoints),
      connectionOptions,
      replicated,
    ),
    async probe(url, timeoutNs): Promise<NodeStatus | ProbeFailure> {
      try {
        const wasInUse = table.isInUse;
        const status = await logins.runProbe(url, timeoutNs, (query) =>
          probeAndCreateTable(system, query, {
            needsTable: table.isNeeded,
            mayLackTable: (endpoints?.length ?? 0) > 1,
            needsProtection: async () => (await replicated?.needsProtection(url, query)) === true,
            onCreated: () => (table.hasVanished ||= wasInUse),
          }),
        );
        admitted.add(url);
        return status;
      } catch (error) {
        const denial = explainLoginError(name, connectionOptions(url), error);
        if (denial && !isLaunched && !admitted.has(url) && isDenialFinal()) throw denial;
        return { failure: describeError(wire, error) };
      }
    },
    serverVersion: (url, timeoutNs) =>
      withSession(url, timeoutNs, (query) => system.readVersion(query)),
    ...(system.readSettings && {
      async readServerSettings({ endpoints: urls, explicitSettings, timeoutNs }) {
        const read = async (query: QueryFunction): Promise<ServerSettings> =>
          (await system.readSettings?.(query, config, stripTargetPrefix(name, explicitSettings))) ??
          {};
        const servers = await Promise.all(urls.map((url) => withSession(url, timeoutNs, read)));
        if (isUserConfigured) system.requireOneStore?.(servers);
        return mergeServerSettings(name, servers, Object.keys(config));
      },
    }),
    ...(isReplicated && {
      isReplicated: (urls, timeoutNs) =>
        withSession(urls[0] ?? '', timeoutNs, (query) => isReplicated(query, urls.length)),
    }),
    batchLoading: {
      keysMax: 1000,
      async finish(url, signal) {
        using connection = new Connection(connectionOptions(url));
        using _abort = addAbortListener(signal, () => connection.destroySocket());
        await connection.runInSession(ANALYZE_TIMEOUT_NS, (query) => query(system.analyzeTable));
      },
    },
    attach({ storesNothing = false }) {
      Object.assign(table, { isNeeded: !storesNothing, isInUse: false, hasVanished: false });
      return {
        watchData() {
          table.isInUse = true;
          return () => (table.hasVanished ? `the table ${KV_TABLE_NAME}` : undefined);
        },
        async [Symbol.asyncDispose]() {},
      };
    },
    connect(url, { readMode, model }) {
      const client = { readMode, endpoints: endpoints?.length ?? 0, isLaunched };
      const prepare = (query: QueryFunction) => system.prepareSession(query, config, client);
      const readClause = system.readClauses?.[readMode];
      const throttle = throttleOf(url);
      const guard = async (query: QueryFunction) => replicated?.guardSession(url, query);
      return connectTo({ ...connectionOptions(url), prepare, guard, readClause, throttle }, model);
    },
  };
  return isLaunched ? (system.extendLaunched?.(target, config) ?? target) : target;
}

function failoverTargetProperties(system: SqlDatabaseDefinition): Partial<Target> {
  const { failover } = system;
  // The term stays 0 even if the user promotes a replica.
  if (failover === undefined) return { nodesDefault: () => 1, reportsLaggingTerm: true };
  return {
    nodesDefault: () => 3,
    hasLeader: true,
    needsLeader: () => true,
    electionTimeoutNsMax: (settings) =>
      failover.electionTimeoutNs(makeSqlSettingsParser(system).parse(settings)),
  };
}

function deriveServerSettings(
  system: SqlDatabaseDefinition,
  settings: Readonly<Record<string, string>>,
  nodes: number,
): ServerSettings {
  const options = makeSqlSettingsParser(system).serverOptions(settings);
  return system.deriveSettings?.(options, nodes) ?? {};
}

function promisedConsistency(
  system: SqlDatabaseDefinition,
  context: PromiseContext,
): ConsistencyPromise {
  const { settings, readMode, model, nodes = 1, serverSettings, hasHiddenReplicas } = context;
  const deployment = {
    nodes: hasHiddenReplicas === true ? nodes + 1 : nodes,
    readMode,
    model,
    servers:
      serverSettings === undefined
        ? deriveServerSettings(system, settings, nodes)
        : stripTargetPrefix(system.name, serverSettings),
  };
  const documented = system.documentedGuarantee(
    makeSqlSettingsParser(system).parse(settings),
    deployment,
  );
  const { isolation, weaker } = documented;
  const weaknesses = [...(documented.weaknesses ?? [])];
  // This model is checked for linearizability, which does not classify isolation anomalies.
  if (model === 'txn-kv' && context.checksIsolation !== true && isolation !== 'serializable') {
    const note = `${isolation} allows results that match no serial order`;
    weaknesses.push({ allows: ['other'], note });
  }
  const common = {
    models: documented.models ?? SUPPORTED_MODELS,
    isolation,
    steps: OPTIONAL_STEPS,
    ...(weaknesses.length > 0 && { weaknesses }),
  };
  return weaker === undefined
    ? { consistency: 'linearizable', ...common }
    : { consistency: 'weaker', ...weaker, ...common };
}

interface TableProbeOptions {
  readonly needsTable: boolean;
  readonly mayLackTable: boolean;
  /** See `ReplicatedTopology.needsProtection`. */
  readonly needsProtection: () => Promise<boolean>;
  readonly onCreated: () => void;
}

/**
 * A node serves once it has the table, which the first probe of a writable node creates. A replica
 * that Gong did not start serves without it, because its lag is what the run may have to measure.
 */
async function probeAndCreateTable(
  { wire, isStandby, failover }: SqlDatabaseDefinition,
  query: QueryFunction,
  { needsTable, mayLackTable, needsProtection, onCreated }: TableProbeOptions,
): Promise<NodeStatus> {
  const isProtected = await needsProtection();
  const isReplica = failover === undefined ? isProtected || (await isStandby?.(query)) : undefined;
  const status: NodeStatus = isReplica
    ? { role: 'follower', term: 0, isReadOnly: true }
    : { role: 'leader', term: 0 };
  if (isReplica === true && mayLackTable) return status;
  const lacksTable = (statement: Promise<unknown>): Promise<boolean> =>
    statement.then(
      () => false,
      (error: unknown) => wire.classifyError(error)?.kind === 'no-table' || Promise.reject(error),
    );
  // A proxy may send the read to a standby that lags, but it sends every write to the primary.
  if (!needsTable) await query('SELECT 1');
  else if (isProtected) await new Table(wire, query).read('gong-probe');
  else if (
    (await lacksTable(new Table(wire, query).read('gong-probe'))) &&
    (await lacksTable(query(`DELETE FROM ${KV_TABLE_NAME} WHERE 1 = 0`)))
  ) {
    await query(wire.createTable);
    onCreated();
  }
  if (failover !== undefined) return failover.readNodeStatus(query);
  return isReplica === undefined ? {} : status;
}
