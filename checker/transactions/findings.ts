import {
  type Anomaly,
  compareAnomalyExamples,
  type NonCycleAnomalyEvidence,
  severityRank,
  violatesLevel,
} from './anomaly.ts';
import { impliesLevel, type Level, LEVELS, weakestRefutedLevels } from './levels.ts';
import { anomalySortRank } from './names.ts';
import { groupBy, map, some } from '../iterables.ts';

/**
 * The reason why a level is undecided.
 *
 * - `stopped`: `isOver` returned true.
 * - `steps`: the search for a write order reached its step limit.
 * - `memory`: that search needed more than `memoryBytesMax`.
 * - `no-real-time`: the level needs real-time order, which the history does not record.
 * - `retries`: the level allows reads of aborted writes, and such a write was retried with its value.
 */
export type UnknownReason = 'stopped' | 'steps' | 'memory' | 'no-real-time' | 'retries';

/** The anomalies that no attempt of any write can explain. */
const UNWRITTEN_READS = ['unwritten-element', 'wrong-initial-state'];

/** The results that an isolation check has proven so far. They stay valid if it is cancelled. */
export class IsolationFindings {
  /** The levels that the check decides and reports. */
  readonly levels: readonly Level[];
  readonly #counted = new Map<string, { example: Anomaly; count: number }>();
  /** For each added anomaly: its form in terms of `levels`. */
  readonly #added = new Map<Anomaly, Anomaly>();
  readonly #satisfied = new Set<Level>();
  readonly #unknownReasons = new Map<Level, UnknownReason>();
  /** The cached results of `#restrictLevels`. */
  readonly #restricted = new Map<string, readonly Level[]>();

  constructor(levels: readonly Level[]) {
    this.levels = levels;
  }

  /**
   * Counts an anomaly that is not a cycle.
   *
   * @param describe - called only for the first anomaly of a name, or for a more severe one
   */
  countAnomaly(
    name: string,
    refuted: readonly Level[],
    describe: () => NonCycleAnomalyEvidence,
  ): void {
    const levels = this.#restrictLevels(refuted);
    const known = this.#counted.get(name);
    const count = (known?.count ?? 0) + 1;
    if (known !== undefined && severityRank(known.example) <= severityRank({ refutes: levels })) {
      known.count = count;
    } else this.#counted.set(name, { example: { name, refutes: levels, ...describe() }, count });
  }

  add(anomaly: Anomaly): void {
    const { missedWrite, ...reported } = anomaly;
    const { refutes, reasons = [] } = reported;
    this.#added.set(
      anomaly,
      missedWrite === undefined || this.levels !== LEVELS
        ? { ...reported, refutes: this.#restrictLevels(refutes) }
        : {
            ...reported,
            name: missedWrite.name,
            knownAs: undefined,
            refutes: this.#restrictLevels([missedWrite.level, ...refutes]),
            reasons: [missedWrite.reason, ...reasons],
          },
    );
  }

  /** Returns the weakest reported levels that the refutation of some levels refutes. */
  #restrictLevels(refuted: readonly Level[]): readonly Level[] {
    const key = refuted.join();
    const levels = this.#restricted.get(key) ?? weakestRefutedLevels(refuted, this.levels);
    this.#restricted.set(key, levels);
    return levels;
  }

  /** Removes an added anomaly that a better example replaces. */
  remove(anomaly: Anomaly): void {
    this.#added.delete(anomaly);
  }

  /** Records that the history satisfies a level, and therefore every level that it implies. */
  markSatisfied(level: Level): void {
    this.#satisfied.add(level);
  }

  leaveUndecided(level: Level, reason: UnknownReason): void {
    this.#unknownReasons.set(level, reason);
    // One search decides both levels.
    if (level === 'serializable') this.#unknownReasons.set('repeatable-read', reason);
  }

  /**
   * Withdraws a refutation of read uncommitted that may depend on a retry. The check attributes each
   * value to its retry, but at that level a read may have seen the aborted attempt. Either way, read
   * committed is violated.
   */
  excuseReadsOfAbortedAttempts(): void {
    const all = this.anomalies;
    const refuting = all.filter((one) => violatesLevel(one, 'read-uncommitted'));
    if (refuting.length === 0 || refuting.some(({ name }) => UNWRITTEN_READS.includes(name)))
      return;
    this.#counted.clear();
    this.#added.clear();
    for (const one of all)
      this.add(refuting.includes(one) ? { ...one, refutes: ['read-committed'] } : one);
    this.#satisfied.clear();
    this.leaveUndecided('read-uncommitted', 'retries');
  }

  /** A level without a recorded reason was not reached before the check was cancelled. */
  unknownReason(level: Level): UnknownReason {
    return this.#unknownReasons.get(level) ?? 'stopped';
  }

  /** Returns whether the level is satisfied, or undefined if it is neither proven nor refuted. */
  verdict(level: Level): boolean | undefined {
    if (this.anomalies.some((anomaly) => violatesLevel(anomaly, level))) return false;
    return some(this.#satisfied, (other) => impliesLevel(other, level)) || undefined;
  }

  isUndecided(level: Level): boolean {
    return this.verdict(level) === undefined;
  }

  get anomalies(): readonly Anomaly[] {
    const counted = map(this.#counted.values(), ({ example, count }) => ({ ...example, count }));
    return [...counted, ...this.#added.values()];
  }

  /** The best example of each anomaly name, the most severe first. */
  get bestAnomalyExamples(): readonly Anomaly[] {
    return [...groupBy(this.anomalies, ({ name }) => name).values()]
      .flatMap((same) => same.toSorted(compareAnomalyExamples).slice(0, 1))
      .toSorted(compareBySeverity);
  }
}

export function compareBySeverity(a: Anomaly, b: Anomaly): number {
  return severityRank(a) - severityRank(b) || anomalySortRank(a.name) - anomalySortRank(b.name);
}
