import type { FinishedKeyTracker } from './finished-keys.ts';

/** A crash most likely loses the last writes, and one batch of a log holds several. */
const RECENT_KEYS_MAX = 8;
/** A store that serves no reads between its crashes must not accumulate keys. */
const DUE_KEYS_MAX = 32;

/** Lists the keys of the last writes before each crash of all nodes, until a read has returned them. */
export class ReadBack implements Disposable {
  readonly #keys: Pick<FinishedKeyTracker, 'holdKey'>;
  readonly #findLastCrashNs: () => number;
  /** Each map holds its keys open, oldest first. */
  readonly #recent = new Map<string, Disposable>();
  readonly #due = new Map<string, Disposable>();
  readonly #inFlight = new Set<string>();
  #crashNs = -Infinity;

  constructor(keys: Pick<FinishedKeyTracker, 'holdKey'>, findLastCrashNs: () => number) {
    this.#keys = keys;
    this.#findLastCrashNs = findLastCrashNs;
  }

  get isPending(): boolean {
    this.#noticeCrash();
    return this.#due.size > 0;
  }

  /** Must be called while the key is open. An acknowledgement may arrive after the crash of its node. */
  recordWrite(key: string, invokedNs: number): void {
    this.#noticeCrash();
    if (invokedNs < this.#crashNs) this.#add(this.#due, key, DUE_KEYS_MAX);
    else this.#add(this.#recent, key, RECENT_KEYS_MAX);
  }

  /** Returns a key to read, the latest first. The end of that read must reach `recordRead`. */
  take(): string | undefined {
    if (!this.isPending) return undefined;
    const key = [...this.#due.keys()].findLast((one) => !this.#inFlight.has(one));
    if (key !== undefined) this.#inFlight.add(key);
    return key;
  }

  recordRead(key: string, isServed: boolean): void {
    this.#inFlight.delete(key);
    if (isServed) release(this.#due, key);
  }

  [Symbol.dispose](): void {
    for (const held of [this.#due, this.#recent]) for (const key of held.keys()) release(held, key);
  }

  #noticeCrash(): void {
    const crashNs = this.#findLastCrashNs();
    if (crashNs === this.#crashNs) return;
    this.#crashNs = crashNs;
    for (const key of this.#recent.keys()) {
      this.#add(this.#due, key, DUE_KEYS_MAX);
      release(this.#recent, key);
    }
  }

  #add(held: Map<string, Disposable>, key: string, sizeMax: number): void {
    const hold = held.get(key) ?? this.#keys.holdKey(key);
    if (hold === undefined) return;
    held.delete(key);
    held.set(key, hold);
    const [oldest = key] = held.keys();
    if (held.size > sizeMax) release(held, oldest);
  }
}

function release(held: Map<string, Disposable>, key: string): void {
  held.get(key)?.[Symbol.dispose]();
  held.delete(key);
}
