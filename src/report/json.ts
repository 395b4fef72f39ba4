import type { FaultRecord } from '../contracts/fault-record.ts';
import type { AnomalyKindTally } from '../results/anomalies.ts';
import type { StorageUsage } from '../contracts/storage.ts';
import type { AuditRecord } from '../results/audit.ts';
import type { Diagnosis, Violation } from '../results/diagnosis.ts';
import type {
  ClusterFinding,
  EarlyStopReason,
  SanityCheckFailure,
  TimestampedNodeExit,
  HarnessErrorRecord,
} from '../results/cluster-log.ts';
import type { KnownViolationsReport } from '../results/expectations.ts';
import type { FootprintRecord } from '../results/manifest.ts';
import type { TestedProgram } from '../results/program.ts';
import type { LoadGenerationStats } from '../analysis/statistics/load.ts';
import type { RunStatisticsSnapshot, ThresholdResult } from '../analysis/statistics/snapshot.ts';
import { exitCodeName } from './text/exit.ts';
import { describeUntestedFailover } from './text/faults.ts';
import type { RunResults, LoadedRunDirectory } from './record.ts';
import { listThresholdResults } from './thresholds.ts';
import { markVacuousVerdictUnknown } from '../results/nothing-proved.ts';
import type { JudgeVerdict } from '../results/verdict.ts';
import { viewVerdict } from './verdicts/index.ts';
import type { OmittedRequest } from '../contracts/absent-keys.ts';
import { describeLingeringDamage } from './lingering-damage.ts';
import type { ExcuseDecision, LossCheck } from '../results/excuses.ts';

/**
 * The schema version of the `--json` documents. It changes when a field is removed or changes its
 * meaning, not when one is added. Durations and timestamps are nanoseconds since the start of the
 * run, and absent values are `null`. `gong check` prints one line per file; see
 * `results/check-line.ts`.
 */
export const JSON_SCHEMA_VERSION = 1;

/** The output of `gong run --json`, which `gong report --json` extends. */
export interface RunJson {
  /** The version of this format. It changes only if a field is removed or changes its meaning. */
  readonly schema: typeof JSON_SCHEMA_VERSION;
  /** The exit code. Null if the run did not finish. */
  readonly exit: number | null;
  /** The name of the exit code, such as `pass` or `violation`. */
  readonly meaning: string | null;
  /** Whether a signal interrupted the run. */
  readonly interrupted: boolean;
  /** Why and when the run stopped early. Null if the clients ran for the full duration. */
  readonly endedEarly: EarlyStopReason | null;
  /** The path of the run directory. */
  readonly directory: string;
  /** The seed of the fault plan and the generated operations. */
  readonly seed: string | null;
  /** The name of the target. */
  readonly target: string | null;
  /** The server program that was tested. Null for older runs that did not record the program. */
  readonly program: TestedProgram | null;
  /** The name of the workload. Several names are separated by commas. */
  readonly workload: string | null;
  /** The number of nodes, without spare nodes. */
  readonly nodes: number | null;
  /** The round-trip times between the nodes, in words. Present only with `--rtt`. */
  readonly rtt?: string;
  /** The bug that `--defect` planted in every node. */
  readonly plantedBug: string | null;
  /** The `keyPrefix` and `description` of the written data, and whether it `stays`. Present only for a running cluster. */
  readonly footprint?: FootprintRecord;
  /** The contents of `verdict.json`. `valid` is `unknown` if no operation completed. */
  readonly verdict: JudgeVerdict | null;
  /** The violations of the history, in one form for every check. Excused ones are included. */
  readonly violations: readonly Violation[];
  /** The contents of `stats.json`. */
  readonly statistics: RunStatisticsSnapshot | null;
  /** How well the clients kept to the requested load. */
  readonly load: LoadGenerationStats | null;
  /** The result of each `--threshold`. */
  readonly thresholds: readonly ThresholdResult[];
  /** The record of each fault, with its outcome and its evidence. */
  readonly faults: readonly FaultRecord[];
  /** The result of the audit. Null if the run had no audit. */
  readonly audit: AuditRecord | null;
  /** The file operations of the nodes. Present only if the nodes ran under the system call filter. */
  readonly storage?: StorageUsage;
  /** The ids of the sanity checks that passed. */
  readonly gatesKept: readonly string[];
  /** The sanity checks that failed, each with its id and an explanation. */
  readonly gateFailures: readonly SanityCheckFailure[];
  /** The nodes that exited unexpectedly. Crashes have `"finding": "node-crashed"`. */
  readonly unexpectedExits: readonly TimestampedNodeExit[];
  /** The results of the protocol checks and of `--progress-timeout`. */
  readonly clusterFindings: readonly ClusterFinding[];
  /** The errors outside the system under test, each with `code`, `what`, `why` and its own `exit` code. */
  readonly errors: readonly HarnessErrorRecord[];
  /** The skipped checks, the failures of the live checker, and an untested failover. They do not affect the verdict. */
  readonly notes: readonly string[];
  /** How the known violations of `--expect` matched. Null without that option. */
  readonly expectations: KnownViolationsReport | null;
  /** The violations by kind, most serious first. Null if the run did not finish. */
  readonly anomalies: readonly AnomalyKindTally[] | null;
  /** The same violations by diagnosis. Null if the run did not finish. */
  readonly diagnoses: readonly Diagnosis[] | null;
  /** Present if the history has violations. */
  readonly excuses?: ExcuseDecision;
  /** Present if a declared loss may explain a violation. */
  readonly losses?: LossCheck;
  /** If present, why the run tested no durability. */
  readonly untestedDurability?: string;
  /** If present, each `request` on absent keys that the run did not test, and `why`. */
  readonly omittedRequests?: readonly OmittedRequest[];
  /** Present only for several workloads: this object for each one. The verdict, the statistics and the other results above are then those of the worst workload. */
  readonly workloads?: readonly RunJson[];
}

