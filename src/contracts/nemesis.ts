import type { Json } from '../../checker/index.ts';
import type { SeededRandomGenerator } from '../lib/prng.ts';
import type { RolesByNode } from '../lib/roles.ts';
import type { Clock } from './clock.ts';
import type {
  ActiveDiskFault,
  ActiveScriptFault,
  AdminFault,
  Capability,
  Cluster,
} from './cluster.ts';
import type { CustomFaultReport } from './custom-nemesis.ts';
import type { ActiveObservedFault } from './machine.ts';
import type { EvidenceRequirement } from './evidence.ts';
import type { FaultEffect } from './fault-effects.ts';
import type { Link, NodeId } from './names.ts';
import type { RecoveryCrashes, StoragePoint } from './storage.ts';

/** An injected fault with the evidence that it collects. Disposal heals the fault. */
export type ActiveFault = AsyncDisposable &
  Partial<Omit<ActiveObservedFault & ActiveScriptFault & ActiveDiskFault & AdminFault, symbol>> & {
    /** The additions to the fault's value that only the injection could determine. */
    readonly parameters?: Readonly<Record<string, Json>>;
    readonly custom?: CustomFaultReport;
    /** The effects that the fault has had in addition to the declared ones. */
    readonly furtherEffects?: readonly FaultEffect[];
    /** Set if the fault has done nothing, because it does not apply in the present state. */
    readonly skipReason?: string | undefined;
  };

export interface InjectionContext {
  readonly planned: PlannedFault;
  /** Ends an injection that waits for the store. */
  readonly signal: AbortSignal;
  readonly view: () => ClusterView;
  /** Makes the harness follow these members. */
  readonly reportMembers: (voters: readonly NodeId[]) => void;
  /** Absent unless the fault may overlap others. */
  readonly overlap?: OverlapContext | undefined;
}

/** Lets a custom fault coexist with the faults that stop nodes. */
export interface OverlapContext {
  /** Waits for the faults that stop nodes by their own means, and holds them off until disposal. */
  readonly lockNodes: () => Promise<Disposable>;
  /** Whether another fault may have kept a node from serving at or after this time. */
  readonly hasStoppedNodesSince: (ns: number) => boolean;
}

/** A planned fault whose victims are not yet chosen. The same seed gives the same plan. */
export interface PlannedFault {
  /** The kind of nemesis, such as `partition` or `kill`. */
  readonly kind: string;
  /** One of the kind's shapes, such as `leader-minority` or `one`. */
  readonly shape: string;
  /** The start time, in nanoseconds since the clients started. */
  readonly atNs: number;
  readonly durationNs: number;
  /** Seeds the choice of victims when the fault is resolved. */
  readonly seed: string;
  /** The `--nemesis` entry that requested the fault, such as `partition` or `kill:leader`. */
  readonly word?: string;
  /** Set by `--schedule`, which fixes the victims and applies `atNs` and `durationNs` exactly. */
  readonly resolved?: ResolvedFault;
  /** For a step of an upgrade or downgrade, the nodes to restart, in order. */
  readonly assigned?: readonly NodeId[];
  /**
   * Set if the fault may overlap others. It then starts at its time in any state of the cluster,
   * and is not extended for its evidence. The faults of one lane run one after the other.
   */
  readonly lane?: number;
  /**
   * For a fault with a lane: it starts only when the faults of all lower rounds have healed and the
   * store has recovered. A round that starts late keeps the distances between its faults.
   */
  readonly round?: number;
  /**
   * The fault is skipped if its round would start later than this, and the run can still pass. In the
   * first round, which is never late, the limit applies to an optional fault itself.
   */
  readonly latestNs?: number;
  /** For a fault with a lane: the run can pass even if no fault of its kind has an effect. */
  readonly isOptional?: boolean;
  /** For a fault with a lane: the event that the fault waits for, from `atNs` on. */
  readonly on?: FaultTrigger;
  /** For a fault with a lane: how long it waits for its event, and then for its victims. */
  readonly waitNs?: number;
  /** For a fault with an event: the time from the event to the fault. */
  readonly afterNs?: number;
  /** If the fault isolates the leader, it lasts until it has reached its `FaultGoal`. */
  readonly untilFailover?: boolean;
  /** The fault lasts until the other nodes have acknowledged this many writes. */
  readonly untilWrites?: number;
  /** If true, clients send the victims no writes, and no write is in flight when the fault starts. */
  readonly onlyReads?: boolean;
  /** Replaces the delay that the shape draws. See `Nemesis.withDelay`. */
  readonly delayNs?: number;
  /** Replaces the probability that the shape draws. See `Nemesis.withProbability`. */
  readonly probability?: number;
  /** For a shape with `isAtSite`: its place. By default, the fault chooses an untested one. */
  readonly point?: StoragePoint;
  /** For such a shape: the formatted points that earlier runs have tested. */
  readonly testedPoints?: readonly string[];
  /** For such a shape: how long it first waits for a site that the load alone does not reach, while another fault provokes one. */
  readonly provocationNs?: number;
  /** For such a shape: how long it waits for a rare or new site that no fault has tested. By default, a few seconds. */
  readonly siteWaitNs?: number;
  /** For such a shape. By default, the heal restarts the victims undisturbed. */
  readonly recovery?: RecoveryCrashes;
}

