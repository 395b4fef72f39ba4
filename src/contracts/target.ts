import type { AnomalyKind, Weakness } from './anomaly.ts';
import type { IsolationLevel, Json } from '../../checker/index.ts';
import type { NodeRole } from '../lib/roles.ts';
import type { Client, Invocation, Served } from './client.ts';
import type { AdminOutcome, Members, NodeFiles } from './cluster.ts';
import type { NodeId } from './names.ts';

/** How one node of a target is to be started, and where it will be reached. */
export interface LaunchRequest {
  readonly node: NodeId;
  /** The same for all nodes of one cluster, different between clusters. */
  readonly clusterId: string;
  /** A directory of this node's own that survives its restarts. */
  readonly dataDir: string;
  readonly host: string;
  readonly clientPort: number;
  readonly peerPort: number;
  /**
   * Where this node reaches each other one: through its link, so that the link can be cut. A store
   * whose nodes talk past these ports cannot be partitioned, and the run will say so.
   */
  readonly peers: readonly { readonly id: NodeId; readonly host: string; readonly port: number }[];
  /**
   * For a store whose members have one address each, the same for all who dial it, and tell it each other:
   * such a one cannot stand in `peers`, where each node has its own. Every connection to these hosts, whatever
   * its port, must be made through the SOCKS5 proxy, which knows by the user name in its URL whose it
   * is, and takes it to that link. Absent where `peers` says the same to all nodes.
   */
  readonly common?: {
    /** `socks5://n1:gong@127.0.0.1:10062`. */
    readonly proxy: string;
    /** By the nodes' names, this one's own as well. */
    readonly hosts: Readonly<Record<string, string>>;
  };
  /**
   * The first configuration. A node that does not stand in it starts empty, belongs to nobody, and waits
   * until it is added.
   */
  readonly initial: readonly NodeId[];
  /** For a target file with `roles`: the name of each node's role, this node's as well. */
  readonly roles?: Readonly<Record<string, string>>;
  /** `--set` values, validated by the target. */
  readonly settings: Readonly<Record<string, string>>;
  /** The version to start, in a run with `--from` and `--to`. The data directory stays the same. */
  readonly version?: string;
}

/**
 * A command for one node. Its output goes to `logs/<node>.log`; its standard input closes when it is
 * to end at the latest. It must start again from the same `dataDir` after SIGKILL. It leads a process
 * group, and signals go to all of that: what it starts in a group of its own is out of Gong's reach.
 */
export interface LaunchSpec {
  /** Looked up in PATH, or a path as seen from where gong was started. */
  readonly command: string;
  readonly args: readonly string[];
  /** The directory that the node runs in; by default where gong was started. On this machine only. */
  readonly cwd?: string;
  /** Added to gong's own environment. */
  readonly env: Readonly<Record<string, string>>;
  /** True when its children leave its process group. Kill and pause then look for them, on Linux. */
  readonly hasDetachedChildren?: boolean;
}

/** How a target runs in a container. There, paths and programs are those of its image. */
export interface ContainerLaunch {
  /** One of Gong's images: what `gong image build` calls it. A setting may choose. */
  readonly image: string | ((settings: Readonly<Record<string, string>>) => string);
  /**
   * True when its nodes ask the C library for the time, as Node does: then a nemesis can have their clocks jump.
   * Programs in Go ask the kernel, and would feel nothing. Their answers tell the time (HTTP's `date`).
   */
  readonly hasLibcClock?: boolean;
  /** True when the command starts its server as another user. Otherwise the container has no capabilities. */
  readonly switchesUser?: boolean;
  /**
   * The request's host is the node's own address, which the others reach; its data directory is a volume
   * that survives the container.
   *
   * @throws UserError (`usage`) when a setting is unknown or out of bounds
   */
  launch(request: LaunchRequest): LaunchSpec;
}

export type Role = 'leader' | 'follower' | 'candidate' | 'pre-candidate';

/** What a node says of itself. `{}` says that it serves, and is all that many a store can tell. */
export interface NodeStatus {
  /** The node's own name for itself, where it has one. */
  readonly id?: string | undefined;
  /** This and `term` are needed of a target that has a leader. */
  readonly role?: Role | undefined;
  /** Grows with every change of leader: term, ballot, view, epoch. */
  readonly term?: number | undefined;
  /** Whom it takes for the leader, by its own names. */
  readonly leader?: string | undefined;
  readonly commitIndex?: number | undefined;
  readonly lastApplied?: number | undefined;
  readonly pid?: number | undefined;
  /** The version of its program, which results name. An upgrade counts only if this changes. */
  readonly version?: string | undefined;
}

