import type { Model, Operation, Json } from '../../checker/index.ts';
import { doAllReadsMissWrites } from '../analysis/anomalies/convergence.ts';
import { toUnconditionalWrites } from '../analysis/anomalies/registers.ts';
import { isRead, type SearchLimits } from '../analysis/anomalies/relaxation.ts';
import type { FinishedOperation } from './recorder.ts';
import { canonicalJson, asArrayOrEmpty } from '../../checker/internal.ts';

const ADDITIVE_OPERATIONS: ReadonlySet<string> = new Set(['add', 'append']);

/** The log of a register is compacted whenever it has grown by this many writes. */
const WRITES_PER_COMPACTION = 256;

/** Stores the mutations of keys that may get a final read, to detect a read that misses one. */
export class MissedWriteDetector {
  readonly #model: Model;
  /** Only register keys can stay in use for the whole run, so only their logs are compacted. */
  readonly #isRegister: boolean;
  readonly #mutations = new Map<string, FinishedOperation[]>();
  readonly #lastReads = new Map<string, FinishedOperation>();

  constructor(model: Model) {
    this.#model = model;
    this.#isRegister = model.name === 'register' || model.name === 'cas-register';
  }

  trackReadOrWrite(operation: FinishedOperation): void {
    const { key, f, value } = operation.invocation;
    if (key === undefined || operation.completion.type === 'fail') return;
    if (isRead({ f, input: value })) {
      const isWholeKey = f === 'read' || f === 'get';
      if (isWholeKey && operation.completion.type === 'ok') this.#lastReads.set(key, operation);
      return;
    }
    const log = this.#mutations.get(key);
    if (log === undefined) this.#mutations.set(key, [operation]);
    else if (log.push(operation) % WRITES_PER_COMPACTION === 0 && this.#isRegister) {
      this.#mutations.set(key, dropOverwrittenWrites(log));
      // Compaction may have removed the write that the last read returned.
      this.#lastReads.delete(key);
    }
  }

  deleteKey(key: string): void {
    this.#mutations.delete(key);
    this.#lastReads.delete(key);
  }

  countWrites(key: string): number {
    return this.#mutations.get(key)?.length ?? 0;
  }

  /** Returns the age of the oldest write that the key's last read missed, if it missed any. */
  oldestMissedWriteAgeNs(key: string): number | undefined {
    const last = this.#lastReads.get(key);
    if (last === undefined) return undefined;
    const read = toCheckerOperation(last);
    const mutations = (this.#mutations.get(key) ?? []).map(toCheckerOperation);
    if (!this.#modelCanParseAll([...mutations, read])) return undefined;
    const [oldest] = findWritesMissedByRead(read, mutations, this.#model);
    return oldest && read.invoke - oldest.return;
  }

  /** Returns whether each of these successful reads of the key misses a write. */
  allReadsMissWrite(
    key: string,
    reads: readonly FinishedOperation[],
    limits: SearchLimits,
  ): Promise<boolean> {
    const log = this.#mutations.get(key) ?? [];
    const mutations = this.#isRegister
      ? toUnconditionalWrites(dropOverwrittenWrites(log).map(toCheckerOperation), this.#model)
      : log.map(toCheckerOperation);
    const operations = reads.map(toCheckerOperation);
    if (!this.#modelCanParseAll([...mutations, ...operations])) return Promise.resolve(false);
    return doAllReadsMissWrites(operations, mutations, this.#model, limits);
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

/** Converts an operation for the checker, using timestamps as positions in the history. */
function toCheckerOperation(finished: FinishedOperation): Operation {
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
    invoke: invokedNs,
    return: returnTime,
    invokeTime: invokedNs,
    returnTime,
    node,
    servedBy: undefined,
  };
}

/**
 * Returns the acknowledged mutations that a read of the whole key evidently missed. This heuristic
 * needs no search, so it can run on every key. It only guides the final reads.
 */
function findWritesMissedByRead(
  read: Operation,
  mutations: readonly Operation[],
  model: Model,
): readonly Operation[] {
  const { output } = read;
  const due = mutations.filter((each) => each.applied && each.return < read.invoke);
  if (model.name === 'counter') {
    // All increments of one counter have the same sign.
    let sum = 0;
    return due.filter(({ input }) => (sum += Math.abs(Number(input))) > Math.abs(Number(output)));
  }
  if (model.name === 'set' || model.name === 'append-list') {
    const elements = new Set(asArrayOrEmpty(output).map(canonicalJson));
    return due.filter(
      ({ f, input }) => ADDITIVE_OPERATIONS.has(f) && !elements.has(canonicalJson(input)),
    );
  }
  const text = typeof output === 'string' ? output : '';
  const isPart = (value: Json): boolean => typeof value === 'string' && text.includes(value);
  const hasAppends = mutations.some(({ f }) => f === 'append');
  const isPrefix = (value: Json): boolean => hasAppends && (value === null || isPart(value));
  const found = canonicalJson(output);
  // The latest time at which a write of the value that was read may have taken effect.
  const writtenBy = mutations.reduce((max, each) => {
    const value = model.overwrite?.(each)?.produces;
    const isSource = value !== undefined && (canonicalJson(value) === found || isPrefix(value));
    return isSource ? Math.max(max, each.return) : max;
  }, -Infinity);
  return due.filter(
    (each) =>
      each.invoke > writtenBy &&
      (each.f === 'append' ? !isPart(each.input) : model.overwrite?.(each)?.produces !== undefined),
  );
}
