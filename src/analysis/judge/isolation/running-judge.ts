import { existsSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { assert } from '../../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { worstAnomalySentence } from '../../../results/run-isolation.ts';
import type { JudgeVerdict } from '../../../results/verdict.ts';
import type { Violation } from '../live-judge.ts';
import { type IsolationBudget, judgeRun } from './judge.ts';
import { type Found, type IsolationTask, partialVerdict } from './verdict.ts';

/** After a look at the growing history, the judge rests so many times as long as the look took. */
const REST_FACTOR = 3;
const REST_NS_MIN = 2 * SECOND;
/** The time for one look, plus so many times the time for reading: both grow with the history. */
const LOOK_READ_FACTOR = 3;
const LOOK_BUDGET_NS = SECOND;

export interface IsolationJudgeOptions {
  /** Also looks for violations while the history grows. */
  readonly isWatching: boolean;
  readonly memoryBytesMax: number;
  /** Nanoseconds since the run began. */
  readonly now: () => number;
  /** Writes a line into the log of the run. */
  readonly note: (text: string) => void;
}

/**
 * The judge of a run with transactions. They connect all keys, so the history is judged as a whole.
 * An anomaly in a history that still grows is final: transactions under way count as crashed, and
 * whatever becomes of them only adds to what is known.
 */
export class IsolationJudge implements AsyncDisposable {
  readonly #task: IsolationTask;
  readonly #violated = new AbortController();
  readonly #ended = new AbortController();
  readonly #watching: Promise<void> | undefined;
  /** The result of the look that found `violation`. */
  #seen: Found | undefined;
  violation: Violation | undefined;
  readonly violated: AbortSignal = this.#violated.signal;

  constructor(task: IsolationTask, options: IsolationJudgeOptions) {
    this.#task = task;
    if (!options.isWatching) return;
    this.#watching = this.#watch(options).catch((error: unknown) => {
      if (this.#ended.signal.aborted) return;
      options.note(`transactions are judged only at the end of the run: ${String(error)}`);
    });
  }

  /** The verdict on the complete file. A violation that was seen counts even if the budget ends. */
  async verdict(budget: IsolationBudget): Promise<JudgeVerdict> {
    await this[Symbol.asyncDispose]();
    const verdict = await judgeRun(this.#task, budget);
    if (this.#seen === undefined || verdict.valid === false) return verdict;
    assert(verdict.valid === 'unknown', `a violation is gone: ${this.violation?.sentence}`);
    const why = verdict.unknown[0]?.reason;
    const reason = why === 'memory' || why === 'interrupted' ? why : 'time';
    return partialVerdict(this.#task, this.#seen, { elapsedNs: verdict.elapsedNs, reason });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort();
    await this.#watching;
  }

  async #watch({ now, memoryBytesMax }: IsolationJudgeOptions): Promise<void> {
    const { signal } = this.#ended;
    const limits = { freeReadNs: Infinity, memoryBytesMax, signal };
    let budgetNs = LOOK_BUDGET_NS;
    for (let restNs = REST_NS_MIN; this.violation === undefined;) {
      await setTimeout(restNs / MILLISECOND, undefined, { signal });
      if (!existsSync(this.#task.path)) continue;
      const time = now();
      const verdict = await judgeRun(this.#task, { ...limits, budgetNs });
      budgetNs = LOOK_BUDGET_NS + LOOK_READ_FACTOR * verdict.readNs;
      restNs = Math.max(REST_NS_MIN, REST_FACTOR * (verdict.readNs + verdict.elapsedNs));
      const sentence = worstAnomalySentence(verdict.transactions);
      if (sentence === undefined) continue;
      this.#seen = verdict.transactions;
      this.violation = { key: null, sentence, time };
    }
    this.#violated.abort();
  }
}
