import type { Json } from '../../checker/index.ts';
import type { ReadOrWriteEffect, Workload } from '../contracts/workload.ts';
import { checkGate, type GateResult } from './gates/result.ts';
import { OverlapTally } from './overlap-tally.ts';
import type { FinishedOperation } from './recorder.ts';

/** The number of keys to track. Workloads use few keys at a time and then replace them. */
const TRACKED_KEYS_MAX = 1_000;
/**
 * The number of written values to track per key. A queue returns older values than the last, and a
 * node that lags starts with the first ones.
 */
const VALUES_PER_KEY = { first: 16, last: 16 };

interface RecentKeyWrites {
  /** When the last operation on this key completed. */
  completedNs: number;
  /** The first and last values written to this key and the processes that wrote them, newest last. */
  readonly written: { readonly value: Json; readonly process: number }[];
}

/**
 * Checks that clients contend for a key. A run without contention says little about a store.
 *
 * Only recent operations are tracked, so some contention may be missed. That is harmless, because
 * contention is frequent wherever it occurs at all.
 */
export class KeyContentionCounter {
  readonly #effects: Workload['effects'];
  /** Ordered by last use, so that the oldest key can be dropped. */
  readonly #keys = new Map<string, RecentKeyWrites>();
  readonly #checks: { readonly overlap: boolean; readonly reads: boolean };
  /** Counts the operations during which another process completed one on the same key. */
  readonly overlaps: OverlapTally;
  /** True if a read returned another process's write. */
  hasReadOfOther = false;

  constructor(
    workload: Pick<Workload, 'effects'>,
    isChecked: boolean,
    hasUniqueValues: boolean,
    overlaps: OverlapTally = new OverlapTally(),
  ) {
    this.overlaps = overlaps;
    this.#effects = workload.effects;
    this.#checks = { overlap: isChecked, reads: hasUniqueValues && workload.effects !== undefined };
  }

  gates({ advise }: { advise: (changeOfLoad: string) => string }): readonly GateResult[] {
    if (!this.#checks.overlap) return [];
    const sequential =
      `expected concurrent operations of different clients on the same key, saw ${this.overlaps.describe()}: ` +
      `sequential operations test little; ${advise('increase --concurrency, --rate or --key-ops')}`;
    const unread =
      'expected at least one read of a value that another client wrote, saw none: ' +
      advise('increase --duration or --key-ops');
    const reads = checkGate('reads-of-others', this.hasReadOfOther, unread);
    return [
      checkGate('overlap', this.overlaps.isEnough, sequential),
      ...(this.#checks.reads ? [reads] : []),
    ];
  }

  record({ invocation, invokedNs, completedNs, completion, process }: FinishedOperation): void {
    if (this.overlaps.isFinal && this.hasReadOfOther) return;
    const { key = '' } = invocation;
    const activity = this.#keys.get(key) ?? { completedNs: -Infinity, written: [] };
    // The comparison is strict, because a client that continues under a new process id starts
    // exactly when its old operation ended. A process runs one operation at a time, so any
    // operation that completed during this one belongs to another process.
    this.overlaps.record(invokedNs < activity.completedNs);
    activity.completedNs = completedNs;
    this.#keys.delete(key);
    this.#keys.set(key, activity);
    if (this.#keys.size > TRACKED_KEYS_MAX) this.#keys.delete(this.#keys.keys().next().value ?? '');
    if (completion.type !== 'ok') return;
    const effects = this.#effects?.(invocation, completion) ?? [];
    // `===` suffices, because unique written values are numbers or strings.
    const readsOtherProcess = ({ type, value }: ReadOrWriteEffect): boolean =>
      type === 'read' &&
      activity.written.some((one) => one.value === value && one.process !== process);
    this.hasReadOfOther ||= effects.some(readsOtherProcess);
    for (const { type, value } of effects) {
      const { first, last } = VALUES_PER_KEY;
      if (type === 'wrote' && activity.written.push({ value, process }) > first + last)
        activity.written.splice(first, 1);
    }
  }
}
