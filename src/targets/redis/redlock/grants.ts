import type Redlock from 'redlock';

/**
 * The locks that the clients of one run hold. Redlock has no fencing tokens: the numbers given here only name
 * the grants in the history, in the order in which they were made.
 */
export class Grants {
  readonly #byKey = new Map<string, Map<number, Redlock.Lock>>();
  #last = 0;

  /** Keeps a lock, by default under a new number, and returns the number. */
  keep(key: string, lock: Redlock.Lock, token: number = ++this.#last): number {
    const held = this.#byKey.get(key) ?? new Map<number, Redlock.Lock>();
    this.#byKey.set(key, held.set(token, lock));
    return token;
  }

  /** Takes a lock out, so that only one operation works on it at a time. */
  take(key: string, token: number): Redlock.Lock | undefined {
    const held = this.#byKey.get(key);
    const lock = held?.get(token);
    held?.delete(token);
    if (held?.size === 0) this.#byKey.delete(key);
    return lock;
  }

  /** True when a client holds this lock, and its time has not run out. */
  isHeld(key: string): boolean {
    const locks = [...(this.#byKey.get(key)?.values() ?? [])];
    return locks.some(({ expiration }) => expiration > Date.now());
  }
}
