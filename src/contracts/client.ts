import type { Json } from '../../checker/index.ts';

/** An operation that a workload requests from the store. */
export interface Invocation {
  readonly f: string;
  readonly key?: string;
  readonly value: Json;
}

/** The node that served an operation and its state, if the target reports them. */
export interface ServedByMetadata {
  readonly servedBy?: string;
  readonly term?: number;
  readonly appliedIndex?: number;
}

/** The outcome of an operation. An ambiguous outcome is a regular result, not an exception. */
export type Completion =
  | ({
      readonly type: 'ok';
      readonly value: Json;
      readonly applied?: boolean;
      /**
       * True if the client itself went to `servedBy`. The request then crossed no link, and says
       * nothing about the data of the first node.
       */
      readonly isRedirected?: boolean;
    } & ServedByMetadata)
  /** The operation certainly did not happen: it was never sent, or the response says so. */
  | ({
      readonly type: 'fail';
      /** True for a watch that reported no error, but delivered nothing. */
      readonly isStalled?: boolean;
    } & StoreError &
      ServedByMetadata)
  /**
   * The operation may have happened or may happen later: a timeout, reset, empty response or bare
   * 5xx.
   */
  | ({ readonly type: 'info' } & StoreError & ServedByMetadata);

export interface StoreError {
  readonly error: string;
  /** Set if the store no longer has the revision or the lease that the request names. */
  readonly missing?: 'revision' | 'lease';
  /** For a missing revision: the oldest one from which a watch can start, if the store names it. */
  readonly oldestRevision?: number;
}

/**
 * A logical client with one connection to one node. It runs one operation at a time and never
 * retries. After an `info` completion, its owner replaces it with a client under a new process id.
 */
export interface Client extends AsyncDisposable {
  /**
   * Performs an operation. Never rejects because of the store or the network.
   *
   * @param deadlineNs - the time limit of the operation, in nanoseconds from now
   */
  invoke(invocation: Invocation, deadlineNs: number): Promise<Completion>;
}
