// Checks a history with a custom model, in a thread so that user code cannot crash the process.
import { assert } from '../../lib/assert.ts';
import { Host } from '../../lib/threads/host.ts';
import { analyzeAs } from './analyze.ts';
import { loadModelFile } from './model-file.ts';
import { WATCH_SLOTS, type CustomModelThread } from './custom-model-judge.ts';

const host = new Host<CustomModelThread>();
const interruption = new AbortController();

const REPORT_EVERY_MS = 250;
let reportedMs = -Infinity;

function report(progress: CustomModelThread['progress']): void {
  if (performance.now() - reportedMs < REPORT_EVERY_MS) return;
  reportedMs = performance.now();
  host.report(progress);
}

async function judge({
  model,
  request,
  watch,
}: CustomModelThread['question']): Promise<CustomModelThread['answer']> {
  const own = await loadModelFile(model, {
    enter(operation) {
      Atomics.store(watch, WATCH_SLOTS.operation, operation + 1);
      Atomics.add(watch, WATCH_SLOTS.calls, 1);
    },
    leave() {
      Atomics.store(watch, WATCH_SLOTS.operation, 0);
    },
  });
  const analysis = await analyzeAs(
    { model: own },
    {
      ...request,
      signal: interruption.signal,
      onRead: (read) => report({ type: 'read', read }),
      onProgress: (progress) => report({ type: 'decided', progress }),
    },
  );
  assert(analysis.type === 'model', 'a history with a model is checked by that model');
  return analysis;
}

host.serve(judge, () => interruption.abort());