/**
 * An election has begun, a node has responded to a candidate, a leader was elected, a node is catching
 * up, the members are changing, or a write succeeded.
 */
export type FaultTrigger =
  | 'candidacy'
  | 'vote'
  | 'election'
  | 'catch-up'
  | 'membership-change'
  | 'write';

/** The observed state of the cluster, from which a fault's victims are chosen. */
export interface ClusterView {
  /** All nodes, including spares. */
  readonly nodes: readonly NodeId[];
  /** The last known voters, in the order of `nodes`. Majorities are counted among them. */
  readonly voters: readonly NodeId[];
  /** The initial voters, if the membership can change. */
  readonly first?: readonly NodeId[];
  /** The leader of the highest observed term, if it was recently observed as leader. */
  readonly leader: NodeId | undefined;
  /**
   * Whether the target elects a leader, so that an unknown leader will become known. Absent if
   * unstated.
   */
  readonly hasLeader?: boolean;
  readonly roles?: RolesByNode;
  /** See `Target.onlyFollowersDial`. */
  readonly onlyFollowersDial?: boolean;
  /** The voters that do not respond, or have not applied the entries committed a probe earlier. */
  readonly lagging?: readonly NodeId[];
  /** For a fault that may overlap others: the victims of the active partitions. */
  readonly isolated?: readonly NodeId[];
  /** Returns about when the link last forwarded bytes; undefined if it is not known to have. */
  readonly lastTrafficNs?: (link: Link) => number | undefined;
}

/** A fault whose victims have been chosen. */
export interface ResolvedFault {
  /** The affected nodes, for example those killed or cut off from a quorum. */
  readonly victims: readonly NodeId[];
  /** The current leader, if it was chosen as a victim because it is the leader. */
  readonly leader: NodeId | undefined;
  /**
   * The fault's parameters as recorded in the history: `{"groups":[["n1","n2"],["n3","n4","n5"]]}`.
   */
  readonly value: Json;
}

/** The style of the band that marks a fault's duration in charts. */
export interface ChartBandStyle {
  /** A one-word label for the legend. */
  readonly label: string;
  /** The CSS colors for the light and the dark theme. */
  readonly light: string;
  readonly dark: string;
}

