import { type BatchEntry, WRITE_BATCH } from '../../../contracts/batch.ts';
import type { Invocation } from '../../../contracts/client.ts';
import type { QuotaGuard } from '../../guards/quota-guard.ts';

/** The values of a batch fit the smallest default limit of a request, Consul's 512 KiB, also in Base64. */
export const BATCH_BYTES_MAX: number = 256 * 1024;
/** A reading of the quota lacks the batches in flight, so they must be small beside the free space. */
const ALLOWANCE_SHARE_MAX = 1 / 128;

/**
 * Groups a stream of writes into batches, in constant memory. A server may have lower limits than
 * its defaults, so the writes of a failed batch are repeated in smaller ones, and finally one by one.
 */
export class WriteBatcher {
  readonly #writes: Iterator<Invocation, void>;
  readonly #guard: QuotaGuard | undefined;
  /** Writes that precede the rest of the stream, the next one last. */
  readonly #returned: BatchEntry[] = [];
  #keysMax: number;

  constructor(writes: Iterator<Invocation, void>, keysMax: number, guard?: QuotaGuard) {
    this.#writes = writes;
    this.#keysMax = keysMax;
    this.#guard = guard;
  }

  get keysMax(): number {
    return this.#keysMax;
  }

  /** Whether writes remain, and the guard has not stopped the load. */
  hasMore(): boolean {
    const entry = this.#takeEntry();
    if (entry !== undefined) this.#returned.push(entry);
    return entry !== undefined && this.#guard?.sign === undefined;
  }

  /**
   * Yields batches and single writes until `keysMax` changes, or the guard starts to read the quota.
   * Batches could spend the rest of the allowance before that reading ends.
   */
  *takeRound(): Generator<Invocation, void> {
    const keysMax = this.#keysMax;
    while (this.#keysMax === keysMax) {
      const entries = this.#takeBatch();
      const [first] = entries;
      if (first === undefined) return;
      yield entries.length === 1
        ? { f: 'write', key: first[0], value: first[1] }
        : { f: WRITE_BATCH, value: entries };
      if (keysMax > 1 && this.#guard?.renewal !== undefined) return;
    }
  }

  /** Takes a failed batch back, and limits all later batches to half of its size. */
  retry(entries: readonly BatchEntry[]): void {
    this.#returned.push(...entries.toReversed());
    this.#keysMax = Math.min(this.#keysMax, Math.ceil(entries.length / 2));
  }

  #takeBatch(): readonly BatchEntry[] {
    const entries: BatchEntry[] = [];
    let [bytes, share] = [0, 0];
    while (entries.length < this.#keysMax) {
      const entry = this.#takeEntry();
      if (entry === undefined) break;
      const value = entry[1];
      const { length } = typeof value === 'string' ? value : JSON.stringify(value);
      bytes += length;
      share += this.#guard?.shareOfAllowance(length) ?? 0;
      if (entries.length > 0 && (bytes > BATCH_BYTES_MAX || share > ALLOWANCE_SHARE_MAX)) {
        this.#returned.push(entry);
        break;
      }
      if (this.#guard?.admitWrite(length, true) === false) return [];
      entries.push(entry);
    }
    return entries;
  }

  #takeEntry(): BatchEntry | undefined {
    if (this.#returned.length > 0) return this.#returned.pop();
    const next = this.#writes.next();
    return next.done === true ? undefined : [next.value.key ?? '', next.value.value];
  }
}