/** The output of `gong report --json`. */
export interface ReportJson extends RunJson {
  readonly files: readonly string[];
  /** One explanation for each missing or corrupt file of the run. */
  readonly missing: readonly string[];
}

/** The output of `gong ls --json`. */
export interface RunListJson {
  readonly schema: typeof JSON_SCHEMA_VERSION;
  /** The runs, newest first. */
  readonly runs: readonly ListedRun[];
  /** The number of runs, regardless of `--limit`. */
  readonly total: number;
}

/** One run directory. A field is null if the run crashed, is running or has corrupt files. */
export interface ListedRun {
  readonly directory: string;
  /** The start time, in ISO 8601 format. */
  readonly startedAt: string | null;
  readonly valid: boolean | 'unknown' | null;
  /** The isolation level that `valid` refers to; absent for linearizability. */
  readonly isolation?: string;
  /** For an eventual model, the property that `valid` refers to, such as `convergent`. */
  readonly property?: string;
  /** The anomalies that `--allow` tolerated at that level. */
  readonly allow?: readonly string[];
  /** The number of completed operations. If it is 0, `--json` prints `valid` as `unknown`. */
  readonly completed: number | null;
  readonly exit: number | null;
  /** The exit code's name, `known` for an excused violation, or `no end` if unfinished. */
  readonly meaning: string;
  readonly workload: string | null;
  readonly target: string | null;
  readonly plantedBug: string | null;
  readonly nodes: number | null;
  readonly nemesis: string | null;
  /** The `--set` values of the command line, as `NAME=VALUE`. */
  readonly set: readonly string[];
  readonly okPerSecond: number | null;
  readonly p99Ns: number | null;
  /** How long the clients ran. */
  readonly durationNs: number | null;
  readonly seed: string | null;
}

export type RunIdentifyingFields = Pick<
  RunJson,
  | 'directory'
  | 'seed'
  | 'target'
  | 'program'
  | 'workload'
  | 'nodes'
  | 'rtt'
  | 'plantedBug'
  | 'footprint'
>;

export function buildRunJson(facts: RunResults, identity: RunIdentifyingFields): RunJson {
  const { verdict, statistics, load, faults, gateFailures, exits, outcome } = facts;
  const omittedRequests = (facts.workloads ?? [facts]).flatMap(
    (one) => one.outcome?.omittedRequests ?? [],
  );
  return {
    schema: JSON_SCHEMA_VERSION,
    exit: outcome?.exit ?? null,
    meaning: outcome === undefined ? null : exitCodeName(outcome.exit),
    interrupted: outcome?.interrupted ?? false,
    endedEarly: outcome?.endedEarly ?? null,
    ...identity,
    verdict: verdict === undefined ? null : markVacuousVerdictUnknown(verdict),
    violations: verdict === undefined ? [] : viewVerdict(verdict).listViolations(),
    statistics: statistics ?? null,
    load: load ?? null,
    thresholds: listThresholdResults(facts),
    faults,
    audit: facts.audit ?? null,
    ...(facts.storage && { storage: facts.storage }),
    gatesKept: outcome?.gatesKept ?? [],
    gateFailures,
    unexpectedExits: exits,
    clusterFindings: facts.findings,
    errors: outcome?.errors ?? [],
    notes: [
      ...(outcome?.notes ?? []),
      describeUntestedFailover(faults) ?? [],
      describeLingeringDamage(faults),
    ].flat(),
    expectations: outcome?.expectations ?? null,
    anomalies: outcome?.anomalies ?? null,
    diagnoses: outcome?.diagnoses ?? null,
    ...(outcome?.excuses && { excuses: outcome.excuses }),
    ...(outcome?.losses && { losses: outcome.losses }),
    ...(outcome?.untestedDurability && { untestedDurability: outcome.untestedDurability }),
    ...(omittedRequests.length > 0 && { omittedRequests }),
    ...(facts.workloads && {
      workloads: facts.workloads.map((one) =>
        buildRunJson(one, { ...identity, workload: one.name, directory: one.directory }),
      ),
    }),
  };
}

export function buildReportJson(record: LoadedRunDirectory, files: readonly string[]): ReportJson {
  const { manifest, paths, missing } = record;
  const identity = {
    directory: paths.root,
    seed: manifest?.seed ?? null,
    target: manifest?.target ?? null,
    program: manifest?.program ?? null,
    workload: manifest?.workload ?? null,
    nodes: manifest?.nodes ?? null,
    ...(manifest?.rtt !== undefined && { rtt: manifest.rtt }),
    plantedBug: manifest?.plantedBug ?? null,
    ...(manifest?.footprint && { footprint: manifest.footprint }),
  };
  return { ...buildRunJson(record, identity), files, missing };
}
