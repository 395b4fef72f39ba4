import { rm } from 'node:fs/promises';
import path from 'node:path';
import { defined } from '../../lib/assert.ts';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import { appendKeyLocation } from '../../results/key-locations.ts';
import { DATA_LOSS_ERROR_CODE } from '../guards/data-loss.ts';
import { FULL_STORE_ERROR_CODE } from '../guards/full-store.ts';
import { FINAL_RECOVERY_NS } from '../../harness/faults/plan.ts';
import { SECOND } from '../../lib/duration.ts';
import { EXIT, worstExit, interruptExit } from '../../lib/exit-codes.ts';
import { KeyedSerialQueue } from '../../lib/serial-queue.ts';
import { unlessAborted } from '../../lib/unless-aborted.ts';
import { describeClusterFinding, exitCodeName } from '../../report/index.ts';
import { classifyRunExit, type SearchRun, tolerateInconclusiveRuns } from '../outcome/run-class.ts';
import { countInjectedFaults } from './coverage.ts';
import { waitForIdleCores } from './idle-cores.ts';
import { LogLineCounts } from './log-line-counts.ts';
import { dropUnusedFaults, keepFailingWorkload, shrinkAndMeasure } from './reproduce.ts';
import {
  decideHuntOutcome,
  HUNT_SCHEMA_VERSION,
  type HuntFinding,
  type HuntResult,
  type LoggedTrial,
  type TrialCounts,
} from './result.ts';
import { createHuntDirectory, locateReplay, writeReplayFile } from './save.ts';
import { judgeScenarios, PassedTrials } from './tested.ts';
import { describeTrialLoad, listTrialLoads } from './text.ts';
import { runTrial, type Trial, type TrialResult } from './trial.ts';
import { DISCONNECT_TRIALS } from './trial-kinds.ts';
import { TrialSource, type TrialSourceOptions } from './trial-source.ts';
import { hasNoFaults, isReduced, RecurredRuns } from './recurred-runs.ts';
import { HuntEvidence } from './evidence.ts';
import { createScratchDirectory } from '../../lib/processes/scratch-directory.ts';
import {
  decideOutcome,
  hasExcusedViolations,
  listInterruptFailures,
  makeInfraFailureReason,
  provedNothingReason,
} from '../outcome/outcome.ts';
import { judgeRepeat, kindToReproduce, type Recurrence } from '../outcome/recurrence.ts';
import { markUnfinished } from '../outcome/unfinished.ts';
import type { Overdue } from '../run/deadline.ts';
import { inferCause } from '../outcome/finding-cause.ts';
import { findFinalOutage } from '../outcome/outage.ts';
import type { FailureKind, FindingIdentity } from '../../results/finding.ts';

/** No trial starts with less time than this for its faults. */
const TRIAL_LENGTH_NS_MIN = 3 * SECOND;
/** The time from the start of a trial to its load, until trials have shown it. */
const TRIAL_STARTUP_NS = 2 * SECOND;
/** The load ends with the budget. The last trials get this long for their final reads and checks. */
const GRACE = { leastNs: 45 * SECOND, startups: 5 };
const BUDGET_POLL_MS = 200;
/** The first trials of a store with tiers are long and measure nothing, so further ones wait only this long. */
const TIERS_WARM_UP_MS = 6_000;
/** If this many trials fail to start and none has succeeded, further ones would fail too. */
const STARTUP_FAILURES_MAX = 3;
/** Shrinking gets the rest of the budget, but at least this time or one whole budget. */
const SHRINK_BUDGET_NS_MIN = 120 * SECOND;

export interface HuntRequest extends TrialSourceOptions {
  readonly defect: string | undefined;
  /** The time for shrinking and measuring all findings; 0 to skip both. */
  readonly shrinkBudgetNs: number | undefined;
  /** The time after which no finding is shrunk any further. */
  readonly limitNs?: number;
  readonly keepGoing: boolean;
  /** A known finding is saved, but neither ends the search nor is shrunk. */
  readonly isKnown?: (failure: FindingIdentity) => boolean;
  readonly resultsDir: string;
  /** The nightly suite whose directory receives the runs and the locations of their keys. */
  readonly suite?: string;
  readonly signal: AbortSignal;
  readonly observer: HuntObserver;
  /** Replaces `runTrial` in tests. */
  readonly run?: typeof runTrial | undefined;
}

