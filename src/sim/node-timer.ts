import type { NodeClock } from './node-clock.ts';
import type { Simulation } from './simulation.ts';

interface NodeTimerOptions {
  readonly sim: Simulation;
  readonly clock: NodeClock;
  /** Returns false while the process is paused or dead. */
  readonly mayFire: () => boolean;
  readonly fire: (run: () => void) => void;
}

/** The timer of one node incarnation, driven by the node's own clock. */
export class NodeTimer {
  readonly #options: NodeTimerOptions;
  #dueNs = Infinity;
  #run: () => void = () => {};
  /** The time of the earliest scheduled event that checks this timer. */
  #nextCheckNs = Infinity;

  constructor(options: NodeTimerOptions) {
    this.#options = options;
  }

  /** @param dueNs - the deadline on the node's clock, or Infinity for none */
  setDeadline(dueNs: number, run: () => void): void {
    this.#dueNs = dueNs;
    this.#run = run;
    this.scheduleDeadlineCheck();
  }

  /**
   * Ensures that an event checks the timer by its deadline; an early event reschedules itself. Call
   * this after the clock changes or the process resumes.
   */
  scheduleDeadlineCheck(): void {
    if (this.#dueNs === Infinity) return;
    const atNs = this.#options.clock.toSimulationTime(this.#dueNs);
    if (this.#nextCheckNs <= atNs) return;
    this.#nextCheckNs = atNs;
    this.#options.sim.scheduleAt(atNs, () => {
      if (this.#nextCheckNs === atNs) this.#nextCheckNs = Infinity;
      if (this.#dueNs === Infinity || !this.#options.mayFire()) return;
      if (this.#options.clock.now() < this.#dueNs) return this.scheduleDeadlineCheck();
      this.#dueNs = Infinity;
      this.#options.fire(this.#run);
    });
  }
}
