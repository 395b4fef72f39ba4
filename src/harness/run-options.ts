import type { Clock } from '../contracts/clock.ts';
import type { Cluster } from '../contracts/cluster.ts';
import type { Nemesis, PlannedFault } from '../contracts/nemesis.ts';
import type { Target } from '../contracts/target.ts';
import type { Workload } from '../contracts/workload.ts';
import type { LiveCounts, Violation } from '../analysis/judge/index.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import type { FaultRecord } from '../contracts/fault-record.ts';
import type { EarlyEnd, GateFailure, NodeExit } from '../results/cluster-log.ts';
import type { RunPaths } from '../results/paths.ts';
import type { LoadReport } from '../analysis/statistics/load.ts';
import type { RunStatisticsSnapshot } from '../analysis/statistics/run-statistics.ts';
import type { DiskBudget } from './disk-budget.ts';
import type { ReadFrom } from './interpreter/placement.ts';
import type { RunProgress } from './progress.ts';
import type { Threshold } from './threshold.ts';
import type { IsolationLevel } from '../../checker/index.ts';

/** The stages of a run, in their order. */
export type HarnessStage = 'up' | 'settle' | 'run' | 'heal' | 'final-reads' | 'down';

/** The load that clients produce. */
export interface Load {
  readonly concurrency: number;
  readonly keyOps: number;
  /** Written values are drawn from 0 to `values - 1`. When undefined, they are unique per key. */
  readonly values: number | undefined;
  /** Operations per second of an open loop; undefined for a closed loop. */
  readonly ratePerSecond: number | undefined;
  /** Settings that only this workload has. Those not given have their defaults. */
  readonly settings?: Readonly<Record<string, number>>;
}

/** How long a run waits for things, in nanoseconds. */
export interface RunLimits {
  /** Deadline of one client operation. */
  readonly operationNs: number;
  /** How long a new cluster may take until every node answers and there is a leader. */
  readonly settleNs: number;
  /**
   * How long the cluster may take to settle again after the last heal. Exceeding this limit does
   * not fail the run by itself.
   */
  readonly settleAgainNs: number;
  /** How long a client pauses after a `fail`. */
  readonly pauseAfterFailNs: number;
  /** Limit for all final reads together. */
  readonly finalReadsNs: number;
  /** How long a final read that misses an acknowledged write is repeated. */
  readonly convergeNs: number;
  /** How much longer than planned the clients may run because faults are held. */
  readonly extensionNs: number;
}

export const DEFAULT_LIMITS: RunLimits = {
  operationNs: 1_500 * MILLISECOND,
  settleNs: 15 * SECOND,
  settleAgainNs: 10 * SECOND,
  pauseAfterFailNs: 20 * MILLISECOND,
  finalReadsNs: 20 * SECOND,
  convergeNs: SECOND,
  extensionNs: 60 * SECOND,
};

/** Judges the history while it is being written. */
export interface RunningJudge {
  /**
   * Reports that no operation on the key begins at this line of the history (counted from 0) or
   * later.
   */
  keyFinished?(key: string, line: number): void;
  /** How much has been judged so far. Absent where the history is judged as a whole. */
  readonly counts?: LiveCounts;
  /**
   * The first violation found. Undefined when there is none, or when a violation is not to end the
   * run.
   */
  readonly violation: Violation | undefined;
  /** Aborted when `violation` is set. */
  readonly violated: AbortSignal;
}

/**
 * The options of one run. Cluster, target, workload and nemeses are passed in: the harness knows
 * none itself.
 */
