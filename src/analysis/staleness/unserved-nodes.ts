import type { Columns } from '../../../checker/index.ts';
import { compareNodeNames } from './rows.ts';

/** A node that received reads and served none. It has no figure, and proves no limit. */
export interface UnservedNode {
  readonly node: string;
  /** The number of its reads that the client had to send elsewhere. All others failed. */
  readonly redirected: number;
}

const READ_FUNCTIONS: ReadonlySet<string> = new Set(['read', 'get']);

/** A node that forwards a read has served it. A node that received only writes is not listed. */
export function listUnservedNodes(history: Columns): readonly UnservedNode[] {
  const { nodes, node, servedBy, isRedirected, returnTime } = history;
  const isRead = history.functions.map((f) => READ_FUNCTIONS.has(f));
  // A failed read has no row, and leaves only the name of its node.
  const silent = new Set(nodes.keys());
  const [asked, serving] = [new Set<number>(), new Set<number>()];
  const redirected = new Int32Array(nodes.length);
  for (let row = 0; row < history.size; row++) {
    const [first, server] = [node[row] as number, servedBy[row] as number];
    const isOk = returnTime[row] !== Infinity;
    if (isOk) for (const one of [first, server]) silent.delete(one);
    if (isRead[history.f[row] as number] !== true) continue;
    asked.add(first);
    if (!isOk) continue;
    serving.add(server);
    if (isRedirected[row] === 1) redirected[first] = (redirected[first] ?? 0) + 1;
    else serving.add(first);
  }
  return nodes
    .flatMap((name, i) =>
      (asked.has(i) || silent.has(i)) && !serving.has(i)
        ? { node: name, redirected: redirected[i] as number }
        : [],
    )
    .toSorted((a, b) => compareNodeNames(a.node, b.node));
}

/** Omits the followers that send their clients to the leader, in a store that is meant to do so. */
export function omitRedirectingNodes<Entry extends { readonly node: string | null }>(
  entries: readonly Entry[],
  unserved: readonly UnservedNode[],
): readonly Entry[] {
  return entries.filter(
    ({ node }) => !unserved.some((one) => one.node === node && one.redirected > 0),
  );
}

export function describeUnservedNode({ node, redirected }: UnservedNode): string {
  return `${node} served no read${redirected === 0 ? '' : `, and redirected ${redirected}`}`;
}
