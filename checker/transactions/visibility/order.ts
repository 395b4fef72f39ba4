import type { CheckContext } from '../context.ts';
import { type DependencyEdges, SESSION_EDGE } from '../edges.ts';
import { buildGraph, findStrongComponents, reverseGraph } from '../graph.ts';
import { COMMITTED } from '../history.ts';
import type { Task } from '../task.ts';
import type { WriteIndex } from '../writes.ts';
import type { ReadSources } from './sources.ts';

/** The part of the commit order that is known before any visibility rule applies. */
export interface KnownCommitOrder {
  /** The position of each node in a topological order that is close to the order of invocation. */
  readonly rank: Int32Array;
  /** The previous committed transaction in the session of each transaction, or -1. */
  readonly sessionBefore: Int32Array;
  /** The next committed transaction in the session of each committed transaction, or -1. */
  readonly sessionAfter: Int32Array;
}

/** The input of a pass that finds the writes that are visible to each read. */
export interface VisibilityScan extends CheckContext, KnownCommitOrder {
  readonly writes: WriteIndex;
  readonly reads: ReadSources;
}

/**
 * Receives a write that is visible to a read of the same key. A pass may omit a write that is known
 * to precede another visible write or the source of the read.
 */
export type VisibleWriteCallback = (write: number, read: number) => void;

/**
 * @param kinds - a bit mask of the edge kinds that the commit order must respect
 * @returns undefined if these edges have a cycle
 */
export function* findKnownCommitOrder(
  { history, meter }: CheckContext,
  edges: DependencyEdges,
  kinds: number,
): Task<KnownCommitOrder | undefined> {
  const reversed = yield* reverseGraph(yield* buildGraph(edges, kinds, meter), meter);
  const rank = yield* findStrongComponents(reversed, meter);
  // In an acyclic graph, each node is its own component.
  if (rank.length > 0 && !rank.includes(rank.length - 1)) return undefined;
  const sessionBefore = new Int32Array(history.size).fill(-1);
  const sessionAfter = new Int32Array(history.size).fill(-1);
  const { from, to, kind } = edges.columns();
  yield* meter.forEach(edges.count, 1, (i) => {
    if (((kind[i] as number) & kinds) !== SESSION_EDGE) return;
    const later = to[i] as number;
    sessionBefore[later] = from[i] as number;
    if (history.outcome[later] === COMMITTED) sessionAfter[from[i] as number] = later;
  });
  return { rank, sessionBefore, sessionAfter };
}
