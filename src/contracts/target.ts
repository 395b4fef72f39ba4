import type { AnomalyKind, Weakness, WeaknessCondition } from './anomaly.ts';
import type { IsolationLevel, Json } from '../../checker/index.ts';
import type { MessageCounts } from '../lib/message.ts';
import type { ClusterRole, NodeRole } from '../lib/roles.ts';
import type { BatchLoading } from './batch.ts';
import type { Client, Completion, Invocation, ServedByMetadata } from './client.ts';
import type { AdminOutcome, Cluster, MembershipConfig, NodeFiles } from './cluster.ts';
import type { NemesisDefinition } from './custom-nemesis.ts';
import type { Footprint, FootprintDefinition, RequestMeter } from './footprint.ts';
import type { NodeId } from './names.ts';
import type { ServerAccess, ServerAddresses, ServerDefinition, UsedServers } from './servers.ts';
import type { SqlAccess } from './sql-session.ts';
import type { OptionalStep } from './transaction-steps.ts';
import type { TopologyAccess } from './topology.ts';

/** The addresses of a node, as one node of the cluster must use them. */
export interface NodeAddresses {
  readonly id: NodeId;
  readonly host: string;
  readonly clientPort: number;
  /** For another node, this is the port in `LaunchRequest.peers`. */
  readonly peerPort: number;
}

/** The parameters for starting one node of a target, including its addresses. */
export interface LaunchRequest {
  /** The name of this node, such as `n2`. */
  readonly node: NodeId;
  /** An id that is shared by all nodes of a cluster and differs between clusters. */
  readonly clusterId: string;
  /** The node's data directory, which survives restarts. It is private, unless the target has `sharesDataDir`. */
  readonly dataDir: string;
  /** The address on which the node must listen. */
  readonly host: string;
  /** The port on which the node must serve clients. */
  readonly clientPort: number;
  /** The port on which the node must accept its peers. */
  readonly peerPort: number;
  /**
   * The address at which this node reaches each peer, through a link that Gong can cut. A store
   * whose nodes bypass these ports cannot be partitioned, and the run reports that.
   */
  readonly peers: readonly { readonly id: NodeId; readonly host: string; readonly port: number }[];
  /** The `id`, `host`, `clientPort` and `peerPort` of all nodes in order, including this one. */
  readonly nodes: readonly NodeAddresses[];
  /**
   * For stores whose members advertise one cluster-wide address each, which the per-node addresses
   * in `peers` cannot express. Every connection to these hosts, on any port, must go through the
   * SOCKS5 `proxy`, which identifies the sender by the user name in its URL and routes the connection
   * to the right link. Absent if `peers` is the same for all nodes.
   */
  readonly common?: {
    /** The proxy URL, such as `socks5://n1:gong@127.0.0.1:10062`. */
    readonly proxy: string;
    /** The host of every node by name, including this node. */
    readonly hosts: Readonly<Record<string, string>>;
  };
  /** The initial members. Any other node starts empty and waits to be added. */
  readonly initial: readonly NodeId[];
  /** For a target file with `roles`: the role name of every node, including this node. */
  readonly roles?: Readonly<Record<string, string>>;
  /** The `--set` values, validated by the target. */
  readonly settings: Readonly<Record<string, string>>;
  /** The version to start, from `--target NAME@VERSION`, or from `--from` and `--to` with one data directory. */
  readonly version?: string;
}

/**
 * The command for one node. Its output goes to `logs/<node>.log`, and it must exit at the latest
 * when its standard input closes. It must restart from the same `dataDir` after SIGKILL. A kill or
 * pause reaches all its descendants, and none outlives it.
 */
export interface LaunchSpec {
  /** A program in PATH, or a path relative to Gong's working directory. */
  readonly command: string;
  readonly args: readonly string[];
  /** The node's working directory (local clusters only). Defaults to Gong's. */
  readonly cwd?: string;
  /** Variables added to Gong's own environment. */
  readonly env: Readonly<Record<string, string>>;
  /** True if a local node binds loopback addresses other than 127.0.0.1, which macOS lacks. */
  readonly needsLoopbackRange?: boolean;
  /** The nodes of which this node is a client. Its link proxies lead to their client ports. */
  readonly clientOf?: readonly NodeId[];
  /** The command for every start after the first, if it differs. */
  readonly restart?: LaunchSpec;
}

/** How a target runs in a container. Paths and programs refer to the container's image. */
export interface ContainerLaunch {
  /** The image name as in `gong image build`, or a function that selects it from the settings. */
  readonly image: string | ((settings: Readonly<Record<string, string>>) => string);
  /**
   * True if the nodes read the time through libc, as Node does, so that a nemesis can shift their
   * clocks. Go programs bypass libc. The nodes must report their time in the HTTP `date` header.
   */
  readonly hasLibcClock?: boolean;
  /** True when the command starts its server as another user. Otherwise the container has no capabilities. */
  readonly switchesUser?: boolean;
  /**
   * Returns the command for a node. `request.host` is the address at which peers reach it, and its
   * data directory is a volume that outlives the container.
   *
   * @throws UserError (`usage`) if a setting is unknown or out of range
   */
  launch(request: LaunchRequest): LaunchSpec;
}

/** The command and the variables of a container. By default, those of its image apply. */
export interface ContainerCommand {
  readonly command?: readonly string[] | undefined;
  readonly env: Readonly<Record<string, string>>;
}

