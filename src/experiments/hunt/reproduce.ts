import { lookUpShape } from '../../../nemesis/index.ts';
import { lowerConfidenceBound } from '../../analysis/statistics/proportion.ts';
import { isInjectedFault, toSchedule } from '../../harness/faults/schedule-file.ts';
import { parseDuration, SECOND } from '../../lib/duration.ts';
import { pickOptions } from '../../lib/options/values.ts';
import { plural } from '../../lib/text.ts';
import type { LoadedRunDirectory } from '../../report/index.ts';
import type { Recurrence } from '../outcome/recurrence.ts';
import { FIRST_TRIAL_FAULT_NS, type TrialFault } from './schedules.ts';
import {
  chooseNextReproduction,
  countRepeats,
  type FaultSubset,
  noteFailureWithoutFaults,
  type Repeat,
  type Reproduction,
  type ReproductionCounts,
  type ShrinkPolicy,
} from './shrink.ts';
import type { SearchSpace } from './space.ts';
import { detachRound } from './trial-rounds.ts';
import {
  durationForFaults,
  type Trial,
  TRIAL_WITHOUT_FAULTS_NS,
  type TrialResult,
} from './trial.ts';
import { selectSettings } from '../../plan/shared-run.ts';

const CONFIDENCE = 0.95;
export const MEASUREMENT_RUNS = 10;
/** A shrunk schedule that passes this often in a row failed by luck, and is abandoned. */
const UNLUCKY_PASSES = 4;
const NARROWING_RUNS = 4;
/** If one failure sufficed, lucky runs would remove faults until the replay rarely fails. */
const POLICY: ShrinkPolicy = { runsMax: 3, required: 2 };
/** The usual time for the start, the final reads and the check of a run. */
const TRIAL_OVERHEAD_NS = 5 * SECOND;
/** The last faults before a failure are tried on their own first. */
const RECENT_FAULTS = 2;
/** Removed faults leave gaps, which are shortened to the longest remaining fault or to this time. */
const GAP_NS_MIN = 2 * SECOND;

export interface ReproduceOptions {
  /** Runs a trial several times at once, and returns the results of the completed runs. */
  readonly repeat: (trial: Trial, times: number) => Promise<readonly Recurrence[]>;
  /** The options of the trial with only its failing workload; undefined if it has no other. */
  readonly alone?: Trial['options'] | undefined;
  readonly jobs: number;
  /** The duration of the failed trial. */
  readonly trialSeconds: number;
  /** Returns the remaining time; 0 after an interruption. */
  readonly secondsLeft: () => number;
  readonly report: (line: string) => void;
}

/** Returns how many consecutive passes have at most the error rate, if the true rate is at its lower bound. */
export function countPassesToConfirm(
  counts: ReproductionCounts,
  errorRate: number = 1 - CONFIDENCE,
): number | null {
  const { failed, runs, otherFindings = 0 } = counts;
  if (failed === 0) return null;
  // A run with another finding may pass once that one is fixed, so it must not raise the rate.
  const rate = lowerConfidenceBound({ count: failed, of: runs + otherFindings }, CONFIDENCE);
  return Math.ceil(Math.log(errorRate) / Math.log(1 - rate));
}

/** Removes the faults that had not started when a trial stopped, and names the sites of the others. */
export function dropUnusedFaults(trial: Trial, record: LoadedRunDirectory): Trial {
  const { faults, storage, statistics } = record;
  const [plan, firstStart] = [trial.faults, storage?.firstStart?.hit];
  const how = { victims: 'planned', plan, firstStart, lookUpShape } as const;
  const injected = faults.filter(isInjectedFault);
  const { startNs = 0, endNs = 0 } = statistics ?? {};
  // The failure may have needed the time without faults that preceded it.
  const quietNs = endNs - Math.max(startNs, ...injected.map(({ healedNs }) => healedNs));
  const { faults: used } = toSchedule(injected, how);
  const pinned = { ...trial, options: { ...trial.options, ...pinAuditFaults(record) } };
  return withFaults(pinned, used, Math.min(quietNs, plannedQuietNs(trial)));
}

/** Returns the option that keeps the audit of a replay as it was, even if `survives` changes. */
export function pinAuditFaults({
  manifest,
  faults,
}: Pick<LoadedRunDirectory, 'manifest' | 'faults'>): { readonly auditFaults?: string } {
  if (manifest?.audit === undefined) return {};
  return { auditFaults: faults.some(({ isAudit }) => isAudit) ? manifest.audit.faults : 'none' };
}

/** Returns the time from the end of the last fault to the end of the load. */
function plannedQuietNs({ faults, options }: Trial): number {
  const endNs = Math.max(0, ...faults.map(({ atNs, durationNs }) => atNs + durationNs));
  return (parseDuration(options.duration ?? '') ?? 0) - endNs;
}

/** Returns `ReproduceOptions.alone`. */
export function keepFailingWorkload(
  { options }: Trial,
  result: TrialResult,
  space: SearchSpace,
): Trial['options'] | undefined {
  const names = options.workload?.split(',') ?? [];
  const workload = result.failures?.[0]?.workload;
  const found = space.workloads.flat().find((one) => one.workload.name === workload)?.workload;
  if (names.length < 2 || found === undefined) return undefined;
  return {
    ...options,
    workload: found.name,
    set: selectSettings(options.set ?? [], [found]),
  };
}

