import type { Json } from '../../checker/index.ts';
import type { Random } from '../lib/prng.ts';
import type { RolesByNode } from '../lib/roles.ts';
import type { Clock } from './clock.ts';
import type { Capability, Cluster } from './cluster.ts';
import type { Evidence } from './evidence.ts';
import type { Link, NodeId } from './names.ts';

/** A fault as it was planned: symbolic, and the same for the same seed. */
export interface PlannedFault {
  /** `partition`, `kill`, … */
  readonly kind: string;
  /** `leader-minority`, `one`, …: one of the kind's shapes. */
  readonly shape: string;
  /** Nanoseconds since clients began. */
  readonly atNs: number;
  readonly durationNs: number;
  /** Seeds the choice of victims when the fault is resolved. */
  readonly seed: string;
  /** The word of `--nemesis` that asked for it: `partition`, `kill:leader`. */
  readonly word?: string;
  /** Given by `--schedule`: these victims, at exactly `atNs`, for exactly `durationNs`. */
  readonly resolved?: ResolvedFault;
  /** Of a step of an upgrade or a downgrade: the nodes whose turn it is, in order. */
  readonly assigned?: readonly NodeId[];
}

/** What the observer knows when a fault is to be resolved. */
export interface ClusterView {
  /** All of them, members or not. */
  readonly nodes: readonly NodeId[];
  /** Whose votes count, as far as is known: a majority is one of these. In the order of `nodes`. */
  readonly voters: readonly NodeId[];
  /** Whose votes counted in the beginning, where membership can be changed. */
  readonly first?: readonly NodeId[];
  /** The node that leads the highest term seen, if it was seen as leader lately. */
  readonly leader: NodeId | undefined;
  /** Whether there is to be one: then an unknown leader will be known again. By default it is not said. */
  readonly hasLeader?: boolean;
  readonly roles?: RolesByNode;
  /** See `Target.onlyFollowersDial`. */
  readonly onlyFollowersDial?: boolean;
}

/** A fault whose victims are known. */
export interface ResolvedFault {
  /** The nodes that were hit: killed, or cut off from a quorum. */
  readonly victims: readonly NodeId[];
  /** The leader at that time, when it is among the victims *because* it was the leader. */
  readonly leader: NodeId | undefined;
  /** For the history and for people: `{"groups":[["n1","n2"],["n3","n4","n5"]]}`. */
  readonly value: Json;
}

/** How a fault's stretch of time is drawn in charts. */
export interface BandStyle {
  /** One word for the legend. */
  readonly label: string;
  /** CSS colour, light and dark theme. */
  readonly light: string;
  readonly dark: string;
}

/** One kind of fault: how to choose its victims, do it, and know that it bit. One file each. */
export interface Nemesis {
  readonly kind: string;
  readonly requires: Capability;
  /** One line for `gong nemeses`. */
  readonly about: string;
  readonly band: BandStyle;
  /** All shapes; asked for without a shape, a plan draws from all but those that must be named. */
  readonly shapes: readonly NemesisShape[];
  /** For a kind whose shapes are the user's own words, such as the path of a script; `shapes` is empty then. */
  shapeNamed?(word: string): NemesisShape;
  /**
   * Does it, through the cluster's capability. Disposal heals. Rejects when it did not take effect; but
   * what the cluster itself was asked for and refused is for the evidence to tell.
   *
   * @param clock - for a fault that changes while it is in force
   */
  inject(
    cluster: Cluster,
    fault: ResolvedFault,
    shape: string,
    clock: Clock,
  ): Promise<AsyncDisposable>;
  /** Undoes whatever faults of this kind may have left, whoever made them. Called at the end of every run. */
  healAll(cluster: Cluster): Promise<void>;
  /** Throws when it cannot do what a fault's value says, where that is not about links. */
  check?(fault: ResolvedFault): void;
  /** Every node that a fault's value names, where it does. */
  named?(fault: ResolvedFault): readonly NodeId[];
  /** The links that it acts on, if it acts on links: the run sees for itself what happens on them. */
  links?(fault: ResolvedFault): readonly Link[];
}

export interface NemesisShape {
  readonly shape: string;
  /** One line for `gong nemeses`. */
  readonly about: string;
  /** True when the leader is a victim because it leads: such a fault is held until an election. */
  readonly hitsLeader: boolean;
  /** True when victims are chosen by who leads, whether or not an election must follow. */
  readonly needsLeader?: boolean;
  /** True when a plan has it only if `--nemesis` names it: its kind alone does not draw it. */
  readonly isOnlyByName?: boolean;
  /** Fewest nodes for which the shape makes sense. */
  readonly nodesMin: number;
  /** Fewest nodes beside the members with which it can be done; by default none are needed. */
  readonly sparesMin?: number;
  /** All of it must be seen to say that the fault bit. */
  readonly evidence: readonly Evidence[];
  /** Undefined when no victims can be named now (no leader known): ask again later. */
  resolve(
    view: ClusterView,
    random: Random,
    assigned?: readonly NodeId[],
  ): ResolvedFault | undefined;
  /**
   * The `value` of a fault of this shape that hits just these victims, for a schedule written by hand.
   * Absent when the victims alone do not say what is done.
   */
  valueOn?(victims: readonly NodeId[], nodes: readonly NodeId[], random: Random): Json;
}
