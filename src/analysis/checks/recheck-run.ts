import { columnsOf, MODELS } from '../../../checker/index.ts';
import { assert } from '../../lib/assert.ts';
import { toUnrelaxedModel } from '../anomalies/classify-key.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { WHOLE_HISTORY_CHECKS } from './table.ts';
import { listOperations } from '../eventual/history.ts';
import type { LoadedHistory } from '../histories/read.ts';
import type { AnalysisBudget } from '../judge/analysis-budget.ts';
import { bindModel } from '../judge/choose-model.ts';
import { recheckWithCustomModel } from '../judge/custom-model-judge.ts';
import { recheckKeys } from '../losses/recheck-keys.ts';
import { recheckTransactions } from '../losses/recheck-transactions.ts';
import type { RecheckRequest, RecheckResult } from '../losses/recheck.ts';
import { weakenWrites } from '../losses/weakened-history.ts';
import { weakenOutcomes } from '../losses/weakening.ts';

export interface CheckedRun {
  readonly path: string;
  readonly history: LoadedHistory;
  readonly verdict: JudgeVerdict;
  /** If the target has weak reads, the start of the final reads. A level allows lag without an excuse. */
  readonly weakReadsEndNs: number;
  /** The file with the model or the invariants, if the user has named one. */
  readonly checkFile: string | undefined;
}

/** Repeats the check behind a verdict on a weakened history. @throws ReadAbortedError */
export async function recheckRun(
  { path: name, history: recorded, verdict, checkFile, weakReadsEndNs }: CheckedRun,
  request: RecheckRequest,
  allowance: AnalysisBudget,
): Promise<RecheckResult> {
  const [{ weakening, allowed }, { model, transactions }] = [request, verdict];
  if (checkFile !== undefined) return recheckWithCustomModel(checkFile, name, request, allowance);
  if (request.scopes.some(({ invariant }) => invariant !== undefined))
    return { undecided: 'the check needs the file of the invariants' };
  const check = WHOLE_HISTORY_CHECKS.get(model);
  if (transactions === undefined && check === undefined) {
    const own = MODELS.get(model);
    if (own === undefined) return { undecided: `the check needs the file of the model ${model}` };
    // A model that allows stale reads would also accept the final reads after any loss.
    const modelled = bindModel(name, recorded, { model: toUnrelaxedModel(own) });
    return recheckKeys(modelled, request, allowance);
  }
  const history = { ...recorded, columns: weakenWrites(recorded.columns, model, allowed) };
  if (transactions !== undefined)
    return recheckTransactions(
      { ...transactions, path: name, model },
      history,
      { ...weakening, lagEndNs: Math.max(weakening.lagEndNs, weakReadsEndNs) },
      allowance,
    );
  assert(check !== undefined, 'a verdict has no check');
  const operations = weakenOutcomes(listOperations(history.columns), weakening);
  const columns = columnsOf(operations, listOperations(history.columns.refused));
  const checkBudget = (): void => allowance.throwIfExhausted();
  const result = await check.judge({ ...history, columns }, { name, checkBudget });
  const { updates, undecided } = result.eventual ?? {};
  // A prefix has no final reads, and a history whose updates may all be lost has nothing to decide.
  const mustDecide = weakening.cutNs === Infinity && updates?.acknowledged !== 0;
  return { verdict: { ...verdict, ...result }, undecided: mustDecide ? undecided : undefined };
}
