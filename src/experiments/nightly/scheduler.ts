import { readFile, rm } from 'node:fs/promises';
import { UserError } from '../../lib/user-error.ts';
import { type Combination, nameScope } from './combinations.ts';
import { chooseNextRun } from './choose.ts';
import { isSelfTestDue } from './detection-rate.ts';
import { identifyFailure } from './failures.ts';
import { type FailedRunGroup, groupRunsByFinding } from './findings.ts';
import { didRunTestStore, type NightlyLog } from './log.ts';
import type { LoggedRun, ReplayContent } from './log-line.ts';
import { EXIT, type ExitCode, toKnownExitCode } from '../../lib/exit-codes.ts';
import { chooseSelfTest } from './self-test-runs.ts';
import { ReproductionPlanner } from './finding-repeats.ts';
import { isUnplantedStoreCrash, evaluateSelfTests } from './self-test-results.ts';
import type { NightlySummaryInputs, NightlyFinding } from './result.ts';
import type { NightlyRunJob } from './job.ts';
import { WRITE_FAILED_ERROR_CODE, type JobRunner } from './run-job.ts';
import { nextSeedRange, simulationOptions } from './simulated-runs.ts';
import { estimateRunSeconds } from './suite.ts';
import { FindingMemory } from './finding-memory.ts';
import { describeTrialCounts } from '../hunt/text.ts';
import type { Commit } from './commit.ts';
import {
  chooseHuntSlice,
  findTurnRecord,
  isHuntDue,
  measureOwedSeconds,
  type NightlyClock,
} from './hunt-slices.ts';
import { chooseReplay, findChangedCombination, isOfShard, markReplayRun } from './replays.ts';
import type { RunLogFields } from './run-facts.ts';
import { selectSuiteLines, type TrackedFinding } from './tracked-findings.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { olderSegmentOf } from '../../results/message-log.ts';
import { runPaths } from '../../results/paths.ts';
import { writeAtomically } from '../../results/atomic-file.ts';
import type { Shard } from '../../lib/shard.ts';

/** The maximum share of the budget for reproducing findings. */
const REPRODUCTION_BUDGET_SHARE = 0.6;
/** The maximum share of the budget for minimizing the faults of a reproduced finding. */
const FAULT_MINIMIZATION_BUDGET_SHARE = 0.3;
/** A nightly run that has detected no planted bug tries this many, even beyond its budget. */
const MISSED_SELF_TESTS_MAX = 3;
/** The exit codes of a run that a signal ended before the run had a result. */
const INTERRUPTED_EXIT_CODES: ReadonlySet<ExitCode> = new Set([
  EXIT.interrupted,
  EXIT.terminated,
  EXIT.infrastructure,
]);

export interface SchedulerOptions {
  /** The directory name of the nightly run. */
  readonly name: string;
  readonly suite: string;
  readonly shard: Shard;
  readonly commit?: Commit | undefined;
  readonly folder: string;
  readonly combinations: readonly Combination[];
  readonly versionOf: (cell: Combination) => string;
  /** The digest of the target of a combination; undefined for a simulated one. */
  readonly buildOf?: ((cell: Combination) => string | undefined) | undefined;
  /** The prefix of new seeds: the date and the shard. */
  readonly seeds: string;
  /** The base of the simulated seeds, which is the same for all shards. */
  readonly simulatedSeeds: string;
  readonly budgetS: number;
  readonly log: NightlyLog;
  readonly runJob: JobRunner;
  readonly signal: AbortSignal;
  readonly report: (text: string) => void;
}

/** Schedules runs until the budget is spent. It reads past runs from the log, so it can resume. */
export class NightlyScheduler {
  /** The run that a signal has ended. The log omits it, so that a resumed nightly run repeats it. */
  interruptedDirectory: string | undefined;
  readonly #options: SchedulerOptions;
  readonly #repeats: ReproductionPlanner;
  readonly #memory: FindingMemory;
  /** The abandoned targets. A resumed run tries them again, and the log keeps the failure. */
  readonly #abandoned = new Set<string>();
  /** The ids of the failures whose repeats have ended. */
  readonly #shrunk = new Set<string>();
  #abortReason: string | undefined;

