/** The life of one finding, as the code of one nightly run has inherited it. */
import { EXIT } from '../../lib/exit-codes.ts';
import type { FindingCause } from '../../results/finding.ts';
import { countPassesToConfirm } from '../hunt/reproduce.ts';
import type { ReproductionCounts } from '../hunt/shrink.ts';
import type { CodeHistory, CodeRelation } from './code-history.ts';
import { countPassesToFix } from './fix-evidence.ts';
import type { LoggedReplay, LoggedRun } from './log-line.ts';

/** A replay that has never failed is given up after this many passes. */
const UNMEASURED_PASSES_MAX = 30;

/** Why a finding is no longer open. */
export type Closure =
  | 'fixed'
  | 'never-reproduced'
  | 'outlived-replay'
  | 'other-branch'
  | 'changed-terms'
  | 'lapsed';

export interface Lineage {
  readonly history: CodeHistory;
  /** Whether a run has tested the commit of the nightly run, or one of its ancestors. */
  readonly includes: (run: LoggedRun) => boolean;
}

/**
 * A log may mix branches and repeated old jobs. Once a finding has failed in the lineage, the runs
 * outside it no longer count. Until then, the finding has the life that it has on those branches.
 */
export class FindingStatus {
  /** The failure that opened the finding, or reopened it. */
  onset: LoggedRun;
  /** For a reopened finding: the run that had confirmed its fix. */
  earlierFix: LoggedRun | undefined;
  closed: { readonly why: Closure; readonly run: LoggedRun } | undefined;
  replay: (LoggedReplay & { readonly cause: FindingCause }) | undefined;
  /** The runs of the replay on code that has the bug. */
  counts: ReproductionCounts = { runs: 0, failed: 0 };
  /** The last pass of the replay since a failure, and how its code relates to the failing code. */
  lastPass: { readonly run: LoggedRun; readonly code: CodeRelation } | undefined;
  readonly #lineage: Lineage;
  #isInLineage: boolean;
  /** The last failure on each code, without those on ancestors of the others. */
  #failing: LoggedRun[] = [];
  /** The passes that count toward a fix. */
  #streak: LoggedRun[] = [];
  /** The passes of the replay on any code since the finding was last seen. */
  #unseenPasses = 0;
  /** The passes since the replay itself last failed. */
  #quietPasses = 0;
  /** The passes in the lineage of a finding that has failed only outside it. */
  #foreignPasses = 0;
  #spentReplays = 0;
  #isReplaySpent = false;
  /** The last failure of the replay, or the one that it derives from. */
  #reproduced: LoggedRun | undefined;
  /** Whether the bug has shown on later code in a way that the replay may miss, as after a partial fix. */
  #hasOutlivedReplay = false;

  constructor(first: LoggedRun, lineage: Lineage) {
    this.onset = first;
    this.#lineage = lineage;
    this.#isInLineage = lineage.includes(first);
  }

  /** The passes on changed code since the finding was last seen. */
  get passes(): number {
    return this.#streak.length;
  }