/** Tries the last round with the failing workload alone, and then each of these two reductions. */
async function narrowTrial(whole: Trial, options: ReproduceOptions, runs: number): Promise<Trial> {
  const { alone, repeat, report, secondsLeft, jobs } = options;
  const { round } = whole.faults.at(-1) ?? {};
  const last = whole.faults.filter((one) => one.round === round);
  const ofRound =
    last.length < whole.faults.length ? withFaults(whole, detachRound(last)) : undefined;
  const withAlone = (trial: Trial): Trial => ({
    ...trial,
    options: { ...alone, ...pickOptions(trial.options, ['duration']) },
  });
  const attempts = [
    ['the last round with one workload', alone && ofRound && withAlone(ofRound)],
    ['the last round', ofRound],
    ['one workload', alone && withAlone(whole)],
  ] as const;
  const reservedSeconds = secondsLeft() / 2;
  for (const [label, trial] of attempts) {
    if (trial === undefined) continue;
    for (let done = 0; done < runs && secondsLeft() > reservedSeconds; done += jobs) {
      const results = await repeat(trial, Math.min(jobs, runs));
      const failed = results.filter((one) => one === 'recurred').length;
      report(`trying ${label}: failed ${failed} of ${results.length}`);
      if (failed > 0) return trial;
    }
  }
  return whole;
}

/**
 * Shrinks the schedule of a failed trial, and then measures how often the result fails. The runs
 * that selected the schedule are not part of the measurement, which they would bias.
 */
export async function shrinkAndMeasure(
  failed: Trial,
  options: ReproduceOptions,
): Promise<{ readonly trial: Trial; readonly reproduction: Reproduction }> {
  const narrow = await narrowTrial(failed, options, NARROWING_RUNS);
  const seconds = Math.min(options.trialSeconds, estimateSeconds(narrow));
  const shrunk = await shrinkFaults(narrow, { ...options, trialSeconds: seconds });
  const wasUnlucky = narrow !== failed && shrunk.reproduction.failed === 0;
  return wasUnlucky && options.secondsLeft() > 0 ? shrinkFaults(failed, options) : shrunk;
}

export function estimateSeconds({
  options,
  quietTimeNs = 0,
}: Pick<Trial, 'options' | 'quietTimeNs'>): number {
  const durationNs = parseDuration(options.duration ?? '') ?? Infinity;
  return (quietTimeNs + durationNs + TRIAL_OVERHEAD_NS) / SECOND;
}

async function shrinkFaults(
  whole: Trial,
  options: ReproduceOptions,
): Promise<{ readonly trial: Trial; readonly reproduction: Reproduction }> {
  const { jobs, trialSeconds, secondsLeft, repeat, report } = options;
  const all = whole.faults.map((_, i) => i + 1);
  const trialWith = (some: FaultSubset): Trial =>
    some === all
      ? whole
      : withFaults(whole, closeGaps(whole.faults.filter((_, i) => some.includes(i + 1))));
  /** Adds runs to `repeats`, and returns the counts of their faults. */
  const runRound = async (faults: FaultSubset, times: number, repeats: Repeat[], label: string) => {
    const results = await repeat(trialWith(faults), times);
    repeats.push(...results.map((recurrence) => ({ faults, recurrence })));
    const counts = countRepeats(repeats, faults);
    const { failed, runs, otherFindings } = counts;
    const others = otherFindings === undefined ? '' : `, and ${otherFindings} with another finding`;
    report(`${label}: failed ${failed} of ${runs}${others}`);
    return counts;
  };

  const tried = Array.from({ length: POLICY.required }, (): Repeat => {
    return { faults: all, recurrence: 'recurred' };
  });
  // Most failures need a fault, so the attempt without any gets a single round.
  if (all.length > 0) tried.push({ faults: [], recurrence: 'absent' });
  const active = all.slice(-RECENT_FAULTS);
  const measurementSeconds = Math.ceil(MEASUREMENT_RUNS / jobs) * trialSeconds;
  const reservedSeconds = Math.min(secondsLeft() / 2, measurementSeconds);
  /** The smaller schedules that failed, in order of decreasing size. */
  const working: FaultSubset[] = [];
  while (secondsLeft() > reservedSeconds) {
    const { next } = chooseNextReproduction({ all, active }, tried, POLICY);
    if (next === undefined) break;
    const label = `trying ${next.length} of ${plural(all.length, 'fault')}`;
    const { failed } = await runRound(next, Math.min(jobs, POLICY.runsMax), tried, label);
    if (failed >= POLICY.required) working.push(next);
  }

  for (;;) {
    const faults = working.pop() ?? all;
    const measured: Repeat[] = [];
    const label = `repeating with ${plural(faults.length, 'fault')}`;
    while (measured.length < MEASUREMENT_RUNS && secondsLeft() > 0) {
      const times = Math.min(jobs, MEASUREMENT_RUNS - measured.length);
      const { failed, runs } = await runRound(faults, times, measured, label);
      if (faults !== all && failed === 0 && runs >= UNLUCKY_PASSES) break;
    }
    const counts = {
      ...countRepeats(measured, faults),
      ...noteFailureWithoutFaults(tried, faults),
    };
    const reproduction = { ...counts, passesToConfirm: countPassesToConfirm(counts) };
    // Without time for another measurement, the schedule that failed most recently is reported.
    if (counts.failed > 0 || faults === all || secondsLeft() <= 0)
      return { trial: trialWith(faults), reproduction };
  }
}

function withFaults(trial: Trial, faults: readonly TrialFault[], quietNs = 0): Trial {
  const leastNs = faults.length === 0 ? TRIAL_WITHOUT_FAULTS_NS : 0;
  const duration = durationForFaults(faults, trial.options, Math.max(leastNs, quietNs));
  return { ...trial, faults, options: { ...trial.options, duration } };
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
