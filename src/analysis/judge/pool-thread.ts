// A pool worker: checks keys from the shared queue until the queue is empty.
import { MODELS } from '../../../checker/index.ts';
import { defined } from '../../lib/assert.ts';
import { WorkerRequestServer } from '../../lib/threads/host.ts';
import { getKeyTable } from './key-partition.ts';
import {
  IDLE_WORKER_MARKER,
  sharedClockNs as now,
  type PoolThreadProtocol,
  type PoolTask,
} from './pool.ts';
import { checkAndVerifyKey, makeUnsearchedResult, type VerifiedKeyVerdict } from './prove.ts';
import { restoreSharedHistory } from './shared-history.ts';
import { reportModelCalls } from './model-watchdog.ts';
import { showStates } from './shown-states.ts';
import { isInterrupted, keyTimeBudgetNs, claimNextKey } from './work-queue.ts';

const host = new WorkerRequestServer<PoolThreadProtocol>();
const { history, busy, lane, model: modelName, modelFile, watch } = host.data;
const grouped = restoreSharedHistory(history);
const model =
  modelFile === undefined
    ? defined(MODELS.get(modelName), 'the pool worker received an unknown model name')
    : await (await import('./model-file.ts')).loadModelFile(modelFile, reportModelCalls(watch));

host.serve((task) => {
  const { queue, deadlineNs, lanes } = task;
  for (let at = claimNextKey(queue); at !== undefined; at = claimNextKey(queue)) {
    const key = queue.order[at] as number;
    busy[lane] = key;
    try {
      const limitNs = keyTimeBudgetNs(queue, at, deadlineNs - now(), lanes);
      host.reportProgress({ key, proved: checkQueuedKey(key, limitNs, task) });
    } catch {
      // The main thread rechecks the key and reports the error.
    }
    busy[lane] = IDLE_WORKER_MARKER;
  }
});

function checkQueuedKey(
  key: number,
  limitNs: number,
  { memoryBytesMax, queue }: PoolTask,
): VerifiedKeyVerdict {
  const table = getKeyTable(grouped, key);
  const budget = { now, memoryBytesMax, deadlineNs: now() + limitNs };
  const proving = checkAndVerifyKey(table, model, budget, host.data);
  for (;;) {
    const step = proving.next();
    if (step.done === true) {
      const { verdict } = step.value;
      return verdict.valid === false
        ? { ...step.value, shownStates: showStates(verdict, model) }
        : step.value;
    }
    if (!isInterrupted(queue)) continue;
    const part = { key: table.key, operations: table.size, completions: () => table.completed };
    return makeUnsearchedResult(part, 'interrupted');
  }
}
