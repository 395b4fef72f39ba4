import type {
  IsolationLevel,
  IsolationResult,
  ReportedAnomaly,
} from '../../../../checker/index.ts';
import { includesIsolation, ISOLATION_LEVELS } from '../../../../checker/startup.ts';
import type { IsolationInterpretation } from '../../../results/interpretation.ts';
import type { RunIsolation } from '../../../results/run-isolation.ts';
import type { JudgeVerdict } from '../../../results/verdict.ts';

/** Which history is judged, and how. */
export interface IsolationTask extends Pick<RunIsolation, 'isolation' | 'by'> {
  /** Path of the `history.jsonl`. */
  readonly path: string;
  readonly model: string;
}

export function taskOf(
  path: string,
  model: string,
  { isolation, objects }: IsolationInterpretation,
): IsolationTask {
  return { path, model, isolation, by: objects === 'balances' ? 'balances' : 'dependencies' };
}

export type Counts = Pick<IsolationResult, 'completed' | 'crashed' | 'failed'>;

/** Anomalies, and how many transactions were searched for them. */
export interface Found extends Counts {
  readonly anomalies: readonly Omit<ReportedAnomaly, 'isAllowed'>[];
}

const CUT_SHORT = {
  time: 'the time of --budget ended before all transactions were judged',
  memory: 'the memory of --budget does not hold all transactions',
  interrupted: 'the judge was interrupted: gong check judges the run again',
};

/** What anomalies say by themselves: they refute levels, and prove none. */
export function refutedBy(found: Found, isolation: IsolationLevel): IsolationResult {
  const levels = Object.fromEntries(
    ISOLATION_LEVELS.map((level) => [
      level,
      found.anomalies.some((anomaly) => forbids(level, anomaly)) ? false : 'unknown',
    ]),
  ) as IsolationResult['levels'];
  const anomalies = found.anomalies.map((its) => ({ ...its, isAllowed: !forbids(isolation, its) }));
  return { ...found, valid: levels[isolation], isolation, levels, strongest: [], anomalies };
}

function forbids(level: IsolationLevel, { breaks }: Pick<ReportedAnomaly, 'breaks'>): boolean {
  return breaks.some((weakest) => includesIsolation(level, weakest));
}

type Reading = Pick<JudgeVerdict, 'elapsedNs'> & Partial<Pick<JudgeVerdict, 'readNs' | 'torn'>>;

/** The verdict when not all of the history was judged: a violation, or `unknown`. */
export function partialVerdict(
  task: IsolationTask,
  found: Found,
  { reason, ...reading }: Reading & { readonly reason: keyof typeof CUT_SHORT },
): JudgeVerdict {
  const result = { ...refutedBy(found, task.isolation), caveat: CUT_SHORT[reason] };
  const verdict = isolationVerdict(task, result, reading);
  return { ...verdict, unknown: verdict.unknown.map((its) => ({ ...its, reason })) };
}

/** The verdict of a run. Transactions count as operations, and the whole history as one key. */
export function isolationVerdict(
  { model, by }: IsolationTask,
  result: IsolationResult,
  { elapsedNs, readNs = 0, torn = false }: Reading,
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
