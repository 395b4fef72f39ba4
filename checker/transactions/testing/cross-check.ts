import { type Level, LEVELS } from '../levels.ts';
import { verifyCycle } from '../verify-cycle.ts';
import { levelsByBruteForce } from './brute-force.ts';
import { simulateDatabase } from './database.ts';
import { drawBlindWrites, drawHistory } from './draw-history.ts';
import {
  type Checked,
  checkText,
  linesOf,
  type Objects,
  type SmallTransaction,
} from './small-history.ts';

type Verdict = Checked['verdict'];

/** @throws Error when a cycle of the verdict does not replay */
export function verified(small: readonly SmallTransaction[], objects: Objects): Verdict {
  const text = linesOf(small, objects);
  const { history, verdict } = checkText(text);
  const wrong = verdict.anomalies.find(({ cycle = [] }) => verifyCycle(history, cycle));
  if (wrong !== undefined)
    throw new Error(`${wrong.name} does not replay: ${wrong.sentences.join('; ')}\n${text}`);
  return verdict;
}

/** @throws Error when the checker and brute force differ on any level */
export function agreed(small: readonly SmallTransaction[], objects: Objects): Verdict {
  const verdict = verified(small, objects);
  const expected = levelsByBruteForce(small, objects);
  const level = LEVELS.find((its) => verdict.levels[its] !== expected.has(its));
  if (level === undefined) return verdict;
  throw new Error(
    `${level} is ${verdict.levels[level]}, but not by brute force:\n${linesOf(small, objects)}`,
  );
}

/** Compares random small histories with brute force. @returns each level that was the strongest of one */
export function compareRandom(objects: Objects, histories: number): ReadonlySet<Level> {
  const strongest = new Set<Level>();
  for (let seed = 0; seed < histories; seed++) {
    const small = seed % 25 === 24 ? drawBlindWrites(seed) : drawHistory(seed);
    for (const level of agreed(small, objects).strongest) strongest.add(level);
  }
  return strongest;
}

/**
 * Checks histories of a simulated database that keeps a level.
 *
 * @returns the levels that some history broke
 * @throws Error when a history is not found to keep the level
 */
export function checkSimulated(
  level: Level,
  objects: Objects,
  histories: number,
): ReadonlySet<Level> {
  const broken = new Set<Level>();
  for (let seed = 0; seed < histories; seed++) {
    const load = { seed, transactions: 20 + ((7 * seed) % 240), hasDelays: seed % 3 === 2 };
    const { levels } = verified(simulateDatabase(level, load), objects);
    if (levels[level] !== true)
      throw new Error(`${objects}, seed ${seed}: ${level} is ${levels[level]}`);
    for (const its of LEVELS) if (levels[its] === false) broken.add(its);
  }
  return broken;
}
