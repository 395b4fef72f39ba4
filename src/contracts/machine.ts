import type { NodeId } from './names.ts';

/** When somebody looked. */
export type Moment = 'before' | 'in-force' | 'healed';

/** The wall clock of a node, as the node itself tells it. */
export interface ClockLook {
  readonly type: 'clock';
  readonly node: NodeId;
  readonly moment: Moment;
  /** Ahead of this machine's clock by so much, to a second or so; null when the node did not answer. */
  readonly aheadNs: number | null;
}

/** What a node was kept from since its process began. */
export interface ShortageLook {
  readonly type: 'shortage';
  readonly node: NodeId;
  readonly moment: Moment;
  /** For so long its process was ready to run and had no share of the processor left. */
  readonly throttledNs: number;
  /** So much it could still have of the memory that it is given; null where that is not limited. */
  readonly memoryLeftBytes: number | null;
  /** Its process was ended because there was no memory for it. */
  readonly isKilled: boolean;
}

/** A node was ended while all served, and started again. */
export interface RestartLook {
  readonly type: 'restart';
  readonly node: NodeId;
  readonly pidBefore: number | null;
  readonly pidAfter: number | null;
  /** False when it did not heed SIGTERM, or was not asked. */
  readonly endedByItself: boolean;
  readonly endedNs: number;
  /** When all were back in service; null when they were not in time. */
  readonly servesNs: number | null;
  /** Present when it was started with another version. */
  readonly version?: VersionLook;
}

/** A node's change of version. */
export interface VersionLook {
  /** As `--from` and `--to` name them. */
  readonly before: string;
  readonly after: string;
  /** A moment between the end of the old process and the start of the new one. */
  readonly atNs: number;
  /** As the node itself named them; null where it does not. */
  readonly reportedBefore: string | null;
  readonly reportedAfter: string | null;
}

/** The two versions of a run with an upgrade or a downgrade. */
export interface VersionChange {
  readonly older: string;
  readonly newer: string;
  /** The one of them that all nodes start with. */
  readonly first: string;
}

/** Which version of its program a node runs. */
export interface VersionControl {
  /** Chooses the version for all later starts of the node. */
  install(node: NodeId, age: 'older' | 'newer'): Pick<VersionLook, 'before' | 'after'>;
}

/** `kill` sends SIGKILL and the others SIGTERM. The last two start the node with another version. */
export type RestartKind = 'stop' | 'kill' | 'upgrade' | 'downgrade';

/** What was seen of a node from outside of it. */
export type NodeLook = ClockLook | ShortageLook | RestartLook;

/** A fault that is in force, and what is seen of its victims. */
export interface SeenFault extends AsyncDisposable {
  /** More come with each `look`, and with the disposal. */
  readonly seen: readonly NodeLook[];
  /** Looks at the victims now; without it all is seen anyhow. */
  look?(): Promise<void>;
  /** Resolves when all of it has been done; it is held for no shorter. Never rejects. */
  readonly done?: Promise<void>;
}

/** What nodes take the time of day from. Their monotonic clocks, and this machine's clock, are left alone. */
export interface ClockControl {
  /**
   * Has the wall clocks of the nodes jump ahead, or back when it is negative, and at disposal to where they
   * would be without that. Jumps may overlap, and add up. Resolves when it is in force.
   */
  jump(nodes: readonly NodeId[], aheadNs: number): Promise<SeenFault>;
  healAll(): Promise<void>;
}

/** What the machine lets a node have. */
export interface ResourceControl {
  /**
   * Until disposal each of the nodes has this share of one core.
   *
   * @param cores - from 0.01
   */
  limitCpu(nodes: readonly NodeId[], cores: number): Promise<SeenFault>;
  /**
   * Until disposal each of the nodes has so much memory beside what it cannot do without: now, or when it is
   * looked at and needs less. One that is killed for wanting more is no unexpected exit, and is started again
   * by the disposal.
   */
  limitMemory(nodes: readonly NodeId[], spareBytes: number): Promise<SeenFault>;
  healAll(): Promise<void>;
}

/** Restarting one node after the other, while the cluster serves. */
export interface RestartControl {
  /**
   * Ends each of the nodes, in this order, and starts it again; the next one only when all are back in
   * service. Resolves at once. Disposal ends it after the node whose turn it is.
   */
  inTurn(nodes: readonly NodeId[], how: RestartKind): SeenFault;
  /** Starts whoever is down. */
  healAll(): Promise<void>;
}