  constructor(options: SchedulerOptions) {
    this.#options = options;
    this.#memory = new FindingMemory(options);
    const { combinations, folder } = options;
    this.#repeats = new ReproductionPlanner({ combinations, folder, runs: () => this.runs });
  }

  get fatalWriteError(): string | undefined {
    return this.#abortReason;
  }

  get runs(): readonly LoggedRun[] {
    const { log, name } = this.#options;
    return log.runs.filter((run) => run.night === name);
  }

  async run(): Promise<void> {
    const { signal } = this.#options;
    try {
      await this.#memory.logAncestry();
      this.#closeChangedFindings();
      while (!signal.aborted && this.#abortReason === undefined) {
        const confirmation = this.#crashConfirmationJob() ?? this.#extraSelfTestJob();
        const job = confirmation ?? (await this.#chooseFittingJob());
        if (job === undefined) return;
        await this.#runWithRetry(job);
      }
    } catch (error) {
      if (!(error instanceof UserError) || error.code !== WRITE_FAILED_ERROR_CODE) throw error;
      this.#abortReason = error.message;
    }
  }

  /** The findings of the suite in all nightly runs so far. */
  get tracked(): readonly TrackedFinding[] {
    return this.#memory.tracked;
  }

  get #findings(): readonly FailedRunGroup[] {
    return groupRunsByFinding(this.runs, this.tracked);
  }

