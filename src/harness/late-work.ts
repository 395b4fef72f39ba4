import type { Clock } from '../contracts/clock.ts';
import type { Generator } from '../contracts/workload.ts';
import { FINAL_READS_EVENT_NAME } from '../results/eventual.ts';
import { type FinalReadsOptions, readFromEveryNode } from './interpreter/final-reads.ts';
import type { HistoryRecorder } from './recorder.ts';

interface LateWorkContext {
  readonly waitNs: number;
  readonly withinNs: number;
  readonly clock: Clock;
  readonly recorder: HistoryRecorder;
  readonly generator: Generator;
}

/**
 * Gives each round of an audit the time that the workload allows for late work. The marks in the
 * history tell the checker the deadline of each read.
 */
export class LateWorkRounds {
  readonly #context: LateWorkContext;
  #deadlineNs = 0;

  constructor(context: LateWorkContext) {
    this.#context = context;
  }

  async beginRound(waits: boolean, signal: AbortSignal): Promise<void> {
    const { clock, recorder, waitNs, withinNs } = this.#context;
    recorder.recordNemesisEvent(FINAL_READS_EVENT_NAME, 'start');
    this.#deadlineNs = clock.now() + withinNs;
    if (waits) await clock.sleep(waitNs, signal);
  }

  /** Reads each key until its invariants hold, or until the deadline of the round. */
  async readUntilSettled(options: Omit<FinalReadsOptions, 'invocations'>): Promise<void> {
    const { clock, generator } = this.#context;
    await readFromEveryNode({
      ...options,
      invocations: [],
      createSequence: generator.createFinalReads?.bind(generator),
      patienceNs: this.#deadlineNs - clock.now(),
    });
  }

  /** The reads before the next round only test whether the store serves. */
  endRound(): void {
    this.#context.recorder.recordNemesisEvent(FINAL_READS_EVENT_NAME, 'end');
  }
}
