import type { SeededRandomGenerator } from '../../src/lib/prng.ts';

/** The share of the picks that prefer an acknowledged write to those in flight. */
const ACKNOWLEDGED_SHARE = 0.5;
/** Each acknowledged write is picked at most once, and only while it is among this many latest ones. */
const ACKNOWLEDGED_MAX = 2;

/**
 * Remembers the keys of the writes that are in flight or have just been acknowledged. A commit becomes
 * visible in steps, and reads of random keys rarely fall between them.
 */
export class RecentWrites {
  readonly #pending = new Map<number, readonly string[]>();
  #acknowledged: (readonly string[])[] = [];

  recordStart(process: number, keys: readonly string[]): void {
    if (keys.length > 0) this.#pending.set(process, keys);
  }

  recordEnd(process: number, isAcknowledged: boolean): void {
    const keys = this.#pending.get(process);
    this.#pending.delete(process);
    if (keys !== undefined && isAcknowledged)
      this.#acknowledged = [...this.#acknowledged, keys].slice(-ACKNOWLEDGED_MAX);
  }

  /** Returns the keys of one write, or undefined if there is no recent one. */
  pick(random: SeededRandomGenerator): readonly string[] | undefined {
    const prefersPending = this.#pending.size > 0 && random.float() >= ACKNOWLEDGED_SHARE;
    const acknowledged = prefersPending ? undefined : this.#acknowledged.pop();
    if (acknowledged !== undefined || this.#pending.size === 0) return acknowledged;
    return random.pick([...this.#pending.values()]);
  }

  clear(): void {
    this.#pending.clear();
    this.#acknowledged = [];
  }
}
