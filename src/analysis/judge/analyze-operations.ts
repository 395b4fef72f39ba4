import { formatDuration } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import type { EventualModel } from '../../results/eventual.ts';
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
  const guard = <T>(work: () => T): Promise<T> => runInterruptibly(work, allowance);
  const judge = async (
    modelled: HistoryWithModel,
    isHinting: boolean,
  ): Promise<ModelVerdictResult> => {
    const limits = { budgetNs: allowance.leftNs, memoryBytesMax, signal, now, readNs, guard };
    const options = { ...limits, engine, isVerified, explainNs, onProgress, reading, isHinting };
    const { verdict, remarks, elements, orders } = await judgeHistoryWithModel(modelled, {
      ...options,
      needsOrders: request.needsOrders,
      modelFile: request.model,
    });
    const notes = verdict.valid === false && violationNote ? [...remarks, violationNote] : remarks;
    return { type: 'model', interpretation, reading, verdict, remarks: notes, elements, orders };
  };
  // Hints about the model or initial state are useless for a Gong run, where both are known.
  const exact = await judge(loaded.modelled, request.run === undefined);
  if (exact.verdict.valid !== false) return exact;
  if (clockErrorNs === 0)
    return {
      ...exact,
      remarks: [...exact.remarks, ...(await suggestEventualModel(loaded.modelled))],
    };
  const withClockError = await judge(await loaded.withClockError(clockErrorNs), false);
  if (withClockError.verdict.valid !== true) return withClockError;
  const note =
    'with synchronized clocks the history would not be linearizable: ' +
    `${exact.verdict.failures[0]?.sentence}; a clock error of ${formatDuration(clockErrorNs)} ` +
    'explains this';
  return {
    ...exact,
    verdict: markUnknownDueToClocks(exact.verdict),
    orders: [],
    remarks: [...withClockError.remarks, note],
  };
}

const EVENTUAL_MODELS_BY_MODEL: ReadonlyMap<string, EventualModel> = new Map([
  ['set', 'eventual-set'],
  ['counter', 'eventual-counter'],
  ['grow-counter', 'eventual-counter'],
]);
const SUGGESTION_OPERATIONS_MAX = 10_000;

/** Maelstrom's sets and counters promise only to converge. */
async function suggestEventualModel({
  name,
  history,
  model: { name: guessed },
  isGuessed,
}: HistoryWithModel): Promise<readonly string[]> {
  const model = isGuessed ? EVENTUAL_MODELS_BY_MODEL.get(guessed) : undefined;
  if (model === undefined || history.columns.size > SUGGESTION_OPERATIONS_MAX) return [];
  const { checkEventualHistory } = await import('../eventual/check.ts');
  try {
    const { anomalies, undecided } = checkEventualHistory(history, { name, model }).result;
    const hasConverged = anomalies.length === 0 && undecided === undefined;
    return hasConverged ? [`the final reads show that the nodes converged: --model ${model}`] : [];
  } catch (error) {
    // The history has operations that only the linearizable model knows.
    if (error instanceof UserError) return [];
    throw error;
  }
}

/** Marks the invalid keys as unknown, because clock error could explain their violations. */
function markUnknownDueToClocks(verdict: JudgeVerdict): JudgeVerdict {
  const { keys, failures, unknown, counter } = verdict;
  return {
    ...verdict,
    ...(counter && { counter: { ...counter, keysRelying: 0 } }),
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
