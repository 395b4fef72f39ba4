import { stat } from 'node:fs/promises';
import { streamHistoryEvents } from '../../histories/events.ts';
import { RewindableHistoryInput } from '../../histories/input.ts';
import { readTransactions } from '../../histories/transactions.ts';
import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import type { JudgeVerdict } from '../../../results/verdict.ts';
import { AnalysisBudget, type StopReason } from '../analysis-budget.ts';
import { wholeHistoryBytesMax } from './capacity.ts';
import { checkIsolationLevels } from './decide.ts';
import { EpochChecker } from './epochs.ts';
import type { IsolationThreadProtocol } from './judge.ts';
import { judgeKeyGroups } from './key-groups.ts';
import { addLostWrites } from './lost-writes.ts';
import { isolationVerdict, partialVerdict, type TransactionCounts } from './verdict.ts';

type IsolationRequest = IsolationThreadProtocol['question'];

/** The time for one epoch while the history grows. An undecided epoch is tried again at the end. */
const LIVE_EPOCH_BUDGET_NS = 10 * SECOND;

const now = (): number => Math.round(performance.now() * MILLISECOND);

/** Checks the transactions of one run, and keeps the results of its epochs between the requests. */
export class IsolationChecker {
  readonly #onCounts: (counts: TransactionCounts) => void;
  readonly #liveChecksEnded = new AbortController();
  #epochs: EpochChecker | undefined;

  /** @param onCounts - called when the history has been read */
  constructor(onCounts: (counts: TransactionCounts) => void = () => {}) {
    this.#onCounts = onCounts;
  }

  async judge(task: IsolationRequest): Promise<JudgeVerdict> {
    const allowance = new AnalysisBudget({ ...task, isMemoryShared: true });
    if (task.live !== undefined) return this.#judgeGrowingEpochs(task, allowance);
    const readEvents = () => streamHistoryEvents(task.path);
    const verdict =
      task.by === 'dependencies'
        ? ((await this.#judgeEpochs(task, allowance)) ??
          (await this.#judgeDependencyGraph(task, allowance)))
        : await judgeKeyGroups(task, readEvents(), allowance);
    return addLostWrites(verdict, task, readEvents, allowance);
  }

  endLiveChecks(): void {
    this.#liveChecksEnded.abort();
  }

  async #judgeGrowingEpochs(
    task: IsolationRequest,
    allowance: AnalysisBudget,
  ): Promise<JudgeVerdict> {
    const begin = now();
    const { signal } = this.#liveChecksEnded;
    const limits = { ...task, budgetNs: LIVE_EPOCH_BUDGET_NS, freeReadNs: 0, signal };
    const epochs = (this.#epochs ??= new EpochChecker(task));
    await epochs.scan(allowance, () => signal.aborted);
    const read = now();
    const makeBudget = () => new AnalysisBudget({ ...limits, isMemoryShared: true });
    await epochs.checkChanged(task.live === 'all-epochs', makeBudget);
    return epochs.buildVerdict({ readNs: read - begin, elapsedNs: now() - read });
  }

  /** Returns undefined if the history has no epochs, or if it can be checked as a whole. */
  async #judgeEpochs(
    task: IsolationRequest,
    allowance: AnalysisBudget,
  ): Promise<JudgeVerdict | undefined> {
    const begin = now();
    const size = (await stat(task.path).catch(() => undefined))?.size ?? 0;
    const fits = size <= wholeHistoryBytesMax(task.model, task.memoryBytesMax);
    if (this.#epochs === undefined && fits) return undefined;
    const epochs = (this.#epochs ??= new EpochChecker(task));
    // Half of the time remains, so that at least the first epochs of a long file are checked.
    const isOver = (): boolean => allowance.leftNs <= task.budgetNs / 2;
    if (!(await epochs.scan(allowance, isOver))) return undefined;
    allowance.recordReadTime();
    const read = now();
    const { completed, crashed, failed } = epochs.buildVerdict({ readNs: 0, elapsedNs: 0 });
    this.#onCounts({ completed, crashed, failed });
    await epochs.checkRemaining(allowance);
    return epochs.buildVerdict({ readNs: read - begin, elapsedNs: now() - read });
  }

  /** Checks the longest prefix that fits in memory; its anomalies are also the history's. */
  async #judgeDependencyGraph(
    task: IsolationRequest,
    allowance: AnalysisBudget,
  ): Promise<JudgeVerdict> {
    const begin = now();
    const bytesMax = wholeHistoryBytesMax(task.model, task.memoryBytesMax);
    const full = new AbortController();
    await using input = await RewindableHistoryInput.open(task.path);
    const { history, isTorn, isWhole } = await readTransactions(input, {
      signal: full.signal,
      onRead({ position }) {
        const reason = position > bytesMax ? 'memory' : allowance.findStopReason();
        if (reason !== undefined) full.abort(reason);
      },
    });
    allowance.recordReadTime();
    const read = now();
    const outcomes = [0, 0, 0];
    for (const outcome of history.outcome) outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
    const [completed = 0, crashed = 0, failed = 0] = outcomes;
    this.#onCounts({ completed, crashed, failed });
    const { result } = await checkIsolationLevels(task.path, history, task, allowance);
    const times = { readNs: read - begin, elapsedNs: now() - read };
    return isWhole
      ? isolationVerdict(task, result, { ...times, torn: isTorn })
      : partialVerdict(task, result, { ...times, reason: full.signal.reason as StopReason });
  }
}
