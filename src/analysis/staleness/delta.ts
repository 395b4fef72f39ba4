/** A measure of a history (Δ or k), or a lower bound on it. */
export interface ExactValueOrLowerBound {
  /** Null if no finite value suffices. */
  readonly value: number | null;
  /** False if `value` is only a lower bound. */
  readonly isExact: boolean;
}

/**
 * Finds the smallest Δ for which a register is Δ-atomic: it becomes linearizable when every read is
 * invoked Δ nanoseconds earlier (Golab, Li, Shah: Analyzing consistency properties for fun and
 * profit, PODC 2011).
 *
 * @param times - from `eventTimes`
 * @param least - a positive lower bound. It is tried first, because it is usually the result
 * @param isDeltaAtomic - true for a Δ that spans the history; undefined if it cannot decide
 */
export function findSmallestDelta(
  times: Float64Array,
  least: number,
  isDeltaAtomic: (deltaNs: number) => boolean | undefined,
): ExactValueOrLowerBound & { readonly value: number } {
  const isLeastEnough = isDeltaAtomic(least);
  if (isLeastEnough !== false) return { value: least, isExact: isLeastEnough === true };
  let tooSmall = least;
  let enough = Math.ceil((times.at(-1) as number) - (times[0] as number));
  for (;;) {
    // The result is usually close to the lower bound, so the probe at most doubles it.
    const probe = Math.min(2 * tooSmall, tooSmall + Math.floor((enough - tooSmall) / 2));
    // Above 2^53, adjacent doubles differ by more than 1, so the loop cannot wait for a width of 1.
    if (!(tooSmall < probe && probe < enough)) return { value: enough, isExact: true };
    const isEnough = isDeltaAtomic(probe);
    if (isEnough === undefined) return { value: tooSmall + 1, isExact: false };
    if (isEnough) enough = probe;
    else tooSmall = probe;
  }
}
