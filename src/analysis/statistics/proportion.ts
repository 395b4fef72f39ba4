/** A binomial sample: `count` occurrences in `of` runs. */
export interface BinomialSample {
  readonly count: number;
  readonly of: number;
}

/**
 * Returns the one-sided upper confidence bound of a proportion: 0 of 20 gives 14 %.
 *
 * @see Clopper & Pearson 1934, The use of confidence or fiducial limits
 */
export function upperConfidenceBound({ count, of }: BinomialSample, confidence = 0.95): number {
  if (!(Number.isInteger(count) && Number.isInteger(of) && 0 <= count && count <= of)) {
    throw new RangeError(`${count} occurrences in ${of} runs is not a valid proportion`);
  }
  if (count === of) return 1;
  // Bisect to machine precision: the probability of so few occurrences falls as the share grows.
  let [low, high] = [0, 1];
  for (let i = 0; i < 60; i++) {
    const middle = (low + high) / 2;
    if (binomialCdf({ count, of }, middle) > 1 - confidence) low = middle;
    else high = middle;
  }
  return low;
}

/** Returns the one-sided lower confidence bound of a proportion. */
export function lowerConfidenceBound({ count, of }: BinomialSample, confidence = 0.95): number {
  return 1 - upperConfidenceBound({ count: of - count, of }, confidence);
}

/** Returns the two-sided Clopper-Pearson confidence interval of a proportion. */
export function clopperPearsonInterval(
  observed: BinomialSample,
  confidence = 0.95,
): { readonly low: number; readonly high: number } {
  const each = (1 + confidence) / 2;
  return { low: lowerConfidenceBound(observed, each), high: upperConfidenceBound(observed, each) };
}

/**
 * Returns the two-sided 95 % Wilson score interval. It takes constant time, whereas the exact
 * interval takes seconds for a million observations.
 *
 * @see Wilson 1927, Probable inference, the law of succession, and statistical inference
 */
export function wilsonInterval({ count, of }: BinomialSample): {
  readonly low: number;
  readonly high: number;
} {
  const z = 1.959_964;
  const center = (count + z ** 2 / 2) / (of + z ** 2);
  const width = (z * Math.sqrt((count * (of - count)) / of + z ** 2 / 4)) / (of + z ** 2);
  return { low: count === 0 ? 0 : center - width, high: count === of ? 1 : center + width };
}

/** The binomial distribution function. Terms are computed as logarithms to avoid underflow. */
function binomialCdf({ count, of }: BinomialSample, share: number): number {
  let term = of * Math.log1p(-share);
  let chance = Math.exp(term);
  for (let i = 1; i <= count; i++) {
    term += Math.log((of - i + 1) / i) + Math.log(share) - Math.log1p(-share);
    chance += Math.exp(term);
  }
  return chance;
}
