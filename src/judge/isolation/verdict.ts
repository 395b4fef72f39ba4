import { ISOLATION_LEVELS, type IsolationLevel } from '../../../checker/index.ts';
import { forbiddenAnomalies, type RunIsolation } from '../../rundir/run-isolation.ts';
import type { ReportedAnomaly } from '../../rundir/transaction-line.ts';
import type { JudgeVerdict, UndecidedReason } from '../../rundir/verdict.ts';

/** Which history is judged, and how. */
export interface IsolationTask extends Pick<RunIsolation, 'isolation' | 'by'> {
  /** Path of the `history.jsonl`. */
  readonly path: string;
  readonly model: string;
}

/** What is known when the history was read. */
export type Counts = Pick<JudgeVerdict, 'completed' | 'crashed' | 'failed' | 'torn' | 'readNs'>;

export type Findings = Pick<RunIsolation, 'levels' | 'strongest' | 'anomalies'>;

/** What anomalies say by themselves: they refute levels, and prove none. */
export function refutedBy(anomalies: readonly ReportedAnomaly[]): Findings {
  const isRefuted = (isolation: IsolationLevel): boolean =>
    forbiddenAnomalies({ isolation, anomalies }).length > 0;
  const levels = ISOLATION_LEVELS.map((level) => [level, isRefuted(level) ? false : 'unknown']);
  return { levels: Object.fromEntries(levels) as Findings['levels'], strongest: [], anomalies };
}

/** The verdict of a run. Transactions count as operations, and the whole history as one key. */
export function isolationVerdict(
  { model, isolation, by }: IsolationTask,
  judged: {
    readonly counts: Counts;
    readonly findings: Findings;
    readonly elapsedNs: number;
    /** Why not all of the history was judged. */
    readonly cutShort?: UndecidedReason | undefined;
  },
): JudgeVerdict {
  const { counts, elapsedNs, cutShort } = judged;
  const findings = cutShort === undefined ? judged.findings : refutedBy(judged.findings.anomalies);
  const ofLevel = findings.levels[isolation];
  const valid = by === 'balances' && cutShort === undefined ? ofLevel !== false : ofLevel;
  const operations = counts.completed + counts.crashed;
  const undecided = {
    key: null,
    reason: cutShort ?? 'time',
    operations,
    engine: null,
    completionsProven: 0,
    completions: counts.completed,
  };
  return {
    schema: 1,
    valid,
    model,
    operations,
    ...counts,
    keys: {
      total: 1,
      valid: Number(valid === true),
      invalid: Number(valid === false),
      unknown: Number(valid === 'unknown'),
    },
    transactions: { isolation, by, ...findings },
    witnessesVerified: 0,
    engines: {},
    failures: [],
    stale: { total: 0, worst: null },
    unknown: valid === 'unknown' ? [undecided] : [],
    elapsedNs,
    decideNs: elapsedNs,
    evidenceNs: 0,
    verifyNs: 0,
  };
}
