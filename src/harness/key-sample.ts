/** The checker holds the operations of retained keys in memory until the end of the run. */
const RETAINED_WRITES_MAX = 20_000;

/**
 * Retains finished keys for the final reads. Beyond its limits it keeps an even sample of the whole
 * run, which always includes the first key.
 */
export class KeySample {
  readonly #keysMax: number;
  readonly #releaseKey: (key: string) => void;
  #retained: { readonly key: string; readonly writes: number }[] = [];
  #offered = 0;
  #stride = 1;

  /** @param release - called once for each key that gets no final read */
  constructor(keysMax: number, release: (key: string) => void) {
    this.#keysMax = keysMax;
    this.#releaseKey = release;
  }

  get keys(): readonly string[] {
    return this.#retained.map(({ key }) => key);
  }

  retainOrReleaseKey(key: string, writes: number): void {
    if (this.#offered++ % this.#stride !== 0) return this.#releaseKey(key);
    this.#retained.push({ key, writes });
    const total = this.#retained.reduce((sum, each) => sum + each.writes, 0);
    if (this.#retained.length <= (total > RETAINED_WRITES_MAX ? 1 : this.#keysMax)) return;
    this.#stride *= 2;
    for (const [i, each] of this.#retained.entries()) if (i % 2 === 1) this.#releaseKey(each.key);
    this.#retained = this.#retained.filter((_, i) => i % 2 === 0);
  }
}
