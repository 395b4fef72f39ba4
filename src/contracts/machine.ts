import type { NodeId } from './names.ts';

/** When an observation was made, relative to the fault. */
export type ObservationFaultPhase = 'before' | 'in-force' | 'healed';

/** An observation of the wall clock that a node reports. */
export interface ClockObservation {
  readonly type: 'clock';
  readonly node: NodeId;
  readonly moment: ObservationFaultPhase;
  /** The offset from this machine's clock, accurate to about a second; null without a response. */
  readonly aheadNs: number | null;
  /** Only under the tracer, which knows the exact offset: whether the node has read the changed clock. */
  readonly wasRead?: boolean;
}

/** An observation of a node's CPU and memory shortage since its process started. */
export interface ResourceObservation {
  readonly type: 'shortage';
  readonly node: NodeId;
  readonly moment: ObservationFaultPhase;
  /** The time for which the process was runnable but throttled by its CPU quota. */
  readonly throttledNs: number;
  /** The memory remaining under the node's limit; null if there is no limit. */
  readonly memoryLeftBytes: number | null;
  /** Whether the process was killed for lack of memory. */
  readonly isKilled: boolean;
}

/** An observation of one node's restart during a rolling restart. */
export interface RestartObservation {
  readonly type: 'restart';
  readonly node: NodeId;
  readonly pidBefore: number | null;
  readonly pidAfter: number | null;
  /** False if the node ignored SIGTERM or was killed outright. */
  readonly endedByItself: boolean;
  readonly endedNs: number;
  /** The time at which all nodes were serving again; null if that did not happen in time. */
  readonly servesNs: number | null;
  /** Whether a probe got a response between the exit and the start. Absent in older runs. */
  readonly respondedWhileDown?: boolean;
  /** Set if the node was restarted with a different version. */
  readonly version?: VersionObservation;
}

/** A node's change of version. */
export interface VersionObservation {
  /** The versions before and after, as named by `--from` and `--to`. */
  readonly before: string;
  readonly after: string;
  /** A time between the exit of the old process and the start of the new one. */
  readonly atNs: number;
  /** The versions that the node itself reported; null if it reports none. */
  readonly reportedBefore: string | null;
  readonly reportedAfter: string | null;
}

/** The two versions of a run with an upgrade or a downgrade. */
export interface UpgradeVersionPair {
  readonly older: string;
  readonly newer: string;
  /** The version that all nodes start with: `older` or `newer`. */
  readonly first: string;
}

/** Selects the version of the program that a node runs. */
export interface NodeVersionSelector {
  /** Chooses the version for all later starts of the node. */
  selectVersion(node: NodeId, age: 'older' | 'newer'): Pick<VersionObservation, 'before' | 'after'>;
}

/** `kill` sends SIGKILL and the others SIGTERM. The last two start the node with another version. */
export type RestartKind = 'stop' | 'kill' | 'upgrade' | 'downgrade';

/** The requests to one node whose clients disconnected. */
export interface DisconnectObservation {
  readonly type: 'disconnects';
  readonly node: NodeId;
  /** The requests of which the node received only a part, and those that it received as sent. */
  readonly truncated: number;
  readonly delivered: number;
}

/** An observation of a node's clock, resources, restart or clients. */
export type NodeObservation =
  | ClockObservation
  | ResourceObservation
  | RestartObservation
  | DisconnectObservation;

/** An active fault with the observations of its victims. */
export interface ActiveObservedFault extends AsyncDisposable {
  /** The observations so far. Each `probe` and the disposal add more. */
  readonly seen: readonly NodeObservation[];
  /** Samples the victims now. Omit it if the evidence needs no polling. */
  probe?(): Promise<void>;
  /** Resolves when the fault has done all its work; it is not healed earlier. Never rejects. */
  readonly done?: Promise<void>;
}

/** Changes the wall clocks of nodes, but not their monotonic clocks or the host's clock. */
export interface ClockControl {
  /**
   * Shifts the nodes' wall clocks by `aheadNs`, which may be negative, until disposal. Resolves when
   * the shift is active.
   *
   * @param everyNs - if given, the clocks alternate between the shifted and the real time
   */
  shiftClocks(
    nodes: readonly NodeId[],
    aheadNs: number,
    everyNs?: number,
  ): Promise<ActiveObservedFault>;
  healAll(): Promise<void>;
}

/** The strength of `ClientControl.abandonRequests`. */
export interface Abandonment {
  /** The chance that a chunk of a request is the last of its connection. */
  readonly probability: number;
  readonly seed: string;
}

/** Acts on the connections of Gong's clients. */
export interface ClientControl {
  /**
   * Closes single connections to the nodes until disposal, either within a request or while the node
   * works on one. A node receives a prefix of the bytes that the client has sent.
   */
  abandonRequests(nodes: readonly NodeId[], strength: Abandonment): ActiveObservedFault;
  healAll(): void;
}

/** Limits the CPU and memory of nodes. */
export interface ResourceControl {
  /** Limits each node to a fraction of one core (at least 0.01) until disposal. */
  limitCpu(nodes: readonly NodeId[], cores: number): Promise<ActiveObservedFault>;
  /**
   * Limits each node to its essential memory plus `spareBytes` until disposal; a probe tightens the
   * limit if the node needs less. An out-of-memory kill is expected, and disposal restarts the
   * node.
   */
  limitMemory(nodes: readonly NodeId[], spareBytes: number): Promise<ActiveObservedFault>;
  healAll(): Promise<void>;
}

/** Performs rolling restarts while the cluster serves. */
export interface RestartControl {
  /**
   * Starts restarting the nodes in order, each once all nodes serve again, and returns immediately.
   * Disposal stops the sequence after the current node.
   */
  restartInOrder(nodes: readonly NodeId[], how: RestartKind): ActiveObservedFault;
  /** Starts every node that is down. */
  healAll(): Promise<void>;
}
