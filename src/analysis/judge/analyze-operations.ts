import { formatDuration } from '../../lib/duration.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import type { AnalysisBudget } from './analysis-budget.ts';
import type { AnalysisRequest, ModelVerdictResult } from './analysis.ts';
import type { HistoryWithModel } from './choose-model.ts';
import { runInterruptibly } from './interruptible.ts';
import { judgeHistoryWithModel } from './judge.ts';
import type { LoadedOperations } from './load-operations.ts';

/**
 * Checks operations for linearizability. With `clockErrorNs`, a history is invalid only if no clock
 * error of that size explains the violation.
 */
export async function analyzeOperations(
  loaded: LoadedOperations,
  request: AnalysisRequest,
  allowance: AnalysisBudget,
): Promise<ModelVerdictResult> {
  const { interpretation, reading, violationNote } = loaded;
  const { engine, isVerified, explainNs, onProgress, clockErrorNs = 0 } = request;
  const { memoryBytesMax, signal, now, readNs } = allowance;
  const guard = <T>(work: () => T): T => runInterruptibly(work, allowance);
  const judge = async (
    modelled: HistoryWithModel,
    isHinting: boolean,
  ): Promise<ModelVerdictResult> => {
    const limits = { budgetNs: allowance.leftNs, memoryBytesMax, signal, now, readNs, guard };
    const options = { ...limits, engine, isVerified, explainNs, onProgress, reading, isHinting };
    const { verdict, remarks, elements } = await judgeHistoryWithModel(modelled, options);
    const notes = verdict.valid === false && violationNote ? [...remarks, violationNote] : remarks;
    return { type: 'model', interpretation, reading, verdict, remarks: notes, elements };
  };
  // Hints about the model or initial state are useless for a Gong run, where both are known.
  const exact = await judge(loaded.modelled, request.run === undefined);
  if (clockErrorNs === 0 || exact.verdict.valid !== false) return exact;
  const withClockError = await judge(loaded.withClockError(clockErrorNs), false);
  if (withClockError.verdict.valid !== true) return withClockError;
  const note =
    'with synchronized clocks the history would not be linearizable: ' +
    `${exact.verdict.failures[0]?.sentence}; a clock error of ${formatDuration(clockErrorNs)} ` +
    'explains this';
  return {
    ...exact,
    verdict: markUnknownDueToClocks(exact.verdict),
    remarks: [...withClockError.remarks, note],
  };
}

/** Marks the invalid keys as unknown, because clock error could explain their violations. */
function markUnknownDueToClocks(verdict: JudgeVerdict): JudgeVerdict {
  const { keys, failures, unknown } = verdict;
  return {
    ...verdict,
    valid: 'unknown',
    keys: { ...keys, invalid: 0, unknown: keys.unknown + keys.invalid },
    failures: [],
    stale: { total: 0, worst: null },
    unknown: [
      ...unknown,
      ...failures.map(({ key, engine, stuck }) => ({
        key,
        reason: 'clocks' as const,
        operations: stuck.placed + 1,
        engine,
        completionsProven: stuck.placed,
        completions: stuck.placed + 1,
      })),
    ],
  };
}
