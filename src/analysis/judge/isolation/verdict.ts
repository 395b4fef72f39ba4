import type { IsolationResult } from '../../../../checker/index.ts';
import {
  assessAnomalies,
  reportedLevels,
  type UnassessedAnomaly,
} from '../../../../checker/startup.ts';
import type { IsolationCheckMode } from '../../../results/interpretation.ts';
import type { RunIsolationResult } from '../../../results/run-isolation.ts';
import type { JudgeVerdict } from '../../../results/verdict.ts';
import { makeSingleKeyVerdict } from '../single-key.ts';

/** The level to check, and the anomalies to tolerate. */
export type IsolationRequirement = Pick<IsolationResult, 'isolation' | 'allow'>;

/** The history to check for isolation, with the level and the method. */
export interface IsolationCheckSpec extends IsolationRequirement, Pick<RunIsolationResult, 'by'> {
  readonly path: string;
  readonly model: string;
}

export function makeIsolationTask(
  path: string,
  model: string,
  { isolation, allow, objects }: IsolationCheckMode,
): IsolationCheckSpec {
  const by = objects === 'lists' || objects === 'registers' ? 'dependencies' : objects;
  return { path, model, isolation, ...(allow && { allow }), by };
}

export type TransactionCounts = Pick<IsolationResult, 'completed' | 'crashed' | 'failed'>;

/** The anomalies found, with the counts of the transactions that were checked. */
export interface FoundAnomalies extends TransactionCounts {
  readonly anomalies: readonly UnassessedAnomaly[];
}

const PARTIAL_CHECK_CAVEATS = {
  time: 'the time limit of --budget expired before all transactions were checked',
  memory: 'the transactions do not fit in the memory limit of --budget',
  interrupted: 'the check was interrupted; run gong check on the run directory to repeat it',
};

/** Builds a result from anomalies alone, which can refute isolation levels but prove none. */
export function resultFromAnomalies(
  found: FoundAnomalies,
  { isolation, allow }: IsolationRequirement,
): IsolationResult {
  const verdictAt = (level: IsolationResult['isolation'], tolerated?: readonly string[]) =>
    assessAnomalies(found.anomalies, level, tolerated).every(({ isAllowed }) => isAllowed) &&
    'unknown';
  const levels = reportedLevels(isolation).map((level) => [level, verdictAt(level)]);
  return {
    ...found,
    valid: verdictAt(isolation, allow),
    isolation,
    ...(allow && { allow }),
    levels: Object.fromEntries(levels) as IsolationResult['levels'],
    strongest: [],
    anomalies: assessAnomalies(found.anomalies, isolation, allow),
  };
}

/** Adds the anomalies that another check has found in the same history. */
export function addAnomalies<Result extends IsolationResult>(
  result: Result,
  added: readonly UnassessedAnomaly[],
): Result {
  if (added.length === 0) return result;
  const found = resultFromAnomalies({ ...result, anomalies: added }, result);
  const refuted = Object.entries(found.levels).filter(([, valid]) => valid === false);
  return {
    ...result,
    valid: found.valid !== false && result.valid,
    levels: { ...result.levels, ...Object.fromEntries(refuted) },
    strongest: result.strongest.filter((level) => found.levels[level] !== false),
    anomalies: assessAnomalies([...result.anomalies, ...added], result.isolation, result.allow),
  };
}

type VerdictTimings = Pick<JudgeVerdict, 'elapsedNs'> &
  Partial<Pick<JudgeVerdict, 'readNs' | 'torn'>>;

/** Returns the verdict on a partially checked history: invalid or `unknown`. */
export function partialVerdict(
  task: IsolationCheckSpec,
  found: FoundAnomalies,
  { reason, ...reading }: VerdictTimings & { readonly reason: keyof typeof PARTIAL_CHECK_CAVEATS },
): JudgeVerdict {
  const caveat = PARTIAL_CHECK_CAVEATS[reason];
  const result = { ...resultFromAnomalies(found, task), caveat };
  const verdict = isolationVerdict(task, result, reading);
  return { ...verdict, unknown: verdict.unknown.map((its) => ({ ...its, reason })) };
}

/** In a run's verdict, transactions count as operations, and the history as one key. */
export function isolationVerdict(
  { model, by }: IsolationCheckSpec,
  result: IsolationResult,
  timings: VerdictTimings,
): JudgeVerdict {
  const verdict = makeSingleKeyVerdict({ ...result, ...timings, model }, 'time');
  const progress = { operations: verdict.operations, completions: result.completed };
  const unknown = verdict.unknown.map((one) => ({ ...one, ...progress }));
  return { ...verdict, unknown, transactions: { by, ...result } };
}