/** How a target file's store runs in a container. */
export interface UserContainerLaunch {
  /** The name of an image, or the absolute path of a Dockerfile. */
  readonly source: { readonly image: string } | { readonly dockerfile: string };
  readonly dataDir?: string | undefined;
  readonly clientPort?: number | undefined;
  readonly peerPort?: number | undefined;
  launch(request: LaunchRequest): ContainerCommand & { readonly restart?: ContainerCommand };
}

export type Role = 'leader' | 'follower' | 'candidate' | 'pre-candidate';

/**
 * The status that a node reports. `{}` means only that it is serving, which is all many stores
 * report.
 */
export interface NodeStatus {
  /** The node's name in the store's own terms, if it has one. */
  readonly id?: string | undefined;
  /**
   * `leader`, `follower`, `candidate` or `pre-candidate`. `hasLeader` requires `role` and `term`.
   */
  readonly role?: Role | undefined;
  /** A number that increases with every leader change: a term, ballot, view or epoch. */
  readonly term?: number | undefined;
  /** True if the node refuses writes. A run without faults then sends its writes to the leader. */
  readonly isReadOnly?: boolean | undefined;
  /** The leader that this node knows, named in the store's own terms. */
  readonly leader?: string | undefined;
  /** The index of the last log entry that the node knows to be committed. */
  readonly commitIndex?: number | undefined;
  /** The index of the last log entry that the node has applied. */
  readonly lastApplied?: number | undefined;
  /** The process id, by which the protocol checks notice a restart. */
  readonly pid?: number | undefined;
  /** The number of keys that the process has evicted. An increase is the condition `eviction` of a weakness. */
  readonly evictedKeys?: number | undefined;
  /** The program version, shown in results. An upgrade counts only if it changes. */
  readonly version?: string | undefined;
}

/** Why a node returned no status. Shown if the cluster fails to start. */
export interface ProbeFailure {
  readonly failure: string;
  /** True if the target file's code is probably wrong, so that waiting will not help. */
  readonly isMistake?: boolean;
  /** True if the node did not respond in time, which a busy machine may explain. */
  readonly isTimeout?: boolean;
  /** True if a new cluster cannot form until its nodes restart. Ignored once the cluster has formed. */
  readonly needsRestart?: boolean;
}

export interface ConnectOptions {
  /** One of the target's `readModes`. */
  readonly readMode: string;
  /**
   * The name of the workload's model. An `add` to a `set` may need a different request than an
   * `add` to a `counter`.
   */
  readonly model: string;
  /** Whether the client must hold a session, and resend unanswered requests in it. */
  readonly inSessions: boolean;
  /** The type of Kubernetes object that the workload uses, if any. */
  readonly resource?: string;
  /** For a custom model: the functions whose result the client must return. */
  readonly resultFunctions?: readonly string[];
  /** True if the client only tests whether the target supports a request, such as a large value. Its errors must not end the run. */
  readonly isProbe?: boolean;
}

/** The options that a target file's `connect` receives. `gong/target` exports them as `ConnectOptions`. */
export interface ConnectOptionsWithSettings extends ConnectOptions {
  /** The settings of this run, as returned by `resolveSettings`. */
  readonly settings: Readonly<Record<string, string>>;
}

/** The run in which a target's clients work. */
export interface ClientContext {
  readonly cluster: Cluster;
  readonly logDir: string;
  readonly settings: Readonly<Record<string, string>>;
  /** The options of the workload's clients. */
  readonly options: ConnectOptions;
  /** A value of the type that another process has written, and that reads may therefore return. */
  readonly priorValue?: string;
  /** True under the user's own load. A probe must then create and write nothing. */
  readonly storesNothing?: boolean;
}

/** The resources that the clients of one run share. */
export interface AttachedClients extends AsyncDisposable {
  countMessages?(): MessageCounts;
  /**
   * Called before the first operation. The result names the table, stream or bucket of the clients
   * if it has ceased to exist since then.
   */
  watchData?(): () => string | undefined;
}

export interface PromiseContext {
  /** One of the target's `readModes`. */
  readonly readMode: string;
  /** The settings as returned by `resolveSettings`. */
  readonly settings: Readonly<Record<string, string>>;
  /** The number of nodes in the run. Absent outside a run. */
  readonly nodes?: number;
  /** True if the user has declared that a node sends reads to replicas, which `nodes` does not count. */
  readonly hasHiddenReplicas?: boolean;
  /** True if the running servers form shards, of which one has a replica. */
  readonly hasReplicatedShards?: boolean;
  /** The model of the workload. Absent until the workload is chosen. */
  readonly model?: string;
  /** True if the workload is checked at the promised isolation level instead of by its model. */
  readonly checksIsolation?: boolean;
  /**
   * With `--endpoints` or `--compose`: the settings that a built-in target has read from its
   * servers. Empty until the servers are read, as in `--dry-run`. Absent when Gong configures the
   * nodes.
   */
  readonly serverSettings?: Readonly<Record<string, string>> | undefined;
  /** True if Gong controls the processes of the nodes, which then restart only through faults. */
  readonly controlsNodes?: boolean;
}

/** The arguments of `Target.loadClusterAccess`. */
export interface ClusterAccessArgs {
  readonly settings: Readonly<Record<string, string>>;
  readonly endpoints: readonly string[] | undefined;
  readonly kubeconfig: string | undefined;
}

/** The result of `Target.acceptEndpoints`. */
export interface AcceptedEndpoints {
  /** The URLs that the target's other methods receive. They hold no secret. */
  readonly urls: readonly string[];
  /** Names each part of a URL that has no effect. */
  readonly warnings: readonly string[];
  /** The settings whose defaults do not apply to these URLs, and which the results therefore omit. */
  readonly replacedSettings?: readonly string[];
}

