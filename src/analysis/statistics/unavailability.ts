import type { FaultStretch } from './phase.ts';
import { overlap, stretch, type Stretch } from './stretch.ts';

/** The minimum length of an unavailability window. */
export const WINDOW_NS_MIN = 500_000_000;
/** The maximum number of windows that are listed. The longest are kept. */
export const WINDOWS_MAX = 100;
/** The number of recent gaps that stay open for operations that were in flight during them. */
const RECENT_MAX = 64;
/** A window is attributed to a fault that healed at most this long before the window began. */
const AFTERMATH_NS = 10_000_000_000;

/** The fault that an unavailability window is attributed to. */
export interface WindowFault {
  /** The fault's 0-based index in the plan. */
  readonly fault: number;
  readonly name: string;
  /** `during`: the fault overlapped the window. `after`: it healed at most 10 s before. */
  readonly when: 'during' | 'after';
}

export interface UnavailabilityWindow extends Stretch {
  readonly fault: WindowFault | null;
}

/**
 * The intervals in which operations were waiting and none completed ok. Idle time between the
 * operations of a low-rate load does not count.
 */
export interface UnavailabilitySnapshot {
  /** The longest unavailable interval, even if below the threshold; empty if there is none. */
  readonly longest: Stretch;
  /** The minimum length of a window. */
  readonly thresholdNs: number;
  /** The number of windows and their total duration. */
  readonly count: number;
  readonly totalNs: number;
  /** The 100 longest windows, longest first. */
  readonly windows: readonly UnavailabilityWindow[];
}

/** The time between two consecutive ok completions. */
interface Gap {
  readonly startNs: number;
  /** Infinity while the gap is open. */
  endNs: number;
  /** The first and last moment in the gap at which an unsuccessful operation was in flight. */
  failedFromNs: number;
  failedToNs: number;
  /** The start of the wait of operations that succeeded at or after the end of the gap. */
  waitedFromNs: number;
}

/**
 * Detects unavailability in bounded memory. Between two ok completions, the unavailable time is:
 * - the span from the first to the last unsuccessful operation, including the pauses between them
 *   (ten failures at one request per second are about ten seconds of unavailability);
 * - the time spent waiting by operations that later succeeded.
 *
 * The two are merged if the pause between them is shorter than either, since a client needs a
 * moment to retry after a timeout. Operations arrive in completion order, and one that waited
 * through a gap may complete long after it, so recent gaps stay open for corrections.
 */
export class UnavailabilityWatch {
  #gap: Gap;
  /** The closed gaps that may still be corrected, in time order. */
  readonly #recent: Gap[] = [];
  /**
   * The longest unavailable interval so far. A gap that is no longer cannot contain a longer one.
   */
  #longestKnownNs = 0;
  readonly #kept: KeptWindows;
  #isAsked = false;

  /** @param startNs - the time at which the clients started */
  constructor(startNs: number) {
    this.#gap = openGap(startNs);
    this.#kept = new KeptWindows(startNs);
  }

  record(isOk: boolean, intendedNs: number, completedNs: number): void {
    this.#isAsked = true;
    this.#correct(isOk, intendedNs);
    const gap = this.#gap;
    const fromNs = Math.max(intendedNs, gap.startNs);
    if (!isOk) {
      addFailed(gap, fromNs, completedNs);
      return;
    }
    gap.waitedFromNs = fromNs;
    gap.endNs = completedNs;
    this.#gap = openGap(completedNs);
    const lengthNs = completedNs - gap.startNs;
    if (lengthNs > this.#longestKnownNs || lengthNs >= WINDOW_NS_MIN) this.#keep(gap);
  }

  /** Whether any operation was recorded. Without one, availability is unknown. */
  get isAsked(): boolean {
    return this.#isAsked;
  }

