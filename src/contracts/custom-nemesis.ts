import type { SeededRandomGenerator } from '../lib/prng.ts';
import type { CUSTOM_FAULT_EFFECTS } from './fault-effects.ts';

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
  pause(node: FaultNode): Promise<void>;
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
   * Requires the effects `changes-members` and `may-erase-state`.
   */
  erase(node: FaultNode): Promise<void>;
}

export interface FaultContext {
  /** The members at the time of the call. */
  readonly nodes: readonly FaultNode[];
  /** The running nodes that are not members: those of `--spares`, and former members. */
  readonly spares: readonly FaultNode[];
  /** The leader at the time of the call. Undefined if the target has none, or during an election. */
  readonly leader: FaultNode | undefined;
  /** A replay gets the same numbers. */
  readonly random: SeededRandomGenerator;
  readonly cluster: FaultControls;
  /**
   * Reports all members, as nodes or by their names. Faults, clients and final reads then follow
   * them. Requires the effect `changes-members`.
   */
  readonly reportMembers: (members: readonly (FaultNode | string)[]) => void;
  /** Ends `inject` before it has changed anything, because the fault does not apply now. */
  readonly skip: (reason: string) => never;
}

/** The export `nemesis` of a file such as `--nemesis ./step-down.ts`, or one of a target's `faults`. */
export interface NemesisDefinition<Injected = unknown> {
  /** Starts the fault. `evidence` and `heal` receive the result. */
  inject(context: FaultContext): Injected | Promise<Injected>;
  /** Ends the fault. It also runs after `inject` has failed, and may run several times. */
  heal?(context: FaultContext, injected: Injected | undefined): unknown;
  /** Returns true once the fault has had its effect. A run without this evidence proves nothing. */
  evidence?(context: FaultContext, injected: Injected): boolean | Promise<boolean>;
  /** The effects that the fault has without the controls of `cluster`. */
  readonly effects?: readonly (typeof CUSTOM_FAULT_EFFECTS)[number][];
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
