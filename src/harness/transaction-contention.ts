import type { Json } from '../../checker/index.ts';
import type { ReadOrWriteEffect, Workload } from '../contracts/workload.ts';
import { checkGate, type GateResult } from './gates/result.ts';
import { OverlapTally } from './overlap-tally.ts';
import type { FinishedOperation } from './recorder.ts';

/** Workloads use few keys at a time, so the state of older keys can be dropped. */
const TRACKED_KEYS_MAX = 10_000;

/** The ends of the last transaction that used a key and of the last that wrote it. */
interface AccessTimes {
  usedNs: number;
  writtenNs: number;
}

interface KeyAccessTimesAndWriters {
  readonly committed: AccessTimes;
  readonly refused: AccessTimes;
  /** The process that wrote each value. */
  readonly writers: Map<Json, number>;
}

/** Checks that committed transactions conflict. Otherwise, all isolation levels look alike. */
export class TransactionConflictDetector {
  readonly #effects: Workload['effects'];
  readonly #keys = new Map<string, KeyAccessTimesAndWriters>();
  /** Counts the transactions that used a key concurrently with another, if one of them wrote it. */
  readonly #overlaps: OverlapTally;
  readonly #writableNodes = new Set<string>();
  /** True if a transaction read a value that another process had committed. */
  hasReadOfOther = false;

  constructor(workload: Pick<Workload, 'effects'>, overlaps: OverlapTally = new OverlapTally()) {
    this.#overlaps = overlaps;
    this.#effects = workload.effects;
  }

  gates({ advise }: { advise: (changeOfLoad: string) => string }): readonly GateResult[] {
    const sequential =
      'expected two concurrent committed transactions on the same key, at least one writing ' +
      `it, saw ${this.#overlaps.describe()}: isolation was not tested; ${advise('increase --concurrency or --rate')}`;
    const unread =
      "expected a committed transaction to read another client's write, saw none: " +
      advise('increase --concurrency or --duration');
    return [
      checkGate('transactions-overlap', this.#overlaps.isEnough, sequential),
      checkGate('transactions-see-others', this.hasReadOfOther, unread),
    ];
  }

  record(operation: FinishedOperation): void {
    if (this.#overlaps.isFinal && this.hasReadOfOther) return;
    if (this.#keys.size > TRACKED_KEYS_MAX) this.#keys.clear();
    const { invocation, invokedNs, completedNs, completion, process, node } = operation;
    const isCommitted = completion.type === 'ok' && completion.applied !== false;
    const effects = isCommitted
      ? (this.#effects?.(invocation, completion) ?? [])
      : this.#listRefusedEffects(operation);
    let isOverlapping = false;
    for (const { type, value, key = invocation.key ?? '' } of effects) {
      const { committed, refused, writers } = this.#getKeyActivity(key);
      const conflictsWith = ({ usedNs, writtenNs }: AccessTimes): boolean =>
        invokedNs < (type === 'wrote' ? usedNs : writtenNs);
      isOverlapping ||= conflictsWith(committed) || (isCommitted && conflictsWith(refused));
      this.hasReadOfOther ||=
        isCommitted && type === 'read' && (writers.get(value) ?? process) !== process;
    }
    this.#overlaps.record(isOverlapping);
    // Update in a second loop, so that a transaction does not conflict with itself.
    for (const { type, value, key = invocation.key ?? '' } of effects) {
      const activity = this.#getKeyActivity(key);
      const times = isCommitted ? activity.committed : activity.refused;
      times.usedNs = completedNs;
      if (type === 'read') continue;
      times.writtenNs = completedNs;
      if (!isCommitted) continue;
      activity.writers.set(value, process);
      this.#writableNodes.add(node);
    }
  }

  /**
   * Returns what a refused transaction has tried, if that counts. A correct store may abort one
   * transaction of every pair, and at a low rate no others overlap. A node that has never committed
   * a write refuses for other reasons.
   */
  #listRefusedEffects({
    invocation,
    completion,
    node,
  }: FinishedOperation): readonly ReadOrWriteEffect[] {
    const counts =
      this.#overlaps.hasPairs && completion.type !== 'info' && this.#writableNodes.has(node);
    return (
      (counts ? this.#effects?.(invocation, { type: 'ok', value: invocation.value }) : []) ?? []
    );
  }

  #getKeyActivity(key: string): KeyAccessTimesAndWriters {
    const known = this.#keys.get(key);
    if (known !== undefined) return known;
    const activity: KeyAccessTimesAndWriters = {
      committed: { usedNs: -Infinity, writtenNs: -Infinity },
      refused: { usedNs: -Infinity, writtenNs: -Infinity },
      writers: new Map(),
    };
    this.#keys.set(key, activity);
    return activity;
  }
}
