import type { IsolationLevel } from '../../checker/index.ts';

/**
 * What Gong takes a history to be. It is decided before any checking, from flags, from the manifest
 * of a run, or from the shape of the operations. `gong check --json` prints it.
 */
export type Interpretation = ModelInterpretation | IsolationInterpretation;

interface Decided {
  readonly decidedBy: 'user' | 'run' | 'shape';
}

export interface ModelInterpretation extends Decided {
  readonly type: 'linearizability';
  readonly model: string;
  /** Whether values are pairs of a key and the value for that key. */
  readonly isIndependent: boolean;
}

export interface IsolationInterpretation extends Decided {
  readonly type: 'isolation';
  readonly isolation: IsolationLevel;
  readonly objects: 'lists' | 'registers' | 'balances';
  /** False if the history does not say when transactions started. */
  readonly hasRealTime: boolean;
}
