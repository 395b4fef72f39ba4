import type { Invocation } from '../contracts/client.ts';
import type { Generator, KeyEpochs } from '../contracts/workload.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import type { SeededRandomGenerator } from '../lib/prng.ts';
import { FIRST_RESERVED_PROCESS } from '../results/reserved-clients.ts';
import type { EpochReadCoverage } from '../results/run-isolation.ts';
import type { ClientRouter } from './client-router.ts';
import type { FinalReadsOptions } from './interpreter/final-reads.ts';
import { LogicalClient } from './interpreter/logical-client.ts';
import type { ClientDependencies } from './interpreter/ports.ts';
import { listKeys } from './unread-keys.ts';

/** About 20,000 transactions, which the checker decides in a fraction of a second. */
const EPOCH_BYTES_MAX = 8 * 1024 ** 2;
/** An epoch leaves this much of the checker's capacity to the later reads of its keys. */
const EPOCH_SHARE_OF_CAPACITY = 1 / 4;
/** A history that is checked whole must leave room for the final reads. */
const WHOLE_SHARE_OF_CAPACITY = 0.9;
const FINAL_SAMPLE_EPOCHS = 8;
/** The number of random epochs that a round reads again, in addition to the latest one. */
const ROUND_SAMPLE_EPOCHS = 2;
/** A store may also lose old data without a fault. */
const ROUND_INTERVAL_NS_MAX = 20 * SECOND;
const POLL_INTERVAL_NS = 100 * MILLISECOND;
/** Far above the process ids of the other reserved clients. */
const FIRST_READER_PROCESS = FIRST_RESERVED_PROCESS + 50_000_000;

export function isEpochReader(process: number): boolean {
  return process >= FIRST_READER_PROCESS;
}

export interface EpochOptions {
  readonly keys: KeyEpochs;
  /** The size of the longest history that the checker can hold. */
  readonly capacityBytes: number;
  readonly durationNs: number;
  readonly historyBytes: () => number;
  readonly random: SeededRandomGenerator;
  /** Called once, when the first epoch ends. */
  readonly onFirstEnd: () => void;
}

export interface EpochReaderOptions extends ClientDependencies {
  readonly router: Pick<ClientRouter, 'createReservedChooser' | 'isPaused'>;
  /** Returns the time at which a fault last healed. */
  readonly lastHealNs: () => number | undefined;
}

/** An epoch that the final reads include. */
interface FinalEpoch {
  readonly epoch: number;
  readonly reads: readonly Invocation[];
  /** How many of the reads, from the first, have ever succeeded while the clients ran. */
  readonly servedEarlier: number;
}

/**
 * Divides a run of transactions into epochs if its history will not fit in the checker's memory.
 * When all transactions of an epoch have completed or timed out, it reads the keys of the epoch. It
 * reads a sample of old epochs again after each fault and at the end.
 */
export class EpochSchedule {
  readonly #options: EpochOptions;
  /** The epoch of the pending transaction of each process. */
  readonly #pending = new Map<number, number>();
  /** The epochs that must be read, with the number of their reads that have succeeded. */
  readonly #due = new Map<number, number>();
  /** The number of epochs that have ended, which is also the index of the current one. */
  #ended = 0;
  /** The number of epochs, from the first, that have ended and have no pending transaction. */
  #drained = 0;
  readonly #repeating = new Set<number>();
  #repeatedReads = 0;
  /** A first epoch that ended late is too large to be checked after every fault. */
  #firstRepeatable = 0;
  #beganNs: number | undefined;
  #epochStartBytes = 0;
  #nextProcess = FIRST_READER_PROCESS;
  /** Oldest first. Empty until the final reads are listed. */
  #finalEpochs: readonly FinalEpoch[] = [];
  /** The keys that a final read has returned. A failed read is repeated key by key. */
  readonly #servedAtEnd = new Set<string>();

  constructor(options: EpochOptions) {
    this.#options = options;
  }

