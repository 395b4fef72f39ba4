import type Redlock from 'redlock';

/**
 * The locks that a run's clients hold. Redlock has no fencing tokens, so these sequential numbers
 * only identify grants in the history.
 */
export class Grants {
  readonly #byKey = new Map<string, Map<number, Redlock.Lock>>();
  #last = 0;

  /** Stores a lock, by default under a new token, and returns the token. */
  keep(key: string, lock: Redlock.Lock, token: number = ++this.#last): number {
    const held = this.#byKey.get(key) ?? new Map<number, Redlock.Lock>();
    this.#byKey.set(key, held.set(token, lock));
    return token;
  }

  /** Removes and returns a lock, so that only one operation uses it at a time. */
  take(key: string, token: number): Redlock.Lock | undefined {
    const held = this.#byKey.get(key);
    const lock = held?.get(token);
    held?.delete(token);
    if (held?.size === 0) this.#byKey.delete(key);
    return lock;
  }

  /** Returns whether a client holds an unexpired lock on this key. */
  isHeld(key: string): boolean {
    const locks = [...(this.#byKey.get(key)?.values() ?? [])];
    return locks.some(({ expiration }) => expiration > Date.now());
  }
}
