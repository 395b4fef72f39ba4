import { lowerConfidenceBound } from '../../analysis/statistics/proportion.ts';
import { SECOND } from '../../lib/duration.ts';
import type { ExitCode } from '../../lib/exit-codes.ts';
import { plural } from '../../lib/text.ts';
import type { LoadedRunDirectory } from '../../report/index.ts';
import { FIRST_TRIAL_FAULT_NS, type TrialFault } from './schedules.ts';
import {
  chooseNextReproduction,
  type ReproductionCounts,
  wholeSchedule,
  WITHOUT_FAULTS,
} from './shrink.ts';
import { durationForFaults, type Trial } from './trial.ts';

const CONFIDENCE = 0.95;
export const MEASUREMENT_RUNS = 10;
/** A shrunk schedule that passes this often in a row failed by luck, and is abandoned. */
const UNLUCKY_PASSES = 4;
/** The last faults before a failure are tried on their own first. */
const RECENT_FAULTS = 2;
/** Removed faults leave gaps, which are shortened to the longest remaining fault or to this time. */
const GAP_NS_MIN = 2 * SECOND;

export interface Reproduction extends ReproductionCounts {
  /** The consecutive passes that would confirm a fix; null if the failure did not recur. */
  readonly passesToConfirm: number | null;
}

export interface ReproduceOptions {
  /** Runs a trial several times at once, and returns the exit codes of the completed runs. */
  readonly repeat: (trial: Trial, times: number) => Promise<readonly ExitCode[]>;
  readonly jobs: number;
  /** The exit code of the failure. */
  readonly exit: ExitCode;
  /** The duration of the failed trial. */
  readonly trialSeconds: number;
  /** Returns the remaining time; 0 after an interruption. */
  readonly secondsLeft: () => number;
  readonly report: (line: string) => void;
}

/** Returns how many consecutive passes are unlikely if the true rate is at its lower bound. */
export function countPassesToConfirm({ failed, runs }: ReproductionCounts): number | null {
  if (failed === 0) return null;
  const rate = lowerConfidenceBound({ count: failed, of: runs }, CONFIDENCE);
  return Math.ceil(Math.log(1 - CONFIDENCE) / Math.log(1 - rate));
}

/** Removes the faults that had not started when a trial stopped at its violation. */
export function dropUnusedFaults(trial: Trial, { faults }: LoadedRunDirectory): Trial {
  const used = trial.faults.filter((_, i) =>
    faults.some(({ fault, outcome }) => fault === i && outcome === 'injected'),
  );
  return withFaults(trial, used);
}

/**
 * Shrinks the schedule of a failed trial, and then measures how often the result fails. The runs
 * that selected the schedule are not part of the measurement, which they would bias.
 */
export async function shrinkAndMeasure(
  whole: Trial,
  options: ReproduceOptions,
): Promise<{ readonly trial: Trial; readonly reproduction: Reproduction }> {
  const working = await shrinkSchedule(whole, options);
  for (;;) {
    const trial = working.pop() ?? whole;
    const counts = await measureFailureRate(trial, trial !== whole, options);
    // Without time for another measurement, the schedule that failed most recently is reported.
    if (counts.failed > 0 || trial === whole || options.secondsLeft() <= 0)
      return { trial, reproduction: { ...counts, passesToConfirm: countPassesToConfirm(counts) } };
  }
}

/** Returns the smaller schedules that failed, in order of decreasing size. */
async function shrinkSchedule(whole: Trial, options: ReproduceOptions): Promise<Trial[]> {
  const { jobs, trialSeconds, secondsLeft, report } = options;
  const count = whole.faults.length;
  const numbers = whole.faults.map((_, i) => i + 1);
  const faults = { count, active: numbers.slice(-RECENT_FAULTS) };
  const tried = new Map([[wholeSchedule(faults).name, { runs: 1, failed: 1 }]]);
  // Most failures need a fault, so the attempt without any gets a single round.
  if (count > 0) tried.set(WITHOUT_FAULTS, { runs: 1, failed: 0 });
  const policy = { runsMax: Math.max(2, Math.min(jobs, 4)), required: 1 };
  const reservedSeconds = Math.min(
    secondsLeft() / 2,
    Math.ceil(MEASUREMENT_RUNS / jobs) * trialSeconds,
  );
  const working: Trial[] = [];
  while (secondsLeft() > reservedSeconds) {
    const next = chooseNextReproduction(faults, tried, policy);
    if (next.type !== 'try') break;
    const { name, faults: some } = next.attempt;
    const trial = withFaults(whole, closeGaps(whole.faults.filter((_, i) => some.includes(i + 1))));
    const before = tried.get(name) ?? { runs: 0, failed: 0 };
    const counts = await countFailures(trial, Math.min(jobs, policy.runsMax), before, options);
    tried.set(name, counts);
    report(
      `trying ${some.length} of ${plural(count, 'fault')}: failed ${counts.failed} of ${counts.runs}`,
    );
    if (counts.failed > 0) working.push(trial);
  }
  return working;
}

async function measureFailureRate(
  trial: Trial,
  mayAbandon: boolean,
  options: ReproduceOptions,
): Promise<ReproductionCounts> {
  const { jobs, secondsLeft, report } = options;
  let counts = { runs: 0, failed: 0 };
  while (counts.runs < MEASUREMENT_RUNS && secondsLeft() > 0) {
    const times = Math.min(jobs, MEASUREMENT_RUNS - counts.runs);
    counts = await countFailures(trial, times, counts, options);
    const size = plural(trial.faults.length, 'fault');
    report(`repeating with ${size}: failed ${counts.failed} of ${counts.runs}`);
    if (mayAbandon && counts.failed === 0 && counts.runs >= UNLUCKY_PASSES) break;
  }
  return counts;
}

async function countFailures(
  trial: Trial,
  times: number,
  before: ReproductionCounts,
  { repeat, exit }: ReproduceOptions,
): Promise<ReproductionCounts> {
  const exits = await repeat(trial, times);
  const failed = exits.filter((one) => one === exit).length;
  return { runs: before.runs + exits.length, failed: before.failed + failed };
}

function withFaults(trial: Trial, faults: readonly TrialFault[]): Trial {
  if (faults.length === 0) return { ...trial, faults };
  return { ...trial, faults, options: { ...trial.options, duration: durationForFaults(faults) } };
}

function closeGaps(faults: readonly TrialFault[]): readonly TrialFault[] {
  const gapNsMax = Math.max(GAP_NS_MIN, ...faults.map(({ durationNs }) => durationNs));
  let [endNs, shiftNs] = [FIRST_TRIAL_FAULT_NS, 0];
  return faults.map((fault) => {
    shiftNs += Math.max(0, fault.atNs - endNs - gapNsMax);
    endNs = Math.max(endNs, fault.atNs + fault.durationNs);
    return { ...fault, atNs: fault.atNs - shiftNs };
  });
}
