import type { KeyVerdict, StaleRead } from '../../../checker/index.ts';
import { findOverlappingFaults } from './faults.ts';
import type {
  FaultWindow,
  JudgeVerdict,
  NonLinearizableKeyReport,
  ReportedStaleRead,
} from '../../results/verdict.ts';

/** These limits keep `verdict.json` from growing with the number of failures. */
export const REPORTED_FAILURES_MAX = 100;
export const LISTED_STALE_READS_MAX = 5;

/** An invalid key with one of its stale reads. */
interface StaleReadCandidate {
  readonly failure: NonLinearizableKeyReport;
  readonly stale: ReportedStaleRead;
}

/**
 * Selects the invalid keys that the verdict lists: the `REPORTED_FAILURES_MAX` keys that failed earliest,
 * and the key with the worst stale read. Keys may be added in any order.
 *
 * The worst stale read is one across a partition: an isolated node served a value that the other
 * side had overwritten during the same fault. Failing that, it is the stalest read, which is weaker
 * evidence because slow replication can explain it.
 */
export class ReportedFailureSelector {
  /** The earliest failures, sorted by position in the history. */
  readonly #first: NonLinearizableKeyReport[] = [];
  #acrossPartition: StaleReadCandidate | undefined;
  #mostStale: StaleReadCandidate | undefined;
  #staleReads = 0;
  #keys = 0;

  /** The number of invalid keys so far, including those that the verdict omits. */
  get keys(): number {
    return this.#keys;
  }

  /** Counts an invalid key that the verdict would omit. Returns false if it needs `addFailure`. */
  countIfOmitted({ stuck, staleReads }: Extract<KeyVerdict, { readonly valid: false }>): boolean {
    const last = this.#first[REPORTED_FAILURES_MAX - 1]?.couldNotPlace.id ?? Infinity;
    if (stuck.operation.id < last || staleReads.length > 0) return false;
    this.#keys++;
    return true;
  }

  /** @param failure - must contain the `selectStaleReads` of its key */
  addFailure(failure: NonLinearizableKeyReport): void {
    this.#keys++;
    this.#staleReads += failure.staleReadsTotal;
    const bounded = { ...failure, staleReads: failure.staleReads.slice(0, LISTED_STALE_READS_MAX) };
    for (const stale of failure.staleReads) {
      const headline = { failure: bounded, stale };
      this.#mostStale = pickStalerRead(this.#mostStale, headline);
      if (isStaleAcrossPartition(stale, stale.duringFaults))
        this.#acrossPartition = pickStalerRead(this.#acrossPartition, headline);
    }
    const { id } = failure.couldNotPlace;
    const after = this.#first.findIndex((each) => each.couldNotPlace.id > id);
    this.#first.splice(after < 0 ? this.#first.length : after, 0, bounded);
    if (this.#first.length > REPORTED_FAILURES_MAX) this.#first.pop();
  }

  /** @param windows - all faults of the history, with their final end times */
  buildSelection(windows: readonly FaultWindow[]): Pick<JudgeVerdict, 'failures' | 'stale'> {
    const headline = this.#acrossPartition ?? this.#mostStale;
    const listed = [...this.#first];
    if (headline !== undefined && !listed.includes(headline.failure)) {
      listed.splice(-1, 1, headline.failure);
    }
    const failures = listed.map((failure) => ({
      ...withFaultEndTimes(failure, windows),
      staleReads: failure.staleReads.map((stale) => withFaultEndTimes(stale, windows)),
    }));
    const worst = headline === undefined ? null : withFaultEndTimes(headline.stale, windows);
    return { failures, stale: { total: this.#staleReads, worst } };
  }
}

/**
 * Selects the stale reads of a key that a verdict may list, stalest first: the `LISTED_STALE_READS_MAX`
 * stalest, and the stalest across a partition. A key may have millions.
 */
export function selectStaleReads(
  staleReads: readonly StaleRead[],
  windows: readonly FaultWindow[],
): readonly StaleRead[] {
  const sorted = staleReads.toSorted((a, b) => b.staleByNs - a.staleByNs || a.read.id - b.read.id);
  const across = sorted.findIndex((stale) =>
    isStaleAcrossPartition(
      stale,
      findOverlappingFaults(windows, { from: stale.read.invoke, to: stale.read.return }),
    ),
  );
  return sorted.filter((_, rank) => rank < LISTED_STALE_READS_MAX || rank === across);
}

/** Equally stale reads are ranked by position, so that the order of the keys does not matter. */
function pickStalerRead(
  a: StaleReadCandidate | undefined,
  b: StaleReadCandidate,
): StaleReadCandidate {
  if (a === undefined) return b;
  const difference = (b.stale.staleByNs ?? 0) - (a.stale.staleByNs ?? 0);
  return difference > 0 || (difference === 0 && b.stale.read.id < a.stale.read.id) ? b : a;
}

/**
 * Whether a read missed a write across a partition. Only fault start times are used, because a
 * fault may still be active during live checking.
 */
function isStaleAcrossPartition(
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

/**
 * Fills in the end times of faults that were still active when their key was checked. Such a fault
 * ends after all operations on the key, so it still overlaps them.
 */
function withFaultEndTimes<T extends Pick<NonLinearizableKeyReport, 'duringFaults'>>(
  violation: T,
  windows: readonly FaultWindow[],
): T {
  const duringFaults = violation.duringFaults.map((fault) => ({
    ...fault,
    ...windows.find(({ start }) => start === fault.start),
  }));
  return { ...violation, duringFaults };
}
