// This code runs in the thread of custom models.
import type { Model, ModelWatch } from '../../../checker/index.ts';
import { readHistory } from '../histories/read.ts';
import { makeInvariantHooks } from '../invariants/check.ts';
import { combineVerdicts } from '../invariants/combine.ts';
import type { InvariantRules } from '../invariants/judge.ts';
import { readKeyedHistory } from '../invariants/read.ts';
import { AnalysisBudget, ReadAbortedError } from '../judge/analysis-budget.ts';
import type { AnalysisRequest } from '../judge/analysis.ts';
import { bindModel, modelFailureToUserError } from '../judge/choose-model.ts';
import { recheckInvariants } from './recheck-invariants.ts';
import { recheckKeys } from './recheck-keys.ts';
import { BUDGET_ENDED, type RecheckRequest, type RecheckResult } from './recheck.ts';

interface CheckFile {
  readonly model: Model | undefined;
  readonly rules: InvariantRules | undefined;
  readonly watch: ModelWatch;
}

export async function recheckWithFile(
  { model, rules, watch }: CheckFile,
  analysis: AnalysisRequest,
  request: RecheckRequest,
): Promise<RecheckResult> {
  const [{ name }, allowance] = [analysis, new AnalysisBudget(analysis)];
  const hooks = makeInvariantHooks(watch, allowance);
  let [ofInvariants, ofModel]: readonly [RecheckResult, RecheckResult] = [{}, {}];
  try {
    if (rules && request.scopes.some(({ invariant }) => invariant !== undefined))
      ofInvariants = recheckInvariants(
        rules,
        await readKeyedHistory(name, hooks.checkBudget),
        request,
        hooks,
      );
    if (model && request.scopes.some(({ invariant }) => invariant === undefined)) {
      const modelled = bindModel(name, await readHistory(name, { onRead: hooks.checkBudget }), {
        model,
      });
      ofModel = await recheckKeys(modelled, request, allowance).catch((cause: unknown) => {
        throw modelFailureToUserError(cause, modelled);
      });
    }
  } catch (error) {
    if (!(error instanceof ReadAbortedError)) throw error;
    return { ...ofInvariants, undecided: BUDGET_ENDED };
  }
  const { verdict, late, undecided = ofInvariants.undecided } = ofModel;
  return {
    verdict: ofInvariants.verdict ? combineVerdicts(verdict, ofInvariants.verdict) : verdict,
    operations: ofModel.operations,
    late,
    needsLag: ofModel.needsLag === true || ofInvariants.needsLag === true,
    undecided,
  };
}
