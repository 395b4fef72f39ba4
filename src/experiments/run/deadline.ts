/** Decides when the parent of a run interrupts it, and when it kills it. It reads no clock. */
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { classifyRunExit } from '../outcome/run-class.ts';

export interface ChildStage {
  readonly name: string;
  readonly limitS: number;
  /** The longest time without a heartbeat. Absent if the stage may block its thread. */
  readonly silenceS?: number;
  /** True if all faults have healed before this stage. */
  readonly isHealed?: boolean;
}

/** A message of a child run. */
export interface Heartbeat {
  readonly type: 'gong-heartbeat';
  /** In new namespaces, the run is a child of the process that the parent has started. */
  readonly pid: number;
  /** The stage that begins now. */
  readonly stage?: ChildStage;
  readonly directory?: string | undefined;
  /** Announces a violation that the live check has found. */
  readonly violation?: string;
  /** The fault that is about to be injected. */
  readonly fault?: { readonly name: string; readonly endsWithNodes: boolean };
}

export interface Overdue {
  /** Says why the run was ended, and what became of its faults. */
  readonly sentence: string;
  /** If true, no further run may use the cluster. */
  readonly mayHaveLeftFaults: boolean;
}

/** A run may download or build programs before its nodes start. */
export const START_STAGE: ChildStage = { name: 'start', limitS: 1800 };
/** The time from the interruption to the kill. A run that is still blocked cannot use it. */
const GRACE_S = { blocked: 5, alive: 120 };

/** An overdue run keeps a failure that it has found. Its interruption is not that of the user. */
export function toOverdueExit(exit: ExitCode): ExitCode {
  return classifyRunExit(exit) === 'failed' ? exit : EXIT.infrastructure;
}

export class RunDeadline {
  #stage = START_STAGE;
  #inStageS = 0;
  #silentS = 0;
  /** The faults since the last complete heal, and whether each one ends when the nodes stop. */
  readonly #faults = new Map<string, boolean>();
  #interruption: { readonly why: string; sinceS: number; hasAnswered: boolean } | undefined;
  #isKilled = false;

  hear({ stage, fault }: Heartbeat): void {
    this.#silentS = 0;
    if (this.#interruption !== undefined) this.#interruption.hasAnswered = true;
    if (fault !== undefined) this.#faults.set(fault.name, fault.endsWithNodes);
    if (stage === undefined) return;
    if (stage.isHealed === true) this.#faults.clear();
    this.#stage = stage;
    this.#inStageS = 0;
  }

  /** Returns each action once. @param seconds - without the time that the run waited for a core */
  advance(seconds: number): 'interrupt' | 'kill' | undefined {
    this.#inStageS += seconds;
    this.#silentS += seconds;
    if (this.#interruption === undefined) {
      const why = this.#explainDelay();
      if (why === undefined) return undefined;
      this.#interruption = { why, sinceS: 0, hasAnswered: false };
      return 'interrupt';
    }
    this.#interruption.sinceS += seconds;
    const { sinceS, hasAnswered } = this.#interruption;
    if (this.#isKilled || sinceS < GRACE_S[hasAnswered ? 'alive' : 'blocked']) return undefined;
    this.#isKilled = true;
    return 'kill';
  }

  /**
   * Returns undefined unless the run was overdue.
   *
   * @param haveHelpersEnded - whether the processes that clean up after a killed run have finished
   */
  conclude(haveHelpersEnded: boolean): Overdue | undefined {
    if (this.#interruption === undefined) return undefined;
    const { why } = this.#interruption;
    const left = [...this.#faults].flatMap(([name, endsWithNodes]) =>
      !this.#isKilled || (endsWithNodes && haveHelpersEnded) ? [] : name,
    );
    const mayHaveLeftFaults = left.length > 0;
    // The faults come first, because a digest shortens the sentence.
    const ending = !this.#isKilled
      ? 'interrupted'
      : mayHaveLeftFaults
        ? `killed (check that these faults have healed: ${left.join('; ')})`
        : 'killed (no fault remains)';
    return { sentence: `an overdue run was ${ending}, because ${why}`, mayHaveLeftFaults };
  }

  #explainDelay(): string | undefined {
    const { name, limitS, silenceS = Infinity } = this.#stage;
    if (this.#silentS >= silenceS)
      return `it was blocked for ${Math.round(silenceS)} s in the stage "${name}", for example by a synchronous call in a target file`;
    return this.#inStageS >= limitS
      ? `it did not finish the stage "${name}" within ${Math.round(limitS)} s`
      : undefined;
  }
}