  /** @param endNs - the time at which the clients stopped */
  snapshot(endNs: number, faults: readonly FaultStretch[]): UnavailabilitySnapshot {
    const kept = this.#kept.copy();
    for (const gap of this.#recent) kept.addAll(stretchesOf(gap));
    kept.addAll(stretchesOf({ ...this.#gap, endNs }));
    return kept.snapshot(faults);
  }

  /** Adds an operation's waiting time to the closed gaps that it overlapped. */
  #correct(isOk: boolean, intendedNs: number): void {
    for (let i = this.#recent.length - 1; i >= 0; i--) {
      const gap = this.#recent[i];
      if (gap === undefined || gap.endNs <= intendedNs) return;
      const fromNs = Math.max(intendedNs, gap.startNs);
      const isChanged = isOk ? addWaited(gap, fromNs) : addFailed(gap, fromNs, gap.endNs);
      if (isChanged) this.#noteLongest(gap);
    }
  }

  #keep(gap: Gap): void {
    this.#recent.push(gap);
    this.#noteLongest(gap);
    if (this.#recent.length <= RECENT_MAX) return;
    const oldest = this.#recent.shift();
    if (oldest !== undefined) this.#kept.addAll(stretchesOf(oldest));
  }

  #noteLongest(gap: Gap): void {
    for (const { durationNs } of stretchesOf(gap)) {
      if (durationNs > this.#longestKnownNs) this.#longestKnownNs = durationNs;
    }
  }
}

function openGap(startNs: number): Gap {
  return {
    startNs,
    endNs: Infinity,
    failedFromNs: Infinity,
    failedToNs: -Infinity,
    waitedFromNs: Infinity,
  };
}

/** Extends the gap's span of failures. Returns whether the gap changed. */
function addFailed(gap: Gap, fromNs: number, toNs: number): boolean {
  if (fromNs >= gap.failedFromNs && toNs <= gap.failedToNs) return false;
  gap.failedFromNs = Math.min(gap.failedFromNs, fromNs);
  gap.failedToNs = Math.max(gap.failedToNs, toNs);
  return true;
}

/** Extends the gap's waiting time. Returns whether the gap changed. */
function addWaited(gap: Gap, fromNs: number): boolean {
  if (fromNs >= gap.waitedFromNs) return false;
  gap.waitedFromNs = fromNs;
  return true;
}

function stretchesOf({ endNs, failedFromNs, failedToNs, waitedFromNs }: Gap): Stretch[] {
  const failed = failedFromNs < failedToNs ? stretch(failedFromNs, failedToNs) : undefined;
  const waited = waitedFromNs < endNs ? stretch(waitedFromNs, endNs) : undefined;
  if (failed === undefined || waited === undefined) {
    return [failed, waited].filter((one) => one !== undefined);
  }
  const pauseNs = waited.startNs - failed.endNs;
  const isOne = pauseNs < Math.min(failed.durationNs, waited.durationNs);
  return isOne ? [stretch(Math.min(failedFromNs, waitedFromNs), endNs)] : [failed, waited];
}

/** Accumulates the count and total of all windows, and retains the longest ones. */
class KeptWindows {
  #longest: Stretch;
  #count = 0;
  #totalNs = 0;
  #windows: Stretch[] = [];

  constructor(startNs: number) {
    this.#longest = stretch(startNs, startNs);
  }

  copy(): KeptWindows {
    const copy = new KeptWindows(0);
    copy.#longest = this.#longest;
    copy.#count = this.#count;
    copy.#totalNs = this.#totalNs;
    copy.#windows = [...this.#windows];
    return copy;
  }

  addAll(found: readonly Stretch[]): void {
    for (const one of found) {
      if (one.durationNs > this.#longest.durationNs) this.#longest = one;
      if (one.durationNs < WINDOW_NS_MIN) continue;
      this.#count++;
      this.#totalNs += one.durationNs;
      this.#windows.push(one);
    }
    if (this.#windows.length >= 2 * WINDOWS_MAX) this.#windows = longestOf(this.#windows);
  }

  snapshot(faults: readonly FaultStretch[]): UnavailabilitySnapshot {
    return {
      longest: this.#longest,
      thresholdNs: WINDOW_NS_MIN,
      count: this.#count,
      totalNs: this.#totalNs,
      windows: longestOf(this.#windows).map((one) => ({ ...one, fault: faultOf(one, faults) })),
    };
  }
}

function longestOf(windows: readonly Stretch[]): Stretch[] {
  return windows
    .toSorted((a, b) => b.durationNs - a.durationNs || a.startNs - b.startNs)
    .slice(0, WINDOWS_MAX);
}

/** Returns the fault that overlaps the window most, or else the last one that healed before it. */
function faultOf(window: Stretch, faults: readonly FaultStretch[]): WindowFault | null {
  let during: { readonly of: FaultStretch; readonly sharedNs: number } | undefined;
  let after: { readonly of: FaultStretch; readonly healedNs: number } | undefined;
  for (const of of faults) {
    const healedNs = of.healedNs ?? Infinity;
    const sharedNs = overlap(window, stretch(of.beganNs, healedNs))?.durationNs ?? 0;
    if (sharedNs > (during?.sharedNs ?? 0)) during = { of, sharedNs };
    const isBefore = healedNs <= window.startNs && window.startNs - healedNs <= AFTERMATH_NS;
    if (isBefore && healedNs > (after?.healedNs ?? -Infinity)) after = { of, healedNs };
  }
  const of = during?.of ?? after?.of;
  if (of === undefined) return null;
  return { fault: of.fault, name: of.name, when: during === undefined ? 'after' : 'during' };
}
