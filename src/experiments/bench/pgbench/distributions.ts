/** The distributions of pgbench's random functions. Each draws an offset from 0 to `count` - 1. */
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import { EvaluationError, type Integer, wrapInteger } from './values.ts';

export type Distribution = (
  random: SeededRandomGenerator,
  count: number,
  parameter: number,
) => number;

const WORD = 2 ** 32;

/** Draws an integer from `min` to `max`, inclusive. @throws EvaluationError */
export function drawInteger(
  random: SeededRandomGenerator,
  min: Integer,
  max: Integer,
  distribution: Distribution,
  parameter: number,
): Integer {
  if (min > max) throw new EvaluationError('the range of a random function is empty');
  if (typeof min === 'number' && typeof max === 'number' && max - min < Number.MAX_SAFE_INTEGER)
    return min + Math.min(distribution(random, max - min + 1, parameter), max - min);
  const count = BigInt(max) - BigInt(min) + 1n;
  if (count >= 2n ** 63n) throw new EvaluationError('the range of a random function is too large');
  // A double has too few bits to reach every integer of such a range.
  const offset =
    distribution === uniform
      ? (drawBits(random, 3) * count) >> 96n
      : BigInt(distribution(random, Number(count), parameter));
  return wrapInteger(BigInt(min) + (offset < count ? offset : count - 1n));
}

export const uniform: Distribution = (random, count) => Math.floor(drawFraction(random) * count);

/** Inverts the distribution function of an exponential distribution that ends at `parameter`. */
export const exponential: Distribution = (random, count, parameter) => {
  if (!(parameter > 0))
    throw new EvaluationError('the parameter of random_exponential must be positive');
  const fraction = -Math.log1p(drawFraction(random) * Math.expm1(-parameter)) / parameter;
  return Math.floor(fraction * count);
};

/** The Box-Muller transform, repeated until the result is within `parameter` standard deviations. */
export const gaussian: Distribution = (random, count, parameter) => {
  if (!(parameter >= 2))
    throw new EvaluationError('the parameter of random_gaussian must be at least 2');
  for (;;) {
    const radius = Math.sqrt(-2 * Math.log(1 - drawFraction(random)));
    const normal = radius * Math.cos(2 * Math.PI * drawFraction(random));
    if (Math.abs(normal) < parameter) return Math.floor((0.5 + normal / parameter / 2) * count);
  }
};

/**
 * Rejection from a Pareto distribution (Devroye, Non-Uniform Random Variate Generation, §X.6.1).
 * Candidates are drawn only within the range: with a parameter near 1, almost all others exceed it.
 */
export const zipfian: Distribution = (random, count, parameter) => {
  if (!(parameter >= 1.001 && parameter <= 1000))
    throw new EvaluationError('the parameter of random_zipfian must be from 1.001 to 1000');
  const shape = parameter - 1;
  /** The probability that a Pareto variate is below `1 + step` times its minimum. */
  const shareWithin = (step: number): number => -Math.expm1(-shape * Math.log1p(step));
  const [shareOfRange, shareOfFirst] = [shareWithin(count), shareWithin(1)];
  for (;;) {
    const rank = Math.floor(Math.exp(-Math.log1p(-drawFraction(random) * shareOfRange) / shape));
    if (drawFraction(random) * rank * shareWithin(1 / rank) <= shareOfFirst) return rank - 1;
  }
};

/** Draws an integer of `words` times 32 random bits. */
export function drawBits(random: SeededRandomGenerator, words: number): bigint {
  let bits = 0n;
  for (let i = 0; i < words; i++) bits = (bits << 32n) | BigInt(random.float() * WORD);
  return bits;
}

/** A number in [0, 1) with 53 random bits. With 32, some rows of a large table would be favored. */
function drawFraction(random: SeededRandomGenerator): number {
  return random.float() + Math.floor(random.float() * 2 ** 21) / 2 ** 53;
}
