// Checks a history with a custom model, in a thread so that user code cannot crash the process.
import { assert, defined } from '../../lib/assert.ts';
import { WorkerRequestServer } from '../../lib/threads/host.ts';
import { analyzeWithChosenCheck } from './analyze.ts';
import { loadCheckFile } from './model-file.ts';
import { reportModelCalls } from './model-watchdog.ts';
import type { CustomModelThreadProtocol } from './custom-model-judge.ts';
import type { AnalysisRequest } from './analysis.ts';
import { checkInvariants, requirePlainRequest } from '../invariants/check.ts';
import { combineVerdicts } from '../invariants/combine.ts';

const host = new WorkerRequestServer<CustomModelThreadProtocol>();
const interruption = new AbortController();

const PROGRESS_INTERVAL_MS = 250;
let reportedMs = -Infinity;

function reportProgress(progress: CustomModelThreadProtocol['progress']): void {
  if (performance.now() - reportedMs < PROGRESS_INTERVAL_MS) return;
  reportedMs = performance.now();
  host.reportProgress(progress);
}

async function checkWithCustomModel({
  model,
  request: given,
  checkedModel,
  recheck,
  watch: counters,
}: CustomModelThreadProtocol['question']): Promise<CustomModelThreadProtocol['answer']> {
  const watch = reportModelCalls(counters);
  const { model: own, rules } = await loadCheckFile(model, watch);
  const request: AnalysisRequest = {
    ...given,
    model,
    signal: interruption.signal,
    onRead: (read) => reportProgress({ type: 'read', read }),
    onProgress: (progress) => reportProgress({ type: 'decided', progress }),
  };
  if (recheck !== undefined) {
    const { recheckWithFile } = await import('../losses/recheck-file.ts');
    return recheckWithFile({ model: own, rules, watch }, request, recheck);
  }
  if (rules !== undefined) requirePlainRequest(request, own !== undefined);
  const analysis =
    own === undefined || checkedModel !== undefined
      ? undefined
      : await analyzeWithChosenCheck({ model: own }, request);
  assert(analysis?.type !== 'isolation', 'the custom model was not used for the check');
  if (rules === undefined) return defined(analysis, 'the file has neither a model nor invariants');
  const hasViolation = (checkedModel ?? analysis?.verdict)?.valid === false;
  const ofInvariants = await checkInvariants(rules, request, watch, hasViolation);
  const verdict = combineVerdicts(analysis?.verdict, ofInvariants);
  const interpretation = { type: 'whole-history', model, decidedBy: 'user' } as const;
  return { type: 'model', interpretation, remarks: [], ...analysis, verdict };
}

host.serve(checkWithCustomModel, () => interruption.abort());
