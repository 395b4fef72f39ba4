import { type DependencyEdges, REAL_TIME_EDGE, SESSION_EDGE } from './edges.ts';
import { NEVER_COMPLETED_POSITION, NO_PROCESS, type TransactionHistory } from './history.ts';
import type { WorkMeter, Task } from './task.ts';

/** Adds the session edges, and the real-time edges if the history records real time. */
export function* addTimeOrderEdges(
  history: TransactionHistory,
  happened: Uint8Array,
  edges: DependencyEdges,
  meter: WorkMeter,
): Task {
  yield* addSessionEdges(history, happened, edges, meter);
  if (history.lacksRealTime !== true) yield* addRealTimeEdges(history, happened, edges, meter);
}

/**
 * Adds the real-time edges. Each point at which transactions start after others have ended becomes
 * a junction, which keeps the number of edges linear.
 */
export function* addRealTimeEdges(
  { size, events, invoke, complete }: TransactionHistory,
  happened: Uint8Array,
  edges: DependencyEdges,
  meter: WorkMeter,
  kind: number = REAL_TIME_EDGE,
): Task {
  const ended = new Int32Array(events).fill(-1);
  for (let i = 0; i < size; i++) {
    const end = complete[i] as number;
    if (happened[i] === 1 && end !== NEVER_COMPLETED_POSITION) ended[end] = i;
  }
  let junction = -1;
  let isPassed = true;
  let at = 0;
  yield* meter.forEach(size, 3, (i) => {
    if (happened[i] === 0) return;
    for (; at < (invoke[i] as number); at++) {
      const before = ended[at] as number;
      if (before < 0) continue;
      if (isPassed) {
        const next = edges.addAuxiliaryNode();
        if (junction >= 0) edges.add(junction, next, kind);
        junction = next;
        isPassed = false;
      }
      edges.add(before, junction, kind);
    }
    if (junction < 0) return;
    edges.add(junction, i, kind);
    isPassed = true;
  });
}

/** Adds an edge from each transaction to the next one of its process. */
function* addSessionEdges(
  { size, process, complete }: TransactionHistory,
  happened: Uint8Array,
  edges: DependencyEdges,
  meter: WorkMeter,
): Task {
  const last = new Map<number, number>();
  yield* meter.forEach(size, 3, (i) => {
    const session = process[i] as number;
    if (happened[i] === 0 || session === NO_PROCESS) return;
    const before = last.get(session);
    if (before !== undefined) edges.add(before, i, SESSION_EDGE);
    // A crashed transaction may take effect after the later ones of its process.
    if (complete[i] !== NEVER_COMPLETED_POSITION) last.set(session, i);
  });
}
