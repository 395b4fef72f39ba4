import type { NodeId } from './names.ts';

/** A server that a service uses, such as `{ target: 'postgres', init: './schema.sql' }`. */
export interface ServerDefinition {
  /**
   * A built-in target, such as `redis` or `postgres@18`, or the path of a target file with `launch` and without
   * `uses` or `roles`. A hunt kills or pauses the server of a file only if the file `survives` that.
   */
  readonly target: string;
  /** The number of nodes of the server. The default is `nodes` of its target file, or 1. */
  readonly nodes?: number;
  /** The target's settings without its name, such as `{ fsync: 'never' }`. `--set` takes precedence. */
  readonly set?: Readonly<Record<string, string>>;
  /** A SQL script or a command, which runs once before the first instance starts. */
  readonly init?: string | ServerCommand;
  /** True if an instance may exit while this server or its link is disturbed. Gong then restarts the instance. */
  readonly exitOnOutage?: boolean;
}

/**
 * A command such as a migration tool. `{url}`, `{host}` and `{port}` in `args` and `env` stand for the
 * server. `DATABASE_URL` and the variables of the store's own clients, such as `PGHOST`, name it too.
 */
export interface ServerCommand {
  readonly command: string;
  readonly args?: readonly string[];
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** The address of a server for one instance. Gong can disturb the link behind it. */
export interface ServerAddress {
  /** The URL of the server's first node, such as `postgres://gong@127.0.0.1:10462/gong`. A target file has `http://HOST:PORT`, or the URL of its built-in client. */
  readonly url: string;
  /** The URL of each node. */
  readonly urls: readonly string[];
}

/** The addresses for one instance. `TargetDefinition<'db' | 'cache'>` gives them their exact type. */
export type ServerAddresses<Server extends string> = string extends Server
  ? // oxlint-disable-next-line typescript/no-explicit-any -- any name is valid, and a test may omit the member
    { readonly uses?: any }
  : { readonly uses: Readonly<Record<Server, ServerAddress>> };

/** The variables that lead the store's own clients to a server. */
export interface ClientEnvironment {
  /** The values may have the placeholders of `ServerCommand`. */
  readonly variables: Readonly<Record<string, string>>;
  /** Matches the inherited variables that would lead elsewhere. */
  readonly hidden: RegExp;
  /** A command or script with this flag gets none of the `variables`. */
  readonly replacingFlag?: string;
}

/** The members of a built-in target that a service and `--init` need. */
export interface ServerAccess {
  /** @param address - `HOST:PORT` */
  formatUrl(address: string): string;
  /** Runs the script of `ServerDefinition.init`, and rejects with the server's error. */
  runScript?(url: string, script: string, timeoutNs: number): Promise<void>;
  readonly clientEnvironment?: ClientEnvironment | undefined;
  /** Returns a function that tells whether a node has all writes that the primary has committed by now. */
  markWrites?(primary: string, timeoutNs: number): Promise<(url: string) => Promise<boolean>>;
  /** True if a URL would not follow a failover, so that a service cannot name the target in `uses`. */
  readonly hasMovingPrimary?: boolean;
}

export interface AimedCommand extends ServerCommand {
  /** See `ClientEnvironment.hidden`. */
  readonly hidden?: RegExp | undefined;
}

export interface UsedServer {
  readonly role: string;
  /** The value of `ServerDefinition.target`. */
  readonly target: string;
  readonly nodes: readonly NodeId[];
  /** Whether the server keeps its acknowledged writes in a kill, with the settings of this run. */
  readonly survivesKill: boolean;
  readonly survivesPause: boolean;
  readonly exitOnOutage: boolean;
}

/** The servers of a service. In a cluster, their nodes follow the instances. */
export interface UsedServers {
  readonly list: readonly UsedServer[];
  /**
   * Waits until the started servers serve, and runs their scripts. Returns early if a server has
   * exited or `signal` aborts.
   *
   * @throws UserError if a server does not start in time, or rejects its script
   */
  prepare(cluster: StartedServers, signal: AbortSignal | undefined): Promise<void>;
  isServing(role: string, cluster: Pick<StartedServers, 'url'>): Promise<boolean>;
}

export interface StartedServers {
  url(node: NodeId): string;
  isRunning(node: NodeId): boolean;
  /** Rejects unless the command exits with 0 before `signal` aborts. Its output goes to `logs/<name>.log`. */
  runCommand(name: string, command: AimedCommand, signal: AbortSignal): Promise<void>;
}

export function listServerNodes(servers: UsedServers | undefined): readonly NodeId[] {
  return servers?.list.flatMap(({ nodes }) => nodes) ?? [];
}

/** Whether the nodes are equal instances of a service, among which no failover occurs. */
export function isLeaderlessService(target: {
  readonly servers?: UsedServers;
  readonly hasLeader?: boolean;
}): boolean {
  return target.servers !== undefined && target.hasLeader !== true;
}

/** Whether the nodes are equals that keep their data in one place, so that none takes over from another. */
export function hasCommonData(
  target: Parameters<typeof isLeaderlessService>[0] & { readonly sharesDataDir?: boolean },
): boolean {
  return (
    isLeaderlessService(target) || (target.sharesDataDir === true && target.hasLeader !== true)
  );
}
