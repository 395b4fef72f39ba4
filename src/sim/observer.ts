import type { MembershipChangeResponse, RequestedVoterSet } from '../raft/driver/membership.ts';
import type { StoreResponse, Request } from '../raft/driver/requests.ts';
import type { EnvironmentEventKind } from './coverage/names.ts';
import type { PortCall } from './node-ports.ts';
import type { RestoredState } from '../raft/core/core.ts';
import type { ApplyOutcome } from '../raft/kv/state-machine.ts';
import type { SnapshotEvent } from '../raft/driver/ports.ts';
import type { AtomicWalUpdate } from '../raft/driver/wal.ts';
import type { Entry, RaftCoreInput, NodeId, Ready } from '../raft/core/types.ts';

/** One incarnation of a node. Each restart begins a new incarnation on the same disk. */
export interface Incarnation {
  readonly node: NodeId;
  /** The incarnation number, starting at 1. */
  readonly number: number;
}

/** Why a node went down. */
export type StopReason =
  /** The process was killed, and the page cache survives. */
  | { readonly type: 'killed' }
  /** Unsynced data is lost or torn. */
  | { readonly type: 'power-failure' }
  /** The node exited because of a disk error or a failed internal assertion. */
  | { readonly type: 'failed'; readonly error: unknown }
  /** The node refused to start because its data is damaged. */
  | { readonly type: 'refused'; readonly error: unknown };

/**
 * Receives every event of a simulated cluster before the event's consequences. Invariants, coverage
 * and traces are observers. An observer must not modify the simulation.
 */
export interface SimObserver {
  /** Called when a node has finished recovery and joins the cluster. */
  onNodeStarted?(incarnation: Incarnation, restored: RestoredState, tornBytes: number): void;
  onNodeStopped?(incarnation: Incarnation, stop: StopReason): void;
  /** Called with the inputs and the output of each step of the Raft core. */
  onRaftStep?(incarnation: Incarnation, inputs: readonly RaftCoreInput[], ready: Ready): void;
  /** Called when records are written. They are durable once the file is synced to `end`. */
  onWalWritten?(
    incarnation: Incarnation,
    file: string,
    end: number,
    records: readonly AtomicWalUpdate[],
  ): void;
  /** Called when the first `bytes` of a file have become durable. */
  onFileSynced?(node: NodeId, file: string, bytes: number): void;
  /** @param applied - the result of a command; undefined for other entries */
  onEntryApplied?(incarnation: Incarnation, entry: Entry, applied: ApplyOutcome | undefined): void;
  onSnapshotEvent?(incarnation: Incarnation, event: SnapshotEvent): void;
  /** Called when a client request reaches a node. */
  onClientRequest?(incarnation: Incarnation, request: number, what: Request): void;
  /** Called when a node sends a response. From then on the client may know the outcome. */
  onClientResponse?(incarnation: Incarnation, request: number, answer: StoreResponse): void;
  /** Called when a membership change reaches a node. Changes and requests share one id sequence. */
  onMembershipRequest?(incarnation: Incarnation, request: number, change: RequestedVoterSet): void;
  onMembershipResponse?(
    incarnation: Incarnation,
    request: number,
    answer: MembershipChangeResponse,
  ): void;
  onEnvironmentEvent?(what: EnvironmentEvent): void;
}

/** An event of the simulated network, disks, clocks or processes. */
export interface EnvironmentEvent {
  /** The name of a coverage counter, such as `message-lost`. */
  readonly kind: EnvironmentEventKind;
  readonly node?: NodeId;
  /** One line of trace text that does not repeat `kind` or `node`. */
  readonly detail?: string;
  /** For `crashed-at-port`: the call in which the process died. */
  readonly call?: PortCall;
  /** The encoded message that the event concerns. */
  readonly message?: Uint8Array;
}

/** Combines several observers into one. The methods are written out for speed. */
export function combineObservers(observers: readonly SimObserver[]): Required<SimObserver> {
  return {
    onNodeStarted(incarnation, restored, tornBytes) {
      for (const one of observers) one.onNodeStarted?.(incarnation, restored, tornBytes);
    },
    onNodeStopped(incarnation, stop) {
      for (const one of observers) one.onNodeStopped?.(incarnation, stop);
    },
    onRaftStep(incarnation, inputs, ready) {
      for (const one of observers) one.onRaftStep?.(incarnation, inputs, ready);
    },
    onWalWritten(incarnation, file, end, records) {
      for (const one of observers) one.onWalWritten?.(incarnation, file, end, records);
    },
    onFileSynced(node, file, bytes) {
      for (const one of observers) one.onFileSynced?.(node, file, bytes);
    },
    onEntryApplied(incarnation, entry, applied) {
      for (const one of observers) one.onEntryApplied?.(incarnation, entry, applied);
    },
    onSnapshotEvent(incarnation, event) {
      for (const one of observers) one.onSnapshotEvent?.(incarnation, event);
    },
    onClientRequest(incarnation, request, what) {
      for (const one of observers) one.onClientRequest?.(incarnation, request, what);
    },
    onClientResponse(incarnation, request, answer) {
      for (const one of observers) one.onClientResponse?.(incarnation, request, answer);
    },
    onMembershipRequest(incarnation, request, change) {
      for (const one of observers) one.onMembershipRequest?.(incarnation, request, change);
    },
    onMembershipResponse(incarnation, request, answer) {
      for (const one of observers) one.onMembershipResponse?.(incarnation, request, answer);
    },
    onEnvironmentEvent(what) {
      for (const one of observers) one.onEnvironmentEvent?.(what);
    },
  };
}