/** The arguments of `Target.readServerSettings`. */
export interface ReadServerSettingsArgs {
  readonly endpoints: readonly string[];
  /** The settings that the user passed, without defaults. */
  readonly explicitSettings: Readonly<Record<string, string>>;
  readonly readMode: string;
  /** The time limit for each server. */
  readonly timeoutNs: number;
}

/**
 * The consistency that a target promises under its settings. A run with a weaker promise is still
 * checked and its violations are reported, but the report notes that the setting allows them.
 */
export type ConsistencyPromise = (
  | {
      /** The store behaves like a single copy of the data. */
      readonly consistency: 'linearizable';
    }
  | {
      /** The store allows the anomalies in `allows`. */
      readonly consistency: 'weaker';
      /** Only for `weaker`: the reason, as a clause such as `a cache serves reads`. */
      readonly note: string;
      /**
       * The kinds of anomaly that `weaker` allows; by default `stale-read`. Any other kind is a
       * violation of the promise. `stale-read` and `lost-write` each include `stale-or-lost`.
       */
      readonly allows?: readonly AnomalyKind[] | undefined;
      /** See `Weakness.faults`. Only a target file may set it. */
      readonly faults?: Weakness['faults'];
      /** See `Weakness.needs`. */
      readonly needs?: WeaknessCondition | undefined;
      /** See `Weakness.windowNs`. */
      readonly windowNs?: number | undefined;
      /** See `Weakness.needsOldLeader`. */
      readonly needsOldLeader?: boolean | undefined;
    }
) & {
  /**
   * The checker models that the target supports. Default: all whose functions its clients
   * implement.
   */
  readonly models?: readonly string[] | undefined;
  /** The isolation level of multi-key transactions. Default `strict-serializable`. */
  readonly isolation?: IsolationLevel | undefined;
  /** The optional steps that the clients support in transactions: `range` and `wait`. Default: none. */
  readonly steps?: readonly OptionalStep[] | undefined;
  /** True if other nodes only forward their reads to the leader, so that a diagnosis never blames them. */
  readonly leaderServesReads?: boolean | undefined;
  /** Documented weaknesses. They apply to every workload, including transactions. */
  readonly weaknesses?: readonly Weakness[] | undefined;
  /** Limits the steps that the fault `clock` draws. By default, the store tolerates any offset. */
  readonly clockOffset?: ClockOffsetPromise | undefined;
  /** Enables the workload `lease`. */
  readonly leases?: LeasePromise | undefined;
};

export interface ClockOffsetPromise {
  /** The largest difference between the wall clocks of any two nodes that the store tolerates. */
  readonly maxNs: number;
  /** True if any node may exit during a larger step. Gong then restarts it after the heal. */
  readonly mayExitBeyond?: boolean | undefined;
}

export interface LeasePromise {
  /** By how much a lease may be shorter or longer than its time to live. */
  readonly toleranceNs: number;
  /** True if the store promises no timing while a wall clock steps. */
  readonly followWallClock?: boolean | undefined;
}

