import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { RESULT_PAGES, RESULT_FILES } from '../../results/paths.ts';
import { readStoredResult } from '../../results/stored-result.ts';
import { HUNT_SCHEMA_VERSION, type HuntResult } from './result.ts';
import { TURN_RECORD_SCHEMA } from './turn-record-schema.ts';

/** Each hunt has a directory in `results/hunts`. The runs of its findings are in `results/hunt`. */
export const HUNTS_DIRECTORY = 'hunts';
export const HUNT_FILE: string = RESULT_FILES.hunt.json;
export const HUNT_PAGE_FILE: string = RESULT_PAGES.hunt;

/** Checks the fields that the pages of other hunts and the listings rely on. */
const STORED_HUNT_SCHEMA = z.looseObject({
  schema: z.literal(HUNT_SCHEMA_VERSION),
  exit: z.int(),
  startedAt: z.string(),
  target: z.string(),
  trials: z.looseObject({ passed: z.int(), failed: z.int(), inconclusive: z.int() }),
  findings: z.array(z.looseObject({ name: z.string(), directory: z.string() })),
  // Older results lack these fields.
  set: z.array(z.string()).optional(),
  rtt: z.string().optional(),
  turns: TURN_RECORD_SCHEMA.optional(),
  reasons: z.array(z.unknown()).default([]),
  excused: z.array(z.unknown()).default([]),
  trialLog: z.array(z.looseObject({ load: z.string(), exit: z.int() })),
});

export interface StoredHunt {
  readonly directory: string;
  readonly result: HuntResult;
}

/** @throws UserError (`usage`, GONG-E294) */
export function readHunt(directory: string): StoredHunt {
  const result: unknown = readStoredResult(path.join(directory, HUNT_FILE), STORED_HUNT_SCHEMA);
  return { directory, result: result as HuntResult };
}

/** Returns the latest earlier hunts of the same target and planted bug, newest first. */
export function readEarlierHunts(
  { directory, result }: StoredHunt,
  countMax: number,
): readonly StoredHunt[] {
  const isEarlier = ({ result: other }: StoredHunt): boolean =>
    other.startedAt < result.startedAt &&
    other.target === result.target &&
    other.plantedBug === result.plantedBug;
  return readHunts(path.join(directory, '..')).filter(isEarlier).take(countMax).toArray();
}

/** Returns the latest hunt of the same target, planted bug and settings that has a record of turns. */
export function findHuntToContinue(
  resultsDir: string,
  { target, plantedBug, set = [] }: Pick<HuntResult, 'target' | 'plantedBug' | 'set'>,
): StoredHunt | undefined {
  return readHunts(path.join(resultsDir, HUNTS_DIRECTORY)).find(
    ({ result: other }) =>
      other.turns !== undefined &&
      other.target === target &&
      other.plantedBug === plantedBug &&
      isDeepStrictEqual(other.set?.toSorted(), set.toSorted()),
  );
}

/** Reads the hunts in a directory, newest first. */
function readHunts(parent: string): IteratorObject<StoredHunt> {
  // The names start with a timestamp, so they sort chronologically.
  const names = existsSync(parent) ? readdirSync(parent).toSorted().toReversed() : [];
  return names.values().flatMap((name) => {
    try {
      return [readHunt(path.join(parent, name))];
    } catch {
      // A corrupt hunt must not break the others.
      return [];
    }
  });
}
