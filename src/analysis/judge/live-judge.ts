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
import { decideAll } from './decide-all.ts';
import { faultWindows } from './faults.ts';
import { KeyHistory } from './key-history.ts';
import { partOfOperations, type Part } from './part.ts';
import { EXPLAIN_NS, isUnsettled, prove, settled, type Proved } from './prove.ts';
import { Tally } from './tally.ts';
import { ownLine, reportFailure } from './verdict.ts';
import type { FaultWindow, JudgeVerdict, ReportedFailure } from '../../results/verdict.ts';

export interface LiveJudgeOptions {
  readonly model: Model;
  /** Monotonic clock in nanoseconds, used while the history grows. */
  readonly now: () => number;
  /** Also judges keys that are not finished, again and again. Default false. */
  readonly isWatching?: boolean;
  /** Called once, with the first violation that is found. */
  readonly onViolation?: ((violation: Violation, failure: ReportedFailure) => void) | undefined;
  readonly limits?: Partial<LiveLimits>;
}

/** The first proof that the history is not linearizable. */
export interface Violation {
  readonly key: string | null;
  /** Says what happened. */
  readonly sentence: string;
  /** When the operation completed that fits into no legal order, in nanoseconds since the run began. */
  readonly time: number;
}

/** Limits that apply while the history grows. Keys that stay undecided are tried again at the end. */
export interface LiveLimits {
  /** Memory for the search on one key. */
  readonly keyMemoryBytes: number;
  /** Time for judging a key that is not finished, each time. */
  readonly prefixNs: number;
  /** Such a key is judged again after a pause of so many times the time that it took. */
  readonly prefixRest: number;
  /** How many operations may be in memory. Finished keys that stay undecided may use half of it. */
  readonly operationsHeld: number;
}

export const LIVE_LIMITS: LiveLimits = {
  keyMemoryBytes: 64 * 1024 ** 2,
  prefixNs: 200 * MILLISECOND,
  prefixRest: 10,
  operationsHeld: 500_000,
};

export interface LiveCounts {
  /** How many lines of the history were read. */
  readonly lines: number;
  /** Time of the last line, in nanoseconds since the run began. */
  readonly timeNs: number;
  readonly keysDecided: number;
  /** How many of these are invalid. */
  readonly keysInvalid: number;
  /** Keys whose operations are in memory. */
  readonly keysOpen: number;
}

export interface FinishOptions {
  readonly budgetNs: number;
  readonly memoryBytesMax: number;
  /** Monotonic clock for the budget, in nanoseconds. */
  readonly now: () => number;
  /** When it aborts, keys that are not decided yet become `unknown`. */
  readonly signal?: AbortSignal | undefined;
  /** False when the file has more than what was pushed. Default true. */
  readonly isWhole?: boolean;
}

/**
 * How many decided keys are remembered. They are needed to notice operations on a key that counted
 * as finished.
 */
const DECIDED_REMEMBERED = 100_000;

/**
 * Judges a history while it is being written, so that the verdict is ready soon after the run.
 * Finished keys are decided and then dropped from memory, which therefore does not grow with the
 * run. The verdict is the same as that of `judgeFile` for the whole file.
 *
 * It does no I/O: the caller passes the bytes of the file, says which keys are finished, and lets
 * it work in slices. When it throws, it cannot judge this history. `judgeFile` can then judge the
 * file, or say what is wrong with it.
 */
export class LiveJudge {
  readonly #options: LiveJudgeOptions;
  readonly #limits: LiveLimits;
  readonly #reader = new JsonlReader();
  readonly #matching: Matching<{ readonly history: KeyHistory; readonly slot: number }>;
  readonly #tally: Tally;
  /** Keys that are not decided yet, in the order of their first invocations. */
  readonly #open = new Map<string | undefined, KeyHistory>();
  /**
   * Finished keys that are not decided yet. The value is the line from which on no operation on the
   * key begins.
   */
  readonly #finishing = new Map<string, number>();
  readonly #decided = new Set<string>();
  readonly #nemesis: HistoryEvent[] = [];
  #windows: readonly FaultWindow[] | undefined;
  #completed = 0;
  #crashed = 0;
  #failed = 0;
  #held = 0;
  #workedNs = 0;
  #timeNs = 0;
  #isViolationTold = false;