export interface EndedTrial {
  readonly number: number;
  readonly trial: Trial;
  readonly result: TrialResult;
  readonly newStates: number;
  readonly elapsedNs: number;
}

export interface HuntObserver {
  trialEnded(ended: EndedTrial, totals: TrialCounts): void;
  print(line: string): void;
  /** Called before the finding is shrunk. */
  findingSaved?(finding: HuntFinding): Promise<void>;
  /** Called with the unshrunk finding, unless the hunt ends with it at once. */
  findingEstablished?(finding: HuntFinding): void;
  shrinkingStarted?(name: string, limitNs: number): void;
  /** Also called for a run that shrinks a finding. */
  runOverdue?(overdue: Overdue): void;
}

interface SavedFailure extends EndedTrial {
  readonly name: string;
  readonly directory: string;
  /** The trial without the faults that it did not inject. */
  readonly used: Trial;
  readonly kind: FailureKind | undefined;
  readonly isKnown: boolean;
}

export interface PerformedHunt {
  readonly result: HuntResult;
  /** The directory for `saveHunt`; undefined if it could not be created. */
  readonly directory: string | undefined;
}

/** Runs short trials until one fails or the budget is spent, and then shrinks each finding. */
export async function performHunt(request: HuntRequest): Promise<PerformedHunt> {
  await using scratch = await createScratchDirectory('gong-hunt-');
  return await new Hunt(request, scratch.path).perform();
}

