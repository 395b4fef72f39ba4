import type { IsolationLevel } from '../../checker/index.ts';

/**
 * How Gong interprets a history, decided before checking from the flags, the run's manifest or the
 * shape of the operations. `gong check --json` prints it.
 */
export type HistoryCheckMode = LinearizabilityCheckMode | IsolationCheckMode | EventualCheckMode;

interface CheckModeOrigin {
  readonly decidedBy: 'user' | 'run' | 'shape';
}

export interface LinearizabilityCheckMode extends CheckModeOrigin {
  readonly type: 'linearizability';
  readonly model: string;
  /** Whether values are `[key, value]` pairs, as in Jepsen's independent workloads. */
  readonly isIndependent: boolean;
}

export interface EventualCheckMode extends CheckModeOrigin {
  readonly type: 'eventual' | 'whole-history';
  readonly model: string;
}

export interface IsolationCheckMode extends CheckModeOrigin {
  readonly type: 'isolation';
  readonly isolation: IsolationLevel;
  /** The names of the tolerated anomalies. Absent without `--allow`. */
  readonly allow?: readonly string[];
  readonly objects: 'lists' | 'registers' | 'balances' | 'key-groups';
  /** False if the history does not record when transactions started. */
  readonly hasRealTime: boolean;
}
