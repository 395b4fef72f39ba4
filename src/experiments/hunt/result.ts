import type { AnomalyKind } from '../../contracts/anomaly.ts';
import type { OmittedRequest } from '../../contracts/absent-keys.ts';
import type { ExitCode } from '../../lib/exit-codes.ts';
import type { AuditOmission } from '../../results/audit.ts';
import type { FindingDiagnosis } from '../../results/diagnosis.ts';
import type { StorageUsage } from '../../contracts/storage.ts';
import type { SiteCoverage } from '../../results/storage-coverage.ts';
import type { TurnRecord } from './turn-record.ts';
import type { Reproduction } from './shrink.ts';
import {
  decideOutcome,
  type FailureReason,
  type OverallOutcome,
  provedNothingReason,
} from '../outcome/outcome.ts';
import { type SearchRun, tolerateInconclusiveRuns } from '../outcome/run-class.ts';
import type { FailureKind } from '../../results/finding.ts';
import type { TestedProgram } from '../../results/program.ts';

export const HUNT_SCHEMA_VERSION = 1;

/** The remedy for whatever the budget left untested. */
export const LONGER_SEARCH = 'pass a longer --budget, or --continue';

export interface TrialCounts {
  readonly passed: number;
  readonly failed: number;
  /** The trials that proved nothing, reached no verdict or had an infrastructure error. */
  readonly inconclusive: number;
  /** The trials that the budget, a signal or the finding of another trial has ended. Absent without any. */
  readonly interrupted?: number;
}

export interface HuntFinding {
  /** A name such as `store: not linearizable (register, stale-read)`. */
  readonly name: string;
  /** The kind that a repeat must show, and the kind of the violation in the name. Absent in older results. */
  readonly kind?: FailureKind | undefined;
  readonly anomaly?: AnomalyKind | undefined;
  readonly exit: ExitCode;
  readonly sentence: string;
  /** Null unless the finding is a violation of the history. Absent in older results. */
  readonly diagnosis?: FindingDiagnosis | null;
  /** The last storage fault before the failure, in words; empty without one. Absent in older results. */
  readonly place?: readonly string[];
  /** The classes of the faults that had begun before the failure. Absent in older results. */
  readonly priorFaults?: readonly string[] | undefined;
  /** The number of the first trial with this finding, and its end since the start of the hunt. */
  readonly trial: number;
  readonly foundNs: number;
  /** The run directory of that trial. */
  readonly directory: string;
  /** A run of the replay file that failed alike. Absent unless shrinking has reduced the trial. */
  readonly shrunkDirectory?: string;
  readonly replayFile: string;
  /** The shell command that replays the file. */
  readonly command: string;
  /** The number of faults in the trial and in the replay file. */
  readonly trialFaults: number;
  readonly faults: number;
  /** The faults that the trial injected before it ended. Absent in older results. */
  readonly injectedFaults?: number;
  /** Present if the failure occurred in a run without any fault, even of an audit. */
  readonly needsNoFaults?: true;
  /** Null with `--no-shrink`, for a known finding, and for one that appeared in a repeat of another one. */
  readonly reproduction: Reproduction | null;
}

export interface ScenarioTurn {
  readonly name: string;
  readonly hasReachedGoal: boolean;
}

/** A trial of the search. The runs that shrink a finding are not logged. */
export interface LoggedTrial {
  readonly number: number;
  /** The workload and read mode, such as `register/lease`. Of several, the one with the worst result. */
  readonly load: string;
  /** The kind of trial in the plan, and the read mode. Absent in older results. */
  readonly kind?: string | undefined;
  readonly readMode?: string | undefined;
  /** The first scenario; absent if the trial has none. */
  readonly scenario?: string | undefined;
  /** Whether that scenario brought about its situation. */
  readonly hasReachedGoal?: boolean | undefined;
  /** All workloads, and all scenarios that started. Older results lack these two fields. */
  readonly loads?: readonly { readonly load: string; readonly exit: ExitCode }[];
  readonly scenarios?: readonly ScenarioTurn[];
  readonly exit: ExitCode;
  /** Why the trial has neither passed nor failed. Absent in older results. */
  readonly why?: string | undefined;
  /** The end of the trial since the start of the hunt. */
  readonly endedNs: number;
  /** Absent in older results. */
  readonly durationNs?: number;
  /** The number of injected faults of each kind. */
  readonly faults: Readonly<Record<string, number>>;
  readonly newStates: number;
  /** The run directory, if the trial has a new finding or excused violations, or has ended in an outage. */
  readonly directory?: string | undefined;
}

