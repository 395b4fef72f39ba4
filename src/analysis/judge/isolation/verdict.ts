import type {
  IsolationLevel,
  IsolationResult,
  ReportedAnomaly,
} from '../../../../checker/index.ts';
import { includesIsolation, ISOLATION_LEVELS } from '../../../../checker/startup.ts';
import type { IsolationCheckMode } from '../../../results/interpretation.ts';
import type { RunIsolationResult } from '../../../results/run-isolation.ts';
import type { JudgeVerdict } from '../../../results/verdict.ts';

/** The history to check for isolation, with the level and the method. */
export interface IsolationCheckSpec extends Pick<RunIsolationResult, 'isolation' | 'by'> {
  readonly path: string;
  readonly model: string;
}

export function makeIsolationTask(
  path: string,
  model: string,
  { isolation, objects }: IsolationCheckMode,
): IsolationCheckSpec {
  return { path, model, isolation, by: objects === 'balances' ? 'balances' : 'dependencies' };
}

export type TransactionCounts = Pick<IsolationResult, 'completed' | 'crashed' | 'failed'>;

/** The anomalies found, with the counts of the transactions that were checked. */
export interface FoundAnomalies extends TransactionCounts {
  readonly anomalies: readonly Omit<ReportedAnomaly, 'isAllowed'>[];
}

const PARTIAL_CHECK_CAVEATS = {
  time: 'the time limit of --budget expired before all transactions were checked',
  memory: 'the transactions do not fit in the memory limit of --budget',
  interrupted: 'the check was interrupted; run gong check on the run directory to repeat it',
};

/** Builds a result from anomalies alone, which can refute isolation levels but prove none. */
export function resultFromAnomalies(
  found: FoundAnomalies,
  isolation: IsolationLevel,
): IsolationResult {
  const levels = Object.fromEntries(
    ISOLATION_LEVELS.map((level) => [
      level,
      found.anomalies.some((anomaly) => levelForbidsAnomaly(level, anomaly)) ? false : 'unknown',
    ]),
  ) as IsolationResult['levels'];
  const anomalies = found.anomalies.map((its) => ({
    ...its,
    isAllowed: !levelForbidsAnomaly(isolation, its),
  }));
  return { ...found, valid: levels[isolation], isolation, levels, strongest: [], anomalies };
}

function levelForbidsAnomaly(
  level: IsolationLevel,
  { breaks }: Pick<ReportedAnomaly, 'breaks'>,
): boolean {
  return breaks.some((weakest) => includesIsolation(level, weakest));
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
  const result = { ...resultFromAnomalies(found, task.isolation), caveat };
  const verdict = isolationVerdict(task, result, reading);
  return { ...verdict, unknown: verdict.unknown.map((its) => ({ ...its, reason })) };
}

/** In a run's verdict, transactions count as operations, and the history as one key. */
export function isolationVerdict(
  { model, by }: IsolationCheckSpec,
  result: IsolationResult,
  { elapsedNs, readNs = 0, torn = false }: VerdictTimings,
): JudgeVerdict {
  const { valid, completed, crashed, failed } = result;
  const operations = completed + crashed;
  const progress = { operations, engine: null, completionsProven: 0, completions: completed };
  const unknown = valid === 'unknown' ? [{ key: null, reason: 'time', ...progress } as const] : [];
  const invalid = Number(valid === false);
  return {
    schema: 1,
    valid,
    model,
    operations,
    completed,
    crashed,
    failed,
    keys: { total: 1, valid: Number(valid === true), invalid, unknown: unknown.length },
    transactions: { by, ...result },
    witnessesVerified: 0,
    engines: {},
    torn,
    failures: [],
    stale: { total: 0, worst: null },
    unknown,
    elapsedNs,
    readNs,
    decideNs: elapsedNs,
    evidenceNs: 0,
    verifyNs: 0,
  };
}
