import type { Clock } from '../../contracts/clock.ts';
import type { Client, Completion, Invocation } from '../../contracts/client.ts';
import type { NodeId } from '../../contracts/names.ts';

/** An operation that is about to start. */
export interface OperationToInvoke {
  readonly process: number;
  readonly node: NodeId;
  readonly invocation: Invocation;
  /** The scheduled start in an open loop; undefined in a closed loop. */
  readonly intendedNs: number | undefined;
}

/** An operation whose invocation has been recorded. */
export interface StartedOperation extends OperationToInvoke {
  /** The scheduled start. It is earlier than `invokedNs` if an open loop fell behind. */
  readonly intendedNs: number;
  /** The time of the invocation in the history. */
  readonly invokedNs: number;
}

/**
 * Writes the history. Both methods are synchronous, and their call order is the order of the
 * history: call `invoke` before the request is sent, and `complete` after the response arrives.
 */
export interface OperationRecorder {
  invoke(operation: OperationToInvoke): StartedOperation;
  complete(operation: StartedOperation, completion: Completion): void;
}

/** The dependencies of a logical client. */
export interface ClientDependencies {
  readonly clock: Clock;
  readonly recorder: OperationRecorder;
  /** Creates a connection to a node. The connection opens during its first operation. */
  readonly connect: (node: NodeId, process: number) => Client;
  /** How long one operation may take, in nanoseconds. */
  readonly deadlineNs: number;
  /** A client's pause after a `fail`, which keeps a closed loop from flooding a failing node. */
  readonly pauseAfterFailNs: number;
}
