import type { Model, Operation } from '../../checker/index.ts';
import { asArrayOrEmpty } from '../../checker/internal.ts';
import { doAllReadsMissWrites } from '../analysis/anomalies/convergence.ts';
import {
  findWriteLostInRace,
  findWritesMissedByRead,
} from '../analysis/anomalies/missed-writes.ts';
import { isRegisterModel, ObservedValues } from '../analysis/anomalies/observed-values.ts';
import { isRead, type SearchLimits } from '../analysis/anomalies/relaxation.ts';
import type { FinishedOperation } from './recorder.ts';

/** The log of a register is compacted whenever it has grown by this many writes. */
const WRITES_PER_COMPACTION = 256;

/** Stores the mutations of keys that may get a final read, to detect a read that misses one. */
export interface WriteLog {
  trackReadOrWrite(operation: FinishedOperation): void;
  deleteKey(key: string): void;
  countWrites(key: string): number;
  /** Returns the age of the oldest write that the key's last read missed, if it missed any. */
  oldestMissedWriteAgeNs(key: string): number | undefined;
  /** Returns whether each of these successful reads of the key misses an acknowledged or observed write. */
  allReadsMissWrite(
    key: string,
    reads: readonly FinishedOperation[],
    limits: SearchLimits,
  ): Promise<boolean>;
}

/** The `WriteLog` of keys that are checked against a model. */
export class MissedWriteDetector implements WriteLog {
  readonly #model: Model;
  /** Only register keys can stay in use for the whole run, so only their logs are compacted. */
  readonly #isRegister: boolean;
  readonly #mutations = new Map<string, FinishedOperation[]>();
  readonly #lastReads = new Map<string, FinishedOperation>();
  readonly #observed = new Map<string, ObservedValues>();

  constructor(model: Model) {
    this.#model = model;
    this.#isRegister = isRegisterModel(model);
  }

  trackReadOrWrite(operation: FinishedOperation): void {
    const { key, f, value } = operation.invocation;
    if (key === undefined || operation.completion.type === 'fail') return;
    if (isRead({ f, input: value })) {
      if (operation.completion.type !== 'ok') return;
      if (f !== 'watch' && f !== 'txn') this.#lastReads.set(key, operation);
      this.#observedValuesOf(key).recordRead(f, operation.completion.value, operation.completedNs);
      return;
    }
    const { completion, completedNs } = operation;
    // The order that a compare-and-set proves must survive its removal by a compaction.
    if (this.#isRegister && f === 'cas' && completion.type === 'ok' && completion.applied !== false)
      this.#observedValuesOf(key).recordRead(f, asArrayOrEmpty(value)[0] ?? null, completedNs);
    const log = this.#mutations.get(key);
    if (log === undefined) this.#mutations.set(key, [operation]);
    else if (log.push(operation) % WRITES_PER_COMPACTION === 0 && this.#isRegister) {
      const kept = dropOverwrittenWrites(log);
      this.#mutations.set(key, kept);
      const oldestNs = kept.reduce((min, { invokedNs }) => Math.min(min, invokedNs), Infinity);
      this.#observedValuesOf(key).forgetBefore(oldestNs);
      // Compaction may have removed the write that the last read returned.
      this.#lastReads.delete(key);
    }
  }

  deleteKey(key: string): void {
    this.#mutations.delete(key);
    this.#observed.delete(key);
    this.#lastReads.delete(key);
  }

  countWrites(key: string): number {
    return this.#mutations.get(key)?.length ?? 0;
  }

  oldestMissedWriteAgeNs(key: string): number | undefined {
    const last = this.#lastReads.get(key);
    if (last === undefined) return undefined;
    const read = toCheckerOperation(last);
    const mutations = (this.#mutations.get(key) ?? []).map(toCheckerOperation);
    if (!this.#modelCanParseAll([...mutations, read])) return undefined;
    const confirmed = this.#observedValuesOf(key).confirmWrites(mutations);
    const [oldest] = findWritesMissedByRead(read, confirmed, this.#model);
    return oldest && read.invokeTime - Math.floor(oldest.return);
  }

  allReadsMissWrite(
    key: string,
    reads: readonly FinishedOperation[],
    limits: SearchLimits,
  ): Promise<boolean> {
    const log = this.#mutations.get(key) ?? [];
    const observed = this.#observedValuesOf(key);
    const mutations = observed.confirmWrites(log.map(toCheckerOperation));
    const operations = reads.map(toCheckerOperation);
    if (!this.#modelCanParseAll([...mutations, ...operations])) return Promise.resolve(false);
    const missesWrite = (read: Operation): boolean =>
      findWritesMissedByRead(read, mutations, this.#model).length > 0;
    const missesRace = (read: Operation): boolean =>
      findWriteLostInRace(read, mutations, this.#model) !== undefined;
    if (this.#isRegister)
      return Promise.resolve(operations.every((read) => missesWrite(read) || missesRace(read)));
    if (this.#model.name === 'kubernetes') {
      const lists = operations.filter(({ f }) => f === 'list');
      return Promise.resolve(lists.length > 0 && lists.every(missesWrite));
    }
    if (operations.every(({ output }) => observed.exceedsCounterValue(output)))
      return Promise.resolve(true);
    return doAllReadsMissWrites(operations, mutations, this.#model, limits);
  }

  #observedValuesOf(key: string): ObservedValues {
    const observed = this.#observed.get(key) ?? new ObservedValues(this.#model);
    this.#observed.set(key, observed);
    return observed;
  }

  /** A response that the model cannot parse is left for the checker to report. */
  #modelCanParseAll(operations: readonly Operation[]): boolean {
    return operations.every((each) => this.#model.malformed(each) === undefined);
  }
}

/**
 * Drops the writes that the last acknowledged write replaced. An earlier write without a response
 * may still take effect later, but that is rare and only costs another read.
 */
function dropOverwrittenWrites(log: readonly FinishedOperation[]): FinishedOperation[] {
  const newestNs = log
    .filter(({ completion }) => completion.type === 'ok' && completion.applied !== false)
    .reduce((max, { invokedNs }) => Math.max(max, invokedNs), -Infinity);
  return log.filter(
    ({ completion, invokedNs, completedNs }) =>
      (completion.type === 'ok' ? completedNs : invokedNs) >= newestNs,
  );
}

/**
 * Converts an operation for the checker, using timestamps as positions in the history. Within one tick
 * of the clock, completions come first, so a read is repeated whenever the history shows a missed write.
 */
export function toCheckerOperation(finished: FinishedOperation): Operation {
  const { process, node, invocation, completion, invokedNs, completedNs } = finished;
  const ok = completion.type === 'ok' ? completion : undefined;
  const returnTime = ok === undefined ? Infinity : completedNs;
  return {
    id: invokedNs,
    process,
    f: invocation.f,
    key: invocation.key,
    input: invocation.value,
    output: ok?.value ?? null,
    outcome: ok === undefined ? 'info' : 'ok',
    applied: ok?.applied ?? true,
    invoke: invokedNs + 0.5,
    return: Math.max(returnTime, invokedNs + 0.75),
    invokeTime: invokedNs,
    returnTime,
    node,
    servedBy: undefined,
  };
}
