import type { Clock } from '../contracts/clock.ts';
import { assert, InvariantError } from '../lib/assert.ts';
import { makeRandom, type SeededRandomGenerator } from '../lib/prng.ts';
import { type ScheduledCallback, EventQueue } from './event-queue.ts';

/**
 * The number of microtask turns to run after an event that settled a promise. It suffices for all
 * current promise chains. A longer chain would finish slightly later, but still deterministically.
 */
const MICROTASK_TURNS_PER_EVENT = 32;
/** The number of microtask turns to run before an empty event queue counts as a deadlock. */
const MICROTASK_TURNS_BEFORE_DEADLOCK = 2000;
const RESOLVED_PROMISE = Promise.resolve();
/** The number of events between yields to the event loop: tens of milliseconds of work. */
const EVENTS_PER_EVENT_LOOP_YIELD = 8192;

export interface SimulationRunOptions {
  /** The event limit that stops a run which never ends. */
  readonly eventsMax?: number;
  /**
   * Called every few thousand events so that the caller can yield to the real event loop or abort
   * the run by throwing. It does not affect the simulation.
   */
  readonly yieldToEventLoop?: (() => Promise<void>) | undefined;
}

/**
 * Simulated time, driven by one event queue and one seed. Time stands still while code runs and
 * then jumps to the next event. This is the only source of time, order and randomness in a
 * simulated run, so a seed always reproduces the same run byte for byte. Code in `src/sim` must
 * therefore never
 *
 * - read a real clock, start a timer, or draw from anything but a stream of the simulation;
 * - settle a promise in an event without calling `requestMicrotaskDrain()`, or await a promise that
 *   no event settles;
 * - use one stream for two purposes, or let an observer influence how many numbers are drawn;
 * - iterate in an order that is not deterministic, or sort by locale;
 * - let an observer modify what it observes: tracing must not change a run.
 */
export class Simulation implements Clock {
  readonly seed: string;
  readonly #random: SeededRandomGenerator;
  readonly #queue = new EventQueue();
  #nowNs = 0;
  #events = 0;
  #hasSettled = false;
  #failure: Error | undefined;

  constructor(seed: string) {
    this.seed = seed;
    this.#random = makeRandom(seed);
  }

  /** Returns the nanoseconds since the start of the run. */
  now(): number {
    return this.#nowNs;
  }

  /** The number of events processed so far. */
  get eventCount(): number {
    return this.#events;
  }

  /**
   * Returns an independent PRNG stream, which draws from other streams do not affect.
   *
   * @param label - unique per purpose: `network/n1>n2`, `disk/n3`, `client/4`
   */
  forkRandom(label: string): SeededRandomGenerator {
    return this.#random.fork(label);
  }

  scheduleAt(atNs: number, action: ScheduledCallback): void {
    assert(atNs >= this.#nowNs, 'an event cannot be scheduled in the past');
    this.#queue.add(atNs, action);
  }

  scheduleAfter(ns: number, action: ScheduledCallback): void {
    this.#queue.add(this.#nowNs + ns, action);
  }

  /** Declares that this event settles a promise, whose continuations must run next. */
  requestMicrotaskDrain(): void {
    this.#hasSettled = true;
  }

  /** Ends the run after the current event with this error, unless it already has one. */
  abortRun(error: Error): void {
    this.#failure ??= error;
  }

  async sleep(ns: number, signal?: AbortSignal): Promise<void> {
    if (ns <= 0 || signal?.aborted === true) return;
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        signal?.removeEventListener('abort', wake);
        this.requestMicrotaskDrain();
        resolve();
      };
      signal?.addEventListener('abort', wake, { once: true });
      this.scheduleAfter(ns, wake);
    });
  }

  /**
   * Processes events until `work` settles.
   *
   * @throws the error that ended the run, `work` or `yieldToEventLoop`; InvariantError on deadlock
   *   or when the event limit is reached
   */
  async runUntilSettled<T>(
    work: Promise<T>,
    { eventsMax = Infinity, yieldToEventLoop }: SimulationRunOptions = {},
  ): Promise<T> {
    const state = { isDone: false };
    const end = (): void => {
      state.isDone = true;
    };
    work.then(end, end);
    this.#hasSettled = true;
    for (;;) {
      if (this.#hasSettled) {
        this.#hasSettled = false;
        for (let turn = 0; turn < MICROTASK_TURNS_PER_EVENT; turn++) await RESOLVED_PROMISE;
      }
      if (this.#events % EVENTS_PER_EVENT_LOOP_YIELD === EVENTS_PER_EVENT_LOOP_YIELD - 1) {
        // Yielding to the real event loop drains all microtasks. Drain them in every run, so that
        // the event order is the same whether or not the caller yields.
        for (let turn = 0; turn < MICROTASK_TURNS_BEFORE_DEADLOCK; turn++) await RESOLVED_PROMISE;
        await yieldToEventLoop?.();
      }
      if (this.#failure !== undefined) throw this.#failure;
      if (state.isDone) return work;
      if (this.#queue.size === 0) {
        for (let turn = 0; turn < MICROTASK_TURNS_BEFORE_DEADLOCK; turn++) await RESOLVED_PROMISE;
        if (state.isDone) return work;
        if (this.#queue.size === 0)
          throw new InvariantError('the simulation is deadlocked: no events are pending');
      }
      if (this.#events >= eventsMax)
        throw new InvariantError(`the simulation did not finish within ${eventsMax} events`);
      this.#nowNs = this.#queue.nextEventTimeNs;
      this.#events += 1;
      this.#queue.popEarliest()();
    }
  }
}
