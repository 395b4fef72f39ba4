import { setImmediate } from 'node:timers/promises';
import {
  JsonlReader,
  Matching,
  type HistoryEvent,
  type Model,
  type Operation,
} from '../../../checker/index.ts';
import { assert, defined } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { decideAllKeys } from './decide-all.ts';
import { findFaultWindows } from './faults.ts';
import { KeyHistory } from './key-history.ts';
import type { KeyPartition } from './key-partition.ts';
import {
  EXPLANATION_BUDGET_NS,
  needsMoreTime,
  checkAndVerifyKey,
  mergeKeyResults,
  type VerifiedKeyVerdict,
} from './prove.ts';
import { VerdictBuilder } from './verdict-builder.ts';
import { oneEventPerLine, buildInvalidKeyReport } from './verdict.ts';
import type { FaultWindow, JudgeVerdict, NonLinearizableKeyReport } from '../../results/verdict.ts';

export interface LiveJudgeOptions {
  readonly model: Model;
  /** A monotonic clock in nanoseconds, used while the history grows. */
  readonly now: () => number;
  /** Whether to also check unfinished keys periodically. Default false. */
  readonly isWatching?: boolean;
  /** Called once, with the first violation that is found. */
  readonly onViolation?:
    | ((violation: FirstLiveViolation, failure: NonLinearizableKeyReport) => void)
    | undefined;
  /** Called once, with a violation that `previewIdleKeys` or the final check has established. */
  readonly onPreview?: ((violation: EstablishedViolation) => void) | undefined;
  readonly limits?: Partial<LiveCheckResourceLimits>;
}

/** What is known of a violation before it is explained. */
export type EstablishedViolation = Partial<Pick<FirstLiveViolation, 'key' | 'time'>>;

/** The first proof that the history is not linearizable. */
export interface FirstLiveViolation {
  readonly key: string | null;
  /** The explanation of the violation. */
  readonly sentence: string;
  /** The completion time of the operation that cannot be linearized, in ns since the run began. */
  readonly time: number;
}

/** Limits that apply while the history grows. Keys that remain undecided are retried at the end. */
export interface LiveCheckResourceLimits {
  /** The memory budget for the search on one key. */
  readonly keyMemoryBytes: number;
  /** The time budget for each check of an unfinished key. */
  readonly prefixNs: number;
  /** The pause before rechecking an unfinished key, as a multiple of the last check's duration. */
  readonly prefixRest: number;
  /** The maximum number of buffered operations. Finished but undecided keys may use half. */
  readonly operationsHeld: number;
}

export const LIVE_CHECK_LIMITS: LiveCheckResourceLimits = {
  keyMemoryBytes: 64 * 1024 ** 2,
  prefixNs: 200 * MILLISECOND,
  prefixRest: 10,
  operationsHeld: 500_000,
};

export interface LiveProgressCounts {
  /** The number of history lines read so far. */
  readonly lines: number;
  /** The timestamp of the last line, in nanoseconds since the run began. */
  readonly timeNs: number;
  readonly keysDecided: number;
  readonly keysInvalid: number;
  /** The number of keys whose operations are buffered. */
  readonly keysOpen: number;
}

export interface FinalCheckOptions {
  readonly budgetNs: number;
  readonly memoryBytesMax: number;
  /** A monotonic clock for the budget, in nanoseconds. */
  readonly now: () => number;
  /** On abort, the keys that are still unchecked become `unknown`. */
  readonly signal?: AbortSignal | undefined;
  /** False if only a prefix of the file was pushed. Default true. */
  readonly isWhole?: boolean;
}

type OperationSlot = { readonly history: KeyHistory; readonly slot: number };

/** The number of checked keys remembered in order to detect operations on a finished key. */
const REMEMBERED_FINISHED_KEYS_MAX = 100_000;

/**
 * Checks a history while it is being written, and reaches the same verdict as `judgeFile`. Finished
 * keys are checked and then dropped, so memory does not grow with the run.
 *
 * This class does no I/O: the caller pushes bytes, reports finished keys and drives the work in
 * slices. If a method throws, the caller must fall back to `judgeFile`.
 */
export class LiveJudge {
  readonly #options: LiveJudgeOptions;
  readonly #limits: LiveCheckResourceLimits;
  readonly #reader = new JsonlReader();
  readonly #matching: Matching<OperationSlot>;
  readonly #tally: VerdictBuilder;
  /** The undecided keys, in the order of their first invocations. */
  readonly #open = new Map<string | undefined, KeyHistory>();
  /** Maps each finished but unchecked key to the line from which it has no more invocations. */
  readonly #finishing = new Map<string, number>();
  readonly #decided = new Set<string>();
  readonly #nemesis: HistoryEvent[] = [];
  #windows: readonly FaultWindow[] | undefined;
  #completed = 0;
  #crashed = 0;
  #failed = 0;
  #held = 0;
  /** The part of `#held` that belongs to finished keys which are retried at the end. */
  #postponed = 0;
  #workedNs = 0;
  #timeNs = 0;
  #isViolationReported = false;
  #isPreviewReported = false;

