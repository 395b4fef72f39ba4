import type { FaultRecord } from '../contracts/fault-record.ts';
import type { FoundAnomaly } from '../results/anomalies.ts';
import type { EarlyEnd, GateFailure, NodeExit, RunError } from '../results/cluster-log.ts';
import type { AppliedExpectations } from '../results/expectations.ts';
import type { TestedProgram } from '../results/program.ts';
import type { LoadReport } from '../analysis/statistics/load.ts';
import type { RunStatisticsSnapshot, ThresholdResult } from '../analysis/statistics/snapshot.ts';
import { meaningOfExit } from './text/exit.ts';
import type { RunFacts, RunRecord } from './record.ts';
import { thresholdsOf } from './thresholds.ts';
import { published } from '../results/nothing-proved.ts';
import type { JudgeVerdict } from '../results/verdict.ts';

/**
 * What `--json` prints: one document (for `check` one line per file: `rundir/check-line.ts`). Every one has
 * `schema`; it changes when a field goes or changes its meaning, not when one is added. Durations and
 * instants are nanoseconds since the run began; absent is `null`.
 */
export const JSON_SCHEMA = 1;

/** `gong run --json`, and `gong report --json` of the same run. */
export interface RunJson {
  readonly schema: typeof JSON_SCHEMA;
  /** Null when the run did not reach its end. */
  readonly exit: number | null;
  /** `pass`, `violation`, … */
  readonly meaning: string | null;
  readonly interrupted: boolean;
  /** Null when clients had all of their time. */
  readonly endedEarly: EarlyEnd | null;
  readonly directory: string;
  readonly seed: string | null;
  readonly target: string | null;
  /** Null for runs that were recorded without it. */
  readonly program: TestedProgram | null;
  readonly workload: string | null;
  readonly nodes: number | null;
  /** Of `--defect`: what is wrong with every node, on purpose. */
  readonly plantedBug: string | null;
  /** The whole of `verdict.json`, but `valid` is `unknown` if no operation completed. */
  readonly verdict: JudgeVerdict | null;
  /** The whole of `stats.json`. */
  readonly statistics: RunStatisticsSnapshot | null;
  /** The load that was asked for, and what became of it. */
  readonly load: LoadReport | null;
  readonly thresholds: readonly ThresholdResult[];
  readonly faults: readonly FaultRecord[];
  readonly gatesKept: readonly string[];
  readonly gateFailures: readonly GateFailure[];
  /** Nodes that ended by themselves; those that crashed have `"finding": "node-crashed"`. */
  readonly unexpectedExits: readonly NodeExit[];
  readonly errors: readonly RunError[];
  /** Of `--expect`. */
  readonly expectations: AppliedExpectations | null;
  /** The violations by kind, the most serious first. Null when the run did not reach its end. */
  readonly anomalies: readonly FoundAnomaly[] | null;
}

/** `gong report --json`. */
export interface ReportJson extends RunJson {
  /** Files that were written, by their names in the directory. */
  readonly files: readonly string[];
  /** What a whole run has and this one has not, one sentence each. */
  readonly missing: readonly string[];
}

/** `gong ls --json`. */
export interface ListJson {
  readonly schema: typeof JSON_SCHEMA;
  /** Newest first. */
  readonly runs: readonly ListedRun[];
  /** How many there are, `--limit` or not. */
  readonly total: number;
}

/** One run directory. Null: not known, since the run crashed, goes on, or its files are damaged. */
export interface ListedRun {
  readonly directory: string;
  /** Time of day, ISO 8601. */
  readonly startedAt: string | null;
  readonly valid: boolean | 'unknown' | null;
  /** The level that `valid` is about; absent where it is about linearizability. */
  readonly isolation?: string;
  /** Operations that ended with an answer: without any, `--json` prints `valid` as `unknown`. */
  readonly completed: number | null;
  readonly exit: number | null;
  /** `pass`, `violation`, …; `known` for an excused violation; `no end` where there is no outcome. */
  readonly meaning: string;
  readonly workload: string | null;
  readonly target: string | null;
  readonly plantedBug: string | null;
  readonly nodes: number | null;
  readonly nemesis: string | null;
  /** What the command line gave with `--set`, as `NAME=VALUE`. */
  readonly set: readonly string[];
  readonly okPerSecond: number | null;
  /** Of all ok operations together. */
  readonly p99Ns: number | null;
  /** How long clients ran. */
  readonly durationNs: number | null;
  readonly seed: string | null;
}

/** What is told of a run beside its facts. */
export interface RunIdentity {
  readonly directory: string;
  readonly seed: string | null;
  readonly target: string | null;
  readonly program: TestedProgram | null;
  readonly workload: string | null;
  readonly nodes: number | null;
  readonly plantedBug: string | null;
}

export function runJson(facts: RunFacts, identity: RunIdentity): RunJson {
  const { verdict, statistics, load, faults, gateFailures, exits, outcome } = facts;
  return {
    schema: JSON_SCHEMA,
    exit: outcome?.exit ?? null,
    meaning: outcome === undefined ? null : meaningOfExit(outcome.exit),
    interrupted: outcome?.interrupted ?? false,
    endedEarly: outcome?.endedEarly ?? null,
    ...identity,
    verdict: verdict === undefined ? null : published(verdict),
    statistics: statistics ?? null,
    load: load ?? null,
    thresholds: thresholdsOf(statistics),
    faults,
    gatesKept: outcome?.gatesKept ?? [],
    gateFailures,
    unexpectedExits: exits,
    errors: outcome?.errors ?? [],
    expectations: outcome?.expectations ?? null,
    anomalies: outcome?.anomalies ?? null,
  };
}

export function reportJson(record: RunRecord, files: readonly string[]): ReportJson {
  const { manifest, paths, missing } = record;
  const identity = {
    directory: paths.root,
    seed: manifest?.seed ?? null,
    target: manifest?.target ?? null,
    program: manifest?.program ?? null,
    workload: manifest?.workload ?? null,
    nodes: manifest?.nodes ?? null,
    plantedBug: manifest?.plantedBug ?? null,
  };
  return { ...runJson(record, identity), files, missing };
}