/** An HTTP request. The body is JSON unless the headers specify another type. */
export interface HttpRequest {
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'PATCH' | 'DELETE' | 'OPTIONS';
  readonly path: string;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Sends the user's commands to a store with the protocol of Redis, one at a time. */
export interface CommandClient extends AsyncDisposable {
  /** Never rejects. The value of a completion is null if the reply holds no data. */
  send(command: readonly string[], deadlineNs: number): Promise<Completion>;
}

/**
 * Lets `gong bench` drive a store with a generic HTTP load generator instead of the target's
 * clients.
 */
export interface TargetRequestBuilder {
  /** Returns false if the settings of the run rule out all prepared requests. */
  isAvailable?(): boolean;
  /**
   * Returns the HTTP request for an operation. Any status but 200 counts as an
   * error. Undefined if a single request is not enough, for example because clients must log in.
   */
  buildRequest(
    invocation: Invocation,
    options: Pick<ConnectOptions, 'readMode' | 'model'>,
  ): HttpRequest | undefined;
  /** Returns the completion for the body of a response with status 200. */
  parseResponse(
    invocation: Invocation,
    body: string,
    options: Pick<ConnectOptions, 'readMode' | 'model'>,
  ): Completion;
}

/**
 * Admin operations on a running cluster. Each request goes to one node's URL. Nodes identify each
 * other by the names and peers that they were launched with.
 */
export interface TargetAdmin<Members = MembershipConfig> {
  /**
   * Returns the membership that the node at `url` knows, or undefined if it does not respond. With
   * `hasLeader`, Gong trusts only the leader. Otherwise a change is complete when every added node
   * and every other responding member reports it, and these are a majority of the new members.
   * Removed nodes and spares may report anything.
   */
  members?(
    url: string,
    timeoutNs: number,
    nodes?: readonly StartedNode[],
  ): Promise<Members | undefined>;
  /**
   * Asks the leader, or any member if the store has none, to make exactly these nodes the voters.
   * `done` means that the change is complete or that the cluster will complete it; no response means
   * `unknown`. Gong repeats the request until `members` shows the change, after a failure at another
   * member. A change that is not complete after 15 s proves nothing. A removed node keeps running with
   * its data, and the end of a run restores the first members.
   */
  changeMembers?(
    url: string,
    voters: readonly NodeId[],
    timeoutNs: number,
    nodes?: readonly StartedNode[],
  ): Promise<AdminOutcome>;
  /** Asks the leader at `url` to transfer leadership. */
  transferLeadership?(
    url: string,
    to: NodeId,
    timeoutNs: number,
    nodes?: readonly StartedNode[],
  ): Promise<AdminOutcome>;
}

/** The result of `admin.members` in a target file. Nodes have Gong's names, such as `n1`. */
export interface MembersDefinition {
  /** The members that hold data or vote; during a change, those of the new configuration. */
  readonly voters: readonly string[];
  /** During a change, the voters of the old configuration. Gong then requests no further change. */
  readonly outgoing?: readonly string[];
  /** The members that only replicate, such as a node that is still joining. */
  readonly learners?: readonly string[];
}

/** The member `admin` of a target file. */
export type AdminDefinition = TargetAdmin<MembersDefinition>;

export type DamageKind = 'bit-flip' | 'truncate' | 'missing-file' | 'snapshot';

/** The damage to apply: flip a bit of the byte at `at`, truncate the file, or remove it. */
export type DataFileDamage =
  | { readonly path: string; readonly at: number }
  /** Only zeros follow the lost bytes. */
  | { readonly path: string; readonly keptBytes: number; readonly lostBytes: number }
  | { readonly path: string; readonly isMissing: true };

/** Read access to the data files of a stopped node. */
export type ReadOnlyNodeFiles = Pick<NodeFiles, 'list' | 'read'>;

/** The isolation levels that a store's clients can request. */
export interface SupportedIsolationLevels {
  /** The setting that holds the level, and that `--isolation` sets: `postgres.isolation`. */
  readonly setting: string;
  /** The setting's values in the store's own terms, such as `read-committed`. */
  readonly levels: readonly string[];
}

/** The versions that `--from` and `--to` may name. `launch` receives the version to start. */
export interface TargetVersions {
  /** The listed versions, oldest first. If absent, versions are arbitrary strings without an order. */
  readonly known?: readonly string[];
  /** Returns why a version cannot be started, if that is known in advance. */
  whyUnknown?(version: string): string | undefined;
  /** Why nodes cannot be downgraded. Absent if a downgrade may be attempted. */
  readonly whyNoDowngrade?: string;
  /** Obtains the program of a version before any node starts. Throws a UserError on failure. */
  prepare?(
    version: string,
    options: { readonly signal: AbortSignal; readonly onProgress: (line: string) => void },
  ): Promise<void>;
}

/** The settings that `gong hunt` applies unless the user sets them. None may weaken a guarantee. */
export interface HuntSettings {
  /** The settings of every trial, such as short election timeouts. */
  readonly always?: Readonly<Record<string, string>>;
  /** Groups of settings, each of which some trials use, such as frequent snapshots or a short retention time. */
  readonly sometimes?: readonly Readonly<Record<string, string>>[];
}

/** How a store brings a node up to date that the log no longer reaches. */
export interface SnapshotTraits {
  /** Matches the line that a node logs when it installs a snapshot from another node. */
  readonly logPattern: RegExp;
  /** The number of writes that a node can miss without needing a snapshot, under `huntSettings`. */
  readonly retainedWrites?: number;
}

/** The snapshots of a built-in store whose log has a configurable length in some releases. */
export interface ConfigurableSnapshots extends SnapshotTraits {
  /** Returns the settings that lift `retainedWrites` in this release, or none. */
  shortenLog(release: string): Readonly<Record<string, string>>;
}

/** The ports on which a store listens unless it is configured otherwise. */
export interface StandardPorts {
  readonly client: number;
  /** The ports for peers and monitoring, which the target's clients cannot use. */
  readonly others?: readonly number[] | undefined;
}

/** A service of a Compose file. */
export interface DescribedService {
  readonly name: string;
  /** Empty for a service that is built. */
  readonly image: string;
  /** The entry point and the command, if the file has them. */
  readonly command: string;
  /** The ports in the container that the file publishes or exposes. */
  readonly ports: readonly number[];
}

/** The result of `Target.arrangeServices`. */
export interface ArrangedServices {
  /** The nodes in the order of the target's roles. `ownPort` replaces the client port. */
  readonly nodes: readonly { readonly name: string; readonly ownPort?: number }[];
  /** The settings that the file implies. */
  readonly settings: Readonly<Record<string, string>>;
  /** The results of `readServerSettings` that the servers will report once the whole stack runs. */
  readonly awaitedSettings: Readonly<Record<string, string>>;
}

/** The declarations that built-in targets and target files share. */
export interface TargetTraits {
  /**
   * True if the nodes elect a leader, and `probe` returns `role` and `term`. This enables faults
   * such as `kill:leader`.
   */
  readonly hasLeader?: boolean;
  /**
   * Returns true if followers refuse the function `f`, so that Gong sends such final reads only to
   * the leader. Requires `hasLeader`.
   */
  needsLeader?(f: string, readMode: string): boolean;
  /**
   * Declares that `probe` returns Raft's role and term. Two leaders in one term, or a former leader
   * with a lower term, then fail the run instead of causing a warning. Requires `hasLeader`.
   */
  readonly protocol?: 'raft' | undefined;
  /**
   * The faults under which the store keeps its promise, such as `power` or `kill:one`. A hunt draws
   * these faults, and `partition` usually implies `reset`, `slow` and `noise`. `wipe` is available
   * only if it is listed, and `wipe:during-faults` also lets it overlap other faults. Defaults to
   * `['partition', 'kill', 'pause']`.
   */
  readonly survives?: readonly string[] | undefined;
  /** Returns the further faults that the store survives with these settings, such as `power` with `fsync`. */
  survivesWith?(settings: Readonly<Record<string, string>>, nodes: number): readonly string[];
  /**
   * Returns true if a node keeps its term and vote in a power failure. The protocol checks then
   * continue across `power`, after which they otherwise allow a lower term.
   */
  survivesPowerFailure?(settings: Readonly<Record<string, string>>): boolean;
  /**
   * The store's own operations, such as `move-shard`, which become kinds of fault. Each value is
   * the result of `defineNemesis`. They need no entry in `survives`.
   */
  readonly faults?: Readonly<Record<string, NemesisDefinition>> | undefined;
  /**
   * Glob patterns for the files that the fault `damage` corrupts, such as `['wal/*.log']`, relative
   * to the data directory.
   */
  readonly dataFiles?: readonly string[] | undefined;
  /**
   * True if all nodes get the same `dataDir`, as processes that open one database file. The first node
   * starts alone. `power` and `disk` then have only their shapes for all nodes, and `wipe`, `damage` and `--cluster docker`
   * are refused, as is a full or read-only disk with `--cluster netns`. By default, Gong recognizes commands that all name
   * the directory of n1, but refuses a fault only when it is due. As a server in `uses`, such a target can have only one node.
   */
  readonly sharesDataDir?: boolean;
  /** The settings that a hunt applies unless `--set` overrides them. Requires `resolveSettings`. */
  readonly huntSettings?: HuntSettings | undefined;
  /**
   * The length of the longest string that the store keeps intact. The large values of
   * `workload.largeShare` stay below it, and a limit below 2048 disables them.
   */
  readonly valueBytesMax?: number | undefined;
  /**
   * True if a node responds without waiting for its peers, as with asynchronous replication. Gong
   * then does not require that clients notice a partition or a slow link.
   */
  readonly answersAlone?: boolean;
  /**
   * True if two clusters can run at once, because the nodes use only the ports and directories of
   * their launch requests. `gong compare` and `gong sweep` then measure both variants together.
   */
  readonly simultaneous?: boolean | undefined;
  /**
   * True if a cluster needs several cores for a few hundred operations per second, and a node needs
   * seconds to restart. Hunts then use less load and fewer jobs, and space their faults.
   */
  readonly isHeavy?: boolean;
  /** The time that the nodes may take to start. Default 30 s, and 60 s in containers. */
  readonly startNsMax?: number;
  /**
   * A node that Gong has started counts as crashed if it logs a line that matches one of these
   * patterns, even if it keeps running.
   */
  readonly fatalPatterns?: readonly RegExp[];
  /**
   * A hunt reports how many lines in the logs of its passed trials match each of these patterns. The
   * counts show whether the trials have reached a rare path of the store.
   */
  readonly huntLogPatterns?: readonly RegExp[];
  /** The names of the settings that `connect` applies. With `--endpoints`, any other setting causes a warning. */
  readonly clientSettings?: readonly string[] | undefined;
  /**
   * Returns the longest time that the store needs to detect a dead leader. Default 5 s. Omit it if no
   * node ever replaces another. A small value shortens the random faults of a hunt.
   */
  electionTimeoutNsMax?(settings: Readonly<Record<string, string>>): number;
}

/** A system under test: how to launch it, probe its status and connect to it. */
export interface Target extends TargetTraits {
  readonly name: string;
  /** The supported read modes, the default first. */
  readonly readModes: readonly string[];
  /** The read mode of the store's own client without any option, if that is not the first mode. */
  readonly unconfiguredReadMode?: string;
  /**
   * The operation functions that its clients implement. A workload that needs others is rejected.
   */
  readonly functions: readonly string[];
  /**
   * The requests on registers in which a built-in client differs from the default: it has `create` and
   * `expect`, and `delete` if `functions` lists it. See `AbsentKeyRequest`.
   */
  readonly registerRequests?: Readonly<Partial<Record<'create' | 'expect' | 'delete', boolean>>>;
  /** The types of Kubernetes object that its clients support. A workload that needs another is rejected. */
  readonly resources?: readonly string[];
  /** Whether a node may report an outdated term, so that the protocol checks must not run. */
  readonly reportsLaggingTerm?: boolean;
  /**
   * The node roles, if the target has several. Faults affect nodes of every role. A node that takes
   * no part in elections may omit role and term from its status.
   */
  readonly roles?: readonly ClusterRole[] | undefined;
  /** Present if the nodes are the instances of a service, for which Gong also starts servers. */
  readonly servers?: UsedServers;
  /** Present if a target file can name this target in `uses`, or if `--init` knows its clients. */
  readonly asServer?: ServerAccess;
  /** Present if a benchmark can run the user's own SQL. */
  readonly sql?: SqlAccess;
  /**
   * True if only followers open connections, to the leader. A one-way cut then blocks that
   * direction, since the other carries nothing. `probe` must report role and term, even without
   * `hasLeader`.
   */
  readonly onlyFollowersDial?: boolean;
  /** True if any node may refuse clients, and Gong cannot know which. One node must serve the final reads. */
  readonly mayRefuseClients?: boolean;
  /**
   * Specializes the target for a run, if its properties depend on the settings or on `--endpoints`.
   *
   * @param isUserConfigured - true if Gong starts nodes that the user's files configure
   */
  withSettings?(
    settings: Readonly<Record<string, string>>,
    endpoints?: readonly string[],
    isUserConfigured?: boolean,
  ): Target;
  /**
   * Checks the URLs of `--endpoints`, which may name variables: see `src/lib/endpoint.ts`. Without this
   * method, a built-in target takes only addresses without TLS, and a user's client takes any URL.
   *
   * @param settings - the settings that the user passed
   * @throws UserError (`usage`) for a URL that asks for something that the clients cannot do
   */
  acceptEndpoints?(
    urls: readonly string[],
    settings: Readonly<Record<string, string>>,
  ): AcceptedEndpoints;
  /**
   * Loads the credentials for a running cluster, and returns its URLs. Returns undefined if Gong
   * starts the nodes. Only a target with this method accepts `--kubeconfig`.
   *
   * @throws UserError (`usage`)
   */
  loadClusterAccess?(request: ClusterAccessArgs): Promise<readonly string[] | undefined>;
  /**
   * With `--endpoints` or `--compose`: reads the configuration of the running servers before the clients
   * start. The result goes to `promises` and into the manifest. An entry with the name of a resolved setting
   * replaces that setting.
   * Gong retries after a rejection, for as long as it waits for a cluster to come up.
   *
   * @throws UserError when the servers cannot do what the run asks for; this is not retried
   */
  readServerSettings?(request: ReadServerSettingsArgs): Promise<Readonly<Record<string, string>>>;
  /**
   * With `--compose`: returns false while a new cluster serves, but has not yet copied its data to all
   * replicas. The load waits for that, at most for the time to start. Requires `readServerSettings`.
   */
  isReplicated?(urls: readonly string[], timeoutNs: number): Promise<boolean>;
  /** With `--endpoints`: who replicates from whom. Absent if no write can harm the replication. */
  readonly topology?: TopologyAccess;
  /** With `--endpoints`: the data of a run and of the user. Absent if Gong does not know the store. */
  readonly footprint?: Footprint;
  /** Present if a provider may bill the requests to `--endpoints`. */
  readonly meter?: RequestMeter;
  /** The models whose data has a replication group of its own. Their workloads share no run. */
  readonly separateModels?: readonly string[];
  /** True if the clients support `ConnectOptions.inSessions`. */
  readonly hasSessions?: boolean;
  /** Absent if transactions always run at the promised isolation level. */
  readonly isolation?: SupportedIsolationLevels;
  /** Returns the number of nodes when `--nodes` is omitted. Default 5. */
  nodesDefault?(settings: Readonly<Record<string, string>>): number;
  promises(context: PromiseContext): ConsistencyPromise;
  /**
   * Returns the command for one node. If absent, the target requires `--endpoints`.
   *
   * @throws UserError (`usage`) if a setting is unknown or out of range
   */
  launch?(request: LaunchRequest): LaunchSpec;
  /** Used to find the client port of a Compose service. */
  readonly standardPorts?: StandardPorts;
  /**
   * Tells the kinds of server in a Compose file apart.
   *
   * @param others - the services that are not nodes
   */
  arrangeServices?(
    nodes: readonly DescribedService[],
    others: readonly DescribedService[],
    settings: Readonly<Record<string, string>>,
  ): ArrangedServices;
  /** True if `launch` works only with link proxies, which `--cluster netns` does not have. */
  readonly needsLinkProxies?: boolean;
  /** True if the nodes bypass link proxies, so that network faults need one address for each node. */
  readonly needsOwnAddresses?: boolean;
  /** Absent if only one version of the target can be started. */
  readonly versions?: TargetVersions;
  /** Returns notes on anything unusual about the launches. Shown if the cluster fails to start. */
  launchNotes?(): readonly string[];
  /** Absent if Gong cannot run the target in containers. */
  readonly container?: ContainerLaunch | UserContainerLaunch;
  /**
   * Forms the cluster after the first start of its nodes. Gong repeats the call after a failure.
   *
   * @param urls - the client URL of each node
   */
  bootstrap?(
    urls: ReadonlyMap<NodeId, string>,
    timeoutNs: number,
    signal: AbortSignal,
  ): Promise<ProbeFailure | undefined>;
  /**
   * Returns the final value of every setting, including defaults, for the manifest.
   *
   * @throws UserError (`usage`) if a setting is unknown or out of range
   */
  resolveSettings(settings: Readonly<Record<string, string>>): Readonly<Record<string, string>>;
  /** The defaults of `gong bench` that differ from those of other commands, for nodes that Gong configures. */
  readonly benchSettings?: Readonly<Record<string, string>>;
  /** Names the protocol of the clients in the results, if the target has several. */
  clientProtocol?(settings: Readonly<Record<string, string>>): string;
  /** Returns warnings, shown before the run, about valid but probably unintended settings. */
  settingWarnings?(settings: Readonly<Record<string, string>>, nodes?: number): readonly string[];
  /**
   * Requests a node's status. Returns undefined on timeout; node errors never reject.
   *
   * @param isStrict - whether a rejected request counts as a failure, even if the probe accepts any response
   */
  probe(
    url: string,
    timeoutNs: number,
    isStrict?: boolean,
  ): Promise<NodeStatus | ProbeFailure | undefined>;
  /**
   * The server's own version, such as `15.14`, for the results. Gong requests it from every node once the
   * cluster is up. Undefined or a rejection means unknown. Without this method, Gong uses `version` of `probe`.
   */
  serverVersion?(url: string, timeoutNs: number): Promise<string | undefined>;
  /** @param nodeUrls - if Gong started the nodes: the URL for each `HOST:PORT` that a redirect may name */
  connect(url: string, options: ConnectOptions, nodeUrls?: ReadonlyMap<string, string>): Client;
  /**
   * Called before the first `probe` of nodes that Gong has started.
   *
   * @param nodes - the node for each lower-case `HOST:PORT` by which a client or a server may know it
   */
  registerAddresses?(nodes: ReadonlyMap<string, NodeId>): void;
  /** The advice for a probe that never succeeds, if it is not to correct the target file. */
  readonly probeFix?: string;
  /** Called when the cluster has started, before the first `probe` or `connect`. */
  attach?(context: ClientContext): AttachedClients;
  /** Called instead of `attach` for a server in `uses`, if its `probe` needs the settings or prepares the store. */
  attachAsServer?(settings: Readonly<Record<string, string>>): void;
  /** Waits until this many further clients of a node can work without a delay. */
  prepareClients?(url: string, options: ConnectOptions, clients: number): Promise<void>;
  /** True if the user's code performs the operations, so that a workload may define their meaning. */
  readonly hasCustomClients?: boolean;
  /** True if each client needs a process. */
  readonly hasCostlyClients?: boolean;
  /** Absent if a benchmark must load its keys with single writes. */
  readonly batchLoading?: BatchLoading;
  /** Present if `--request` takes Redis commands instead of HTTP requests. */
  connectForCommands?(url: string): CommandClient;
  /** Absent if only the target's own clients can talk to it. */
  readonly requests?: TargetRequestBuilder;
  /**
   * Returns the number of log syncs since the node started; undefined on timeout. Absent if
   * unsupported.
   */
  readLogSyncCount?(url: string, timeoutNs: number): Promise<number | undefined>;
  /** Absent if membership and leadership cannot be changed. */
  readonly admin?: TargetAdmin;
  /**
   * Chooses damage that a node must detect. It avoids the most recent write, whose corruption is
   * indistinguishable from a torn write. Returns undefined if no suitable file exists.
   */
  readonly damage?:
    | ((kind: DamageKind, files: ReadOnlyNodeFiles) => Promise<DataFileDamage | undefined>)
    | undefined;
  /** Without it, a hunt cannot tell whether its scenario made a node install a snapshot. */
  readonly snapshots?: SnapshotTraits | ConfigurableSnapshots | undefined;
}

/** A target that Gong can start. */
export type LaunchableTarget = Required<Pick<Target, 'launch'>>;

/**
 * The `target` or default export of a target file (`--target ./my-target.ts`). Gong wraps it in a
 * `Target` and contains its failures: if it throws or hangs, the run ends with a verdict or with an
 * error that names the file, and the store is never blamed.
 */
export interface TargetDefinition<Server extends string = string> extends TargetTraits {
  /** The name of the store in results. Defaults to the file name without its extension. */
  readonly name?: string;
  /**
   * The operation functions that `invoke` implements. The `register` workload needs `read`, `write`
   * and `cas`; `gong workloads` lists what the others need.
   */
  readonly functions: readonly string[];
  /** The valid values of `--read-mode`, the default first. Defaults to `['default']`. */
  readonly readModes?: readonly string[];
  /** Lets a hunt confirm that it has made a lagging node install a snapshot. */
  readonly snapshots?: SnapshotTraits;
  /** The number of nodes to start when `--nodes` is omitted. */
  readonly nodes?: number;
  /**
   * The kinds of node, if the store consists of several programs, as in `[{ name: 'pd', nodes: 3,
   * servesClients: false }, { name: 'tikv' }]`. Gong assigns the nodes in this order. `launch`
   * finds its role in `roles[node]`, and `kill:role=pd` selects a role. With `--endpoints`, list
   * only the nodes that serve clients.
   */
  readonly roles?: readonly NodeRole[];
  /**
   * The servers that Gong starts before the nodes, which are then the instances of a service. Each
   * name is a role, and `--set NAME.SETTING=VALUE` configures its server.
   */
  readonly uses?: Readonly<Record<Server, ServerDefinition>>;
  /** Returns the consistency that the store promises under the given settings. */
  promises(context: PromiseContext): ConsistencyPromise;
  /** Returns a node's command for `--cluster local` and `netns`. */
  launch?(request: LaunchRequest & ServerAddresses<Server>): LaunchDefinition;
  /** Describes the nodes for `--cluster docker`. */
  readonly container?: ContainerDefinition;
  /**
   * Forms the cluster, for example with `init` and `join` requests, after Gong has started the nodes
   * for the first time. The nodes may not listen yet. Gong repeats the call until it resolves.
   * A stack of `--compose` must form its cluster itself.
   */
  bootstrap?(nodes: readonly StartedNode[]): Promise<void> | void;
  /**
   * Validates `--set` values and adds defaults; its errors are shown. If absent, there are no
   * settings.
   */
  resolveSettings?(settings: Readonly<Record<string, string>>): Readonly<Record<string, string>>;
  /**
   * Checks whether a node is serving; `{}` is a sufficient response. Undefined, a rejection or no
   * result within `timeoutNs` means that it is not.
   *
   * @param role - the node's role name, if the target has `roles` and Gong started the node
   * @param nodes - the addresses and data directories of the nodes of `launch` or `container`
   */
  probe(
    url: string,
    timeoutNs: number,
    role?: string,
    nodes?: readonly StartedNode[],
  ): Promise<NodeStatus | undefined>;
  /**
   * Creates a client of the node at `url`: one connection, one operation at a time. If the returned
   * promise rejects, nothing was sent, so the operation is recorded as `fail`.
   */
  connect(
    url: string,
    options: ConnectOptionsWithSettings,
  ): ClientDefinition | Promise<ClientDefinition>;
  /**
   * Admin operations: `members` and `changeMembers` for `--nemesis membership`,
   * `transferLeadership` for `transfer`. A rejection is an unknown outcome, unless it is a
   * `NeverSentError`. Gong must start the nodes, and `transfer` and `membership:remove-leader`
   * require `hasLeader`.
   */
  readonly admin?: AdminDefinition;
  /** With `--endpoints`: protects the data of the running cluster, and removes the keys of a run. */
  readonly footprint?: FootprintDefinition;
}

/** A target file whose clients are processes of a driver. Omitted members come from its handshake. */
export interface DriverTargetDefinition extends Partial<Omit<TargetDefinition, 'connect'>> {
  /** The driver. Without `args`, `command` may also contain the arguments. */
  readonly client: Omit<LaunchDefinition, 'restart'>;
}

/** A target file for a store that speaks the protocol of a built-in target. */
export interface BuiltInClientTargetDefinition extends Partial<Omit<TargetDefinition, 'connect'>> {
  readonly client: BuiltInClient;
  promises(context: PromiseContext): ConsistencyPromise;
}

export interface BuiltInClient {
  /** The target whose client and probe the store uses. */
  readonly builtIn: 'redis' | 'etcd' | 'postgres' | 's3';
  /**
   * The beginnings of further errors that prove that an operation had no effect, as the history
   * shows them. Such an operation is recorded as `fail` instead of `info`.
   */
  readonly definiteErrors?: readonly string[];
}

/**
 * A `LaunchSpec` with optional fields. Relative paths are resolved against the node's working
 * directory, then against the directory of the target file.
 */
export interface LaunchDefinition {
  /** A program in `PATH`, or its path. Its output goes to `logs/<node>.log`. */
  readonly command: string;
  /** The arguments. A path inside an argument, as in `--config=./file`, stays unchanged. */
  readonly args?: readonly string[];
  /**
   * The working directory, by default Gong's. Use `dataDir` for a store that writes into its
   * working directory. Relative arguments then name files in `dataDir`, except for scripts such as
   * `./store.py`, so pass a configuration file by its absolute path.
   */
  readonly cwd?: string;
  /** Variables that are added to Gong's own environment. */
  readonly env?: Readonly<Record<string, string>>;
  /** The fields that differ for every start after the first, such as `args` without `--init`. */
  readonly restart?: Partial<Omit<LaunchDefinition, 'restart'>>;
}

/** A node that Gong has started: its launch request and its client URL. */
export interface StartedNode extends LaunchRequest {
  readonly url: string;
}

/** A value, or a function that returns the value for one node. */
export type PerNode<T> = T | ((request: LaunchRequest) => T);

/** A store's container. Exactly one of `image` and `dockerfile` is required. */
export interface ContainerDefinition {
  /** The name of an image. Gong pulls the image if the engine does not have it. */
  readonly image?: string;
  /** The path of a Dockerfile, whose directory is the build context. */
  readonly dockerfile?: string;
  /** Replaces the image's `CMD`, as the arguments after the image do in `docker run`. */
  readonly command?: PerNode<readonly string[]>;
  /** Replaces `command` for every start after the first. */
  readonly restartCommand?: PerNode<readonly string[]>;
  /** Variables that are added to those of the image. */
  readonly env?: PerNode<Readonly<Record<string, string>>>;
  /** The mount point of the node's data volume. Default `/data`. */
  readonly dataDir?: string;
  /** The port on which a node serves clients. Default 7100. */
  readonly clientPort?: number;
  /** The port on which a node accepts its peers. Default 7200. */
  readonly peerPort?: number;
}

/** A client that a target file's `connect` returns. */
export interface ClientDefinition {
  /**
   * Performs one operation exactly once. Never retry: a repeated request is a second operation.
   *
   * - `{ type: 'ok', value }`: the operation happened. For a read, `value` is the result as it was
   *   written (a number stays a number), or null if absent; it defaults to the invocation's value.
   *   A `cas` must set `applied`.
   * - `{ type: 'fail', error }`: the operation provably did not happen and never will.
   * - `{ type: 'info', error }`: the operation may have happened or may happen later. A rejection
   *   counts as `info`, unless it is a `NeverSentError`. The client is then closed and replaced.
   *
   * @param invocation - `f` is one of the target's `functions`; `key` names the register; `value`
   *   is the value to write, or `[from, to]` for `cas`. A `from` of null expects an absent key
   * @param deadlineNs - the time limit in nanoseconds from now. Half a second later, Gong abandons
   *   the client and records `info`
   */
  invoke(invocation: Invocation, deadlineNs: number): Promise<Answer>;
  /** Releases the connection when Gong no longer needs the client. */
  close?(): void | Promise<void>;
}

/** The outcome of an operation, as returned by the client of a target file. */
export type Answer =
  | ({
      readonly type: 'ok';
      readonly value?: Json;
      readonly applied?: boolean;
      /** True if the client had to send the request to another node. `HttpClient` reports this itself. */
      readonly isRedirected?: boolean;
    } & ServedByMetadata)
  | ({ readonly type: 'fail'; readonly error: string } & ServedByMetadata)
  | ({ readonly type: 'info'; readonly error: string } & ServedByMetadata);
