import type { NodeId } from '../../contracts/names.ts';
import type { SeccompFilter } from '../native/launch-command.ts';

/** Sets the offset of the nodes' wall clocks, or without `aheadNs` only examines them. */
export interface ClockRequest {
  readonly nodes: readonly NodeId[];
  readonly aheadNs?: number;
}

/** The nodes that had read their clocks since the previous step. */
export type ClockResponse = readonly NodeId[];

export type TracerRequest =
  | ({ readonly type: 'clocks' } & ClockRequest)
  /** Follows the launcher of a node, and all its descendants. */
  | { readonly type: 'attach'; readonly node: NodeId; readonly pid: number }
  /** Under a tracer, the state of a process does not distinguish a pause from a stop in a call. */
  | { readonly type: 'is-paused'; readonly pid: number };

/** The tracer first sends the filter for the nodes, and then responds to each request in order. */
export type TracerResponse = SeccompFilter | ClockResponse | boolean;