/** Why a node gave no status: shown when the cluster does not come up. */
export interface ProbeFailure {
  readonly failure: string;
}

export interface ConnectOptions {
  /** One of the target's `readModes`. */
  readonly readMode: string;
  /**
   * Name of the checker's model that the operations are of: an `add` to a `set` may be another request
   * than one to a `counter`.
   */
  readonly model: string;
  /** The client is to hold a session, and to repeat in it what was not answered: see `Workload`. */
  readonly inSessions: boolean;
}

export interface PromiseContext {
  readonly readMode: string;
  /** As resolved by `resolveSettings`. */
  readonly settings: Readonly<Record<string, string>>;
  /** How many nodes the run has. Absent outside of a run. */
  readonly nodes?: number;
  /** The model of the workload. Absent until the workload is chosen. */
  readonly model?: string;
}

/**
 * What a target promises under a setting, and so what may judge it. A run of a weaker promise is
 * judged all the same, and a violation is one; but the run says that this setting allows it.
 */
export type ConsistencyPromise = (
  | { readonly consistency: 'linearizable' }
  /** `note` completes the sentence "with this setting …": `a node answers reads from what it has`. */
  | {
      readonly consistency: 'weaker';
      readonly note: string;
      /**
       * The kinds of anomaly that the setting allows; by default `stale-read`. Any other kind is a
       * violation of the promise. `stale-read` and `lost-write` each include `stale-or-lost`.
       */
      readonly allows?: readonly AnomalyKind[] | undefined;
    }
) & {
  /** Models of the checker that describe it; by default every one whose operations its clients know. */
  readonly models?: readonly string[] | undefined;
  /** What it promises of transactions over several keys; by default `strict-serializable`. */
  readonly isolation?: IsolationLevel | undefined;
  /** Documented weaknesses. They apply to every workload, including transactions. */
  readonly weaknesses?: readonly Weakness[] | undefined;
};

