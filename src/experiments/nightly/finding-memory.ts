import type { FindingIdentity } from '../../results/finding.ts';
import { readNewAncestors } from './code-history.ts';
import type { Combination } from './combinations.ts';
import type { Commit } from './commit.ts';
import { identifyFailure, listDecidingRuns } from './failures.ts';
import type { NightlyLog } from './log.ts';
import type { LoggedReplay, LoggedRun, ReplayContent } from './log-line.ts';
import { digestCombination, findReplayCombination } from './replays.ts';
import {
  findTracked,
  selectSuiteLines,
  type TrackedFinding,
  trackFindings,
} from './tracked-findings.ts';

interface MemoryOptions {
  /** The directory name of the nightly run. */
  readonly name: string;
  readonly suite: string;
  readonly commit?: Commit | undefined;
  readonly combinations: readonly Combination[];
  readonly log: NightlyLog;
}

/** Relates the failures of one nightly run to the findings in the log, and logs their replays. */
export class FindingMemory {
  readonly #options: MemoryOptions;
  #cached: { readonly size: number; readonly tracked: readonly TrackedFinding[] } | undefined;

  constructor(options: MemoryOptions) {
    this.#options = options;
  }

  /** The findings of the suite in all nightly runs so far. */
  get tracked(): readonly TrackedFinding[] {
    const { log, suite, commit, name } = this.#options;
    if (this.#cached?.size !== log.size)
      this.#cached = {
        size: log.size,
        tracked: trackFindings(selectSuiteLines(log, suite, name), commit),
      };
    return this.#cached.tracked;
  }

  /** A later nightly run may have another clone, which lacks the commits. @throws UserError GONG-E041 */
  async logAncestry(): Promise<void> {
    const { log, name: night, commit } = this.#options;
    const ancestors = commit && (await readNewAncestors(commit.id, log));
    if (commit && ancestors) log.add({ type: 'ancestry', night, commit: commit.id, ancestors });
  }

  /** Whether a failure that is not yet logged belongs to a finding with a usable replay. */
  isKnown(failure: FindingIdentity, scope: string): boolean {
    const tracked = findTracked(this.tracked, { ...failure, scope }, { night: this.#options.name });
    const replay = this.#findUsableReplay(tracked);
    // Tonight's other jobs may get no time to shrink their failure.
    const isUntried =
      replay?.night === this.#options.name && replay.content.reproduction?.runs === 0;
    // A failure that follows passes on changed code will outdate the replay.
    return replay !== undefined && !isUntried && tracked?.life.passes === 0;
  }

  /** Returns the replay of a logged failure's finding, if that replay still applies and still fails. */
  findReplay(failure: LoggedRun): LoggedReplay | undefined {
    const id = identifyFailure(failure);
    return this.#findUsableReplay(this.tracked.find(({ failures }) => failures.has(id)));
  }

  logReplay(cell: Combination, failure: LoggedRun, content: ReplayContent): void {
    const { log, name: night } = this.#options;
    log.add({
      type: 'replay',
      night,
      at: new Date().toISOString(),
      finding: failure.finding ?? '',
      origin: identifyFailure(failure),
      cell: cell.id,
      combination: digestCombination(cell),
      content,
    });
  }

  /** A replay that has shown another finding becomes the replay of that finding, with an unknown rate. */
  inheritReplay(cell: Combination, run: LoggedRun, content: ReplayContent): void {
    const [failure] = run.otherFinding === undefined ? [] : listDecidingRuns([run]);
    if (failure !== undefined && this.findReplay(failure) === undefined)
      this.logReplay(cell, failure, { ...content, kind: failure.kind, reproduction: null });
  }

  #findUsableReplay(tracked: TrackedFinding | undefined): LoggedReplay | undefined {
    if (tracked === undefined || tracked.life.closed || tracked.life.isReplayOutdated)
      return undefined;
    return findReplayCombination(tracked, this.#options.combinations) && tracked.life.replay;
  }
}
