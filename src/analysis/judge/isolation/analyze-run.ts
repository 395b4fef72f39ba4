import { assert } from '../../../lib/assert.ts';
import { usageError } from '../../../lib/failure-message.ts';
import type { IsolationCheckMode } from '../../../results/interpretation.ts';
import { DEFAULT_TIME_BUDGET_NS, MEMORY_BYTES_MAX } from '../analysis-budget.ts';
import type { AnalysisRequest, ModelVerdictResult } from '../analysis.ts';
import { judgeRunIsolation } from './judge.ts';
import { makeIsolationTask } from './verdict.ts';

/**
 * Checks the transactions of a run directory in the same way as the run did.
 *
 * @throws UserError GONG-E392 for a flag that does not apply, since ignoring it could change the
 *   verdict
 */
export async function analyzeRunTransactions(
  interpretation: IsolationCheckMode,
  request: AnalysisRequest,
): Promise<ModelVerdictResult> {
  const { name, paths, run, reading, signal } = request;
  const { budgetNs = DEFAULT_TIME_BUDGET_NS, memoryBytesMax = MEMORY_BYTES_MAX } = request;
  const given = {
    '--engine': request.engine !== undefined,
    '--merge': request.isMerged === true,
    '--clock-error': request.clockErrorNs !== undefined,
    '--initial': reading?.firstStates !== undefined,
    '--nil': reading?.nil === 'unknown',
  };
  const [flag] = Object.entries(given).find(([, isGiven]) => isGiven) ?? [];
  if (flag !== undefined) {
    throw usageError({
      code: 'GONG-E392',
      what: `${flag} does not apply to ${name}, a run with transactions`,
      why: 'a Gong run uses a single clock, starts with empty keys, and is checked for isolation without a model',
      fix: `omit ${flag}`,
    });
  }
  const [path] = paths;
  assert(path !== undefined && run !== undefined, 'the request names no run or no history file');
  const task = makeIsolationTask(path, run.model, interpretation);
  const verdict = await judgeRunIsolation(task, { budgetNs, memoryBytesMax, signal });
  return { type: 'model', interpretation, verdict, remarks: [] };
}