/** A request of HTTP. A body is JSON unless its headers say otherwise. */
export interface HttpRequest {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly path: string;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/**
 * What `gong bench` needs to drive a store by a load generator that speaks HTTP and knows no store. Without it
 * the target's own clients make the load.
 */
export interface TargetRequests {
  /**
   * The request that does this operation. It is sent many times as it is, and an answer with status 200 counts
   * as success. Undefined where one plain request is not enough, for example because clients log in first.
   */
  requestOf(
    invocation: Invocation,
    options: Pick<ConnectOptions, 'readMode' | 'model'>,
  ): HttpRequest | undefined;
}

/**
 * How a cluster is changed while it serves. Nodes are asked one at a time, each at its own URL; they know
 * each other by the names under which they were launched, and by the peers that they were launched with.
 */
export interface TargetAdmin {
  /** What this node knows; undefined when it does not tell within `timeoutNs`. Never rejects for what a node did. */
  members?(url: string, timeoutNs: number): Promise<Members | undefined>;
  /**
   * Asks this node that exactly these vote. Done: the change is complete, or complete but for what the
   * cluster finishes by itself. Who cannot do it refuses; without an answer it is unknown.
   */
  changeMembers?(url: string, voters: readonly NodeId[], timeoutNs: number): Promise<AdminOutcome>;
  /** Asks this node, who leads, to hand over. */
  transferLeadership?(url: string, to: NodeId, timeoutNs: number): Promise<AdminOutcome>;
}

/** The ways in which a node's data may be damaged. */
export type DamageKind = 'bit-flip' | 'missing-file' | 'snapshot';

/** What to damage: the bits of one byte are flipped, or the whole file is taken away. */
export type Damage =
  | { readonly path: string; readonly at: number }
  | { readonly path: string; readonly isMissing: true };

/** What a node that is down has stored. */
export type StoredFiles = Pick<NodeFiles, 'list' | 'read'>;

/** The isolation levels that a store's clients can ask for. */
export interface TargetIsolation {
  /** The setting that holds the level, and that `--isolation` sets: `postgres.isolation`. */
  readonly setting: string;
  /** Its values, in the store's own words: `read-committed`, `repeatable-read`. */
  readonly levels: readonly string[];
}

/** The versions that `--from` and `--to` may name. `launch` is told which one to start. */
export interface TargetVersions {
  /** Oldest first. Absent: any word may name a version. */
  readonly known?: readonly string[];
  /** Why nodes cannot go back to an older version; absent where they may try. */
  readonly whyNoDowngrade?: string;
  /**
   * Gets the program of a version, before any node starts.
   *
   * @throws UserError when it cannot be had
   */
  prepare?(
    version: string,
    options: { readonly signal: AbortSignal; readonly onProgress: (line: string) => void },
  ): Promise<void>;
}

/** A system under test: how to launch it, ask it how it is, and talk to it. */
export interface Target {
  readonly name: string;
  /** The first is the default. */
  readonly readModes: readonly string[];
  /** Every `f` that its clients know: a workload that needs another is refused. */
  readonly functions: readonly string[];
  /**
   * True when its nodes elect a leader and `probe` tells role and term. Otherwise the cluster is up
   * when every node answers its probe, and faults that hit the leader are refused.
   */
  readonly hasLeader?: boolean;
  /**
   * The kinds of nodes that Gong starts, where they differ. Faults hit nodes of every role. A node that takes no
   * part in elections may leave role and term out of its status.
   */
  readonly roles?: readonly NodeRole[] | undefined;
  /**
   * True when a node answers without waiting for the others, as with asynchronous replication. Clients need not
   * notice a cut or slow link then, and only the links show that such a fault worked.
   */
  readonly answersAlone?: boolean;
  /**
   * True when the others open connections to the leader, and it opens none. A one-way cut then takes that
   * direction: the other would cut nothing. `probe` must tell role and term, also without `hasLeader`.
   */
  readonly onlyFollowersDial?: boolean;
  /** True when all nodes but the leader refuse this `f`. Such final reads go to the leader only. */
  needsLeader?(f: string, readMode: string): boolean;
  /** The target for one run, where its members depend on the resolved settings or on `--endpoints`. */
  configured?(settings: Readonly<Record<string, string>>, endpoints?: readonly string[]): Target;
  /** True when its clients can do what `ConnectOptions.inSessions` asks. */
  readonly hasSessions?: boolean;
  /** Absent: its transactions have one level, the one that it promises. */
  readonly isolation?: TargetIsolation;
  /** How many nodes run when `--nodes` is not given; by default five. */
  nodesDefault?(settings: Readonly<Record<string, string>>): number;
  /** A node that logs a line which matches one of these counts as crashed, even if its process lives on. */
  readonly fatalPatterns?: readonly RegExp[];
  promises(context: PromiseContext): ConsistencyPromise;
  /**
   * How to start one node. Absent: Gong cannot start it, and `--endpoints` says where it runs.
   *
   * @throws UserError (`usage`) when a setting is unknown or out of bounds
   */
  launch?(request: LaunchRequest): LaunchSpec;
  /** Absent: only one version of it can be started. */
  readonly versions?: TargetVersions;
  /** What was odd about its launches, each in a sentence: shown when the cluster does not come up. */
  launchNotes?(): readonly string[];
  /** Absent: it does not run in containers that Gong starts. */
  readonly container?: ContainerLaunch;
  /**
   * Every tunable with its final value, defaults included: for the manifest.
   *
   * @throws UserError (`usage`) when a setting is unknown or out of bounds
   */
  resolveSettings(settings: Readonly<Record<string, string>>): Readonly<Record<string, string>>;
  /** What is possible with these settings and seldom meant, each in a sentence: shown before a run begins. */
  remarks?(settings: Readonly<Record<string, string>>, nodes?: number): readonly string[];
  /** How long a node may need from its start until it serves, in nanoseconds, for a store that starts slowly. */
  readonly startNsMax?: number;
  /** The longest time a healthy cluster may need to notice a dead leader, in nanoseconds. */
  electionTimeoutNsMax?(settings: Readonly<Record<string, string>>): number;
  /** Undefined when the node does not answer within `timeoutNs`. Never rejects for what a node did. */
  probe(url: string, timeoutNs: number): Promise<NodeStatus | ProbeFailure | undefined>;
  /**
   * The server's own version, such as `15.14`, for the results. Gong requests it from every node once the
   * cluster is up. Undefined or a rejection means unknown. Without this method, Gong uses `version` of `probe`.
   */
  serverVersion?(url: string, timeoutNs: number): Promise<string | undefined>;
  connect(url: string, options: ConnectOptions): Client;
  /** Absent: only its clients know how to talk to it. */
  readonly requests?: TargetRequests;
  /**
   * How often this node has synced its log to the disk since it started. Undefined when it does not tell within
   * `timeoutNs`. Absent: it never tells.
   */
  logSyncs?(url: string, timeoutNs: number): Promise<number | undefined>;
  /** Absent: its membership and leadership cannot be changed. */
  readonly admin?: TargetAdmin;
  /**
   * Chooses what to damage so that a node has to notice: never what it wrote last, which nobody can tell from a
   * write that a crash interrupted. Undefined when there is nothing of the kind. Absent: nobody knows.
   */
  damage?(kind: DamageKind, files: StoredFiles): Promise<Damage | undefined>;
}

/** A target that Gong can start. */
export type LaunchableTarget = Required<Pick<Target, 'launch'>>;

/**
 * What a target file (`--target ./my-target.ts`) exports under the name `target`, or as its default.
 * Gong makes a `Target` of it and contains what goes wrong in it: whatever it throws, however long it
 * takes, the run ends with a verdict or an error that names the file, and never blames the store.
 */
export interface TargetDefinition {
  /** By default the file's name without its suffix. */
  readonly name?: string;
  /**
   * Every `f` that `invoke` knows. The workload `register` needs `read`, `write` and `cas`;
   * `gong workloads` lists what others need.
   */
  readonly functions: readonly string[];
  /** What `--read-mode` may say, the default first. By default there is one, `default`. */
  readonly readModes?: readonly string[];
  /** See `Target.hasLeader`. By default false. */
  readonly hasLeader?: boolean;
  /** See `Target.roles`. By default all nodes are alike. */
  readonly roles?: readonly NodeRole[];
  /** See `Target.answersAlone`. By default false. */
  readonly answersAlone?: boolean;
  /** What the store promises, under each of its settings: see `ConsistencyPromise`. */
  promises(context: PromiseContext): ConsistencyPromise;
  /** The command for one node, for `--cluster local`. Without it a run needs `--endpoints`. */
  launch?(request: LaunchRequest): LaunchDefinition;
  /** See `Target.fatalPatterns`. Of use with `launch` only. */
  readonly fatalPatterns?: readonly RegExp[];
  /** Checks `--set` values and adds defaults; what it throws is shown. Without it there are none. */
  resolveSettings?(settings: Readonly<Record<string, string>>): Readonly<Record<string, string>>;
  /** See `Target.electionTimeoutNsMax`. By default 5 s are allowed. */
  electionTimeoutNsMax?(settings: Readonly<Record<string, string>>): number;
  /**
   * Asks a node whether it serves. `{}` is enough of an answer; undefined, a rejection, or nothing
   * within `timeoutNs` nanoseconds: it does not.
   *
   * @param role - the name of the node's role, where the target has `roles` and Gong started the node
   */
  probe(url: string, timeoutNs: number, role?: string): Promise<NodeStatus | undefined>;
  /**
   * A client of the node at `url`: one connection, for one operation at a time. When a promise is
   * given and rejects, nothing was sent for certain, and the operation is recorded as `fail`.
   */
  connect(url: string, options: ConnectOptions): ClientDefinition | Promise<ClientDefinition>;
  /**
   * How its members and its leader are changed, as far as they can be: `members` and `changeMembers` for
   * `--nemesis membership`, `transferLeadership` for `transfer`. A rejection is an unknown outcome, unless
   * it is a `NeverSentError`. Of use with `launch` only, and with `hasLeader`: the leader is asked.
   */
  readonly admin?: TargetAdmin;
}

/**
 * `LaunchSpec`, without what need not be said. Relative paths are looked for where the node runs, and then
 * beside the target file.
 */
export interface LaunchDefinition {
  readonly command: string;
  readonly args?: readonly string[];
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** One client of a target file. */
export interface ClientDefinition {
  /**
   * Does one operation, once: a client that repeats a request by itself makes two operations of one.
   *
   * - `{ type: 'ok', value }`: it happened. `value` is what a read returned, as it was written (a number
   *   stays a number), and null for what is absent. Left out, it is what was asked: as for a write.
   *   A `cas` says `applied: true` or `applied: false`.
   * - `{ type: 'fail', error }`: it certainly did not happen, and never will. Needs proof.
   * - `{ type: 'info', error }`: it may have happened, or may happen later. A rejection is that, too,
   *   unless it is a `NeverSentError`. After it the client is closed and another one is connected.
   *
   * @param invocation - `f` is one of the target's `functions`; `key` names the register, `value` is
   *   what to write, or for `cas` the pair `[from, to]`
   * @param deadlineNs - how long it may take, in nanoseconds from now. Half a second later Gong gives
   *   up the client, and records `info`
   */
  invoke(invocation: Invocation, deadlineNs: number): Promise<Answer>;
  /** Closes the connection. */
  close?(): void | Promise<void>;
}

/** How an operation of a target file's client ended. */
export type Answer =
  | ({ readonly type: 'ok'; readonly value?: Json; readonly applied?: boolean } & Served)
  | ({ readonly type: 'fail'; readonly error: string } & Served)
  | ({ readonly type: 'info'; readonly error: string } & Served);
