import type { Combination } from './combinations.ts';
import type { NightlyLog } from './log.ts';
import type { LoggedReplay, LoggedRun, ReplayContent } from './log-line.ts';
import { digestCombination, findReplayCombination } from './replays.ts';
import {
  findTracked,
  isReplayOutdated,
  selectSuiteLines,
  type TrackedFinding,
  trackFindings,
} from './tracked-findings.ts';
import type { FindingIdentity } from '../../results/finding.ts';

type Failure = Partial<FindingIdentity> & Pick<LoggedRun, 'scope'>;

interface MemoryOptions {
  /** The directory name of the nightly run. */
  readonly name: string;
  readonly suite: string;
  readonly combinations: readonly Combination[];
  readonly log: NightlyLog;
}

/** Relates the failures of one nightly run to the findings in the log, and logs their replays. */
export class FindingMemory {
  readonly #options: MemoryOptions;

  constructor(options: MemoryOptions) {
    this.#options = options;
  }

  /** The findings of the suite in all nightly runs so far. */
  get tracked(): readonly TrackedFinding[] {
    return trackFindings(selectSuiteLines(this.#options.log, this.#options.suite));
  }

  /** Returns the name under which the log knows a failure. */
  findName(failure: Failure & FindingIdentity): string {
    return (this.#findOpen(failure) ?? failure).finding;
  }

  /** Returns the replay of a failure's finding, if that replay still applies and still fails. */
  findReplay(failure: Failure): LoggedReplay | undefined {
    const tracked = this.#findOpen(failure);
    if (tracked === undefined || tracked.closed !== undefined || isReplayOutdated(tracked))
      return undefined;
    return findReplayCombination(tracked, this.#options.combinations) && tracked.replay;
  }

  logReplay(cell: Combination, failure: Failure & FindingIdentity, content: ReplayContent): void {
    const { log, name: night } = this.#options;
    const [at, finding] = [new Date().toISOString(), this.findName(failure)];
    log.add({
      type: 'replay',
      night,
      at,
      finding,
      cell: cell.id,
      combination: digestCombination(cell),
      content,
    });
  }

  /** A replay that has shown another finding becomes the replay of that finding, with an unknown rate. */
  inheritReplay(cell: Combination, run: LoggedRun, content: ReplayContent): void {
    const { otherFinding, scope } = run;
    if (otherFinding === undefined) return;
    const failure = { ...otherFinding, scope };
    if (this.findReplay(failure) === undefined)
      this.logReplay(cell, failure, { ...content, kind: failure.kind, reproduction: null });
  }

  #findOpen({ finding, kind, scope }: Failure): TrackedFinding | undefined {
    const { name } = this.#options;
    const open = this.tracked.filter(({ closed }) => (closed?.night ?? name) === name);
    return finding === undefined ? undefined : findTracked(open, { finding, kind, scope });
  }
}
