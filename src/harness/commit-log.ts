import type { IsolationLevel } from '../../checker/index.ts';
import {
  CommittedWrites,
  isReadStep,
  listFinalKeys,
  parseSteps,
} from '../analysis/anomalies/committed-writes.ts';
import { KeySample } from './key-sample.ts';
import type { FinishedOperation } from './recorder.ts';
import { toCheckerOperation, type WriteLog } from './write-log.ts';

/** Keys outside a key group never retire, so the log keeps the newest ones and a sample of the others. */
const RECENT_KEYS_MAX = 4096;
const OLD_KEYS_MAX = 512;

/** The `WriteLog` of transactions that are checked at an isolation level. */
export class MissedCommitDetector implements WriteLog {
  readonly #writes: CommittedWrites;
  readonly #lastReads = new Map<string, FinishedOperation>();
  readonly #recent = new Set<string>();
  readonly #old = new KeySample(OLD_KEYS_MAX, (key) => this.deleteKey(key));

  constructor(level: IsolationLevel) {
    this.#writes = new CommittedWrites(level);
  }

  trackReadOrWrite(operation: FinishedOperation): void {
    const { key, value: input } = operation.invocation;
    const [{ completion, completedNs }, steps] = [operation, parseSteps(input)];
    const transaction = toCheckerOperation(operation);
    if (completion.type === 'ok') this.#writes.confirmObserved(transaction);
    if (steps.every(isReadStep)) {
      if (completion.type !== 'ok') return;
      for (const each of listFinalKeys({ key, input }))
        if (this.countWrites(each) > 0) this.#lastReads.set(each, operation);
      return;
    }
    const aborted = completion.type === 'fail' && { applied: false, return: completedNs };
    this.#writes.record({ ...transaction, ...aborted });
    if (key !== undefined) return;
    for (const step of steps) if (!isReadStep(step)) this.#recent.add(step.name);
    if (this.#recent.size <= RECENT_KEYS_MAX) return;
    for (const oldest of this.#recent.values().take(this.#recent.size - RECENT_KEYS_MAX)) {
      this.#recent.delete(oldest);
      this.#old.retainOrReleaseKey(oldest, this.countWrites(oldest));
    }
  }

  deleteKey(key: string): void {
    this.#writes.deleteKey(key);
    this.#lastReads.delete(key);
  }

  countWrites(key: string): number {
    return this.#writes.countWrites(key);
  }

  oldestMissedWriteAgeNs(key: string): number | undefined {
    const last = this.#lastReads.get(key);
    if (last === undefined) return undefined;
    const missed = this.#writes.findMissedByAll(key, [toCheckerOperation(last)]);
    return missed && last.invokedNs - Math.floor(missed.write.return);
  }

  allReadsMissWrite(key: string, reads: readonly FinishedOperation[]): Promise<boolean> {
    const missed = this.#writes.findMissedByAll(key, reads.map(toCheckerOperation));
    return Promise.resolve(missed !== undefined);
  }
}