export interface RunOptions {
  readonly seed: string;
  readonly target: Target;
  /** The bug planted in every node on purpose. All that the run writes must mention it. */
  readonly plantedBug?: string | undefined;
  /** Settings of the target, from `--set`. */
  readonly settings: Readonly<Record<string, string>>;
  readonly readMode: string;
  /** Which nodes clients read from; by default each client reads from its own node. */
  readonly readFrom?: ReadFrom | undefined;
  /** Starts the cluster. On abort it stops what it has started, and rejects. */
  readonly up: (signal: AbortSignal) => Promise<Cluster>;
  readonly workload: Workload;
  /** The level that judges the transactions of the workload, if one does. */
  readonly isolation?: IsolationLevel | undefined;
  readonly load: Load;
  readonly nemeses: ReadonlyMap<string, Nemesis>;
  readonly plan: readonly PlannedFault[];
  readonly durationNs: number;
  /**
   * Works beside the clients, on a cluster that has settled. The clients end when it resolves, instead of
   * after `durationNs`. When the signal aborts, the run ends early, and this should too.
   */
  readonly beside?: ((cluster: Cluster, signal: AbortSignal) => Promise<void>) | undefined;
  /**
   * An open loop starts its operations in pairs until two of them have overlapped on a key. Otherwise a
   * store that responds faster than the interval between operations passes the overlap gate only by chance.
   */
  readonly seeksOverlap?: boolean | undefined;
  /** Paths in the run directory. The caller has created it and written the manifest. */
  readonly paths: RunPaths;
  /**
   * How long lines of history and cluster log may wait until they are written, in milliseconds. Each write may
   * stop this process while a disk syncs, and with it the load that is measured. By default they wait only briefly.
   */
  readonly linesWaitMs?: number | undefined;
  /** While it says true, nodes are not asked for their status: what they do is being measured. */
  readonly isMeasuring?: (() => boolean) | undefined;
  /** A clock that starts at 0 when the run begins. */
  readonly clock: Clock;
  /**
   * Aborted by Ctrl-C. The run then heals its faults, stops the cluster and keeps what was
   * recorded.
   */
  readonly signal: AbortSignal;
  readonly onProgress?: (progress: RunProgress) => void;
  readonly progressIntervalNs?: number | undefined;
  /**
   * Called as soon as a node exits on its own. The result may not come: a run that fails later has
   * none.
   */
  readonly onNodeExit?: (exit: NodeExit) => void;
  /** Called at the beginning of each stage. An error that it throws is an error of that stage. */
  readonly onStage?: (stage: HarnessStage) => void | Promise<void>;
  readonly limits?: Partial<RunLimits>;
  /** Fewest ok operations required of each `f`; by default the number grows with the run. */
  readonly okMin?: number;
  /** Limits for what the run measures. They are evaluated only when the run was not interrupted. */
  readonly thresholds?: readonly Threshold[];
  /**
   * Judges the history during the run. It is told which keys are complete; a violation that it
   * finds ends the run.
   */
  readonly judge?: RunningJudge;
  /** Whether the judge ends the run at its first violation. */
  readonly stopOnViolation?: boolean;
  /**
   * How much the run may write. When that is spent, clients stop, faults heal and the final reads
   * follow.
   */
  readonly disk?: DiskBudget;
}

/**
 * What came of a run. Whether the store kept its promises is not in here: the history is judged for
 * that.
 */
export interface RunResult {
  readonly interrupted: boolean;
  /** Why the run ended early although nothing failed; undefined when it did not end early. */
  readonly endedEarly: EarlyEnd | undefined;
  /** What was measured, with evaluated thresholds; undefined when the clients never began. */
  readonly statistics: RunStatisticsSnapshot | undefined;
  /** The load that clients produced, compared with the requested load. */
  readonly load: LoadReport | undefined;
  /** How many lines the history has. */
  readonly events: number;
  readonly faults: readonly FaultRecord[];
  /**
   * The gates that failed. If there are any, the run proved nothing (exit 5). Gates are not checked
   * when the run was interrupted or stopped at a violation.
   */
  readonly gateFailures: readonly GateFailure[];
  /** Names of the gates that were checked and passed. */
  readonly gatesKept: readonly string[];
  /** Nodes that exited on their own. An exit with a `finding` is a fault of the store. */
  readonly unexpectedExits: readonly NodeExit[];
  /** Whether every node answered and a leader was known after the last heal. */
  readonly settledAgain: boolean;
  /** Nodes that did not answer every final read. */
  readonly silentNodes: readonly string[];
}
