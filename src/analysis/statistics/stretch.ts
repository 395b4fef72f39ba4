/** A time interval, in nanoseconds since the run began. */
export interface Stretch {
  readonly startNs: number;
  readonly endNs: number;
  readonly durationNs: number;
}

export function stretch(startNs: number, endNs: number): Stretch {
  return { startNs, endNs, durationNs: endNs - startNs };
}

/** Returns the intersection of two intervals, or undefined if it has no length. */
export function overlap(a: Stretch, b: Stretch): Stretch | undefined {
  const startNs = Math.max(a.startNs, b.startNs);
  const endNs = Math.min(a.endNs, b.endNs);
  return startNs < endNs ? stretch(startNs, endNs) : undefined;
}

/** Merges touching or overlapping intervals and sorts the result. */
export function joined(stretches: readonly Stretch[]): Stretch[] {
  const all: Stretch[] = [];
  for (const next of stretches.toSorted((a, b) => a.startNs - b.startNs)) {
    const last = all.at(-1);
    if (last === undefined || next.startNs > last.endNs) all.push(next);
    else all[all.length - 1] = stretch(last.startNs, Math.max(last.endNs, next.endNs));
  }
  return all;
}
