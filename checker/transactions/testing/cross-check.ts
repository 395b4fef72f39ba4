import { violatesLevel } from '../anomaly.ts';
import { checkTransactions, type TransactionVerdict } from '../check.ts';
import { type Level, LEVELS, OPTIONAL_LEVELS, reportedLevels } from '../levels.ts';
import { verifyCycle } from '../verify-cycle.ts';
import { levelsByBruteForce } from './brute-force.ts';
import { simulateDatabase } from './database.ts';
import {
  generateBlindWrites,
  generateDirtyReadHistory,
  generateSmallHistory,
  addRandomInitialState,
  generateStaleReads,
  generateUnreadAppends,
  seededIntGenerator,
} from './draw-history.ts';
import {
  buildHistory,
  toJsonLines,
  type StoredObjectType,
  type InitialStateAndTiming,
  type SmallMicroOp,
  type SmallTransaction,
} from './small-history.ts';

/** Checks a history, and throws if a reported cycle fails verification. */
export function checkAndVerifyCycles(
  small: readonly SmallTransaction[],
  objects: StoredObjectType,
  setting: InitialStateAndTiming = {},
  wanted: Level = 'strict-serializable',
): TransactionVerdict {
  const history = buildHistory(small, objects, setting);
  const verdict = checkTransactions(history, { wanted });
  if ('message' in verdict) throw new Error(verdict.message);
  const wrong = verdict.anomalies.find(({ cycle = [] }) => verifyCycle(history, cycle));
  if (wrong === undefined) return verdict;
  const explanation = wrong.sentences.join('; ');
  throw new Error(
    `the ${wrong.name} cycle failed verification: ${explanation}\n${toJsonLines(small, objects)}`,
  );
}

/** Checks a history, and throws if the checker and brute force disagree on any level. */
export function checkAgainstBruteForce(
  small: readonly SmallTransaction[],
  objects: StoredObjectType,
  setting: InitialStateAndTiming = {},
  wanted?: Level,
): TransactionVerdict {
  const verdict = checkAndVerifyCycles(small, objects, setting, wanted);
  const expected = levelsByBruteForce(small, objects, setting);
  const level = reportedLevels(wanted).find((other) => verdict.levels[other] !== expected[other]);
  if (level === undefined) return verdict;
  throw new Error(
    `${level} is ${verdict.levels[level]}, but brute force ` +
      `disagrees:\n${JSON.stringify({ ...setting, wanted })}\n${toJsonLines(small, objects)}`,
  );
}

/** Generates a small history. A third have an initial state, and half of those no real time. */
export function generateRandomCase(seed: number): ReturnType<typeof addRandomInitialState> {
  const rare = { 0: generateUnreadAppends, 24: generateBlindWrites }[seed % 25];
  const small = (rare ?? (seed % 5 === 3 ? generateDirtyReadHistory : generateSmallHistory))(seed);
  return seed % 3 === 2 ? addRandomInitialState(seed, small) : { small, setting: {} };
}

/** Compares random small histories with brute force. Returns the strongest levels that occurred. */
export function compareWithBruteForce(
  objects: StoredObjectType,
  histories: number,
): ReadonlySet<Level> {
  const strongest = new Set<Level>();
  for (let seed = 0; seed < histories; seed++) {
    const { small, setting } = generateRandomCase(seed);
    // The verdicts must not depend on the level that is checked first.
    const wanted = LEVELS[Math.floor(seed / 3) % LEVELS.length];
    for (const level of checkAgainstBruteForce(small, objects, setting, wanted).strongest)
      strongest.add(level);
  }
  return strongest;
}

/** Compares the optional levels with brute force. Returns the names of the anomalies found. */
export function compareWeakLevelsWithBruteForce(
  objects: StoredObjectType,
  histories: number,
): ReadonlySet<string> {
  const names = new Set<string>();
  for (let seed = 0; seed < histories; seed++) {
    const { small, setting } =
      seed % 4 === 0
        ? generateRandomCase(seed / 4)
        : { small: generateStaleReads(seed), setting: {} };
    const wanted = OPTIONAL_LEVELS[seed % OPTIONAL_LEVELS.length];
    for (const { name } of checkAgainstBruteForce(small, objects, setting, wanted).anomalies)
      names.add(name);
  }
  return names;
}

/** Turns about half of the reads of a history into range reads. */
export function markRandomRanges(
  seed: number,
  small: readonly SmallTransaction[],
): readonly SmallTransaction[] {
  const draw = seededIntGenerator(~seed);
  return small.map((transaction) => ({
    ...transaction,
    steps: transaction.steps.map((step): SmallMicroOp =>
      step[0] === 'r' && draw(2) === 0 ? ['r', step[1], step[2], 'range'] : step,
    ),
  }));
}

/** Compares histories with range reads with brute force. Returns the strongest levels and anomalies. */
export function compareRangesWithBruteForce(
  objects: StoredObjectType,
  histories: number,
): ReadonlySet<string> {
  const names = new Set<string>();
  for (let seed = 0; seed < histories; seed++) {
    const { small, setting } =
      seed % 2 === 0
        ? generateRandomCase(seed / 2)
        : { small: generateStaleReads(seed), setting: {} };
    const wanted =
      seed % 5 === 0 ? 'repeatable-read' : LEVELS[Math.floor(seed / 3) % LEVELS.length];
    const { anomalies, levels, strongest } = checkAgainstBruteForce(
      markRandomRanges(seed, small),
      objects,
      setting,
      wanted,
    );
    // With the optional levels, two anomalies may share a name, of which only one is reported.
    for (const level of reportedLevels(wanted) === LEVELS ? [] : reportedLevels(wanted)) {
      if (anomalies.some((one) => violatesLevel(one, level)) === (levels[level] === false))
        continue;
      throw new Error(`seed ${seed}: the anomalies contradict the verdict on ${level}`);
    }
    for (const name of [...strongest, ...anomalies.map((one) => one.name)]) names.add(name);
  }
  return names;
}

/**
 * Checks histories of a simulated database that provides a level, and throws if one is not found to
 * satisfy it. Returns the levels that some history violated.
 */
export function checkSimulatedDatabase(
  level: Level,
  objects: StoredObjectType,
  histories: number,
): ReadonlySet<Level> {
  const broken = new Set<Level>();
  for (let seed = 0; seed < histories; seed++) {
    const load = { seed, transactions: 20 + ((7 * seed) % 240), hasDelays: seed % 3 === 2 };
    const { levels } = checkAndVerifyCycles(simulateDatabase(level, load), objects);
    if (levels[level] !== true)
      throw new Error(`${objects}, seed ${seed}: ${level} is ${levels[level]}`);
    for (const other of LEVELS) if (levels[other] === false) broken.add(other);
  }
  return broken;
}
