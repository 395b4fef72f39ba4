import type { SeededRandomGenerator } from '../lib/prng.ts';
import type { CustomFaultEffect } from './fault-effects.ts';

export interface FaultNode {
  /** A name such as `n1`. */
  readonly id: string;
  /** The base URL for clients. */
  readonly url: string;
  /** The node's role, if the target has `uses` or `roles`. */
  readonly role?: string;
}

/** One end of a link. `'clients'` requires the effect `disturbs-clients`. */
export type LinkEnd = FaultNode | 'clients';

/** The controls of a cluster that Gong has started. The heal undoes all their effects. */
export interface FaultControls {
  /** Sends SIGKILL, and resolves when the process has exited. */
  kill(node: FaultNode): Promise<void>;
  /** Starts a killed node with its data. */
  start(node: FaultNode): Promise<void>;
  /** Sends SIGSTOP. */
  pause(node: FaultNode): Promise<void>;
  /** Continues a paused node. */
  resume(node: FaultNode): Promise<void>;
  /** Cuts all links between these nodes and the others. Clients still reach every node. */
  isolate(...nodes: readonly FaultNode[]): Promise<void>;
  /** Holds all traffic between the two ends. */
  cut(from: LinkEnd, to: FaultNode): Promise<void>;
  /** Delays all traffic between the two ends, in each direction. */
  delay(from: LinkEnd, to: FaultNode, milliseconds: number): Promise<void>;
  /** Resets the open connections between the two ends once. */
  reset(from: LinkEnd, to: FaultNode): Promise<void>;
  /** Delivers requests between the two ends, and resets a connection when its response begins. */
  loseResponses(from: LinkEnd, to: FaultNode): Promise<void>;
  /**
   * Restarts a node that is no longer a member with an empty data directory, which no heal undoes.
   * Gong first waits until the clients have left the node. The node gets its usual restart command,
   * and must wait to be added even if it is in `initial`. Requires the effects `changes-members` and
   * `may-erase-state`.
   */
  erase(node: FaultNode): Promise<void>;
}

export interface FaultContext {
  /** The members at the time of the call. */
  readonly nodes: readonly FaultNode[];
  /**
   * The nodes that are not members: former members, and those of `--spares`, whose default is 2 with
   * the effect `changes-members`. They must pass `probe`.
   */
  readonly spares: readonly FaultNode[];
  /** The leader at the time of the call. Undefined if the target has none, or during an election. */
  readonly leader: FaultNode | undefined;
  /** A replay gets the same numbers. */
  readonly random: SeededRandomGenerator;
  /** The controls of the nodes and links, which are unavailable with `--endpoints` alone. */
  readonly cluster: FaultControls;
  /**
   * Reports all members, as nodes or by their names. Faults, clients and final reads then follow
   * them. Requires the effect `changes-members`. Such a fault is effective only if it reports the
   * members, and without `evidence` they must also have changed. After a failed `inject`, report them
   * in `heal`; otherwise Gong assumes the last known members, and says so in a note.
   */
  readonly reportMembers: (members: readonly (FaultNode | string)[]) => void;
  /**
   * Ends `inject` before it has changed anything, because the fault does not apply now. That turn is
   * neither evidence nor an error, but a run in which the fault never applies proves nothing.
   */
  readonly skip: (reason: string) => never;
}

/** The export `nemesis` of a file such as `--nemesis ./step-down.ts`, or one of a target's `faults`. */
export interface NemesisDefinition<Injected = unknown> {
  /**
   * Starts the fault. `evidence` and `heal` receive the result. If the call fails while another fault
   * stops a node, and the run has no effective fault of this kind yet, Gong calls `heal` and repeats
   * it. It does so for up to a third of `--hook-timeout`, unless the call has used `cluster`.
   */
  inject(context: FaultContext): Injected | Promise<Injected>;
  /** Ends the fault. It also runs after `inject` has failed, and may run several times. */
  heal?(context: FaultContext, injected: Injected | undefined): unknown;
  /** Returns true once the fault has had its effect. A run without this evidence proves nothing. */
  evidence?(context: FaultContext, injected: Injected): boolean | Promise<boolean>;
  /**
   * The effects that the fault has without the controls of `cluster`. With `may-crash-node`,
   * `may-restart-node` or `may-pause-node`, it never overlaps a storage fault or `rolling`.
   */
  readonly effects?: readonly CustomFaultEffect[];
}

/** The record of a custom fault. */
export interface CustomFaultReport {
  /** The calls of the cluster's controls, such as `kill n2`. */
  readonly actions: readonly string[];
  /** Why `inject` did not reach the store, if it did not. */
  readonly error?: string;
  /** Absent if the fault declares no evidence. */
  readonly hasEvidence?: boolean;
  /** Why the last call of `evidence` failed, if it did. */
  readonly evidenceError?: string;
  /** Present if the fault has the effect `changes-members`. */
  readonly members?: {
    /** The last report; null if there was none, or none after a failure of `inject`. */
    readonly after: readonly string[] | null;
    /** Whether any report differed from the members before the fault. */
    readonly hasChanged: boolean;
  };
}
