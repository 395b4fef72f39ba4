import {
  spread,
  withoutDrains,
  type HistoryEvent,
  type MalformedDrain,
  type Model,
} from '../../../checker/linearizability.ts';
import type { ReadHistory } from '../histories/read.ts';

/** A history in which each drain has been expanded into single dequeues. */
export interface DrainedHistory {
  readonly type: 'drained';
  readonly history: ReadHistory;
  /** The number of drains that overlapped other operations on the same queue. */
  readonly overlappedDrains: number;
}

/**
 * Expands each drain into dequeues. Returns undefined if there are no drains or `model` is not a
 * queue; `model` is undefined if it has yet to be inferred.
 */
export function expandDrains(
  history: ReadHistory,
  model: Model | undefined,
): DrainedHistory | MalformedDrain | undefined {
  const isQueue = model?.structure === 'queue' || model?.structure === 'bag';
  if (model !== undefined && !isQueue) return undefined;
  const apart = withoutDrains(history.columns, history.events);
  if (apart?.type !== 'undrained') return apart;
  const { startOf, columns, crowded: overlappedDrains } = apart;
  const lines = history.lines ?? Int32Array.from({ length: history.events }, (_, at) => at + 1);
  const moved = (event: HistoryEvent): HistoryEvent => ({
    ...event,
    index: startOf[event.index] as number,
  });
  const nemesis = history.nemesis.map(moved);
  const its = { ...history, columns, nemesis, lines: spread(lines, startOf) };
  return { type: 'drained', history: its, overlappedDrains };
}
