import type { FinishedKeyTracker } from './finished-keys.ts';

/** Each age, in powers of two, keeps this many keys. */
const KEYS_PER_LEVEL = 4;
/** Consecutive reads are this far apart in the sample. The prime exceeds its size, so they visit every key. */
const STRIDE = 211;

/**
 * Keeps a sample of the written keys open for later reads. A recovery usually loses a range of the log,
 * which may be of any age, so the sample has equally many keys of every order of magnitude of age.
 */
export class OldKeys implements Disposable {
  readonly #keys: Pick<FinishedKeyTracker, 'holdKey'>;
  /** The keys of each level, oldest first, and the number that have left it. */
  readonly #levels: { readonly held: { key: string; hold: Disposable }[]; left: number }[] = [];
  #reads = 0;

  constructor(keys: Pick<FinishedKeyTracker, 'holdKey'>) {
    this.#keys = keys;
  }

  get isEmpty(): boolean {
    return this.#levels.length === 0;
  }

  /** Must be called while the key is open. */
  add(key: string): void {
    const hold = this.#keys.holdKey(key);
    let moving = hold && { key, hold };
    for (let i = 0; moving !== undefined; i++) {
      const level = (this.#levels[i] ??= { held: [], left: 0 });
      level.held.push(moving);
      moving = level.held.length > KEYS_PER_LEVEL ? level.held.shift() : undefined;
      if (moving === undefined || level.left++ % 2 === 0) continue;
      moving.hold[Symbol.dispose]();
      return;
    }
  }

  next(): string | undefined {
    const all = this.#levels.flatMap(({ held }) => held);
    return all[(STRIDE * this.#reads++) % all.length]?.key;
  }

  [Symbol.dispose](): void {
    // The oldest keys are finished first.
    for (const { held } of this.#levels.splice(0).toReversed())
      for (const { hold } of held) hold[Symbol.dispose]();
  }
}