export interface ScenarioCoverage {
  readonly name: string;
  readonly trials: number;
  /** The trials that passed and reached the goal of the scenario. */
  readonly reached: number;
  /** Those trials for each read mode of the hunt. Absent in older results. */
  readonly reachedByMode?: Readonly<Record<string, number>>;
  /** Whether the end of the budget interrupted a further trial. */
  readonly wasInterrupted?: boolean;
  /** Why the hunt could not use the scenario; null if it could. */
  readonly obstacle: string | null;
  /** True if the target cannot tell whether a node has installed a snapshot, which the goal needs. */
  readonly isUnobservable?: true;
}

/** A kind of fault that no passed trial injected. */
export interface UntestedFault {
  readonly kind: string;
  /** Whether the target lists the fault in `survives`. */
  readonly isSurvived: boolean;
  /** The way to enable the fault, such as `pass --cluster docker`. */
  readonly remedy: string;
}

export interface AuditCoverage {
  /** The passed trials whose audit read under another leader, and those that read after a restart. */
  readonly changedLeader: number;
  readonly restarted: number;
  /** The distinct reasons for omitted steps. */
  readonly omitted: readonly AuditOmission[];
}

/** The output of `gong hunt --json` and the contents of `hunt.json`. */
export interface HuntResult extends OverallOutcome {
  readonly schema: typeof HUNT_SCHEMA_VERSION;
  readonly meaning: string;
  /** The start time in ISO 8601 format. */
  readonly startedAt: string;
  readonly seed: string;
  readonly target: string;
  /** The program of the first trial that reported a version. Absent in older results. */
  readonly program?: TestedProgram;
  readonly plantedBug: string | null;
  /** The values of `--set`. Absent in older results. */
  readonly set?: readonly string[];
  /** The round-trip times between the nodes, in words. Present only with `--rtt`. */
  readonly rtt?: string;
  /** The duration of the search, without shrinking. */
  readonly searchNs: number;
  /** The time for shrinking and repeating the findings. Absent without any, and in older results. */
  readonly shrinkNs?: number;
  /** Present if `--request-limit` has ended the search or the shrinking. */
  readonly hasReachedRequestLimit?: true;
  readonly trials: TrialCounts;
  /** The trials in the order in which they ended. */
  readonly trialLog: readonly LoggedTrial[];
  /** Null if no election was observed. */
  readonly failoverNs: number | null;
  /** The number of distinct cluster states. */
  readonly states: number;
  /** The passed trials of each workload, and the faults of each kind that they injected. */
  readonly workloads: Readonly<Record<string, number>>;
  readonly faults: Readonly<Record<string, number>>;
  /** Older results lack the next six fields. This one counts the faults above that showed their evidence. */
  readonly effectiveFaults?: number;
  readonly scenarios?: readonly ScenarioCoverage[];
  readonly audits?: AuditCoverage;
  readonly untestedFaults?: readonly UntestedFault[];
  /** The workloads that the hunt could use, but that no passed trial had. */
  readonly untestedWorkloads?: readonly string[];
  /** The requests on absent keys that every passed trial with such tests has omitted. Absent in older results. */
  readonly omittedRequests?: readonly OmittedRequest[];
  /** The sites of the passed trials; null if none ran under the system call filter. */
  readonly storage?: (SiteCoverage & Pick<StorageUsage, 'unobservedFiles' | 'hasOnlyGrown'>) | null;
  /** The lines in the logs of the passed trials that match each of the target's `huntLogPatterns`. */
  readonly logLines?: Readonly<Record<string, number>>;
  /** The record from which `--continue` starts. Absent in older results. */
  readonly turns?: TurnRecord;
  readonly findings: readonly HuntFinding[];
  /** The first protocol warning, if a target that does not declare Raft caused one. */
  readonly warning: string | null;
  /** The reason and the run directory of the last trial that was inconclusive or ended the hunt. */
  readonly lastProblem: { readonly why: string; readonly directory: string | null } | null;
}

/**
 * Inconclusive trials fail a hunt only if they are the majority and no trial has failed.
 *
 * @param contendedPasses - these passes tested no fault, so they do not outweigh inconclusive trials
 */
export function decideHuntOutcome(
  { failed, inconclusive, passed: allPassed }: TrialCounts,
  runs: readonly SearchRun[],
  problems: readonly FailureReason[],
  contendedPasses = 0,
): OverallOutcome {
  const passed = allPassed - contendedPasses;
  const provedNothing = failed === 0 && (passed === 0 || inconclusive > passed);
  const text =
    (passed === 0 ? 'no trial passed' : 'most trials were inconclusive') +
    (contendedPasses > 0 ? `, apart from ${contendedPasses} without faults` : '');
  return decideOutcome(tolerateInconclusiveRuns(runs), [
    ...problems,
    ...(provedNothing ? [provedNothingReason(text)] : []),
  ]);
}
