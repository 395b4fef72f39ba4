import { type Edges, REAL_TIME, SESSION } from './edges.ts';
import { NEVER, NO_PROCESS, type TransactionHistory } from './history.ts';

/**
 * Adds who had ended before whom began. Each moment at which transactions begin after others have
 * ended is a junction, so that the number of edges stays linear.
 */
export function addRealTime(
  { size, events, invoke, complete }: TransactionHistory,
  happened: Uint8Array,
  edges: Edges,
): void {
  const ended = new Int32Array(events).fill(-1);
  for (let i = 0; i < size; i++) {
    const end = complete[i] as number;
    if (happened[i] === 1 && end !== NEVER) ended[end] = i;
  }
  let junction = -1;
  let isPassed = true;
  let at = 0;
  for (let i = 0; i < size; i++) {
    if (happened[i] === 0) continue;
    for (; at < (invoke[i] as number); at++) {
      const before = ended[at] as number;
      if (before < 0) continue;
      if (isPassed) {
        const next = edges.junction();
        if (junction >= 0) edges.add(junction, next, REAL_TIME);
        junction = next;
        isPassed = false;
      }
      edges.add(before, junction, REAL_TIME);
    }
    if (junction < 0) continue;
    edges.add(junction, i, REAL_TIME);
    isPassed = true;
  }
}

/** Adds which transaction came next in each process. */
export function addSessions(
  { size, process, complete }: TransactionHistory,
  happened: Uint8Array,
  edges: Edges,
): void {
  const last = new Map<number, number>();
  for (let i = 0; i < size; i++) {
    const its = process[i] as number;
    if (happened[i] === 0 || its === NO_PROCESS) continue;
    const before = last.get(its);
    if (before !== undefined) edges.add(before, i, SESSION);
    // A crashed transaction may take effect after the later ones of its process.
    if (complete[i] !== NEVER) last.set(its, i);
  }
}
