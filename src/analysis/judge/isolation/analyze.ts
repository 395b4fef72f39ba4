import type { IsolationResult } from '../../../../checker/index.ts';
import { withoutNilReads } from '../../../../checker/transactions/index.ts';
import type { TransactionReadResult } from '../../histories/transactions.ts';
import { formatDuration, SECOND } from '../../../lib/duration.ts';
import { UserError } from '../../../lib/user-error.ts';
import { formatWorstAnomaly } from '../../../results/run-isolation.ts';
import { AnalysisBudget, ReadAbortedError } from '../analysis-budget.ts';
import type { AnalysisRequest, IsolationAnalysisResult, ModelVerdictResult } from '../analysis.ts';
import type { LoadedTransactions } from './load.ts';
import { checkIsolationLevels } from './decide.ts';

/** The time limit for optional work after the verdict is known, within the overall budget. */
const POST_VERDICT_WORK_NS_MAX = 5 * SECOND;

export async function analyzeTransactions(
  loaded: LoadedTransactions,
  request: AnalysisRequest,
  allowance: AnalysisBudget,
): Promise<IsolationAnalysisResult> {
  const { interpretation } = loaded;
  const { name, isVerified, clockErrorNs = 0 } = request;
  const begin = allowance.now();
  const judge = async (read: TransactionReadResult): Promise<IsolationAnalysisResult> => {
    const { history, isTorn: torn } = read;
    const { result, verifyNs } = await checkIsolationLevels(
      name,
      history,
      interpretation,
      allowance,
      isVerified,
    );
    const times = { readNs: allowance.readNs, elapsedNs: allowance.now() - begin, verifyNs };
    const remarks = [...read.remarks];
    if (result.valid === true && result.completed > 0 && history.version.every((one) => one < 0))
      remarks.push('no committed transaction has a read, so the history cannot show an anomaly');
    if (result.anomalies.some((anomaly) => anomaly.name === 'unwritten-element')) {
      const { suggestFlagsForUnwritten } = await import('./unwritten.ts');
      remarks.push(...(await suggestFlagsForUnwritten(history, request, allowance)));
    }
    const isHidden = result.unproven !== undefined && allowance.findStopReason() === undefined;
    const undecided =
      result.valid === 'unknown' && ({ undecided: isHidden ? 'tolerated' : 'budget' } as const);
    return { type: 'isolation', interpretation, result, torn, remarks, ...times, ...undecided };
  };
  const exact = await judge(loaded.read);
  if (clockErrorNs > 0 && exact.result.valid === false) {
    const withClockError = await judge(await loaded.withClockError(clockErrorNs));
    return withClockError.result.valid === true
      ? markUnknownDueToClocks(exact, withClockError, clockErrorNs)
      : withClockError;
  }
  if (interpretation.objects !== 'registers' || interpretation.decidedBy !== 'shape') return exact;
  const isBrokenByNil =
    exact.result.valid === false &&
    (await holdsIfNilIsUnknown(loaded, makePostVerdictBudget(allowance)));
  const needsModel = request.needsModelVerdict === true && exact.result.valid !== 'unknown';
  const byModel = needsModel ? await checkWithMultiRegister(loaded, request, allowance) : undefined;
  return {
    ...exact,
    isBrokenByNil,
    ...(byModel?.verdict.valid === exact.result.valid && { byModel }),
  };
}

function makePostVerdictBudget({
  leftNs,
  memoryBytesMax,
  signal,
  now,
}: AnalysisBudget): AnalysisBudget {
  const budgetNs = Math.min(leftNs, POST_VERDICT_WORK_NS_MAX);
  return new AnalysisBudget({ budgetNs, memoryBytesMax, signal, now, freeReadNs: 0 });
}

/** Marks levels as unknown if clock error can explain their violations. */
function markUnknownDueToClocks(
  exact: IsolationAnalysisResult,
  withClockError: IsolationAnalysisResult,
  clockErrorNs: number,
): IsolationAnalysisResult {
  const entries = Object.entries(withClockError.result.levels).map(([level, valid]) => [
    level,
    valid === exact.result.levels[level as IsolationResult['isolation']] ? valid : 'unknown',
  ]);
  const levels = Object.fromEntries(entries) as IsolationResult['levels'];
  const caveat =
    'with synchronized clocks the level would be violated ' +
    `(${formatWorstAnomaly(exact.result)}); a clock error of ` +
    `${formatDuration(clockErrorNs)} explains this`;
  const { strongest } = exact.result;
  const result = { ...withClockError.result, valid: 'unknown', levels, strongest, caveat } as const;
  return { ...withClockError, result, undecided: 'clocks' };
}

/** Whether the level would hold if nil reads meant "unknown value", as they do in Knossos. */
async function holdsIfNilIsUnknown(
  loaded: LoadedTransactions,
  allowance: AnalysisBudget,
): Promise<boolean> {
  if (!(await loaded.formatReadsNilAsUnknown())) return false;
  const history = withoutNilReads(loaded.read.history);
  const { result } = await checkIsolationLevels(
    '',
    history,
    loaded.interpretation,
    allowance,
    false,
  );
  return result.valid === true;
}

/** Also checks with `multi-register`, because scripts rely on that model's JSON and files. */
async function checkWithMultiRegister(
  loaded: LoadedTransactions,
  request: AnalysisRequest,
  allowance: AnalysisBudget,
): Promise<ModelVerdictResult | undefined> {
  const { analyzeOperations } = await import('../analyze-operations.ts');
  try {
    const operations = await loaded.asOperations();
    return await analyzeOperations(operations, request, makePostVerdictBudget(allowance));
  } catch (error) {
    // The model accepts fewer transaction notations than the isolation checker.
    if (error instanceof ReadAbortedError || error instanceof UserError) return undefined;
    throw error;
  }
}