  constructor(options: LiveJudgeOptions) {
    this.#options = options;
    this.#limits = { ...LIVE_CHECK_LIMITS, ...options.limits };
    this.#tally = new VerdictBuilder(options.model);
    this.#matching = new Matching({
      began: (invoke) => this.#recordInvocation(invoke),
      ended: (handle, operation, refused) => this.#recordCompletion(handle, operation, refused),
      nemesis: (event) => {
        this.#nemesis.push(event);
        this.#windows = undefined;
      },
    });
  }

  get counts(): LiveProgressCounts {
    return {
      lines: this.#matching.events,
      timeNs: this.#timeNs,
      keysDecided: this.#tally.keysDecided,
      keysInvalid: this.#tally.keysInvalid,
      keysOpen: this.#open.size,
    };
  }

  /** Consumes the next bytes of the file, which may end in the middle of a line. */
  pushChunk(chunk: Uint8Array): void {
    const { events, error } = this.#reader.push(chunk);
    this.#addEvents(events);
    if (error !== undefined) throw new Error(`line ${error.line}: ${error.message}`);
  }

  /** Reports that the key has no more invocations from this 0-based line on. */
  markKeyFinished(key: string, line: number): void {
    this.#finishing.set(key, line);
  }

  /** Checks the finished keys with `keyNs` for each, yielding between slices of work. */
  *checkFinishedKeys(keyNs: number): Generator<unknown, void> {
    for (const [key, line] of this.#finishing) {
      if (this.#matching.events < line) continue;
      const history = this.#open.get(key);
      if (history !== undefined && history.pending > 0) continue;
      this.#finishing.delete(key);
      if (history === undefined) continue;
      const part = history.toPartition();
      const proved = yield* this.#decideKey(part, keyNs);
      if (proved.verdict.valid === false) this.#recordViolation(proved, history, part);
      // Undecided keys are retried at the end if there is enough memory to keep them.
      const isForTheEnd = proved.verdict.valid === 'unknown' || needsMoreTime(proved);
      if (isForTheEnd && this.#tryPostpone(history)) continue;
      this.#finalizeKeyVerdict(history, proved, part);
    }
  }

  /**
   * Checks unfinished keys, treating pending operations as indeterminate. A violation found this
   * way is final, because every prefix of a linearizable history is linearizable.
   */
  *checkUnfinishedKeys(): Generator<unknown, void> {
    const { now, isWatching = false } = this.#options;
    if (!isWatching) return;
    for (const history of this.#open.values()) {
      if (!history.hasNewCompletions || now() < history.nextCheckNs || history.known !== undefined)
        continue;
      const part = history.toPartition(this.#findPendingOperations(history));
      const begin = now();
      history.hasNewCompletions = false;
      const proved = yield* this.#decideKey(part, this.#limits.prefixNs);
      history.nextCheckNs = now() + this.#limits.prefixRest * (now() - begin);
      if (proved.verdict.valid === false) this.#recordViolation(proved, history, part);
    }
  }

  /**
   * Looks for the first violation among the keys that have no pending operation, such as those that
   * only await their final reads. A model thus sees no unknown outcome that the run does not have.
   *
   * @param shouldStop - asked before each key; the next call continues with the remaining keys
   */
  *previewIdleKeys(shouldStop: () => boolean): Generator<unknown, void> {
    for (const history of this.#open.values()) {
      if (this.#isViolationReported || this.#isPreviewReported || shouldStop()) return;
      if (!history.hasNewCompletions || history.pending > 0) continue;
      history.hasNewCompletions = false;
      const part = history.toPartition();
      const proved = yield* this.#decideKey(part, this.#limits.prefixNs);
      const { verdict } = proved;
      if (verdict.valid !== false || verdict.counter?.type === 'relied-on') continue;
      history.known = { proved, part };
      this.#reportPreview({ key: verdict.key ?? null, time: verdict.stuck.operation.returnTime });
    }
  }

  #reportPreview(violation: EstablishedViolation): void {
    if (!this.#isPreviewReported) this.#options.onPreview?.(violation);
    this.#isPreviewReported = true;
  }

  /**
   * Ends the history, checks all remaining keys and returns the verdict.
   *
   * @throws InvariantError if a witness fails to replay (a bug in Gong) and no key is invalid
   */
  async finish(options: FinalCheckOptions): Promise<JudgeVerdict> {
    const { now } = options;
    const begin = now();
    const last = this.#reader.end();
    this.#addEvents(last.events);
    for (const { handle, operation } of this.#matching.pending()) {
      this.#recordCompletion(handle, operation);
    }
    const open = [...this.#open.values()]
      .map((history) => ({ history, part: history.toPartition() }))
      .filter(({ part }) => part.operations > 0);
    await setImmediate();
    const parts = open.map(({ part }) => part);
    const decided = await decideAllKeys(parts, this.#options.model, {
      ...options,
      deadlineNs: begin + options.budgetNs,
      onProgress: ({ keysInvalid }) => {
        if (keysInvalid > 0) this.#reportPreview({});
      },
    });
    for (const [i, { history, part }] of open.entries()) {
      const result = defined(decided[i], 'an unfinished key has no result');
      this.#finalizeKeyVerdict(history, result, part);
    }
    const counts = {
      operations: this.#completed + this.#crashed,
      completed: this.#completed,
      failed: this.#failed,
      torn: last.torn,
      isWhole: options.isWhole ?? true,
      elapsedNs: this.#workedNs + now() - begin,
      readNs: 0,
    };
    return this.#tally.verdict(counts, this.#getFaultWindows());
  }

  /**
   * Returns whether a finished key may stay buffered. A tenth of the buffer is reserved for such
   * keys, because the keys that await final reads may fill half of it.
   */
  #tryPostpone({ invocationCount }: KeyHistory): boolean {
    const { operationsHeld } = this.#limits;
    const postponed = this.#postponed + invocationCount;
    if (this.#held > operationsHeld / 2 && postponed > operationsHeld / 10) return false;
    this.#postponed = postponed;
    return true;
  }

  #addEvents(events: readonly HistoryEvent[]): void {
    for (const event of events) {
      const error = this.#matching.add(event);
      if (error !== undefined) throw new Error(`line ${error.line}: ${error.message}`);
    }
    this.#timeNs = events.at(-1)?.time ?? this.#timeNs;
  }

  #recordInvocation(invoke: HistoryEvent): OperationSlot {
    const { key } = invoke;
    let history = this.#open.get(key);
    if (history === undefined) {
      assert(
        key === undefined || !this.#decided.has(key),
        `an operation was invoked on the finished key ${key}`,
      );
      this.#open.set(key, (history = new KeyHistory(key)));
    }
    this.#held++;
    assert(
      this.#held <= this.#limits.operationsHeld,
      `more than ${this.#limits.operationsHeld} operations belong to keys that are still undecided`,
    );
    return { history, slot: history.recordInvocation() };
  }

  #recordCompletion(
    { history, slot }: OperationSlot,
    operation: Operation | undefined,
    refused?: Operation,
  ): void {
    history.recordCompletion(slot, operation, refused);
    if (operation === undefined) {
      this.#failed++;
      return;
    }
    const malformed = this.#options.model.malformed(operation);
    if (malformed !== undefined) throw new Error(`line ${operation.invoke + 1}: ${malformed}`);
    if (operation.outcome === 'ok') this.#completed++;
    else this.#crashed++;
  }

  *#decideKey(part: KeyPartition, limitNs: number): Generator<unknown, VerifiedKeyVerdict> {
    const { now, model } = this.#options;
    const begin = now();
    const memoryBytesMax = this.#limits.keyMemoryBytes;
    const budget = { now, memoryBytesMax, deadlineNs: begin + limitNs };
    const result = yield* checkAndVerifyKey(part.table(), model, budget, {
      explainNs: EXPLANATION_BUDGET_NS,
    });
    this.#workedNs += now() - begin;
    yield;
    return result;
  }

  #findPendingOperations(history: KeyHistory): ReadonlyMap<number, Operation> {
    const underWay = new Map<number, Operation>();
    for (const { handle, operation } of this.#matching.pending()) {
      if (handle.history === history) underWay.set(handle.slot, operation);
    }
    return underWay;
  }

  /** Stores a key's violation, and reports it immediately if it is the history's first. */
  #recordViolation(proved: VerifiedKeyVerdict, history: KeyHistory, part: KeyPartition): void {
    const { verdict } = proved;
    assert(verdict.valid === false, 'the key has no violation to record');
    // A later step may still show that the declared counter is wrong.
    if (verdict.counter?.type === 'relied-on') return;
    history.known = { proved, part };
    if (this.#isViolationReported) return;
    this.#isViolationReported = true;
    const { key = null, sentence, stuck } = verdict;
    const { onViolation, model } = this.#options;
    const context = { model, lineOf: oneEventPerLine };
    const failure = buildInvalidKeyReport(verdict, part.table(), context, this.#getFaultWindows());
    onViolation?.({ key, sentence, time: stuck.operation.returnTime }, failure);
  }

  /** Records the final verdict of a key. An earlier violation overrides the latest result. */
  #finalizeKeyVerdict(history: KeyHistory, after: VerifiedKeyVerdict, latest: KeyPartition): void {
    const { key, known } = history;
    const best = mergeKeyResults(known?.proved, after);
    assert(
      known === undefined || best.verdict.valid === false,
      'an invalid key is no longer invalid',
    );
    const part = best.verdict === known?.proved.verdict ? known.part : latest;
    if (part.operations > 0) this.#tally.addKeyResult(best, part, this.#getFaultWindows());
    this.#held -= history.invocationCount;
    this.#open.delete(key);
    if (key === undefined) return;
    this.#decided.add(key);
    if (this.#decided.size <= REMEMBERED_FINISHED_KEYS_MAX) return;
    const [oldest = key] = this.#decided;
    this.#decided.delete(oldest);
  }

  #getFaultWindows(): readonly FaultWindow[] {
    return (this.#windows ??= findFaultWindows(this.#nemesis));
  }
}
