import type { KeyVerdict, StaleRead } from '../../../checker/index.ts';
import { overlapping } from './faults.ts';
import type {
  FaultWindow,
  JudgeVerdict,
  ReportedFailure,
  ReportedStaleRead,
} from '../../results/verdict.ts';

/** Limits for `verdict.json`: without them it would grow with the number of failures. */
export const FAILURES_MAX = 100;
export const STALE_READS_MAX = 5;

/** A failed key with one of its stale reads. */
interface Headline {
  readonly failure: ReportedFailure;
  readonly stale: ReportedStaleRead;
}

export interface SelectedFailures extends Pick<JudgeVerdict, 'failures' | 'stale'> {
  /** How many keys failed, including those that were left out. */
  readonly keys: number;
}

/**
 * Chooses which failed keys the verdict reports. Keys may come in any order. It keeps the
 * `FAILURES_MAX` keys that failed first in the history, and the key of the worst stale read.
 *
 * The worst stale read is one across a partition: a node that was cut off served a value that had
 * been overwritten on the other side during the same fault. Without such a read, it is the one that
 * was stale for the longest time, which proves less, because slow replication is enough to explain
 * it.
 */
export class FailureSelection {
  /** Sorted by position in the history. */
  readonly #first: ReportedFailure[] = [];
  #acrossTheCut: Headline | undefined;
  #mostStale: Headline | undefined;
  #staleReads = 0;
  #keys = 0;

  /** Failed keys so far. */
  get keys(): number {
    return this.#keys;
  }

  /**
   * Counts a failed key without describing it, if the verdict would leave it out anyway.
   *
   * @returns false if the key has to be added
   */
  countIfLeftOut({ stuck, staleReads }: Extract<KeyVerdict, { readonly valid: false }>): boolean {
    const last = this.#first[FAILURES_MAX - 1]?.couldNotPlace.id ?? Infinity;
    if (stuck.operation.id < last || staleReads.length > 0) return false;
    this.#keys++;
    return true;
  }

  /** @param failure - must contain the `reportableStaleReads` of its key */
  add(failure: ReportedFailure): void {
    this.#keys++;
    this.#staleReads += failure.staleReadsTotal;
    const bounded = { ...failure, staleReads: failure.staleReads.slice(0, STALE_READS_MAX) };
    for (const stale of failure.staleReads) {
      const headline = { failure: bounded, stale };
      this.#mostStale = worse(this.#mostStale, headline);
      if (isAcrossTheCut(stale, stale.duringFaults))
        this.#acrossTheCut = worse(this.#acrossTheCut, headline);
    }
    const { id } = failure.couldNotPlace;
    const after = this.#first.findIndex((each) => each.couldNotPlace.id > id);
    this.#first.splice(after < 0 ? this.#first.length : after, 0, bounded);
    if (this.#first.length > FAILURES_MAX) this.#first.pop();
  }

  /** @param windows - all faults of the history, with the times at which they ended */
  selected(windows: readonly FaultWindow[]): SelectedFailures {
    const headline = this.#acrossTheCut ?? this.#mostStale;
    const kept = [...this.#first];
    if (headline !== undefined && !kept.includes(headline.failure)) {
      kept.splice(-1, 1, headline.failure);
    }
    return {
      keys: this.#keys,
      failures: kept.map((failure) => withFaults(failure, windows)),
      stale: {
        total: this.#staleReads,
        worst: headline === undefined ? null : staleWithFaults(headline.stale, windows),
      },
    };
  }
}

/**
 * The stale reads of a key that a verdict may hold, most stale first: the `STALE_READS_MAX` most stale
 * ones, and the most stale one across a partition. A key may have millions of others.
 */
export function reportableStaleReads(
  staleReads: readonly StaleRead[],
  windows: readonly FaultWindow[],
): readonly StaleRead[] {
  const sorted = staleReads.toSorted((a, b) => b.staleByNs - a.staleByNs || a.read.id - b.read.id);
  const across = sorted.findIndex((stale) =>
    isAcrossTheCut(stale, overlapping(windows, { from: stale.read.invoke, to: stale.read.return })),
  );
  return sorted.filter((_, rank) => rank < STALE_READS_MAX || rank === across);
}

/** Equally stale reads are ranked by their position, so that the order of `add` does not matter. */
function worse(a: Headline | undefined, b: Headline): Headline {
  if (a === undefined) return b;
  const difference = (b.stale.staleByNs ?? 0) - (a.stale.staleByNs ?? 0);
  return difference > 0 || (difference === 0 && b.stale.read.id < a.stale.read.id) ? b : a;
}

/**
 * Uses only the start of each fault, because a fault may still be in force while the history is
 * judged live.
 */
function isAcrossTheCut(
  { read, overwrittenBy }: StaleRead | ReportedStaleRead,
  duringFaults: readonly FaultWindow[],
): boolean {
  const server = read.servedBy ?? read.node ?? null;
  const other = overwrittenBy.servedBy ?? overwrittenBy.node ?? null;
  if (server === null || other === null) return false;
  return duringFaults.some(
    ({ victims, startTime }) =>
      victims.includes(server) &&
      !victims.includes(other) &&
      (overwrittenBy.returnTime ?? 0) > startTime,
  );
}

function withFaults(failure: ReportedFailure, windows: readonly FaultWindow[]): ReportedFailure {
  return {
    ...failure,
    duringFaults: asTheyEnded(failure.duringFaults, windows),
    staleReads: failure.staleReads.map((stale) => staleWithFaults(stale, windows)),
  };
}

function staleWithFaults(
  stale: ReportedStaleRead,
  windows: readonly FaultWindow[],
): ReportedStaleRead {
  return { ...stale, duringFaults: asTheyEnded(stale.duringFaults, windows) };
}

/**
 * Fills in when faults ended. A key can be judged while a fault is in force; the fault ends after
 * all operations on that key, so it still counts as in force during them.
 */
function asTheyEnded(
  faults: readonly FaultWindow[],
  windows: readonly FaultWindow[],
): readonly FaultWindow[] {
  return faults.map((fault) => ({
    ...fault,
    ...windows.find(({ start }) => start === fault.start),
  }));
}