/** One kind of fault: how to choose its victims, inject it and verify that it took effect. */
export interface Nemesis {
  readonly kind: string;
  readonly requires: Capability;
  /** The effects of all shapes. `listEffects` adds the implied ones. */
  readonly effects: readonly FaultEffect[];
  /**
   * The kinds that together can do all that this kind does. A store that survives them survives this
   * kind, and an excuse for one of them applies to it.
   */
  readonly combines?: readonly string[];
  /** A one-line description for `gong nemeses`. */
  readonly about: string;
  readonly band: ChartBandStyle;
  /** All shapes. If the user names none, the plan draws from those without `isOnlyByName`. */
  readonly shapes: readonly NemesisShape[];
  /** Builds a shape from user input, such as a script path. `shapes` is empty for such a kind. */
  buildShapeFromName?(word: string): NemesisShape;
  /** Builds a further shape whose name has parameters. Returns undefined for any other name. */
  parseShape?(name: string): NemesisShape | undefined;
  /** A clause that describes the shapes of `parseShape`, for error messages. */
  readonly shapeHint?: string;
  /**
   * Injects the fault; disposal heals it. Rejects if the injection fails, but an admin request that
   * the store refuses is reported through the evidence instead.
   *
   * @param clock - for a fault that changes while it is active
   */
  inject(
    cluster: Cluster,
    fault: ResolvedFault,
    shape: string,
    clock: Clock,
    context?: InjectionContext,
  ): Promise<ActiveFault>;
  /** Undoes every remaining fault of this kind. Called at the end of every run. */
  healAll(cluster: Cluster): Promise<void>;
  /** Returns true if an active fault explains the exit of a node, and will start that node again. */
  absorbExit?(node: NodeId): boolean;
  /** Throws if the fault's value is invalid. Links are validated separately. */
  validateFault?(fault: ResolvedFault): void;
  /** Returns the fault with this mean delay or longest hold. Absent if the fault has no delay. */
  withDelay?(fault: ResolvedFault, delayNs: number): ResolvedFault;
  /** Returns the fault with this chance for each chunk. Absent if the fault draws no such chance. */
  withProbability?(fault: ResolvedFault, probability: number): ResolvedFault;
  /** Returns the nodes that the fault's value refers to. */
  referencedNodes?(fault: ResolvedFault): readonly NodeId[];
  /** Returns the links that the fault affects, so that the harness can monitor their traffic. */
  links?(fault: ResolvedFault): readonly Link[];
}

export interface NemesisShape {
  readonly shape: string;
  /** A one-line description for `gong nemeses`. */
  readonly about: string;
  /** The effects in addition to those of the nemesis. */
  readonly effects?: readonly FaultEffect[];
  /** True if the shape targets the leader. Such a fault stays active until an election. */
  readonly hitsLeader: boolean;
  /** True if choosing the victims requires a known leader, even if no election must follow. */
  readonly needsLeader?: boolean;
  /** True if a plan includes this shape only when `--nemesis` names it explicitly. */
  readonly isOnlyByName?: boolean;
  /** True if a hunt draws the shape with its kind, despite `isOnlyByName`. */
  readonly isForHunts?: boolean;
  /**
   * True if a store that survives this shape survives all shapes of the kind. If `survives` lists the
   * shape, the kind includes it despite `isOnlyByName`.
   */
  readonly impliesKind?: boolean;
  /** True if the victims are all voters. */
  readonly strikesAll?: boolean;
  /** True if the fault waits for a file operation, which needs the capability `storage`. */
  readonly isAtSite?: boolean;
  /** True if only a cluster with link proxies can inject the shape. */
  readonly needsLinkProxies?: boolean;
  /** For a shape that selects links in one direction: the victims that its ends allow in a cluster. */
  readonly listDirectedVictims?: (view: ClusterView) => readonly (readonly NodeId[])[];
  /** True if the fault strikes while the cluster starts, so that a run can have only one. */
  readonly isBeforeLoad?: boolean;
  /** The `kind:shape` that also stands for this shape in `survives`, weaknesses and `--expect`. */
  readonly countsAs?: string;
  /** The roles that the fault's links may name, as `role=NAME`. */
  readonly serviceRoles?: readonly string[];
  /** The minimum number of nodes for this shape. */
  readonly nodesMin: number;
  /** Replaces `nodesMin` for a target with `answersAlone`. */
  readonly nodesMinWithoutQuorum?: number;
  /** The minimum number of spare nodes for this shape. Default 0. */
  readonly sparesMin?: number;
  /** The evidence that must all be observed for the fault to count as effective. */
  readonly evidence: readonly EvidenceRequirement[];
  /** Returns the fault to inject instead if the links of `resolved` carry no traffic. */
  replaceIfIdle?(resolved: ResolvedFault, view: ClusterView): ResolvedFault;
  /**
   * Chooses the victims. Returns undefined if it cannot yet (no known leader); the caller retries.
   */
  resolve(
    view: ClusterView,
    random: SeededRandomGenerator,
    assigned?: readonly NodeId[],
  ): ResolvedFault | undefined;
  /**
   * Builds the fault's `value` for the victims of a hand-written schedule. Absent if the victims
   * alone do not determine the fault.
   */
  valueForVictims?(
    victims: readonly NodeId[],
    nodes: readonly NodeId[],
    random: SeededRandomGenerator,
  ): Json;
}
