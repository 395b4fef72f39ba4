import type {
  EngineName,
  IsolationResult,
  QueueElements,
  SetElements,
} from '../../../checker/index.ts';
import type { ReadHistoryOptions, Reading } from '../histories/read.ts';
import type { Interpretation, IsolationInterpretation } from '../../results/interpretation.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import type { Exhaustion, Limits } from './allowance.ts';
import type { JudgeProgress } from './decide-all.ts';
import type { RunFacts } from './interpretation.ts';

/** A history in files, with what the user and its run say about it. */
export interface HistoryRequest extends Limits {
  /** The name of the history in messages. */
  readonly name: string;
  /** One file, or the logs of several clients. */
  readonly paths: readonly string[];
  /** Orders events by their times, as for several logs. */
  readonly isMerged?: boolean | undefined;
  /** The name of a model or of one of Elle's workloads, or the path of a custom model. */
  readonly model?: string | undefined;
  /** The name of a level, in any spelling. */
  readonly isolation?: string | undefined;
  /** Present for the history of a run. `model` overrides it. */
  readonly run?: RunFacts | undefined;
  readonly reading?: Reading | undefined;
  readonly onRead?: ReadHistoryOptions['onRead'];
}

export interface AnalysisRequest extends HistoryRequest {
  /** How far each clock may have been off. Absent: the clocks are taken to agree. */
  readonly clockErrorNs?: number | undefined;
  /** Forces one engine. Absent: the best one for each key. */
  readonly engine?: EngineName | undefined;
  /** Replays witnesses and cycles with a separate verifier. Default true. */
  readonly isVerified?: boolean | undefined;
  /** Time for each violation to search for a small counterexample. Default: what is left. */
  readonly explainNs?: number | undefined;
  /** For transactions on registers: also returns the verdict of the model `multi-register`. */
  readonly needsModelVerdict?: boolean | undefined;
  /** Called after each key was decided. */
  readonly onProgress?: ((progress: JudgeProgress) => void) | undefined;
}

export type Analysis = ModelAnalysis | IsolationAnalysis;

interface Noted {
  /** Notes on how the files were read, and on flags that would change the verdict. */
  readonly remarks: readonly string[];
  /** Present if the files were not read to their end. The verdict is then unknown. */
  readonly stopped?: Exhaustion;
}

/** A verdict in the form of `verdict.json`: of a model, or of a run with transactions. */
export interface ModelAnalysis extends Noted {
  readonly type: 'model';
  /** Absent if reading stopped before the history could be interpreted. */
  readonly interpretation?: Interpretation;
  readonly verdict: JudgeVerdict;
  /** The options with which the files give the same operations again. */
  readonly reading?: Reading | undefined;
  /** What became of the elements of queues and sets. */
  readonly elements?: QueueElements | SetElements | undefined;
}

export interface IsolationAnalysis extends Noted {
  readonly type: 'isolation';
  readonly interpretation?: IsolationInterpretation;
  readonly result: IsolationResult;
  /** Why the requested level is undecided. */
  readonly undecided?: 'budget' | 'clocks';
  readonly torn: boolean;
  readonly readNs: number;
  readonly elapsedNs: number;
  /** Part of `elapsedNs`: the replay of the cycles that were found. */
  readonly verifyNs: number;
  /** True if the level is broken only because reads of nil count, which the format leaves open. */
  readonly isBrokenByNil?: boolean;
  /** Present if it was requested, and the model came to the same verdict in time. */
  readonly byModel?: ModelAnalysis;
}
