/** The checker holds the operations of retained keys in memory until the end of the run. */
const KEYS_MAX = 256;
const WRITES_MAX = 20_000;

/**
 * Retains finished keys whose last read missed a write, so that the final reads cover them. Beyond the
 * limits it keeps an even sample of the whole run.
 */
export class SuspectKeys {
  readonly #release: (key: string) => void;
  #kept: { readonly key: string; readonly writes: number }[] = [];
  #offered = 0;
  #stride = 1;

  /** @param release - called once for each key that gets no final read */
  constructor(release: (key: string) => void) {
    this.#release = release;
  }

  get keys(): readonly string[] {
    return this.#kept.map(({ key }) => key);
  }

  offer(key: string, writes: number): void {
    if (this.#offered++ % this.#stride !== 0) return this.#release(key);
    this.#kept.push({ key, writes });
    const total = this.#kept.reduce((sum, each) => sum + each.writes, 0);
    if (this.#kept.length <= (total > WRITES_MAX ? 1 : KEYS_MAX)) return;
    this.#stride *= 2;
    for (const [i, each] of this.#kept.entries()) if (i % 2 === 1) this.#release(each.key);
    this.#kept = this.#kept.filter((_, i) => i % 2 === 0);
  }
}
