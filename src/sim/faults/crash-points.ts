import type { CrashSideOfCall, PortCall } from '../node-ports.ts';

/** A planned crash of a process at a port call. */
export interface CrashPoint {
  readonly call: PortCall | 'any';
  /** The number of the matching call that crashes, counted from 1 and across restarts. */
  readonly nth: number;
  readonly moment: CrashSideOfCall;
  readonly how: 'kill' | 'power-failure';
  /** Called after the process has died. */
  readonly onCrash: () => void;
}

/** Counts a node's port calls towards its armed crash points. */
export class CrashPointTracker {
  readonly #left = new Map<CrashPoint, number>();

  /** Arms a crash point and returns a function that disarms it. */
  armCrashPoint(point: CrashPoint): () => void {
    this.#left.set(point, point.nth);
    return () => void this.#left.delete(point);
  }

  /** Counts a call, and removes and returns the crash point that it triggers, if any. */
  countDownToCrashPoint(call: PortCall): CrashPoint | undefined {
    if (this.#left.size === 0) return undefined;
    let due: CrashPoint | undefined;
    for (const [point, left] of this.#left) {
      if (point.call !== 'any' && point.call !== call) continue;
      this.#left.set(point, left - 1);
      // If two points are due at the same call, the second waits for the next call.
      if (left <= 1) due ??= point;
    }
    if (due !== undefined) this.#left.delete(due);
    return due;
  }
}
