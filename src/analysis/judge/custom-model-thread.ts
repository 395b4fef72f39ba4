// Checks a history with a custom model, in a thread so that user code cannot crash the process.
import { assert } from '../../lib/assert.ts';
import { WorkerRequestServer } from '../../lib/threads/host.ts';
import { analyzeWithChosenCheck } from './analyze.ts';
import { loadModelFile } from './model-file.ts';
import { reportModelCalls, type CustomModelThreadProtocol } from './custom-model-judge.ts';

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
  request,
  watch,
}: CustomModelThreadProtocol['question']): Promise<CustomModelThreadProtocol['answer']> {
  const own = await loadModelFile(model, reportModelCalls(watch));
  const analysis = await analyzeWithChosenCheck(
    { model: own },
    {
      ...request,
      signal: interruption.signal,
      onRead: (read) => reportProgress({ type: 'read', read }),
      onProgress: (progress) => reportProgress({ type: 'decided', progress }),
    },
  );
  assert(analysis.type === 'model', 'the custom model was not used for the check');
  return analysis;
}

host.serve(checkWithCustomModel, () => interruption.abort());
