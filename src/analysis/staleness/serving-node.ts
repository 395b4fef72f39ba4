import type { Columns, Operation } from '../../../checker/index.ts';

/** Returns the node that served a read if known, otherwise the one that received and did not redirect it. */
export function servingNodeOf({ servedBy, node, isRedirected }: Operation): string | null {
  return servedBy ?? (isRedirected === true ? null : node) ?? null;
}

/** Like `servingNodeOf`, but returns an index into `nodes`, which is negative for an unknown node. */
export function servingNodeIndexOf({ node, servedBy, isRedirected }: Columns, row: number): number {
  const server = servedBy[row] as number;
  return server < 0 && isRedirected[row] === 0 ? (node[row] as number) : server;
}