  /** Returns the generator that callers must use instead of the workload's. */
  wrapGenerator(generator: Generator): Generator {
    return {
      ...generator,
      next: (request) => {
        if (this.#isEpochFull(request.nowNs)) this.#endEpoch();
        const draw = generator.next(request);
        if (draw.type === 'invoke') this.#pending.set(request.process, this.#ended);
        return draw;
      },
      onCompletion: (process, ...end) => {
        this.#pending.delete(process);
        generator.onCompletion?.(process, ...end);
      },
      // Oldest first: a session that returned to an earlier epoch would link their histories.
      finalReads: () => {
        this.#finalEpochs = [
          ...this.#listFinalEpochs().map((epoch) => this.#describeFinalEpoch(epoch)),
          { epoch: this.#ended, reads: generator.finalReads(), servedEarlier: 0 },
        ];
        return this.#finalEpochs.flatMap(({ reads }) => reads);
      },
    };
  }

  /**
   * Reorders the result of `finalReads`, because a slow or failing store serves only the first
   * ones: unread epochs come first, and the newest of them first. Each epoch has its own session.
   */
  planFinalReads(): Pick<FinalReadsOptions, 'invocations' | 'startsSession' | 'onServed'> {
    const wasRead = (one: FinalEpoch): number => Number(one.servedEarlier >= one.reads.length);
    const epochs = this.#finalEpochs.toSorted(
      (a, b) => wasRead(a) - wasRead(b) || b.epoch - a.epoch,
    );
    const firstReads = new Set(epochs.slice(1).map(({ reads }) => reads[0]));
    return {
      invocations: epochs.flatMap(({ reads }) => reads),
      startsSession: (read) => firstReads.has(read),
      onServed: (read) => {
        for (const key of listKeys(read)) this.#servedAtEnd.add(key);
      },
    };
  }

  /** The final reads of all epochs but the last. A slow store gets only some of them. */
  listOldFinalReads(): readonly Invocation[] {
    return this.#finalEpochs.slice(0, -1).flatMap(({ reads }) => reads);
  }

