import type { Json } from '../../checker/index.ts';
import type { ReadOrWriteEffect, Workload } from '../contracts/workload.ts';
import type { FinishedOperation } from './recorder.ts';

/** The number of keys to track. Workloads use few keys at a time and then replace them. */
const TRACKED_KEYS_MAX = 1_000;
/** The number of written values to track per key. A queue returns older values than the last. */
const VALUES_PER_KEY_MAX = 16;

interface RecentKeyWrites {
  /** When the last operation on this key completed. */
  completedNs: number;
  /** The last values written to this key and the processes that wrote them, newest last. */
  readonly written: { readonly value: Json; readonly process: number }[];
}

/**
 * Counts how often clients contend for a key. A run without contention says little about a store.
 *
 * Only recent operations are tracked, so the counts may be too low. That is harmless, because
 * contention is frequent wherever it occurs at all.
 */
export class KeyContentionCounter {
  readonly #effects: Workload['effects'];
  /** Ordered by last use, so that the oldest key can be dropped. */
  readonly #keys = new Map<string, RecentKeyWrites>();
  readonly #unapplied = new Map<string, number>();
  #overlaps = 0;
  #readsOfOthers = 0;

  constructor(workload: Pick<Workload, 'effects'>) {
    this.#effects = workload.effects;
  }

  /** The number of operations during which another process completed one on the same key. */
  get overlappingOperationCount(): number {
    return this.#overlaps;
  }

  /**
   * The number of reads that returned another process's write. Undefined if the workload does not
   * declare what its operations read and write.
   */
  get readsOfOthers(): number | undefined {
    return this.#effects === undefined ? undefined : this.#readsOfOthers;
  }

  /** Returns how many `f` operations succeeded without effect, such as a CAS that did not match. */
  countNoEffectOperations(f: string): number {
    return this.#unapplied.get(f) ?? 0;
  }

  countKeyContention({
    invocation,
    invokedNs,
    completedNs,
    completion,
    process,
  }: FinishedOperation): void {
    const { f, key = '' } = invocation;
    const activity = this.#keys.get(key) ?? { completedNs: -Infinity, written: [] };
    // The comparison is strict, because a client that continues under a new process id starts
    // exactly when its old operation ended. A process runs one operation at a time, so any
    // operation that completed during this one belongs to another process.
    if (invokedNs < activity.completedNs) this.#overlaps++;
    activity.completedNs = completedNs;
    this.#keys.delete(key);
    this.#keys.set(key, activity);
    if (this.#keys.size > TRACKED_KEYS_MAX) this.#keys.delete(this.#keys.keys().next().value ?? '');
    if (completion.type !== 'ok') return;
    if (completion.applied === false) this.#unapplied.set(f, this.countNoEffectOperations(f) + 1);
    const effects = this.#effects?.(invocation, completion) ?? [];
    // `===` suffices, because unique written values are numbers or strings.
    const readsOtherProcess = ({ type, value }: ReadOrWriteEffect): boolean =>
      type === 'read' &&
      activity.written.some((one) => one.value === value && one.process !== process);
    if (effects.some(readsOtherProcess)) this.#readsOfOthers++;
    for (const { type, value } of effects) {
      if (type === 'wrote' && activity.written.push({ value, process }) > VALUES_PER_KEY_MAX) {
        activity.written.shift();
      }
    }
  }
}
