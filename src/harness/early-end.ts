import type { Clock } from '../contracts/clock.ts';
import { type DiskBudget, waitForDiskLimit } from './disk-budget.ts';
import { type EarlyStopReason, isStopAtLimit } from '../results/cluster-log.ts';
import type { BackgroundChecker } from '../analysis/judge/live-checker.ts';
import { waitForAbort } from './interpreter/interpreter.ts';

interface EarlyEndOptions {
  readonly clock: Clock;
  readonly disk: DiskBudget | undefined;
  readonly requestsSpent?: AbortSignal | undefined;
  /** Called once, when the run must end early. */
  readonly onEnd: (end: EarlyStopReason) => void;
}

/** Detects the conditions that end the workload early: a violation, a crash, a stall, or a limit. */
export class EarlyStopMonitor {
  readonly #options: EarlyEndOptions;
  readonly #ended = new AbortController();
  readonly #failed = new AbortController();
  #end: EarlyStopReason | undefined;
  #stoppingJudge: BackgroundChecker | undefined;

  constructor(options: EarlyEndOptions) {
    this.#options = options;
  }

  /** The first reason to end the run early, if any. */
  get reason(): EarlyStopReason | undefined {
    return this.#end;
  }

  /** The checker whose violation ended the run, if one did. */
  get stoppingJudge(): BackgroundChecker | undefined {
    return this.#stoppingJudge;
  }

  /** Aborted as soon as the run must end early. */
  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  /** Aborted if the reason is a failure of the store, which makes all further stages needless. */
  get storeFailed(): AbortSignal {
    return this.#failed.signal;
  }

  /** Watches until `signal` aborts or the run must end. Rejects if disk usage cannot be read. */
  async run(judges: readonly BackgroundChecker[], signal: AbortSignal): Promise<void> {
    const { disk, clock, requestsSpent } = this.#options;
    const stop = AbortSignal.any([signal, this.signal]);
    const onViolation = (): void => {
      const judge = judges.find(({ violation }) => violation !== undefined);
      if (judge?.violation === undefined || this.#end !== undefined) return;
      this.#stoppingJudge = judge;
      this.#endRun({ type: 'violation', atNs: clock.now(), violation: judge.violation });
    };
    for (const { violated } of judges) violated.addEventListener('abort', onViolation);
    if (judges.some(({ violated }) => violated.aborted)) onViolation();
    const onSpent = (): void => this.#endRun({ type: 'requests', atNs: clock.now() });
    requestsSpent?.addEventListener('abort', onSpent);
    if (requestsSpent?.aborted === true) onSpent();
    try {
      if (disk === undefined) return await waitForAbort(stop);
      const usedBytes = await waitForDiskLimit(disk, clock, stop);
      if (usedBytes === undefined) return;
      this.#endRun({ type: 'disk', atNs: clock.now(), usedBytes, maxBytes: disk.maxBytes });
    } finally {
      requestsSpent?.removeEventListener('abort', onSpent);
      for (const { violated } of judges) violated.removeEventListener('abort', onViolation);
    }
  }

  /** Ends the run because of a violation that the background checker cannot see. */
  stopAtViolation(sentence: string, time: number): void {
    const violation = { key: null, sentence, time };
    this.#endRun({ type: 'violation', atNs: this.#options.clock.now(), violation });
  }

  stopAtCrash(node: string): void {
    this.#endRun({ type: 'crash', atNs: this.#options.clock.now(), node });
  }

  stopAtStall(): void {
    this.#endRun({ type: 'stall', atNs: this.#options.clock.now() });
  }

  #endRun(end: EarlyStopReason): void {
    if (this.#end !== undefined) return;
    this.#end = end;
    this.#options.onEnd(end);
    if (!isStopAtLimit(end)) this.#failed.abort();
    this.#ended.abort();
  }
}
