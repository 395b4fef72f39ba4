import { existsSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { assert } from '../../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { type EpochReadCoverage, formatWorstAnomaly } from '../../../results/run-isolation.ts';
import type { JudgeVerdict } from '../../../results/verdict.ts';
import type { EpochChecking, LiveHistoryChecker } from '../live-checker.ts';
import type { EstablishedViolation, FirstLiveViolation } from '../live-judge.ts';
import { wholeHistoryBytesMax } from './capacity.ts';
import { type IsolationBudget, IsolationThread, judgeRunIsolation } from './judge.ts';
import { type FoundAnomalies, type IsolationCheckSpec, partialVerdict } from './verdict.ts';

/** The pause between live checks, as a multiple of the duration of the last check. */
const PAUSE_TO_CHECK_TIME_RATIO = 3;
const CHECK_PAUSE_NS_MIN = 2 * SECOND;
/** A live check's budget is a constant plus this multiple of the history's read time. */
const BUDGET_TO_READ_TIME_RATIO = 3;
const LIVE_CHECK_BUDGET_NS = SECOND;
/** A new thread costs more than a short check. After a longer one, the thread ends to free its memory. */
const REUSED_THREAD_CHECK_NS_MAX = SECOND / 2;

export interface IsolationJudgeOptions {
  /** Whether to also check for violations while the history grows. */
  readonly isWatching: boolean;
  readonly memoryBytesMax: number;
  /** Returns the nanoseconds since the run began. */
  readonly now: () => number;
  /** Reports a failure of live checking to the user. */
  readonly note: (text: string) => void;
  /** Called with the first violation that a live check proves, even if `isWatching` is false. */
  readonly onViolation?: ((violation: EstablishedViolation) => void) | undefined;
}

/**
 * Checks a run with transactions. Transactions span keys, so the history is checked as a whole, or
 * in epochs. An anomaly in a growing history is final: pending transactions count as indeterminate,
 * and their outcomes can only add information.
 */
export class LiveIsolationJudge implements LiveHistoryChecker {
  readonly #task: IsolationCheckSpec;
  readonly #options: IsolationJudgeOptions;
  readonly #violated = new AbortController();
  readonly #ended = new AbortController();
  #watching: Promise<void> | undefined;
  /** Undefined until the first epoch ends. */
  #epochThread: IsolationThread | undefined;
  /** The result of the latest live check that found a violation. */
  #seen: FoundAnomalies | undefined;
  violation: FirstLiveViolation | undefined;
  readonly violated: AbortSignal = this.#violated.signal;
  readonly epochs: EpochChecking | undefined;

  constructor(task: IsolationCheckSpec, options: IsolationJudgeOptions) {
    this.#task = task;
    this.#options = options;
    const { isWatching, memoryBytesMax } = options;
    const capacityBytes = wholeHistoryBytesMax(task.model, memoryBytesMax);
    const begin = (): void => {
      this.#epochThread = new IsolationThread(task, memoryBytesMax);
      this.#startLiveChecks();
    };
    this.epochs = task.by === 'dependencies' ? { capacityBytes, begin } : undefined;
    if (isWatching) this.#startLiveChecks();
  }

  get hasViolation(): boolean {
    return this.#seen !== undefined;
  }

  async verdict(budget: IsolationBudget, coverage?: EpochReadCoverage): Promise<JudgeVerdict> {
    const verdict = await this.#judge(budget);
    const { transactions } = verdict;
    if (transactions?.epochs === undefined) return verdict;
    const epochs = { ...transactions.epochs, ...coverage };
    return { ...verdict, transactions: { ...transactions, epochs } };
  }

  /** Checks the complete file. A violation found live counts even if the budget runs out. */
  async #judge(budget: IsolationBudget): Promise<JudgeVerdict> {
    await this.#endLiveChecks();
    await using thread = this.#epochThread;
    const verdict = await (thread?.isAlive === true
      ? thread.judge(budget)
      : judgeRunIsolation(this.#task, budget));
    if (this.#seen === undefined || verdict.valid === false) return verdict;
    // Later reads can reveal that an anomaly is of a tolerated kind.
    if (verdict.valid === true && this.#task.allow !== undefined) return verdict;
    assert(
      verdict.valid === 'unknown',
      `the final check missed a violation that live checking found: ${this.#seen.anomalies[0]?.name}`,
    );
    const why = verdict.unknown[0]?.reason;
    const reason = why === 'memory' || why === 'interrupted' ? why : 'time';
    return partialVerdict(this.#task, this.#seen, { elapsedNs: verdict.elapsedNs, reason });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#endLiveChecks();
    await this.#epochThread?.[Symbol.asyncDispose]();
  }

  async #endLiveChecks(): Promise<void> {
    this.#ended.abort();
    this.#epochThread?.endLiveChecks();
    await this.#watching;
  }

  #startLiveChecks(): void {
    this.#watching ??= this.#checkPeriodically().catch((error: unknown) => {
      if (this.#ended.signal.aborted) return;
      this.#options.note(
        `live checking failed, so transactions are checked only at the end of the run: ${String(error)}`,
      );
    });
  }

  async #checkPeriodically(): Promise<void> {
    const { now, memoryBytesMax, isWatching } = this.#options;
    const { signal } = this.#ended;
    const limits = { freeReadNs: Infinity, memoryBytesMax };
    let budgetNs = LIVE_CHECK_BUDGET_NS;
    await using idle = new AsyncDisposableStack();
    let whole: IsolationThread | undefined;
    idle.defer(() => whole?.[Symbol.asyncDispose]());
    for (let restNs = CHECK_PAUSE_NS_MIN; this.violation === undefined;) {
      await setTimeout(restNs / MILLISECOND, undefined, { signal });
      if (!existsSync(this.#task.path)) continue;
      const time = now();
      const thread = this.#epochThread;
      const verdict = await (thread === undefined
        ? (whole ??= new IsolationThread(this.#task, memoryBytesMax)).judge({
            ...limits,
            budgetNs,
            signal,
          })
        : thread.judge({ ...limits, budgetNs }, isWatching ? 'all-epochs' : 'old-epochs'));
      if (thread?.isAlive === false) throw new Error('an epoch exceeded the limits of --budget');
      budgetNs = LIVE_CHECK_BUDGET_NS + BUDGET_TO_READ_TIME_RATIO * verdict.readNs;
      const checkNs = verdict.readNs + verdict.elapsedNs;
      if (checkNs > REUSED_THREAD_CHECK_NS_MAX || verdict.valid !== true || thread !== undefined) {
        await whole?.[Symbol.asyncDispose]();
        whole = undefined;
      }
      // A longer pause would only postpone the check of the epochs.
      const pauseNs = this.#epochThread === undefined ? PAUSE_TO_CHECK_TIME_RATIO * checkNs : 0;
      restNs = Math.max(CHECK_PAUSE_NS_MIN, pauseNs);
      const sentence = formatWorstAnomaly(verdict.transactions);
      if (sentence === undefined) continue;
      // Later reads can reveal that an anomaly is of a tolerated kind.
      if (this.#seen === undefined && this.#task.allow === undefined)
        this.#options.onViolation?.({ time });
      this.#seen = verdict.transactions;
      if (isWatching) this.violation = { key: null, sentence, time };
    }
    this.#violated.abort();
  }
}
