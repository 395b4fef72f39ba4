/** So often something was seen in so many runs. */
export interface Observed {
  readonly count: number;
  readonly of: number;
}

/**
 * The greatest share that is not ruled out: of 20 runs without a violation, "at most 14 %".
 *
 * @param confidence - chance that the true share is no greater
 * @see Clopper & Pearson 1934, The use of confidence or fiducial limits
 */
export function shareAtMost({ count, of }: Observed, confidence = 0.95): number {
  check({ count, of });
  if (count === of) return 1;
  // The greater the share, the less probable are so few.
  return whereTrueEnds((share) => chanceOfAtMost({ count, of }, share) > 1 - confidence);
}

/** The smallest share that is not ruled out. */
export function shareAtLeast({ count, of }: Observed, confidence = 0.95): number {
  return 1 - shareAtMost({ count: of - count, of }, confidence);
}

/** Both at once: the true share lies between them with this confidence. */
export function shareInterval(
  observed: Observed,
  confidence = 0.95,
): { readonly low: number; readonly high: number } {
  const each = (1 + confidence) / 2;
  return { low: shareAtLeast(observed, each), high: shareAtMost(observed, each) };
}

function check({ count, of }: Observed): void {
  if (!(Number.isInteger(count) && Number.isInteger(of) && 0 <= count && count <= of)) {
    throw new RangeError(`${count} of ${of} is no share`);
  }
}

/** Halves [0, 1] until the numbers have no more digits. @param is - true below some point, false above */
function whereTrueEnds(is: (share: number) => boolean): number {
  let [low, high] = [0, 1];
  for (let i = 0; i < 60; i++) {
    const middle = (low + high) / 2;
    if (is(middle)) low = middle;
    else high = middle;
  }
  return low;
}

/** Binomial distribution, added up in logarithms: its terms may be smaller than any number. */
function chanceOfAtMost({ count, of }: Observed, share: number): number {
  let term = of * Math.log1p(-share);
  let chance = Math.exp(term);
  for (let i = 1; i <= count; i++) {
    term += Math.log((of - i + 1) / i) + Math.log(share) - Math.log1p(-share);
    chance += Math.exp(term);
  }
  return chance;
}
