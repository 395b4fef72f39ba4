// A pool worker: checks keys from the shared queue until the queue is empty.
import { MODELS } from '../../../checker/index.ts';
import { defined } from '../../lib/assert.ts';
import { Host } from '../../lib/threads/host.ts';
import { tableOf } from './part.ts';
import { IDLE, sharedClockNs as now, type PoolThread, type PoolTask } from './pool-messages.ts';
import { prove, unproved, type Proved } from './prove.ts';
import { received } from './shared-history.ts';
import { isInterrupted, shareNs, take } from './work-queue.ts';

const host = new Host<PoolThread>();
const { history, busy, lane, engine, isVerified, explainNs, model: modelName } = host.data;
const grouped = received(history);
const model = defined(MODELS.get(modelName), 'the model was looked up by this name');

host.serve((task) => {
  const { queue, deadlineNs, lanes } = task;
  for (let at = take(queue); at !== undefined; at = take(queue)) {
    const key = queue.order[at] as number;
    busy[lane] = key;
    try {
      const proved = decide(key, shareNs(queue, at, deadlineNs - now(), lanes), task);
      host.report({ key, proved });
    } catch {
      // The main thread rechecks the key and reports the error.
    }
    busy[lane] = IDLE;
  }
});

function decide(key: number, limitNs: number, { memoryBytesMax, queue }: PoolTask): Proved {
  const table = tableOf(grouped, key);
  const budget = { now, memoryBytesMax, deadlineNs: now() + limitNs };
  const proving = prove(table, model, budget, { engine, isVerified, explainNs });
  for (;;) {
    const step = proving.next();
    if (step.done === true) return step.value;
    if (!isInterrupted(queue)) continue;
    const progress = { completionsProven: 0, completions: table.completed };
    const common = { key: table.key, operations: table.size, progress };
    const reason = 'interrupted';
    return unproved({ ...common, valid: 'unknown', engine: undefined, reason });
  }
}
