import type { IsolationResult, QueueElements, SetElements } from '../../../checker/index.ts';
import type { FieldReport } from '../../../checker/internal.ts';
import type { ReadHistoryOptions, HistoryReadSettings } from '../histories/read.ts';
import type { HistoryCheckMode, IsolationCheckMode } from '../../results/interpretation.ts';
import type { JudgeVerdict, KeyOrder } from '../../results/verdict.ts';
import type { StopReason, AnalysisLimits } from './analysis-budget.ts';
import type { JudgeProgress } from './decide-all.ts';
import type { RunCheckSettings } from './interpretation.ts';
import type { KeyCheckOptions } from './prove.ts';

/** The files of a history, with the user's options and the facts of the run that recorded it. */
export interface HistoryFilesAndOptions extends AnalysisLimits {
  /** The name of the history in messages. */
  readonly name: string;
  /** One file, or the logs of several clients. */
  readonly paths: readonly string[];
  /** Whether to order events by timestamp, as is done for several logs. */
  readonly isMerged?: boolean | undefined;
  /** The name of a model or an Elle workload, or the path of a custom model. */
  readonly model?: string | undefined;
  /** The name of an isolation level, in any accepted spelling. */
  readonly isolation?: string | undefined;
  /** The comma-separated names of the anomalies to tolerate. */
  readonly allow?: string | undefined;
  /** Set if the history belongs to a Gong run. `model` overrides the run's model. */
  readonly run?: RunCheckSettings | undefined;
  readonly reading?: HistoryReadSettings | undefined;
  readonly onRead?: ReadHistoryOptions['onRead'];
}

export interface AnalysisRequest extends HistoryFilesAndOptions, KeyCheckOptions {
  /** The maximum error of each client's clock. By default the clocks are assumed to agree. */
  readonly clockErrorNs?: number | undefined;
  /** For an eventual model: how long after the last update and fault a read counts as final. */
  readonly convergenceWaitNs?: number | undefined;
  /** For register transactions, also compute the verdict of the model `multi-register`. */
  readonly needsModelVerdict?: boolean | undefined;
  /** Whether the result lists `orders`. */
  readonly needsOrders?: boolean | undefined;
  /** Called after each key has been checked. */
  readonly onProgress?: ((progress: JudgeProgress) => void) | undefined;
}

export type HistoryAnalysisResult = ModelVerdictResult | IsolationAnalysisResult;

interface CommonAnalysisFields {
  /** Notes on how the files were read, and on flags that would change the verdict. */
  readonly remarks: readonly string[];
  /** How the fields of the files were used. Absent for a run with transactions, and if reading stopped. */
  readonly fields?: FieldReport | undefined;
  /** Set if reading stopped before the end of the files. The verdict is then unknown. */
  readonly stopped?: StopReason;
}

/** An analysis in the format of `verdict.json`: a model's verdict, or that of a transaction run. */
export interface ModelVerdictResult extends CommonAnalysisFields {
  readonly type: 'model';
  /** Absent if reading stopped before the history could be interpreted. */
  readonly interpretation?: HistoryCheckMode;
  readonly verdict: JudgeVerdict;
  /** The read options that reproduce the same operations. */
  readonly reading?: HistoryReadSettings | undefined;
  /** For queues and sets, the accounting of which elements were delivered or lost. */
  readonly elements?: QueueElements | SetElements | undefined;
  readonly orders?: readonly KeyOrder[] | undefined;
}

export interface IsolationAnalysisResult extends CommonAnalysisFields {
  readonly type: 'isolation';
  readonly interpretation?: IsolationCheckMode;
  readonly result: IsolationResult;
  /** Why the requested isolation level could not be decided. */
  readonly undecided?: 'budget' | 'clocks' | 'tolerated';
  readonly torn: boolean;
  readonly readNs: number;
  readonly elapsedNs: number;
  /** The part of `elapsedNs` spent verifying the dependency cycles. */
  readonly verifyNs: number;
  /**
   * True if the level is violated only when nil reads mean "absent", which the format leaves open.
   */
  readonly isBrokenByNil?: boolean;
  /** The verdict of `multi-register`, if it was requested, finished in time and agrees. */
  readonly byModel?: ModelVerdictResult;
}
