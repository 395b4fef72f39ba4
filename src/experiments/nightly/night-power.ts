import { type Caught, isSignificantlyFewer, whyBlind } from './controls.ts';
import type { PastRun } from './night-log.ts';
import { CLIENT_BUGS } from '../../targets/client-bugs.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { hasTested } from './has-tested.ts';

export interface NightPower {
  /** The numbers of planted and detected bugs. */
  readonly controls: Caught;
  /** The part of `controls` that was planted in the client. Results of earlier versions lack it. */
  readonly clientControls?: Caught;
  /** Self-test runs whose violations `--expect` excused. They are not in `controls`. */
  readonly maskedControls?: number;
  /** Self-test runs in which the store crashed although the bug was in the client. They are not in `controls`. */
  readonly controlCrashes?: readonly PastRun[];
  readonly earlierControls: Caught;
  /** The reason why the nightly run proved nothing; null if its self-tests passed. */
  readonly blind: string | null;
}

/** @param earlier - the runs of earlier nightly runs of the same suite */
export function measurePower(tonight: readonly PastRun[], earlier: readonly PastRun[]): NightPower {
  // Earlier versions ran node bugs with other flags, so those runs are not comparable.
  const comparable = earlier.filter((run) => run.plantedIn !== undefined || isInClient(run));
  const hasFinding = tonight.some(
    ({ purpose, finding }) => purpose === 'search' && finding !== undefined,
  );
  return {
    controls: countCaught(tonight),
    clientControls: countCaught(tonight.filter(isInClient)),
    maskedControls: tonight.filter(({ isMasked }) => isMasked === true).length,
    controlCrashes: tonight.filter(isStoreCrash),
    earlierControls: countCaught(comparable),
    // A real finding proves that the suite can detect bugs.
    blind: hasFinding ? null : (explainBlindness(tonight, comparable) ?? null),
  };
}

/** Real and simulated runs use different checkers, so each group is evaluated separately. */
function explainBlindness(
  tonight: readonly PastRun[],
  earlier: readonly PastRun[],
): string | undefined {
  const isSimulated = ({ seeds }: PastRun): boolean => seeds !== undefined;
  const isInNode = (run: PastRun): boolean => !isSimulated(run) && !isInClient(run);
  const compare = (isOfGroup: (run: PastRun) => boolean): string | undefined =>
    whyBlind(countCaught(tonight.filter(isOfGroup)), countCaught(earlier.filter(isOfGroup)));
  // Node bugs are harder to detect. Pooled with client bugs, a new mix would look like a drop.
  const hasFoundReal = countCaught(tonight.filter((run) => !isSimulated(run))).found > 0;
  const groups = hasFoundReal
    ? [isInClient, isInNode].filter((isOfGroup) => {
        const before = countCaught(earlier.filter(isOfGroup));
        return isSignificantlyFewer(countCaught(tonight.filter(isOfGroup)), before);
      })
    : [(run: PastRun) => !isSimulated(run)];
  return [...groups, isSimulated].map(compare).find((why) => why !== undefined);
}

/** Returns true if the store crashed in a self-test whose planted bug cannot explain a crash. */
export function isStoreCrash(run: PastRun): boolean {
  return isInClient(run) && (run.exit === EXIT.nodeCrashed || run.crash !== undefined);
}

function isInClient({ plantedBug = '' }: PastRun): boolean {
  return CLIENT_BUGS.has(plantedBug);
}

function countCaught(runs: readonly PastRun[]): Caught {
  const planted = runs
    .filter(
      ({ purpose, exit, isMasked }) =>
        purpose === 'control' && hasTested(exit) && isMasked !== true,
    )
    .filter((run) => !isStoreCrash(run));
  const found = planted.filter(({ exit }) => exit === EXIT.violation);
  return { planted: planted.length, found: found.length };
}
