import { MODELS } from '../../checker/index.ts';
import { asArrayOrEmpty } from '../../checker/internal.ts';
import type { Completion, Invocation } from '../contracts/client.ts';
import type { Workload, WorkloadOptions } from '../contracts/workload.ts';
import { getOrCreate } from '../lib/get-or-create.ts';
import { plural } from '../lib/text.ts';
import { isAcknowledgedWrite } from './faults/goal.ts';
import type { FinishedOperation } from './recorder.ts';

const NAMED_KEYS_MAX = 10;

interface KeyChanges {
  acknowledged: number;
  /** The elements that a queue holds, or the grants of a lock that no release has ended. */
  held: number;
  /** The dequeues or acquires with an unknown outcome. */
  unknownTakes: number;
}

interface UnreadKey {
  /** The planned read, which covers several keys if it is a transaction. */
  readonly planned: Invocation;
  /** The error of the last read; undefined until one has been sent. */
  readonly error?: string;
}

/**
 * Tracks the keys that have acknowledged changes and no successful final read. A store that loses
 * such a key and refuses to read it has a linearizable history.
 */
export class UnreadKeyTracker {
  /** Whether a driver hung or exited during a final read. An unread key then proves no stall. */
  hasDriverFailed = false;
  /** Whether sampled keys got no final read, because the others took all the time. */
  hasWaivedKeys = false;
  readonly #workload: Workload;
  readonly #load: WorkloadOptions;
  readonly #structure: 'queue' | 'lock' | undefined;
  readonly #changes = new Map<string, KeyChanges>();
  #hasChanges = false;
  /** The keys whose reads have not been sent come first, and then those that failed longest ago. */
  readonly #unread = new Map<string, UnreadKey>();
  #isRetrying = false;

  constructor(workload: Workload, load: WorkloadOptions) {
    this.#workload = workload;
    this.#load = load;
    const isQueue = MODELS.get(workload.model)?.structure === 'queue';
    const isLock = workload.model === 'lease-lock';
    this.#structure = isQueue ? 'queue' : isLock ? 'lock' : undefined;
  }

  get count(): number {
    return this.#unread.size;
  }

  /** Whether the store has acknowledged any change in this run. */
  get hasChanges(): boolean {
    return this.#hasChanges;
  }

  trackWorkloadOperation(operation: FinishedOperation): void {
    const {
      invocation: { f, key },
      completion,
    } = operation;
    this.#hasChanges ||= isAcknowledgedWrite(operation, this.#workload);
    if (key !== undefined && this.#workload.mutations.includes(f))
      this.#trackChange(key, f, completion);
  }

  countChanges(key: string): number {
    return this.#changes.get(key)?.acknowledged ?? 0;
  }

  /** Reports that the key gets no final read. */
  forgetKey(key: string): void {
    this.#changes.delete(key);
  }

  /** Must be called before the reads are sent. */
  require(reads: readonly Invocation[]): void {
    for (const planned of reads) {
      for (const key of listKeys(planned)) {
        // The keys of transactions never retire, so a count for each would grow without bound.
        const isChanged =
          this.#hasChanges && (planned.key === undefined || this.countChanges(key) > 0);
        if (isChanged && this.#listReads(key).length > 0) this.#unread.set(key, { planned });
      }
    }
  }

  /** Takes the keys out of a sample of old keys, unless a read of them has already failed. */
  waiveUnsent(reads: readonly Invocation[]): void {
    for (const key of reads.flatMap(listKeys)) {
      if (this.#unread.get(key)?.error === undefined && this.#unread.delete(key))
        this.hasWaivedKeys = true;
    }
  }

  trackFinalRead({ invocation, completion }: FinishedOperation): void {
    this.hasDriverFailed ||= completion.type !== 'ok' && completion.error.startsWith('the driver ');
    for (const key of listKeys(invocation)) {
      const unread = this.#unread.get(key);
      if (unread === undefined) continue;
      if (this.#structure !== undefined) this.#trackChange(key, invocation.f, completion);
      if (completion.type === 'ok' && !this.#isConclusive(invocation, completion)) continue;
      this.#unread.delete(key);
      if (completion.type !== 'ok' && !this.#mayRefuse(key, completion))
        this.#unread.set(key, { ...unread, error: completion.error });
    }
  }

  /** Returns the reads of the next keys. A transaction that has failed is split into its keys. */
  planRetries(keysMax: number): readonly Invocation[] {
    this.#isRetrying = true;
    const reads = this.#unread
      .entries()
      .take(keysMax)
      .flatMap(([key, { planned, error }]) =>
        planned.key === undefined && error === undefined ? [planned] : this.#listReads(key),
      );
    return [...new Set(reads)];
  }

  /** Names the keys, and the most recent error. */
  describe(): { readonly keys: string; readonly error: string } {
    const failed = [...this.#unread].filter(([, { error }]) => error !== undefined);
    const names = [...new Set([...failed.map(([key]) => key), ...this.#unread.keys()])]
      .slice(0, NAMED_KEYS_MAX)
      .toSorted((a, b) => a.length - b.length || (a < b ? -1 : 1));
    const more = this.count > names.length ? ` and ${this.count - names.length} more` : '';
    return {
      keys: `${plural(this.count, 'key')} with acknowledged changes (${names.join(', ')}${more})`,
      error: failed.at(-1)?.[1].error ?? 'no read was sent in time',
    };
  }

  #listReads(key: string): readonly Invocation[] {
    return this.#workload.finalReadsFor(key, this.#load);
  }

  #trackChange(key: string, f: string, completion: Completion): void {
    const changes = getOrCreate(this.#changes, key, () => ({
      acknowledged: 0,
      held: 0,
      unknownTakes: 0,
    }));
    if (completion.type === 'info' && (f === 'dequeue' || f === 'acquire')) changes.unknownTakes++;
    if (completion.type !== 'ok' || completion.applied === false) return;
    changes.acknowledged++;
    if (f === 'enqueue' || f === 'acquire') changes.held++;
    else if (f === 'release' || (f === 'dequeue' && completion.value !== null)) changes.held--;
  }

  /** A queue may deliver its first elements and then block, so it must be empty or respond again. */
  #isConclusive(read: Invocation, { value, applied }: Completion & { type: 'ok' }): boolean {
    if (read.key === undefined) return applied !== false;
    return this.#structure !== 'queue' || value === null || this.#isRetrying;
  }

  /** A client may report an empty queue as a failure, and may wait for a lock that is still held. */
  #mayRefuse(key: string, { type }: Completion): boolean {
    const { held = 0, unknownTakes = 0 } = this.#changes.get(key) ?? {};
    if (this.#structure === 'queue') return type === 'fail' && held <= unknownTakes;
    return this.#structure === 'lock' && held + unknownTakes > 0;
  }
}

/** Returns the key of a read, or the keys in the steps of a transaction. */
export function listKeys({ f, key, value }: Invocation): readonly string[] {
  if (key !== undefined) return [key];
  const steps = f === 'txn' ? asArrayOrEmpty(value) : [];
  return steps.map((step) => asArrayOrEmpty(step)[1]).filter((name) => typeof name === 'string');
}
