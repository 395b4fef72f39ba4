import { RewindableHistoryInput } from '../histories/input.ts';
import type { MergedHistory } from '../histories/merged.ts';
import type { ReadHistoryOptions, HistoryReadSettings } from '../histories/read.ts';
import type { TransactionReadResult } from '../histories/transactions.ts';
import type { AnalysisBudget } from './analysis-budget.ts';
import type { AnalysisRequest } from './analysis.ts';
import { runInterruptibly } from './interruptible.ts';
import type { EngineName, Model } from '../../../checker/index.ts';
import type { ModelOrIsolationChoice } from './interpretation.ts';

/** The options for loading a history, from the user or from the run that recorded it. */
export interface LoadRequest {
  /** The name of the history in messages. */
  readonly name: string;
  readonly choice: ModelOrIsolationChoice<string | Model>;
  /** True if a Gong run recorded the history, so that its shape is known. */
  readonly isFromRun: boolean;
  readonly reading: HistoryReadSettings;
  /** Applies only to linearizability checks. */
  readonly engine?: EngineName | undefined;
}

/** The files of one history, which can be reread with different options under one budget. */
export class HistoryFiles implements AsyncDisposable {
  readonly #inputs: RewindableHistoryInput[] = [];
  readonly #paths: readonly string[];
  /** Whether events are ordered by timestamp, as for several logs or with clock error. */
  readonly #isByTime: boolean;
  readonly #allowance: AnalysisBudget;
  readonly #onRead: NonNullable<ReadHistoryOptions['onRead']>;
  readonly #hasCustomModel: boolean;
  #isDisposed = false;
  #last: { readonly reading: string; readonly history: MergedHistory } | undefined;

  constructor(
    { paths, isMerged = false, clockErrorNs, onRead }: AnalysisRequest,
    allowance: AnalysisBudget,
    { model }: LoadRequest['choice'],
  ) {
    this.#hasCustomModel = typeof model === 'object';
    this.#paths = paths;
    this.#isByTime = isMerged || clockErrorNs !== undefined;
    this.#allowance = allowance;
    this.#onRead = (read) => {
      onRead?.(read);
      allowance.throwIfExhausted();
    };
  }

  /** Runs synchronous work and aborts it if the budget is exhausted. */
  readonly guard = async <T>(work: () => T): Promise<T> => {
    const [first, second] = this.#inputs;
    const isBrief = first?.isSmall === true && second === undefined && !this.#hasCustomModel;
    if (!isBrief) return runInterruptibly(work, this.#allowance);
    this.#allowance.throwIfExhausted();
    return work();
  };

  /** Opens the files that are not open yet. */
  async open(): Promise<void> {
    for (const path of this.#paths.slice(this.#inputs.length)) {
      const input = await RewindableHistoryInput.open(path, this.#allowance.excludeWaitTime);
      // After a signal, the caller may have disposed of this object while the file was opening.
      if (this.#isDisposed) await input[Symbol.asyncDispose]();
      else this.#inputs.push(input);
      this.#allowance.throwIfExhausted();
    }
  }

  /** Like `read`, but passes the entries to observers. It must be the first reading. */
  async readObserved(
    reading: HistoryReadSettings,
    createObserver: ReadHistoryOptions['createObserver'],
  ): Promise<MergedHistory> {
    // One log may show that another one needs other options, so their pipes are buffered.
    for (const input of this.#inputs) input.isRetained = this.#inputs.length > 1;
    const { readLogs } = await import('../histories/merged.ts');
    const options = { reading, onRead: this.#onRead, guard: this.guard, createObserver };
    return readLogs(this.#inputs, this.#isByTime, options);
  }

  get mayHaveTransactions(): boolean {
    return this.#inputs.some((input) => input.mayHaveTransactions);
  }

  /** Whether a nil read means "unknown value", as in Knossos, in any of the files. */
  async treatsNilReadAsUnknown(reading: HistoryReadSettings): Promise<boolean> {
    const { resolveNilMeaning } = await import('../histories/read.ts');
    return this.#inputs.some(
      ({ path, head }) => resolveNilMeaning(path, head, reading) === 'unknown',
    );
  }

  /** Returns undefined if the fast reader cannot handle the input or the options. */
  async tryFastReader(reading: HistoryReadSettings): Promise<TransactionReadResult | undefined> {
    const [input] = this.#inputs;
    const { firstStates: _, ...options } = reading;
    const isPlain = Object.values(options).every((value) => value === undefined);
    if (input === undefined || this.#isByTime || !isPlain) return undefined;
    const { readTransactionsFast } = await import('../histories/transactions.ts');
    return readTransactionsFast(input, { onRead: this.#onRead });
  }

  /** Reads with the general reader. The result for the most recent options is cached. */
  async read(reading: HistoryReadSettings): Promise<MergedHistory> {
    const text = JSON.stringify(Object.entries(reading).toSorted(([a], [b]) => (a < b ? -1 : 1)));
    if (this.#last?.reading === text) return this.#last.history;
    this.#last = undefined;
    const { readLogs } = await import('../histories/merged.ts');
    const history = await readLogs(this.#inputs, this.#isByTime, {
      reading,
      onRead: this.#onRead,
      guard: this.guard,
    });
    this.#last = { reading: text, history };
    return history;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    for (const input of this.#inputs) await input[Symbol.asyncDispose]();
  }
}
