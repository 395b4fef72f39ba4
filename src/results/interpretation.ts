import type { IsolationLevel } from '../../checker/index.ts';

/**
 * How Gong interprets a history, decided before checking from the flags, the run's manifest or the
 * shape of the operations. `gong check --json` prints it.
 */
export type HistoryInterpretation = ModelInterpretation | IsolationInterpretation;

interface InterpretationSource {
  readonly decidedBy: 'user' | 'run' | 'shape';
}

export interface ModelInterpretation extends InterpretationSource {
  readonly type: 'linearizability';
  readonly model: string;
  /** Whether values are `[key, value]` pairs, as in Jepsen's independent workloads. */
  readonly isIndependent: boolean;
}

export interface IsolationInterpretation extends InterpretationSource {
  readonly type: 'isolation';
  readonly isolation: IsolationLevel;
  readonly objects: 'lists' | 'registers' | 'balances';
  /** False if the history does not record when transactions started. */
  readonly hasRealTime: boolean;
}
