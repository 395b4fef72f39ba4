import type { Clock } from '../../contracts/clock.ts';
import type { OperationPacer } from './pace.ts';

/** A pacer whose clients wait until a caller schedules an operation or opens a closed loop. */
export class ExternalPacer implements OperationPacer {
  readonly #clock: Clock;
  readonly #concurrency: number;
  /** The clients that wait for their next start, in order of arrival. */
  readonly #waiting: ((intendedNs: number | undefined) => void)[] = [];
  /** The intended starts of the scheduled operations for which no client was free. */
  #backlog: number[] = [];
  #scheduled = 0;
  #isClosedLoop = false;
  #isWatching = false;
  #busyClientNs = 0;
  #sampledNs = 0;

  constructor(clock: Clock, concurrency: number) {
    this.#clock = clock;
    this.#concurrency = concurrency;
  }

  async waitForNextStart(signal: AbortSignal): Promise<number | undefined> {
    if (!this.#isWatching) signal.addEventListener('abort', () => this.#releaseAll());
    this.#isWatching = true;
    if (this.#isClosedLoop || signal.aborted) return undefined;
    if (this.#backlog.length > 0) return this.#backlog.shift();
    this.sampleBusyNs();
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Operations that were scheduled while the workload held its clients back are cancelled. */
  postponeUntil(ns: number): void {
    const later = this.#backlog.filter((intendedNs) => intendedNs >= ns);
    this.#scheduled -= this.#backlog.length - later.length;
    this.#backlog = later;
  }

  /** Returns the number of operations scheduled since `resetSchedule`; undefined if none. */
  countDueBy(): number | undefined {
    return this.#scheduled === 0 ? undefined : this.#scheduled;
  }

  /** Makes one operation due now. If no client is free, the wait counts as its latency. */
  scheduleOperation(): void {
    const nowNs = this.#clock.now();
    this.#scheduled += 1;
    this.sampleBusyNs();
    const release = this.#waiting.shift();
    if (release === undefined) this.#backlog.push(nowNs);
    else release(nowNs);
  }

  /** Cancels the scheduled operations that have not started. They still count as due. */
  dropBacklog(): void {
    this.#backlog = [];
  }

  resetSchedule(): void {
    this.#scheduled = 0;
  }

  setClosedLoop(isClosedLoop: boolean): void {
    this.#isClosedLoop = isClosedLoop;
    if (isClosedLoop) this.#releaseAll();
  }

  /**
   * Returns how long the average client has not waited for this pacer. The clients finish a slice
   * of a closed loop at different times, so this is the time on which its throughput is based.
   */
  sampleBusyNs(): number {
    const nowNs = this.#clock.now();
    this.#busyClientNs += (nowNs - this.#sampledNs) * (this.#concurrency - this.#waiting.length);
    this.#sampledNs = nowNs;
    return this.#busyClientNs / this.#concurrency;
  }

  #releaseAll(): void {
    this.sampleBusyNs();
    for (const release of this.#waiting.splice(0)) release(undefined);
  }
}
