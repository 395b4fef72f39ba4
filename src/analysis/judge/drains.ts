import {
  spread,
  withoutDrains,
  type HistoryEvent,
  type MalformedDrain,
  type Model,
} from '../../../checker/linearizability.ts';
import type { ReadHistory } from '../histories/read.ts';

/** A history in which each drain was replaced by single dequeues. */
export interface DrainedHistory {
  readonly type: 'drained';
  readonly history: ReadHistory;
  /** How many drains ran while other operations used the same queue. */
  readonly crowded: number;
}

/**
 * Replaces each drain of a queue by single dequeues (see `withoutDrains`).
 *
 * @param model - undefined when it will be guessed
 * @returns undefined when there are no drains, or when the model is not that of a queue
 */
export function withDrainsApart(
  history: ReadHistory,
  model: Model | undefined,
): DrainedHistory | MalformedDrain | undefined {
  const isQueue = model?.structure === 'queue' || model?.structure === 'bag';
  if (model !== undefined && !isQueue) return undefined;
  const apart = withoutDrains(history.columns, history.events);
  if (apart?.type !== 'undrained') return apart;
  const { startOf, columns, crowded } = apart;
  const lines = history.lines ?? Int32Array.from({ length: history.events }, (_, at) => at + 1);
  const moved = (event: HistoryEvent): HistoryEvent => ({
    ...event,
    index: startOf[event.index] as number,
  });
  const nemesis = history.nemesis.map(moved);
  const its = { ...history, columns, nemesis, lines: spread(lines, startOf) };
  return { type: 'drained', history: its, crowded };
}
