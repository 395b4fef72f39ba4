import type { Brand } from '../lib/brand.ts';

/** The name of a node: `n1`, `n2`, … */
export type NodeId = Brand<string, 'NodeId'>;
export function nodeId(name: string): NodeId {
  return name as NodeId;
}

/** A directed link that carries the traffic from one node to another. */
export interface Link {
  readonly from: NodeId;
  readonly to: NodeId;
}