class Hunt {
  readonly #request: HuntRequest;
  readonly #scratch: string;
  readonly #source: TrialSource;
  readonly #startedAt = new Date().toISOString();
  readonly #trialLog: LoggedTrial[] = [];
  readonly #startMs = performance.now();
  readonly #searchEnded = new AbortController();
  readonly #budgetSpent = new AbortController();
  readonly #warmedUp = Promise.withResolvers<void>();
  readonly #queue = new KeyedSerialQueue();
  readonly #counts: { -readonly [Name in keyof TrialCounts]: TrialCounts[Name] } = {
    passed: 0,
    failed: 0,
    inconclusive: 0,
  };
  #contendedPasses = 0;
  readonly #passed = new PassedTrials();
  readonly #logLines: LogLineCounts;
  /** The first trial of each finding. */
  readonly #failures: SavedFailure[] = [];
  readonly #notes = new Set<string>();
  readonly #runs: SearchRun[] = [];
  readonly #evidence: HuntEvidence;
  #directory: string | undefined;
  #program: HuntResult['program'];
  #lastProblem: EndedTrial | undefined;
  /** The last trial without a result that has ended while the store was not serving. */
  #outage:
    | { readonly number: number; readonly why: string; readonly directory: string | undefined }
    | undefined;
  #warning: string | null = null;
  #startupNs = TRIAL_STARTUP_NS;
  #startupFailures = 0;
  /** Whether a killed trial may have left a fault, which would distort every further run. */
  #mayHaveFaults = false;
  #isLimitReached = false;
  #started = 0;
  #running = 0;
  /** The most trials that have run at once. Shrinking uses as many. */
  #runningMax = 1;

  constructor(request: HuntRequest, scratch: string) {
    this.#request = request;
    this.#scratch = scratch;
    this.#source = new TrialSource(request);
    this.#logLines = new LogLineCounts(request.space.base.system.target.huntLogPatterns);
    const { resultsDir, suite = 'hunt' } = request;
    this.#evidence = new HuntEvidence({ resultsDir, suite }, (line) =>
      request.observer.print(line),
    );
  }

  async perform(): Promise<PerformedHunt> {
    const { jobs, signal, seed, space, defect, resultsDir } = this.#request;
    // A hunt can find a violation without a writable results directory.
    this.#directory = await createHuntDirectory(
      { seed, startedAt: this.#startedAt },
      resultsDir,
    ).catch(() => undefined);
    await this.#saveProgress();
    const startWorker = (isExtra: boolean): Promise<void> =>
      this.#runTrials(isExtra).catch((error: unknown) => {
        this.#searchEnded.abort();
        throw error;
      });
    const workers = Array.from({ length: jobs.max }, (_, i) => startWorker(i >= jobs.min));
    const deadline = setInterval(() => this.#enforceBudget(), BUDGET_POLL_MS);
    const warmUp = this.#source.isTiered
      ? setTimeout(this.#warmedUp.resolve, TIERS_WARM_UP_MS)
      : undefined;
    await this.#evidence.attempt(awaitAllSettled(workers));
    clearInterval(deadline);
    clearTimeout(warmUp);
    const searchNs = this.#elapsedNs();
    const findings = await this.#shrinkFindings();
    const shrinkNs = this.#elapsedNs() - searchNs;
    // An interruption after a finding only shortens the shrinking.
    const doubts =
      findings.length > 0
        ? []
        : (this.#listOutageReasons() ?? listInterruptFailures(interruptExit(signal)));
    const decide = () =>
      decideHuntOutcome(
        this.#counts,
        this.#runs,
        [...this.#evidence.problems, ...doubts],
        this.#contendedPasses,
      );
    const lastProblem = await this.#reportLastProblem(
      findings.length === 0 && decide().exit !== EXIT.pass,
    );
    const outcome = decide();
    const result: HuntResult = {
      schema: HUNT_SCHEMA_VERSION,
      ...outcome,
      meaning: exitCodeName(outcome.exit),
      startedAt: this.#startedAt,
      seed,
      target: space.base.system.target.name,
      ...(this.#program && { program: this.#program }),
      plantedBug: defect ?? null,
      set: this.#request.options.set ?? [],
      ...(space.base.system.roundTrips && { rtt: space.base.system.roundTrips.description }),
      searchNs,
      ...(findings.some(({ reproduction }) => reproduction !== null) && { shrinkNs }),
      ...(this.#isLimitReached && { hasReachedRequestLimit: true }),
      trials: this.#counts,
      trialLog: this.#trialLog,
      failoverNs: this.#source.failoverNs ?? null,
      states: this.#source.stateCount,
      ...this.#passed.summarize(this.#trialLog, this.#request, this.#source),
      ...(this.#logLines.counts && { logLines: this.#logLines.counts }),
      turns: this.#source.toRecord(searchNs),
      findings,
      warning: this.#warning,
      lastProblem,
    };
    return { result, directory: this.#directory };
  }

  #listOutageReasons(): HuntResult['reasons'] | undefined {
    if (this.#outage === undefined) return undefined;
    const { number, directory } = this.#outage;
    const reason = provedNothingReason(`the store was not serving at the end of trial ${number}`);
    return [{ ...reason, ...(directory !== undefined && { directory }) }];
  }

  #elapsedNs(): number {
    return Math.round((performance.now() - this.#startMs) * 1e6);
  }

  /** Interrupts the trials that far outlast the budget. A hunt needs one trial with a result. */
  #enforceBudget(): void {
    const { passed, failed, inconclusive } = this.#counts;
    const overrunNs = this.#elapsedNs() - this.#request.budgetNs;
    // The final reads and the audit each wait for late work.
    const waitsNs = 2 * (this.#request.space.base.workloads[0].workload.lateWorkWaitNs ?? 0);
    const graceNs = Math.max(GRACE.leastNs, GRACE.startups * this.#startupNs) + waitsNs;
    if (overrunNs >= 0) this.#budgetSpent.abort();
    if (passed + failed + inconclusive > 0 && overrunNs >= graceNs) this.#searchEnded.abort();
  }

  /** Ends the search and the shrinking, because further runs could send no load. */
  #enforceRequestLimit(): void {
    this.#isLimitReached = this.#request.space.base.system.target.meter?.isLoadSpent() === true;
    if (this.#isLimitReached) this.#budgetSpent.abort();
  }

  /** @param isExtra - whether each trial must wait for idle cores */
  async #runTrials(isExtra: boolean): Promise<void> {
    const { budgetNs } = this.#request;
    const signal = AbortSignal.any([this.#request.signal, this.#searchEnded.signal]);
    const admitting = AbortSignal.any([signal, this.#budgetSpent.signal]);
    for (;;) {
      // Nodes that are starting leave cores idle, so only the end of a trial, or of `TIERS_WARM_UP_MS`, shows that the load is on.
      if (isExtra) await unlessAborted(this.#warmedUp.promise, admitting);
      // One at a time, so that each measurement includes the trial that the previous one admitted.
      if (isExtra) await this.#queue.run('admit', () => waitForIdleCores(admitting));
      const leftNs = budgetNs - this.#elapsedNs() - this.#startupNs - FINAL_RECOVERY_NS / 2;
      if (leftNs < TRIAL_LENGTH_NS_MIN && this.#started > 0) this.#budgetSpent.abort();
      if (admitting.aborted) return;
      const trial = this.#source.drawTrial(leftNs);
      const number = this.#started + 1;
      const { result, directory } = await this.#run(trial, signal);
      const type = classifyRunExit(result.exit);
      const ended = { number, trial, result, newStates: 0, elapsedNs: this.#elapsedNs() };
      const isCutShort =
        (signal.aborted || this.#isLimitReached) && type !== 'failed' && type !== 'passed';
      await this.#queue.run('record', () =>
        isCutShort ? this.#recordInterruption(ended) : this.#record(ended),
      );
      this.#warmedUp.resolve();
      if (this.#lastProblem?.number !== number)
        await rm(directory, { recursive: true, force: true });
    }
  }

  async #run(
    trial: Trial,
    signal: AbortSignal,
    kind?: FailureKind,
  ): Promise<{ result: TrialResult; directory: string }> {
    const { run = runTrial, defect, resultsDir, suite, space } = this.#request;
    const directory = path.join(this.#scratch, String(++this.#started));
    this.#runningMax = Math.max(this.#runningMax, ++this.#running);
    const result = await run(trial, { directory, defect, kind }, signal);
    this.#running--;
    this.#enforceRequestLimit();
    if (result.overdue !== undefined) this.#recordOverdue(result.overdue);
    // The directory of the trial is deleted, but its keys stay in a running cluster.
    const { manifest, outcome } = result.record ?? {};
    const ledger = suite === undefined ? this.#directory : path.join(resultsDir, suite);
    if (manifest !== undefined && ledger !== undefined)
      await this.#evidence.attempt(appendKeyLocation(ledger, manifest));
    for (const note of new Set(outcome?.notes).difference(this.#notes)) {
      this.#notes.add(note);
      this.#request.observer.print(note);
    }
    // A command that has worked is no mistake of the user, for example after a lost race for a port.
    const hasWorked = this.#counts.passed + this.#counts.failed > 0;
    // A refusal to harm a running cluster applies to the later trials too.
    const code = outcome?.errors[0]?.code;
    const isRefused = code === DATA_LOSS_ERROR_CODE || code === FULL_STORE_ERROR_CODE;
    const isTransient =
      hasWorked && !isRefused && result.hasFailedToStart === true && result.exit === EXIT.usage;
    // A client may derive other addresses from its URL, and so fail only behind a proxy.
    const isProxied = trial.kind === DISCONNECT_TRIALS.name && space.nemesis === undefined;
    if (isProxied && !isRefused && result.exit === EXIT.usage)
      return { result: { ...result, exit: EXIT.provedNothing }, directory };
    return { result: isTransient ? { ...result, exit: EXIT.infrastructure } : result, directory };
  }

  /** Unlike another inconclusive trial, an overdue one is never outweighed: a store that hangs may cause it. */
  #recordOverdue(overdue: Overdue): void {
    const { problems } = this.#evidence;
    if (!problems.some(({ text }) => text === overdue.sentence))
      problems.push(makeInfraFailureReason(overdue.sentence));
    this.#request.observer.runOverdue?.(overdue);
    this.#mayHaveFaults ||= overdue.mayHaveLeftFaults;
    if (this.#mayHaveFaults) this.#searchEnded.abort();
  }

  async #recordInterruption(ended: EndedTrial): Promise<void> {
    const { trial, result } = ended;
    this.#passed.recordInterruption(trial);
    this.#counts.interrupted = (this.#counts.interrupted ?? 0) + 1;
    const directory = await this.#keepIfNotable(ended);
    const isDecided = result.workloads.every(
      ({ record }) => typeof record.verdict?.valid === 'boolean',
    );
    const why =
      findFinalOutage(result.record) ??
      `its history ${isDecided && result.record !== undefined ? 'has no finding' : 'is undecided'}`;
    if (hasExcusedViolations(result))
      this.#runs.push({
        subject: describeTrialLoad(trial),
        exit: EXIT.pass,
        excused: result.excused,
        directory,
      });
    if (directory !== undefined) await this.#saveProgress();
    this.#log({ ...ended, result: { ...result, exit: EXIT.interrupted, why } }, directory);
  }

  /** Saves a trial without a new finding if it has excused violations, or has ended in an outage. */
  async #keepIfNotable({ number, trial, result }: EndedTrial): Promise<string | undefined> {
    const { record } = result;
    const why = classifyRunExit(result.exit) === 'failed' ? undefined : findFinalOutage(record);
    if (record === undefined || (why === undefined && !hasExcusedViolations(result)))
      return undefined;
    const isCause = why !== undefined && this.#failures.length === 0;
    const directory = await this.#evidence.saveTrial(trial, record, isCause);
    if (why !== undefined) this.#outage = { number, why, directory };
    return directory;
  }

  /** Saves a trial before it is printed, so that a kill loses nothing that the user has seen. */
  async #record(ended: EndedTrial): Promise<void> {
    const { keepGoing, observer } = this.#request;
    const { number, trial, result } = ended;
    const { exit, why, excused, durability } = result;
    const isFailed = classifyRunExit(exit) === 'failed';
    const isLast = isFailed && !keepGoing && !this.#isKnown(result);
    const known = this.#failures.flatMap((one) => (one.isKnown ? [] : one.result.exit));
    // A parallel trial that fails after the first finding counts only if it is worse.
    const isLate = isLast && known.includes(worstExit([...known, exit]));
    const isCounted = !isLate;
    if (!isCounted && !hasExcusedViolations(result)) return;
    if (isLast) this.#searchEnded.abort();
    const newStates = isCounted ? this.#source.learn(trial, result) : 0;
    if (exit === EXIT.pass && result.record !== undefined)
      await this.#logLines.add(result.record.paths.logsDir);
    const found = isFailed && isCounted ? await this.#saveNewFinding(ended) : undefined;
    const directory = found ?? (await this.#keepIfNotable(ended));
    const subject = describeTrialLoad(trial);
    const counted = isCounted ? exit : EXIT.pass;
    this.#runs.push({ subject, exit: counted, why, excused, durability, directory });
    if (directory !== undefined) await this.#saveProgress();
    if (isCounted) this.#count({ ...ended, newStates }, directory);
    if (found === undefined) return;
    observer.print(`saved trial ${number} in ${found}`);
    if (!isLast || this.#request.shrinkBudgetNs !== 0) await this.#announceLastFinding();
  }

  async #announceLastFinding(): Promise<void> {
    const failure = defined(this.#failures.at(-1), 'no finding was saved');
    this.#request.observer.findingEstablished?.(await this.#shrinkFinding(failure, undefined));
  }

  /** Returns the run directory; undefined if an earlier trial had the same finding. */
  async #saveNewFinding(ended: EndedTrial): Promise<string | undefined> {
    const { record, exit, finding: name = exitCodeName(exit) } = ended.result;
    // A new finding may have the name of a known one.
    const isKnown = this.#isKnown(ended.result);
    const isSaved = this.#failures.some(
      (one) =>
        one.name === name && (isKnown || !one.isKnown) && mayShareFaults(one.result, ended.result),
    );
    if (record === undefined || isSaved) return undefined;
    const used = dropUnusedFaults(ended.trial, record);
    const { kind } = identifyFailure(ended.result);
    const replay = { trial: used, finding: name, kind, reproduction: null };
    const directory = await this.#evidence.saveFinding(ended.trial, record, replay);
    const failure = { ...ended, name, directory, used, kind, isKnown };
    this.#failures.push(failure);
    await this.#request.observer.findingSaved?.(await this.#shrinkFinding(failure, undefined));
    return directory;
  }

  #isKnown(result: TrialResult): boolean {
    return this.#request.isKnown?.(identifyFailure(result)) === true;
  }

  async #saveProgress(): Promise<void> {
    if (this.#directory === undefined) return;
    const { defect } = this.#request;
    const replays = Array.from(
      this.#failures,
      ({ directory }) => locateReplay(directory, null, defect).command,
    );
    const soFar = decideOutcome(tolerateInconclusiveRuns(this.#runs));
    await markUnfinished(this.#directory, 'hunt', soFar, replays);
  }

  #log(ended: EndedTrial, directory: string | undefined): void {
    const { number, trial, result, newStates } = ended;
    const type = classifyRunExit(result.exit);
    const scenarios = judgeScenarios(trial, result.record);
    const loads = listTrialLoads(trial, result);
    if (typeof this.#program?.version !== 'string')
      this.#program = result.record?.manifest?.program ?? this.#program;
    this.#trialLog.push({
      number,
      load: (loads.find(({ exit }) => exit === result.exit) ?? loads[0])?.load ?? '',
      kind: trial.kind,
      readMode: trial.options.readMode,
      scenario: scenarios[0]?.name,
      hasReachedGoal: scenarios[0]?.hasReachedGoal,
      loads,
      scenarios,
      exit: result.exit,
      why: type === 'passed' || type === 'failed' ? undefined : result.why,
      endedNs: ended.elapsedNs,
      durationNs: Math.round(result.seconds * SECOND),
      faults: countInjectedFaults(result.record?.faults ?? []),
      newStates,
      directory,
    });
    this.#request.observer.trialEnded(ended, this.#counts);
  }

  #count(ended: EndedTrial, directory: string | undefined): void {
    const { result } = ended;
    const type = classifyRunExit(result.exit);
    const warning = result.record?.findings.find(({ severity }) => severity === 'warning');
    this.#warning ??= warning === undefined ? null : describeClusterFinding(warning);
    this.#counts[type === 'aborted' ? 'inconclusive' : type]++;
    this.#log(ended, directory);
    if (type === 'passed') return this.#recordPass(ended);
    if (type === 'failed') return;
    this.#lastProblem = ended;
    if (result.exit === EXIT.infrastructure) this.#startupFailures++;
    const cannotStart =
      this.#startupFailures >= STARTUP_FAILURES_MAX &&
      this.#counts.passed + this.#counts.failed === 0;
    if (cannotStart)
      this.#evidence.problems.push(
        makeInfraFailureReason(`no trial could start: ${result.why ?? 'no error was reported'}`),
      );
    if (type === 'aborted' || cannotStart) this.#searchEnded.abort();
  }

  #recordPass({ trial, result }: EndedTrial): void {
    this.#passed.record(trial, result);
    if (trial.isContended === true) this.#contendedPasses++;
    this.#startupNs = result.record?.statistics?.startNs ?? this.#startupNs;
  }

  async #shrinkFindings(): Promise<readonly HuntFinding[]> {
    const { budgetNs, shrinkBudgetNs, limitNs = Infinity } = this.#request;
    const saved = [...this.#failures];
    const leastNs = Math.min(budgetNs, SHRINK_BUDGET_NS_MIN);
    const nowNs = this.#elapsedNs();
    const endNs = Math.min(
      limitNs,
      nowNs + (shrinkBudgetNs ?? Math.max(leastNs, budgetNs - nowNs)),
    );
    const findings: HuntFinding[] = [];
    for (const [i, failure] of saved.entries()) {
      const shareNs =
        (endNs - this.#elapsedNs()) / saved.slice(i).filter((one) => !one.isKnown).length;
      const ownEndNs =
        shrinkBudgetNs === 0 || failure.isKnown ? undefined : this.#elapsedNs() + shareNs;
      findings.push(await this.#shrinkFinding(failure, ownEndNs));
    }
    // The repeats may have added findings, which get no time of their own.
    for (const failure of this.#failures.slice(saved.length))
      findings.push(await this.#shrinkFinding(failure, undefined));
    return findings;
  }

  /** @param endNs - undefined to report the finding as it is */
  async #shrinkFinding(failure: SavedFailure, endNs: number | undefined): Promise<HuntFinding> {
    const { signal, observer, defect, space } = this.#request;
    const { name, directory, used, result, kind } = failure;
    if (endNs !== undefined) observer.shrinkingStarted?.(name, endNs - this.#elapsedNs());
    await using recurred = new RecurredRuns();
    const shrunk =
      endNs === undefined
        ? undefined
        : await this.#evidence.attempt(
            shrinkAndMeasure(used, {
              alone: keepFailingWorkload(used, result, space),
              repeat: (one, times) => this.#repeat(result, one, times, recurred),
              jobs: this.#runningMax,
              trialSeconds: result.seconds,
              secondsLeft: () =>
                signal.aborted || this.#mayHaveFaults || this.#isLimitReached
                  ? 0
                  : (endNs - this.#elapsedNs()) / SECOND,
              report: (line) => observer.print(`  ${line}`),
            }).then((one) =>
              writeReplayFile(directory, { finding: name, kind, ...one }).then(() => one),
            ),
          );
    const { trial, reproduction } = shrunk ?? { trial: used, reproduction: null };
    const record = shrunk && recurred.find(trial);
    const shrunkDirectory =
      record !== undefined && isReduced(trial, failure.trial)
        ? await this.#evidence.saveShrunkRun(trial, record)
        : undefined;
    return {
      name,
      kind,
      anomaly: result.failures?.find(({ finding }) => finding === name)?.anomaly,
      exit: result.exit,
      sentence: result.why ?? '',
      diagnosis: result.failures?.find(({ finding }) => finding === name)?.diagnosis ?? null,
      place: result.failures?.find(({ finding }) => finding === name)?.place ?? [],
      priorFaults: result.failures?.find(({ finding }) => finding === name)?.priorFaults,
      trial: failure.number,
      foundNs: failure.elapsedNs,
      directory,
      ...(shrunkDirectory !== undefined && { shrunkDirectory }),
      ...locateReplay(directory, reproduction, defect),
      trialFaults: failure.trial.faults.length,
      faults: trial.faults.length,
      injectedFaults: used.faults.length,
      ...(trial.faults.length === 0 &&
        [record, result.record].some(hasNoFaults) && { needsNoFaults: true }),
      reproduction,
    };
  }

  async #repeat(
    failed: TrialResult,
    trial: Trial,
    times: number,
    recurred: RecurredRuns,
  ): Promise<readonly Recurrence[]> {
    const { signal } = this.#request;
    const wanted = kindToReproduce(failed.failures ?? []);
    const recurrences = await awaitAllSettled(
      Array.from({ length: times }, async () => {
        const number = this.#started + 1;
        const { result, directory } = await this.#run(trial, signal, wanted);
        const { recurrence, other } = judgeRepeat(wanted, result.failures ?? []);
        if (other !== undefined) {
          const own = { ...result, exit: other.exit, finding: other.finding, why: other.sentence };
          const ended = { number, trial, result: own, newStates: 0, elapsedNs: this.#elapsedNs() };
          await this.#queue.run('record', () => this.#recordOtherFinding(ended));
        }
        const isKept = recurrence === 'recurred' && recurred.keep(trial, result.record, directory);
        if (!isKept) await rm(directory, { recursive: true, force: true });
        return recurrence;
      }),
    );
    // Failures end sooner than passes, so the runs of an interrupted round are a biased sample.
    return signal.aborted || this.#isLimitReached ? [] : recurrences;
  }

  async #recordOtherFinding(ended: EndedTrial): Promise<void> {
    const directory = await this.#saveNewFinding(ended);
    if (directory === undefined) return;
    const { exit, why, finding } = ended.result;
    this.#runs.push({ subject: describeTrialLoad(ended.trial), exit, why, directory });
    await this.#saveProgress();
    this.#request.observer.print(`  saved another finding in ${directory}: ${finding}`);
    await this.#announceLastFinding();
  }

  /** @param isCause - whether the problem decides the exit code. Its run is then saved */
  async #reportLastProblem(isCause: boolean): Promise<HuntResult['lastProblem']> {
    const isAborted = classifyRunExit(this.#lastProblem?.result.exit ?? EXIT.pass) === 'aborted';
    if (this.#outage !== undefined && !isAborted)
      return { why: this.#outage.why, directory: this.#outage.directory ?? null };
    if (this.#lastProblem === undefined) return null;
    const { number, trial, result } = this.#lastProblem;
    const { record, why = exitCodeName(result.exit) } = result;
    const isSaved = isCause && record !== undefined && !this.#request.signal.aborted;
    let directory = this.#trialLog.find((one) => one.number === number)?.directory;
    if (isSaved) directory ??= await this.#evidence.saveTrial(trial, record, true);
    return { why, directory: directory ?? null };
  }
}

/** The finding of a repeat may be a crash that came with a violation. */
function identifyFailure({ finding = '', failures = [], exit }: TrialResult): FindingIdentity {
  const kind = kindToReproduce(failures.filter((one) => one.exit === exit));
  const named = failures.find((one) => one.finding === finding);
  return { finding, kind, cause: inferCause({ ...named, kind }) };
}

/** Two failures of one name are different findings if each followed only faults of other classes. */
function mayShareFaults(...results: readonly [TrialResult, TrialResult]): boolean {
  const [first = [], second = []] = results.map(
    ({ finding, failures }) => failures?.find((one) => one.finding === finding)?.priorFaults,
  );
  return first.length === 0 || second.length === 0 || first.some((one) => second.includes(one));
}