  constructor(options: LiveJudgeOptions) {
    this.#options = options;
    this.#limits = { ...LIVE_LIMITS, ...options.limits };
    this.#tally = new Tally(options.model);
    this.#matching = new Matching({
      began: (invoke) => this.#begin(invoke),
      ended: ({ history, slot }, operation, refused) => {
        this.#end(history, slot, operation, refused);
      },
      nemesis: (event) => {
        this.#nemesis.push(event);
        this.#windows = undefined;
      },
    });
  }

  get counts(): LiveCounts {
    return {
      lines: this.#matching.events,
      timeNs: this.#timeNs,
      keysDecided: this.#tally.keysDecided,
      keysInvalid: this.#tally.keysInvalid,
      keysOpen: this.#open.size,
    };
  }

  /** Takes the next bytes of the file. They may end in the middle of a line. */
  push(chunk: Uint8Array): void {
    const { events, error } = this.#reader.push(chunk);
    this.#add(events);
    if (error !== undefined) throw new Error(`line ${error.line}: ${error.message}`);
  }

  /**
   * Says that a key is finished: from this line (counted from 0) on, no operation on it begins.
   * Operations that began before may still end.
   */
  finished(key: string, line: number): void {
    this.#finishing.set(key, line);
  }

  /**
   * Decides the keys that are finished. Between two steps the caller can do something else.
   *
   * @param keyNs - time for each key
   */
  *decideFinished(keyNs: number): Generator<void, void> {
    for (const [key, line] of this.#finishing) {
      if (this.#matching.events < line) continue;
      const history = this.#open.get(key);
      if (history !== undefined && history.underWay > 0) continue;
      this.#finishing.delete(key);
      if (history === undefined) continue;
      const part = partOfOperations(history.operations(), history.refused);
      const proved = yield* this.#decide(part, keyNs);
      if (proved.verdict.valid === false) this.#found(proved, history, part);
      // Undecided keys are tried again at the end, as long as there is memory to keep them.
      const isForTheEnd = proved.verdict.valid === 'unknown' || isUnsettled(proved);
      if (isForTheEnd && this.#held <= this.#limits.operationsHeld / 2) continue;
      this.#settleBest(history, proved, part);
    }
  }

  /**
   * Judges keys that are not finished, with the operations that are known so far. Operations that
   * are under way count as crashed: they may have happened or not. A violation that is found so is
   * final, because every beginning of a linearizable history is linearizable, too.
   */
  *decideUnfinished(): Generator<void, void> {
    const { now, isWatching = false } = this.#options;
    if (!isWatching) return;
    for (const history of this.#open.values()) {
      if (!history.hasNews || now() < history.restsUntilNs || history.known !== undefined) continue;
      const part = partOfOperations(this.#asItStands(history), history.refused);
      const begin = now();
      history.hasNews = false;
      const proved = yield* this.#decide(part, this.#limits.prefixNs);
      history.restsUntilNs = now() + this.#limits.prefixRest * (now() - begin);
      if (proved.verdict.valid === false) this.#found(proved, history, part);
    }
  }

  /**
   * Ends the history, decides all remaining keys, and returns the verdict.
   *
   * @throws InvariantError when a witness does not replay (a bug in Gong) and no key is invalid
   */
  async finish(options: FinishOptions): Promise<JudgeVerdict> {
    const { now } = options;
    const begin = now();
    const last = this.#reader.end();
    this.#add(last.events);
    for (const { handle, operation } of this.#matching.pending()) {
      this.#end(handle.history, handle.slot, operation);
    }
    const open = [...this.#open.values()]
      .map((history) => ({
        history,
        part: partOfOperations(history.operations(), history.refused),
      }))
      .filter(({ part }) => part.operations > 0);
    await setImmediate();
    const parts = open.map(({ part }) => part);
    const decided = await decideAll(parts, this.#options.model, {
      ...options,
      deadlineNs: begin + options.budgetNs,
    });
    for (const [i, { history, part }] of open.entries()) {
      this.#settleBest(history, defined(decided[i], 'every open key was decided'), part);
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
    return this.#tally.verdict(counts, this.#faults());
  }

  #add(events: readonly HistoryEvent[]): void {
    for (const event of events) {
      const error = this.#matching.add(event);
      if (error !== undefined) throw new Error(`line ${error.line}: ${error.message}`);
    }
    this.#timeNs = events.at(-1)?.time ?? this.#timeNs;
  }

  #begin(invoke: HistoryEvent): { readonly history: KeyHistory; readonly slot: number } {
    const { key } = invoke;
    let history = this.#open.get(key);
    if (history === undefined) {
      assert(key === undefined || !this.#decided.has(key), `key ${key} was finished`);
      this.#open.set(key, (history = new KeyHistory(key)));
    }
    this.#held++;
    assert(
      this.#held <= this.#limits.operationsHeld,
      `more than ${this.#limits.operationsHeld} operations belong to keys that are not decided`,
    );
    return { history, slot: history.begin() };
  }

  #end(
    history: KeyHistory,
    slot: number,
    operation: Operation | undefined,
    refused?: Operation,
  ): void {
    history.end(slot, operation, refused);
    if (operation === undefined) {
      this.#failed++;
      return;
    }
    const malformed = this.#options.model.malformed(operation);
    if (malformed !== undefined) throw new Error(`line ${operation.invoke + 1}: ${malformed}`);
    if (operation.outcome === 'ok') this.#completed++;
    else this.#crashed++;
  }

  *#decide(part: Part, limitNs: number): Generator<void, Proved> {
    const { now, model } = this.#options;
    const begin = now();
    const memoryBytesMax = this.#limits.keyMemoryBytes;
    const budget = { now, memoryBytesMax, deadlineNs: begin + limitNs };
    const proving = prove(part.table(), model, budget, { explainNs: EXPLAIN_NS });
    let step = proving.next();
    while (step.done !== true) {
      yield;
      step = proving.next();
    }
    this.#workedNs += now() - begin;
    yield;
    return step.value;
  }

  #asItStands(history: KeyHistory): readonly Operation[] {
    const underWay = new Map<number, Operation>();
    for (const { handle, operation } of this.#matching.pending()) {
      if (handle.history === history) underWay.set(handle.slot, operation);
    }
    return history.operations(underWay);
  }

  /** Remembers the violation of a key. The first violation of the history is reported at once. */
  #found(proved: Proved, history: KeyHistory, part: Part): void {
    const { verdict } = proved;
    assert(verdict.valid === false, 'a violation was found');
    history.known = { proved, part };
    if (this.#isViolationTold) return;
    this.#isViolationTold = true;
    const { key = null, sentence, stuck } = verdict;
    const { onViolation, model } = this.#options;
    const failure = reportFailure(
      verdict,
      part.table(),
      { model, lineOf: ownLine },
      this.#faults(),
    );
    onViolation?.({ key, sentence, time: stuck.operation.returnTime }, failure);
  }

  /** Records the verdict on a key. A violation that was found before counts, whatever came out now. */
  #settleBest(history: KeyHistory, after: Proved, part: Part): void {
    const { known } = history;
    const best = settled(known?.proved, after);
    assert(known === undefined || best.verdict.valid === false, 'a violation stays one');
    this.#settle(history, best, best.verdict === known?.proved.verdict ? known.part : part);
  }

  #settle(history: KeyHistory, proved: Proved, part: Part): void {
    const { key } = history;
    if (part.operations > 0) this.#tally.add(proved, part, this.#faults());
    this.#held -= history.invocations;
    this.#open.delete(key);
    if (key === undefined) return;
    this.#decided.add(key);
    if (this.#decided.size <= DECIDED_REMEMBERED) return;
    for (const oldest of this.#decided) {
      this.#decided.delete(oldest);
      return;
    }
  }

  #faults(): readonly FaultWindow[] {
    return (this.#windows ??= faultWindows(this.#nemesis));
  }
}
