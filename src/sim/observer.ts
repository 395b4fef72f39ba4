import type { ChangeResponse, MembershipChange } from '../raft/driver/membership.ts';
import type { StoreResponse, Request } from '../raft/driver/requests.ts';
import type { EnvironmentEventKind } from './coverage/names.ts';
import type { PortCall } from './node-ports.ts';
import type { RestoredState } from '../raft/core/core.ts';
import type { ApplyOutcome } from '../raft/kv/state-machine.ts';
import type { SnapshotEvent } from '../raft/driver/ports.ts';
import type { WalRecords } from '../raft/driver/wal.ts';
import type { Entry, Input, NodeId, Ready } from '../raft/core/types.ts';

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
  started?(incarnation: Incarnation, restored: RestoredState, tornBytes: number): void;
  stopped?(incarnation: Incarnation, stop: StopReason): void;
  /** Called with the inputs and the output of each step of the Raft core. */
  stepped?(incarnation: Incarnation, inputs: readonly Input[], ready: Ready): void;
  /** Called when records are written. They are durable once the file is synced to `end`. */
  written?(
    incarnation: Incarnation,
    file: string,
    end: number,
    records: readonly WalRecords[],
  ): void;
  /** Called when the first `bytes` of a file have become durable. */
  synced?(node: NodeId, file: string, bytes: number): void;
  /** @param applied - the result of a command; undefined for other entries */
  applied?(incarnation: Incarnation, entry: Entry, applied: ApplyOutcome | undefined): void;
  snapshot?(incarnation: Incarnation, event: SnapshotEvent): void;
  /** Called when a client request reaches a node. */
  submitted?(incarnation: Incarnation, request: number, what: Request): void;
  /** Called when a node sends a response. From then on the client may know the outcome. */
  answered?(incarnation: Incarnation, request: number, answer: StoreResponse): void;
  /** Called when a membership change reaches a node. Changes and requests share one id sequence. */
  changeSubmitted?(incarnation: Incarnation, request: number, change: MembershipChange): void;
  changeAnswered?(incarnation: Incarnation, request: number, answer: ChangeResponse): void;
  happened?(what: EnvironmentEvent): void;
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
    started(incarnation, restored, tornBytes) {
      for (const one of observers) one.started?.(incarnation, restored, tornBytes);
    },
    stopped(incarnation, stop) {
      for (const one of observers) one.stopped?.(incarnation, stop);
    },
    stepped(incarnation, inputs, ready) {
      for (const one of observers) one.stepped?.(incarnation, inputs, ready);
    },
    written(incarnation, file, end, records) {
      for (const one of observers) one.written?.(incarnation, file, end, records);
    },
    synced(node, file, bytes) {
      for (const one of observers) one.synced?.(node, file, bytes);
    },
    applied(incarnation, entry, applied) {
      for (const one of observers) one.applied?.(incarnation, entry, applied);
    },
    snapshot(incarnation, event) {
      for (const one of observers) one.snapshot?.(incarnation, event);
    },
    submitted(incarnation, request, what) {
      for (const one of observers) one.submitted?.(incarnation, request, what);
    },
    answered(incarnation, request, answer) {
      for (const one of observers) one.answered?.(incarnation, request, answer);
    },
    changeSubmitted(incarnation, request, change) {
      for (const one of observers) one.changeSubmitted?.(incarnation, request, change);
    },
    changeAnswered(incarnation, request, answer) {
      for (const one of observers) one.changeAnswered?.(incarnation, request, answer);
    },
    happened(what) {
      for (const one of observers) one.happened?.(what);
    },
  };
}