  /** Returns the epochs of which no key was read after their end. */
  listUnverifiedEpochs(): readonly number[] {
    if (this.#ended === 0) return [];
    return this.#finalEpochs
      .filter(({ reads, servedEarlier }) => reads.length > 0 && servedEarlier === 0)
      .filter(({ reads }) => !reads.flatMap(listKeys).some((key) => this.#servedAtEnd.has(key)))
      .map(({ epoch }) => epoch);
  }

  /** Returns undefined if the run had a single epoch. */
  describeCoverage(): EpochReadCoverage | undefined {
    if (this.#ended === 0) return undefined;
    const isServed = (read: Invocation): boolean =>
      listKeys(read).every((key) => this.#servedAtEnd.has(key));
    const epochs = this.#finalEpochs;
    return {
      repeatedReads: this.#repeatedReads,
      readAtEnd: epochs.filter(({ reads }) => reads.every(isServed)).length,
      unread: epochs.filter((one) => !one.reads.slice(one.servedEarlier).every(isServed)).length,
    };
  }

  /** Reads the epochs that are due until `signal` aborts. The final reads include any that remain. */
  async runReader(options: EpochReaderOptions, signal: AbortSignal): Promise<void> {
    const { clock, router, lastHealNs } = options;
    const chooseNode = router.createReservedChooser();
    let [roundNs, attempts] = [clock.now(), 0];
    while (!signal.aborted) {
      await clock.sleep(POLL_INTERVAL_NS, signal);
      const healedNs = lastHealNs() ?? -Infinity;
      if (healedNs > roundNs || clock.now() - roundNs >= ROUND_INTERVAL_NS_MAX) {
        roundNs = clock.now();
        this.#scheduleRound();
      }
      const drained = Math.min(this.#ended, ...this.#pending.values());
      while (this.#drained < drained) this.#due.set(this.#drained++, 0);
      for (const [epoch, done] of this.#due) {
        const reads = this.#options.keys.listReads(epoch).slice(done);
        const [first] = reads;
        if (signal.aborted || router.isPaused) break;
        if (first !== undefined) {
          // Each attempt has its own process, so that no session spans nodes or epochs.
          const node = chooseNode(attempts++, first);
          await using client = new LogicalClient(options, () => node, this.#nextProcess++, 0);
          const served = await readUntilFailure(client, reads, signal);
          if (served < reads.length) {
            // The epoch moves to the end of the queue, so that it cannot block the others.
            this.#due.delete(epoch);
            this.#due.set(epoch, done + served);
            break;
          }
        }
        this.#due.delete(epoch);
        if (this.#repeating.delete(epoch)) this.#repeatedReads++;
      }
    }
  }

  get #epochBytes(): number {
    return Math.min(EPOCH_BYTES_MAX, EPOCH_SHARE_OF_CAPACITY * this.#options.capacityBytes);
  }

  #isEpochFull(nowNs: number): boolean {
    const { capacityBytes, durationNs, historyBytes } = this.#options;
    this.#beganNs ??= nowNs;
    const bytes = historyBytes() - this.#epochStartBytes;
    if (bytes < this.#epochBytes) return false;
    if (this.#ended > 0) return true;
    const expectedBytes = bytes * Math.max(1, durationNs / (nowNs - this.#beganNs));
    return expectedBytes > WHOLE_SHARE_OF_CAPACITY * capacityBytes;
  }

  #endEpoch(): void {
    const { keys, historyBytes, onFirstEnd } = this.#options;
    keys.endEpoch();
    this.#epochStartBytes = historyBytes();
    if (this.#ended++ > 0) return;
    if (historyBytes() > 2 * this.#epochBytes) this.#firstRepeatable = 1;
    onFirstEnd();
  }

  /**
   * A fault most likely damages the latest epoch. The others are random, because each read
   * lengthens the history of its epoch, and a fixed sample would outgrow the checker's memory.
   */
  #scheduleRound(): void {
    const [first, latest] = [this.#firstRepeatable, this.#drained - 1];
    if (latest < first || this.#repeating.size > ROUND_SAMPLE_EPOCHS) return;
    const draw = (): number => this.#options.random.integer(first, latest);
    for (const epoch of [latest, ...Array.from({ length: ROUND_SAMPLE_EPOCHS }, draw)]) {
      if (this.#due.has(epoch)) continue;
      this.#due.set(epoch, 0);
      this.#repeating.add(epoch);
    }
  }

  #describeFinalEpoch(epoch: number): FinalEpoch {
    const reads = this.#options.keys.listReads(epoch);
    if (epoch >= this.#drained) return { epoch, reads, servedEarlier: 0 };
    const served = this.#repeating.has(epoch) ? undefined : this.#due.get(epoch);
    return { epoch, reads, servedEarlier: served ?? reads.length };
  }

  /** Returns an even sample from the first to the latest ended epoch, and all unread epochs. */
  #listFinalEpochs(): readonly number[] {
    if (this.#ended === 0) return [];
    const sample = Array.from({ length: FINAL_SAMPLE_EPOCHS }, (_, i) =>
      Math.round((i * (this.#ended - 1)) / (FINAL_SAMPLE_EPOCHS - 1)),
    );
    const epochs = new Set([...sample, ...this.#due.keys()]);
    for (let epoch = this.#drained; epoch < this.#ended; epoch++) epochs.add(epoch);
    return [...epochs].toSorted((a, b) => a - b);
  }
}

/** Returns the number of successful reads. */
async function readUntilFailure(
  client: LogicalClient,
  reads: readonly Invocation[],
  signal: AbortSignal,
): Promise<number> {
  let served = 0;
  for (const read of reads) {
    if (signal.aborted) break;
    const completion = await client.perform(read);
    if (completion.type !== 'ok' || completion.applied === false) break;
    served++;
  }
  return served;
}
