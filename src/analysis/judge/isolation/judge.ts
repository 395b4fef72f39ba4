import { addAbortListener } from 'node:events';
import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import type { JudgeVerdict } from '../../../results/verdict.ts';
import {
  type ThreadProtocol,
  WorkerThreadClient,
  ThreadLostError,
} from '../../../lib/threads/thread.ts';
import type { AnalysisLimits } from '../analysis-budget.ts';
import { type TransactionCounts, type IsolationCheckSpec, partialVerdict } from './verdict.ts';

const ISOLATION_THREAD_URL = new URL('./thread.ts', import.meta.url);
const MEBIBYTE = 1024 ** 2;
/** The minimum heap that the thread needs to start. */
const HEAP_MEBIBYTES_MIN = 128;
/** The thread is terminated if it overruns its budget by this much. */
const BUDGET_OVERRUN_NS_MAX = 10 * SECOND;

export interface IsolationBudget extends Pick<AnalysisLimits, 'freeReadNs' | 'signal'> {
  readonly budgetNs: number;
  readonly memoryBytesMax: number;
}

export interface IsolationThreadProtocol extends ThreadProtocol {
  readonly question: IsolationCheckSpec & Omit<IsolationBudget, 'signal'>;
  readonly answer: JudgeVerdict;
  readonly progress: TransactionCounts;
}

/**
 * Checks a run's transactions in a thread. The verdict is `unknown` if the budget runs out.
 *
 * @throws UserError if the file is unreadable or does not contain transactions
 */
export async function judgeRunIsolation(
  task: IsolationCheckSpec,
  { signal, ...budget }: IsolationBudget,
): Promise<JudgeVerdict> {
  const begin = performance.now();
  let counts: TransactionCounts = { completed: 0, crashed: 0, failed: 0 };
  await using thread: WorkerThreadClient<IsolationThreadProtocol> = new WorkerThreadClient(
    ISOLATION_THREAD_URL,
    {
      name: 'isolation',
      heapMebibytesMax: Math.max(HEAP_MEBIBYTES_MIN, Math.ceil(budget.memoryBytesMax / MEBIBYTE)),
      onProgress(read) {
        counts = read;
        thread.setResponseTimeout(budget.budgetNs + BUDGET_OVERRUN_NS_MAX);
      },
    },
  );
  using _listening = signal && addAbortListener(signal, () => void thread[Symbol.asyncDispose]());
  try {
    return await thread.request({ ...task, ...budget });
  } catch (error) {
    if (!(error instanceof ThreadLostError) || error.reason === 'ended') throw error;
    const reason = error.reason === 'disposed' ? 'interrupted' : error.reason;
    const elapsedNs = Math.round((performance.now() - begin) * MILLISECOND);
    return partialVerdict(task, { ...counts, anomalies: [] }, { elapsedNs, reason });
  }
}