  /** Logs the replay of each finding of the other jobs, as hunts do for theirs. */
  async logReplays(): Promise<void> {
    // A replay may show that some failures of its finding have another cause.
    for (let next = this.#findUnshrunk(); next !== undefined; next = this.#findUnshrunk()) {
      await this.#logReplay(next).catch((error: unknown) => {
        // The reports fail on the same disk, and name the cause.
        if (!(error instanceof UserError)) throw error;
      });
    }
  }

  #findUnshrunk(isWanted: (first: LoggedRun) => boolean = () => true): FailedRunGroup | undefined {
    return this.#findings.find(
      ({ runs: [run] }) =>
        run !== undefined &&
        // Simulated findings are deterministic and need no attempts.
        run.seeds === undefined &&
        !this.#shrunk.has(identifyFailure(run)) &&
        !this.#hasEarlierReplay(run) &&
        isWanted(run),
    );
  }

  async #logReplay(finding: FailedRunGroup): Promise<void> {
    for (const first of finding.runs.slice(0, 1)) this.#shrunk.add(identifyFailure(first));
    await this.#logBestReplay(finding);
  }

  async #logBestReplay(finding: Pick<FailedRunGroup, 'runs'>): Promise<void> {
    const { cell, run, ...content } = (await this.#repeats.describeReplay(finding)) ?? {};
    if (cell && run) this.#memory.logReplay(cell, run, content as ReplayContent);
  }

  /** Returns the best known command to reproduce each finding whose run directory still exists. */
  async listReproductionCommands(): Promise<NightlySummaryInputs['repeats']> {
    const repeats = new Map<string, NightlyFinding['again']>();
    for (const finding of this.#findings) {
      if (finding.runs.some(({ seeds }) => seeds !== undefined)) continue;
      const repeat = await this.#repeats.bestReproduction(finding).catch((error: unknown) => {
        // The schedule cannot be written. The finding is reported without a command.
        if (error instanceof UserError) return undefined;
        throw error;
      });
      if (repeat !== undefined) repeats.set(finding.tracked.id, repeat);
    }
    return repeats;
  }

  /** The log records each replay that can no longer run, so that one summary reports its loss. */
  #closeChangedFindings(): void {
    const { combinations, shard } = this.#options;
    for (const tracked of this.tracked) {
      const cell = findChangedCombination(tracked, combinations);
      if (
        cell === undefined ||
        tracked.life.closed !== undefined ||
        !isOfShard(tracked, cell, shard)
      )
        continue;
      const job = { cell, seed: tracked.first.seed, purpose: 'replay' } as const;
      this.#logRun(job, { exit: null, ...markReplayRun(tracked), replayed: 'changed-terms' }, 0);
    }
  }

  #spentBudgetSeconds(): number {
    return this.runs.reduce((sum, run) => sum + run.seconds, 0);
  }

  get #clock(): NightlyClock {
    const hunts = this.runs.filter((run) => run.hunt !== undefined);
    const hunted = hunts.reduce((sum, { seconds }) => sum + seconds, 0);
    return { budget: this.#options.budgetS, spent: this.#spentBudgetSeconds(), hunted };
  }

  /** The runs of the combinations that are no hunts. */
  get #plainRuns(): readonly LoggedRun[] {
    const hunts = new Set(this.#options.combinations.flatMap(({ id, hunt }) => (hunt ? [id] : [])));
    return this.runs.filter(({ cell }) => !hunts.has(cell));
  }

  /** Replays go first. Hunts then alternate with the other jobs, which must leave them their share. */
  async #chooseFittingJob(): Promise<NightlyRunJob | undefined> {
    const clock = this.#clock;
    const hunts = this.#activeCombinations().filter(({ hunt }) => hunt !== undefined);
    const leftS = clock.budget - clock.spent - (hunts.length === 0 ? 0 : measureOwedSeconds(clock));
    const fits = (job: NightlyRunJob): boolean => this.#estimateJobSeconds(job) <= leftS;
    const replay = await this.#nextReplayJob();
    if (replay !== undefined && fits(replay)) return replay;
    const other = await this.#chooseNextJob();
    const fitting = other !== undefined && fits(other) ? other : undefined;
    const isDue = fitting === undefined || (isHuntDue(clock) && fitting.purpose === 'search');
    return (isDue ? this.#nextHuntJob(hunts, fitting === undefined) : undefined) ?? fitting;
  }

  async #nextReplayJob(): Promise<NightlyRunJob | undefined> {
    const { name: night, budgetS, shard, folder } = this.#options;
    const { runs } = this;
    const combinations = this.#activeCombinations();
    return chooseReplay(this.tracked, { night, runs, budgetS, combinations, shard, folder });
  }

  #nextHuntJob(hunts: readonly Combination[], isLast: boolean): NightlyRunJob | undefined {
    const { log, suite, name: night, shard, report } = this.#options;
    const past = selectSuiteLines(log, suite).runs;
    const chosen = chooseHuntSlice(hunts, past, { night, clock: this.#clock, isLast });
    if (chosen === undefined) return undefined;
    const { cell, ...times } = chosen;
    const job = createBugSearchJob(
      cell,
      this.#freshSeed(),
      `hunting for ${Math.round(times.budgetNs / 1e9)} s`,
    );
    const scope = nameScope(cell);
    const logged = new Map<string | undefined, LoggedRun>();
    const slice: NightlyRunJob['slice'] = {
      ...times,
      turns: findTurnRecord(past, cell.id),
      // A shard's later hunts continue its own record, which has moved on from the shared one.
      turnOffset: this.runs.some((run) => run.cell === cell.id)
        ? 0
        : (shard.index - 1) / shard.count,
      isKnown: (failure) => this.#memory.isKnown(failure, scope),
      onFinding: (facts, content) => {
        const saved = logged.get(facts.directory);
        const run = saved ?? this.#logRun(job, facts, 0);
        logged.set(facts.directory, run);
        const needsReplay = saved !== undefined || this.#memory.findReplay(run) === undefined;
        if (needsReplay && content !== undefined) this.#memory.logReplay(cell, run, content);
      },
      report: (line) => report(`${escapeToOneLine(line)}\n`),
    };
    return { ...job, slice };
  }

  /** Whether the finding of a run has a replay from an earlier nightly run, or from a hunt. */
  #hasEarlierReplay(run: LoggedRun): boolean {
    const replay = this.#memory.findReplay(run);
    const isOwn =
      replay?.night === this.#options.name &&
      this.#plainRuns.some(({ cell }) => cell === replay.cell);
    return replay !== undefined && !isOwn;
  }

  /** Estimates a job's duration from the longest similar run or its configured duration. */
  #estimateJobSeconds({ cell, purpose }: Pick<NightlyRunJob, 'cell' | 'purpose'>): number {
    const isSimulated = cell.simulated !== undefined;
    const known = (purpose === 'replay' ? this.runs : this.#plainRuns)
      .filter((run) => run.purpose === purpose && (run.seeds !== undefined) === isSimulated)
      .map(({ seconds }) => seconds);
    return Math.max(purpose === 'search' ? estimateRunSeconds(cell) : 0, ...known);
  }

  async #chooseNextJob(): Promise<NightlyRunJob | undefined> {
    const { log, name, simulatedSeeds, versionOf } = this.#options;
    const combinations = this.#activeCombinations().filter(({ hunt }) => hunt === undefined);
    if (combinations.length === 0) return undefined;
    const urgent =
      this.#pendingRetryJob(combinations) ?? (await this.#nextReproductionJob(combinations));
    if (urgent !== undefined) return urgent;
    const current = this.runs;
    const count = (purpose: LoggedRun['purpose']): number =>
      this.#plainRuns.filter((run) => run.purpose === purpose).length;
    const fresh = this.#freshSeed();
    const isDue = isSelfTestDue(count('search'), count('control'));
    const control = isDue ? this.#nextSelfTestJob(combinations) : undefined;
    if (control !== undefined) return control;
    const open = combinations.filter(
      (cell) =>
        cell.simulated === undefined || nextSeedRange(cell, simulatedSeeds, current) !== undefined,
    );
    const replayed = this.tracked.filter(({ life }) => life.replay !== undefined);
    const hasReplay = (run: LoggedRun): boolean =>
      replayed.some(({ failures }) => failures.has(identifyFailure(run)));
    const chosen = chooseNextRun(open, log.runs, { night: name, versionOf, fresh, hasReplay });
    if (chosen === undefined) return undefined;
    const { cell, seed, why } = chosen;
    const range = cell.simulated && nextSeedRange(cell, simulatedSeeds, current);
    return createBugSearchJob(cell, seed === fresh ? (range ?? seed) : seed, why);
  }

  #activeCombinations(): readonly Combination[] {
    return this.#options.combinations.filter(({ target }) => !this.#abandoned.has(target));
  }

  #freshSeed(): string {
    return `${this.#options.seeds}-${this.runs.length + 1}`;
  }

  /** A crash in a self-test counts only if an ordinary run with the same seed crashes too. */
  #crashConfirmationJob(): NightlyRunJob | undefined {
    const last = this.runs.at(-1);
    if (last === undefined || !isUnplantedStoreCrash(last)) return undefined;
    const cell = this.#activeCombinations().find(({ id }) => id === last.cell);
    const why = 'the store crashed in a self-test run with this seed';
    return cell && createBugSearchJob(cell, last.seed, why);
  }

  /** A suite can miss one planted bug by chance, so more are tried before it fails. */
  #extraSelfTestJob(): NightlyRunJob | undefined {
    const real = this.runs.filter(({ seeds }) => seeds === undefined);
    const { blind } = evaluateSelfTests(real, []);
    const attempts = real.filter(({ purpose }) => purpose === 'control').length;
    const isInDoubt = blind !== null && attempts < MISSED_SELF_TESTS_MAX;
    const isNext = isInDoubt && this.runs.at(-1)?.seeds === undefined;
    return isNext ? this.#nextSelfTestJob(this.#activeCombinations()) : undefined;
  }

  /** An interruption may have come between an infrastructure error and its retry. */
  #pendingRetryJob(combinations: readonly Combination[]): NightlyRunJob | undefined {
    const last = this.runs.at(-1);
    if (last?.purpose !== 'search' || (last.abandoned ?? last.overdue) !== undefined)
      return undefined;
    const cell = combinations.find(({ id }) => id === last.cell);
    if (cell === undefined || toKnownExitCode(last.exit) !== EXIT.infrastructure) return undefined;
    return createBugSearchJob(cell, last.seeds ?? last.seed, 'retry after an infrastructure error');
  }

  /** Plants a bug in a combination that has already run in this nightly run. */
  #nextSelfTestJob(combinations: readonly Combination[]): NightlyRunJob | undefined {
    const seed = this.#freshSeed();
    const { log, name } = this.#options;
    const searches = this.#plainRuns.filter(({ purpose }) => purpose === 'search');
    const byCell = Map.groupBy(searches, ({ cell }) => cell);
    const has = ({ id }: Combination, isSuch: (run: LoggedRun) => boolean): boolean =>
      byCell.get(id)?.some(isSuch) === true;
    // A target with a finding would fail with any bug.
    const found = new Set(this.#findings.flatMap(({ runs }) => runs.map(({ cell }) => cell)));
    const failing = this.#options.combinations.filter(({ id }) => found.has(id));
    const wasSimulated = searches.at(-1)?.seeds !== undefined;
    const candidates = combinations.filter(
      (cell) =>
        (cell.simulated !== undefined) === wasSimulated &&
        has(cell, ({ exit }) => didRunTestStore(exit)) &&
        !failing.some(({ target }) => target === cell.target),
    );
    const control = chooseSelfTest(candidates, log.runs, { night: name, seed });
    if (control === undefined) return undefined;
    const { cell, options, ...marks } = control;
    const why = `self-test with the planted bug ${marks.plantedBug}`;
    return { cell, seed, purpose: 'control', options, why, marks };
  }

  async #nextReproductionJob(
    combinations: readonly Combination[],
  ): Promise<NightlyRunJob | undefined> {
    const spentS = this.runs
      .filter(({ purpose }) => purpose === 'repeat')
      .reduce((sum, { seconds }) => sum + seconds, 0);
    const { budgetS } = this.#options;
    if (spentS > REPRODUCTION_BUDGET_SHARE * budgetS) return undefined;
    if (this.#isBudgetNeededForFirstRuns(combinations)) return undefined;
    const mayMinimize = spentS <= FAULT_MINIMIZATION_BUDGET_SHARE * budgetS;
    const isActive = ({ cell }: LoggedRun): boolean => combinations.some(({ id }) => id === cell);
    for (let one = this.#findUnshrunk(isActive); one; one = this.#findUnshrunk(isActive)) {
      const next = await this.#repeats.nextReproduction(one, mayMinimize);
      if (next !== undefined) return next;
      await this.#logReplay(one);
    }
    return undefined;
  }

  /** Returns true if the remaining combinations fit the budget now, but not after one more run. */
  #isBudgetNeededForFirstRuns(combinations: readonly Combination[]): boolean {
    const ran = new Set(this.runs.map(({ cell }) => cell));
    const waiting = combinations.filter(({ id }) => !ran.has(id));
    const times = waiting.map((cell) => this.#estimateJobSeconds({ cell, purpose: 'search' }));
    const spareS =
      this.#options.budgetS - this.#spentBudgetSeconds() - times.reduce((sum, s) => sum + s, 0);
    return spareS >= 0 && spareS < Math.max(0, ...times);
  }

  /** Runs a job, and retries it once if it could not test the store. */
  async #runWithRetry(job: NightlyRunJob): Promise<void> {
    const { report, signal } = this.#options;
    report(`${job.cell.id}   ${job.why}\n`);
    const first = await this.#runJobOnce(job, { isLast: false });
    // A replay may be outdated, which says nothing about the other jobs of its target.
    if (first === undefined || didRunTestStore(first.exit) || job.purpose === 'replay') return;
    // An overdue run would take as long again, and a pass must not replace it.
    if (this.#abortReason !== undefined || signal.aborted || first.overdue !== undefined) return;
    report('  the run failed before it could test the store; retrying\n');
    await this.#runJobOnce(job, { isLast: true });
  }

  /** @returns the log entry; undefined if a signal ended the run before it had a result */
  async #runJobOnce(
    job: NightlyRunJob,
    { isLast }: { readonly isLast: boolean },
  ): Promise<LoggedRun | undefined> {
    const { cell } = job;
    const { report, runJob, signal } = this.#options;
    const { facts, seconds, writeError, notes = [] } = await runJob(job, signal);
    for (const note of notes) report(`${note}\n`);
    const { exit, finding = facts.otherFinding?.finding, excused, directory, overdue } = facts;
    // An interrupted run that has a finding, has ended in an outage or was overdue still counts.
    if (signal.aborted && !overdue && INTERRUPTED_EXIT_CODES.has(toKnownExitCode(exit))) {
      this.interruptedDirectory = directory;
      report(`  interrupted without a finding${directory === undefined ? '' : `: ${directory}`}\n`);
      return undefined;
    }
    const isAbandoned = overdue?.mayHaveLeftFaults ?? (isLast && !didRunTestStore(exit));
    const abandoned = isAbandoned ? { abandoned: cell.target } : {};
    const run = this.#logRun(job, { ...facts, ...abandoned }, seconds);
    if (job.replay !== undefined) this.#memory.inheritReplay(cell, run, job.replay.content);
    // A killed nightly run would otherwise leave the finding without a replay.
    const isFinding = run.purpose === 'search' && run.finding !== undefined && !run.seeds;
    if (isFinding && this.#memory.findReplay(run) === undefined)
      await this.#logBestReplay({ runs: [run] });
    const found = finding === undefined ? '' : `: ${finding}`;
    // The findings of a hunt have lines of their own, so its exit code would mislead.
    const ending =
      facts.hunt === undefined
        ? `exit ${exit ?? 'unknown'}`
        : describeTrialCounts(facts.hunt.trials);
    report(`  ${ending} after ${seconds.toFixed(0)} s${found}\n`);
    const why = escapeToOneLine(overdue?.sentence ?? run.sentence ?? 'the run reported no error');
    if (isAbandoned) this.#abandoned.add(cell.target);
    if (isAbandoned || overdue)
      report(`  ${isAbandoned ? `abandoning ${cell.target}: ` : ''}${why}\n`);
    this.#abortReason ??= writeError;
    const isClean =
      exit === EXIT.pass && excused === undefined && (cell.simulated ?? cell.hunt) === undefined;
    if (isClean && directory !== undefined) await deletePassedRunLargeFiles(directory);
    return run;
  }

  #logRun(
    { cell, seed, purpose, marks }: Pick<NightlyRunJob, 'cell' | 'seed' | 'purpose' | 'marks'>,
    facts: RunLogFields,
    seconds: number,
  ): LoggedRun {
    const { log, name, versionOf, buildOf, commit } = this.#options;
    const digest = buildOf?.(cell);
    const run: LoggedRun = {
      type: 'run',
      night: name,
      cell: cell.id,
      seed,
      purpose,
      at: new Date().toISOString(),
      seconds: Math.round(seconds * 10) / 10,
      version: versionOf(cell),
      scope: nameScope(cell),
      commit,
      ...(digest !== undefined && { build: { target: cell.target, digest } }),
      ...facts,
      ...marks,
    };
    log.add(run);
    return run;
  }
}

function createBugSearchJob(cell: Combination, seed: string, why: string): NightlyRunJob {
  const options = cell.simulated === undefined ? cell.options : simulationOptions(cell, seed);
  return { cell, seed, purpose: 'search', options, why };
}

/** Deletes the large files of a passed run, keeping its statistics, verdict and outcome. */
export async function deletePassedRunLargeFiles(directory: string): Promise<void> {
  const { history, cluster, opsCsv, staleCsv, report, logsDir, archiveDir, messages } =
    runPaths(directory);
  // Run listings read the outcome from the last line of the cluster log.
  const outcome = (await readFile(cluster, 'utf8')).trimEnd().split('\n').at(-1) ?? '';
  await writeAtomically(cluster, `${outcome}\n`);
  const segments = [messages, olderSegmentOf(messages)];
  const large = [history, opsCsv, staleCsv, report, logsDir, archiveDir, ...segments];
  await Promise.all(large.map((file) => rm(file, { recursive: true, force: true })));
}