  get passesToConfirm(): number | null {
    return countPassesToFix(this.counts, this.#spentReplays);
  }

  /** Whether the replay has passed so often that a failure of the search needs a new one. */
  get isReplayOutdated(): boolean {
    if (this.#quietPasses === 0) return false;
    if (this.#hasOutlivedReplay) return true;
    const measured = this.replay?.content.reproduction;
    return (
      this.#quietPasses >= ((measured && countPassesToConfirm(measured)) ?? UNMEASURED_PASSES_MAX)
    );
  }

  /** Whether a failure in this run may still belong to the finding. */
  accepts(run: Pick<LoggedRun, 'night'> | LoggedRun): boolean {
    if (this.closed === undefined || this.closed.why === 'fixed') return true;
    return this.closed.run.night === run.night || ('cell' in run && !this.#lineage.includes(run));
  }

  /** @returns false if the failure is one of older code or of another branch, and so changes nothing */
  recordFailure(run: LoggedRun): boolean {
    const { history, includes } = this.#lineage;
    const isOwn = includes(run);
    if (!isOwn && (this.#isInLineage || this.closed?.why === 'other-branch')) return false;
    if (isOwn && !this.#isInLineage) this.#adoptFromOtherBranch(run);
    if (this.closed?.why === 'fixed' && this.closed.run.night !== run.night) {
      if (history.compare(run, this.closed.run) === 'other') return false;
      this.#reopen(run, this.closed.run);
    }
    if (this.#failing.some((one) => history.isAfter(one, run) && one.commit?.id !== run.commit?.id))
      return false;
    this.#failing = [run, ...this.#failing.filter((one) => !this.#supersedes(run, one))];
    // A repeated job of the failing commit does not refute the passes of later commits.
    if (this.passes > 0 && this.#streak.every((one) => history.isAfter(one, run))) return false;
    const failed = Number(run.purpose === 'replay' && this.#isOfReplay(run));
    this.#endStreak();
    this.#count(failed, failed);
    this.#unseenPasses = 0;
    this.lastPass = undefined;
    if (failed > 0) this.#noteReproduction(run);
    else this.#hasOutlivedReplay ||= this.#outlivesReplay(run);
    if (this.closed?.why !== 'changed-terms') this.closed = undefined;
    return true;
  }

  /**
   * @param origin - the failure that the replay derives from
   * @param isCurrent - the result of `recordFailure` for that failure
   */
  adoptReplay(
    replay: NonNullable<FindingStatus['replay']>,
    origin: LoggedRun | undefined,
    isCurrent: boolean,
  ): void {
    if (this.closed?.why === 'fixed' || (!isCurrent && this.replay !== undefined)) return;
    const counts = replay.content.reproduction ?? { runs: 0, failed: 0 };
    // Several shards may have found it.
    const isUsable = this.closed === undefined && !this.isReplayOutdated;
    if (isUsable && counts.failed < this.counts.failed) return;
    this.#spentReplays += Number(this.#isReplaySpent);
    this.#isReplaySpent = false;
    this.#streak = [];
    this.#unseenPasses = 0;
    this.#noteReproduction(origin ?? this.#failing[0]);
    this.replay = replay;
    this.counts = counts;
    this.closed = undefined;
  }

  /** Records a run of the replay that has not shown the finding. */
  recordQuietReplay(run: LoggedRun): void {
    const isOwn = this.#lineage.includes(run);
    if ((!isOwn && this.#isInLineage) || !this.#isOfReplay(run)) return;
    const code = this.#compareWithFailing(run);
    if (run.replayed === 'passed') this.lastPass = { run, code };
    if (this.closed !== undefined) return;
    if (code === 'other') {
      if (!isOwn || this.#isInLineage || run.replayed !== 'passed') return;
      if (++this.#foreignPasses >= UNMEASURED_PASSES_MAX)
        this.closed = { why: 'other-branch', run };
    } else if (run.replayed === 'changed-terms') this.closed = { why: 'changed-terms', run };
    else if (run.replayed === 'passed') this.#recordPass(run, code);
  }

  /** Records a run of the replay with a failure that the measurement of its rate would have counted. */
  recordLookalike(run: LoggedRun): void {
    if (this.closed === undefined && this.#lineage.includes(run)) this.#endStreak();
  }

  /** Without a replay, the seed runs again. A pass proves a fix only in the simulator, which is deterministic. */
  recordSearch(run: LoggedRun): void {
    const isRetry = run.cell === this.onset.cell && run.seed === this.onset.seed;
    if (!isRetry || run.exit !== EXIT.pass || this.replay !== undefined || this.closed) return;
    if (!this.#lineage.includes(run) || this.#compareWithFailing(run) !== 'changed') return;
    this.closed = { why: run.seeds === undefined ? 'lapsed' : 'fixed', run };
  }

  #recordPass(run: LoggedRun, code: CodeRelation): void {
    this.#quietPasses++;
    this.#unseenPasses++;
    if (code === 'same') this.#count(1, 0);
    else this.#streak.push(run);
    const needed = this.passesToConfirm;
    if (needed === null) {
      if (this.#unseenPasses >= UNMEASURED_PASSES_MAX)
        this.closed = { why: 'never-reproduced', run };
    } else if (code === 'changed') {
      this.#isReplaySpent = true;
      if (this.passes >= needed)
        this.closed = { why: this.#hasOutlivedReplay ? 'outlived-replay' : 'fixed', run };
    }
  }

  #noteReproduction(run: LoggedRun | undefined): void {
    this.#reproduced = run;
    this.#quietPasses = 0;
    this.#hasOutlivedReplay = false;
  }

  #outlivesReplay(failure: LoggedRun): boolean {
    const reproduced = this.#reproduced;
    if (reproduced === undefined || this.#lineage.history.compare(failure, reproduced) === 'same')
      return false;
    return this.#quietPasses > 0 || failure.cell !== reproduced.cell;
  }

  #compareWithFailing(run: LoggedRun): CodeRelation {
    const relations = this.#failing.map((one) => this.#lineage.history.compare(run, one));
    if (relations.includes('same')) return 'same';
    return relations.includes('other') ? 'other' : 'changed';
  }

  /** A failure on other local changes or another program stays known, so that a pass there is no fix. */
  #supersedes(run: LoggedRun, earlier: LoggedRun): boolean {
    const code = this.#lineage.history.compare(run, earlier);
    return code === 'same' || (code === 'changed' && run.commit?.id !== earlier.commit?.id);
  }

  #isOfReplay({ origin }: LoggedRun): boolean {
    return origin === undefined || (this.replay?.origin ?? origin) === origin;
  }

  /** The passes since the last failure happened with the bug present, so they lower its rate. */
  #endStreak(): void {
    this.#count(this.passes, 0);
    this.#streak = [];
  }

  #count(runs: number, failed: number): void {
    const { counts } = this;
    this.counts = { ...counts, runs: counts.runs + runs, failed: counts.failed + failed };
  }

  #reopen(run: LoggedRun, fix: LoggedRun): void {
    // The passes of a real fix say nothing about the rate, unlike those on the code that fails now.
    this.#streak = this.#streak.filter((one) => this.#lineage.history.compare(run, one) === 'same');
    this.#quietPasses = Infinity;
    this.#spentReplays = 0;
    this.#isReplaySpent = false;
    this.onset = run;
    this.earlierFix = fix;
    this.closed = undefined;
  }

  /** The fix of another branch or of a later commit does not apply to this lineage. */
  #adoptFromOtherBranch(run: LoggedRun): void {
    this.#isInLineage = true;
    this.#failing = [];
    this.#streak = [];
    this.onset = run;
    this.earlierFix = this.closed = undefined;
  }
}
