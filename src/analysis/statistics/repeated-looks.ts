import { LEVELS } from './repeated-levels.ts';

/** What is measured later changes no answer: more than a night's worth of pairs. */
export const LOOKS_MAX = 1000;

/** Fewer pairs cannot tell anything with the usual chance to be wrong. */
export const PAIRS_MIN = 8;
/** Until then looks err about equally often; later ones less and less, as few measurements get there. */
const FAVOURED = 50;

/**
 * How strict a look is, that is the chance that it alone finds a difference where there is none.
 *
 * Who looks after every pair, and ends as soon as a test says "different", is wrong far more often than
 * that test's level says. Group sequential methods give each look a stricter level, such that the chance of
 * ever being wrong is kept; intervals at these levels hold at all looks together (Jennison & Turnbull 1989,
 * Interim analyses: the repeated confidence interval approach).
 *
 * How strict that must be depends on how the rank sums of successive looks hang together. Where nothing
 * differs, the sign of each value is the toss of a coin, whatever its size. So this is the same for all
 * measurements, and was simulated once: `npm run statistics:levels` writes the table. One thing is assumed,
 * that values scatter equally at all times. In simulations of 60 looks in which they scatter more and more,
 * 5.6 % were wrong instead of 4.6 %, and 7 % where each value outweighed all before it.
 *
 * The shape was chosen among several: it tells a great difference after eight pairs, and has the best chance
 * with 20 to 60 of them.
 *
 * @param strictness - level of the first look that can tell anything
 */
export function levelAt(look: number, strictness: number): number {
  return strictness * Math.sqrt(PAIRS_MIN / look) * Math.min(1, FAVOURED / look);
}

/** The level of the first look with which all together are wrong with this chance. */
export function strictnessFor(chance: number): number {
  const [first, last] = [LEVELS[0], LEVELS.at(-1)];
  if (first === undefined || last === undefined) return 0;
  if (!(chance <= first.chance && chance >= last.chance)) {
    throw new RangeError(`a chance to be wrong from ${last.chance} to ${first.chance}: ${chance}`);
  }
  return between(chance, 'chance', 'level');
}

/**
 * How probable it is, when nothing differs, that any look finds what one found whose own test gave `pValue`.
 *
 * @returns nothing below the smallest chance of the table: that one instead
 */
export function chanceOfAnyLook(look: number, pValue: number): number {
  const strictness = pValue / levelAt(look, 1);
  const [first, last] = [LEVELS[0], LEVELS.at(-1)];
  if (first === undefined || last === undefined || strictness > first.level) return 1;
  return strictness <= last.level ? last.chance : between(strictness, 'level', 'chance');
}

/** Reads the table between its rows, along a line of logarithms. */
function between(value: number, from: 'chance' | 'level', to: 'chance' | 'level'): number {
  const next = Math.max(
    1,
    LEVELS.findIndex((row) => row[from] <= value),
  );
  const [above, below] = [LEVELS[next - 1], LEVELS[next]];
  if (above === undefined || below === undefined)
    throw new RangeError(`${value} is not in the table`);
  const share = Math.log(above[from] / value) / Math.log(above[from] / below[from]);
  return above[to] * (below[to] / above[to]) ** share;
}
