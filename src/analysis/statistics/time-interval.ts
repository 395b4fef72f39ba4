/** A time interval, in nanoseconds since the run began. */
export interface TimeInterval {
  readonly startNs: number;
  readonly endNs: number;
  readonly durationNs: number;
}

export function makeInterval(startNs: number, endNs: number): TimeInterval {
  return { startNs, endNs, durationNs: endNs - startNs };
}

/** Returns the intersection of two intervals, or undefined if it has no length. */
export function intersectIntervals(a: TimeInterval, b: TimeInterval): TimeInterval | undefined {
  const startNs = Math.max(a.startNs, b.startNs);
  const endNs = Math.min(a.endNs, b.endNs);
  return startNs < endNs ? makeInterval(startNs, endNs) : undefined;
}

/** Merges touching or overlapping intervals and sorts the result. */
export function mergeIntervals(intervals: readonly TimeInterval[]): TimeInterval[] {
  const all: TimeInterval[] = [];
  for (const next of intervals.toSorted((a, b) => a.startNs - b.startNs)) {
    const last = all.at(-1);
    if (last === undefined || next.startNs > last.endNs) all.push(next);
    else all[all.length - 1] = makeInterval(last.startNs, Math.max(last.endNs, next.endNs));
  }
  return all;
}
