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

/** The epochs that a check of a growing history covers: all, or those that the run has left. */
type LiveEpochScope = 'all-epochs' | 'old-epochs';

export interface IsolationThreadProtocol extends ThreadProtocol {
  readonly question: IsolationCheckSpec &
    Omit<IsolationBudget, 'signal'> & { readonly live?: LiveEpochScope | undefined };
  readonly answer: JudgeVerdict;
  readonly progress: TransactionCounts;
  readonly notice: 'end-live-checks';
}

/** A thread that checks one history. It remembers the results of epochs from check to check. */
export class IsolationThread implements AsyncDisposable {
  readonly #task: IsolationCheckSpec;
  readonly #thread: WorkerThreadClient<IsolationThreadProtocol>;
  #counts: TransactionCounts = { completed: 0, crashed: 0, failed: 0 };
  #budgetNs = Infinity;

  constructor(task: IsolationCheckSpec, memoryBytesMax: number) {
    this.#task = task;
    this.#thread = new WorkerThreadClient(ISOLATION_THREAD_URL, {
      name: 'isolation',
      heapMebibytesMax: Math.max(HEAP_MEBIBYTES_MIN, Math.ceil(memoryBytesMax / MEBIBYTE)),
      onProgress: (read) => {
        this.#counts = read;
        this.#thread.setResponseTimeout(this.#budgetNs + BUDGET_OVERRUN_NS_MAX);
      },
    });
  }

  get isAlive(): boolean {
    return this.#thread.isAlive;
  }

  /** See `judgeRunIsolation`. With `live`, each epoch has a time limit instead of the whole check. */
  async judge(
    { signal, ...budget }: IsolationBudget,
    live?: LiveEpochScope,
  ): Promise<JudgeVerdict> {
    const begin = performance.now();
    this.#budgetNs = budget.budgetNs;
    using _listening = signal && addAbortListener(signal, () => void this[Symbol.asyncDispose]());
    try {
      return await this.#thread.request({ ...this.#task, ...budget, live });
    } catch (error) {
      if (!(error instanceof ThreadLostError) || error.reason === 'ended') throw error;
      const reason = error.reason === 'disposed' ? 'interrupted' : error.reason;
      const elapsedNs = Math.round((performance.now() - begin) * MILLISECOND);
      return partialVerdict(this.#task, { ...this.#counts, anomalies: [] }, { elapsedNs, reason });
    }
  }

  /** Makes a running live check return soon, without losing the results so far. */
  endLiveChecks(): void {
    this.#thread.notify('end-live-checks');
    this.#thread.setResponseTimeout(BUDGET_OVERRUN_NS_MAX);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#thread[Symbol.asyncDispose]();
  }
}

/**
 * Checks a run's transactions in a thread: as a whole if they fit in memory, and otherwise in
 * epochs, if the run had them. The verdict is `unknown` if the budget runs out.
 *
 * @throws UserError if the file is unreadable or does not contain transactions
 */
export async function judgeRunIsolation(
  task: IsolationCheckSpec,
  budget: IsolationBudget,
): Promise<JudgeVerdict> {
  await using thread = new IsolationThread(task, budget.memoryBytesMax);
  return await thread.judge(budget);
}
