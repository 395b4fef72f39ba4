import {
  type PlantedBugDetectionCounts,
  hasDetectionRateDropped,
  explainLowDetection,
} from './detection-rate.ts';
import { didRunTestStore } from './log.ts';
import type { LoggedRun } from './log-line.ts';
import { CLIENT_BUGS } from '../../targets/client-bugs.ts';
import { EXIT } from '../../lib/exit-codes.ts';

export interface SelfTestResults {
  readonly controls: PlantedBugDetectionCounts;
  /** The part of `controls` that was planted in the client. Results of earlier versions lack it. */
  readonly clientControls?: PlantedBugDetectionCounts;
  /** Self-test runs whose violations `--expect` excused. They are not in `controls`. */
  readonly maskedControls?: number;
  /** Self-test runs in which the store crashed although the bug was in the client. They are not in `controls`. */
  readonly controlCrashes?: readonly LoggedRun[];
  readonly earlierControls: PlantedBugDetectionCounts;
  /** The reason why the nightly run proved nothing; null if its self-tests passed. */
  readonly blind: string | null;
}

/** @param earlier - the runs of earlier nightly runs of the same suite */
export function evaluateSelfTests(
  current: readonly LoggedRun[],
  earlier: readonly LoggedRun[],
): SelfTestResults {
  // Earlier versions ran node bugs with other flags, so those runs are not comparable.
  const comparable = earlier.filter(
    (run) => run.plantedIn !== undefined || isBugPlantedInClient(run),
  );
  const hasFinding = current.some(
    ({ purpose, finding }) => purpose === 'search' && finding !== undefined,
  );
  return {
    controls: countPlantedBugsFound(current),
    clientControls: countPlantedBugsFound(current.filter(isBugPlantedInClient)),
    maskedControls: current.filter(({ isMasked }) => isMasked === true).length,
    controlCrashes: current.filter(isUnplantedStoreCrash),
    earlierControls: countPlantedBugsFound(comparable),
    // A real finding proves that the suite can detect bugs.
    blind: hasFinding ? null : (explainFailedSelfTests(current, comparable) ?? null),
  };
}

/** Real and simulated runs use different checkers, so each group is evaluated separately. */
function explainFailedSelfTests(
  current: readonly LoggedRun[],
  earlier: readonly LoggedRun[],
): string | undefined {
  const isSimulated = ({ seeds }: LoggedRun): boolean => seeds !== undefined;
  const isInNode = (run: LoggedRun): boolean => !isSimulated(run) && !isBugPlantedInClient(run);
  const compare = (isOfGroup: (run: LoggedRun) => boolean): string | undefined =>
    explainLowDetection(
      countPlantedBugsFound(current.filter(isOfGroup)),
      countPlantedBugsFound(earlier.filter(isOfGroup)),
    );
  // Node bugs are harder to detect. Pooled with client bugs, a new mix would look like a drop.
  const hasFoundReal = countPlantedBugsFound(current.filter((run) => !isSimulated(run))).found > 0;
  const groups = hasFoundReal
    ? [isBugPlantedInClient, isInNode].filter((isOfGroup) => {
        const before = countPlantedBugsFound(earlier.filter(isOfGroup));
        return hasDetectionRateDropped(countPlantedBugsFound(current.filter(isOfGroup)), before);
      })
    : [(run: LoggedRun) => !isSimulated(run)];
  return [...groups, isSimulated].map(compare).find((why) => why !== undefined);
}

/** Returns true if the store crashed in a self-test whose planted bug cannot explain a crash. */
export function isUnplantedStoreCrash(run: LoggedRun): boolean {
  return isBugPlantedInClient(run) && (run.exit === EXIT.nodeCrashed || run.crash !== undefined);
}

function isBugPlantedInClient({ plantedBug = '' }: LoggedRun): boolean {
  return CLIENT_BUGS.has(plantedBug);
}

function countPlantedBugsFound(runs: readonly LoggedRun[]): PlantedBugDetectionCounts {
  const planted = runs
    .filter(
      ({ purpose, exit, isMasked }) =>
        purpose === 'control' && didRunTestStore(exit) && isMasked !== true,
    )
    .filter((run) => !isUnplantedStoreCrash(run));
  const found = planted.filter(({ exit }) => exit === EXIT.violation);
  return { planted: planted.length, found: found.length };
}
