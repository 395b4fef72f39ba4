import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { RangeNs } from '../profile.ts';

/** Returns true with the given probability. */
export function drawBernoulli(random: SeededRandomGenerator, probability: number): boolean {
  return random.float() < probability;
}

/** Draws an integer so that each order of magnitude is equally likely. */
export function logUniform(random: SeededRandomGenerator, min: number, max: number): number {
  return Math.round(min * (max / min) ** random.float());
}

/** Picks a choice with a probability proportional to its weight. */
export function pickWeighted<T>(
  random: SeededRandomGenerator,
  choices: readonly (readonly [number, T])[],
): T {
  const total = choices.reduce((sum, [weight]) => sum + weight, 0);
  let left = random.float() * total;
  for (const [weight, choice] of choices) {
    left -= weight;
    if (left < 0) return choice;
  }
  return random.pick(choices)[1];
}

/** Draws a range that starts within the bounds and ends at most `spread` times higher. */
export function drawRangeNs(
  random: SeededRandomGenerator,
  { minNs, maxNs, spread }: RangeNs & { readonly spread: number },
): RangeNs {
  const low = logUniform(random, minNs, maxNs);
  return { minNs: low, maxNs: logUniform(random, low, low * spread) };
}
