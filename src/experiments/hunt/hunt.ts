import { mkdtempDisposable, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import { parseDuration, SECOND } from '../../lib/duration.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { KeyedSerialQueue } from '../../lib/serial-queue.ts';
import type { ShutdownSignalHandle } from '../../lib/processes/signals.ts';
import { describeClusterFinding, exitCodeName } from '../../report/index.ts';
import { classifyRunExit } from '../outcome/run-class.ts';
import { countInjectedFaults } from './coverage.ts';
import { waitForIdleCores } from './idle-cores.ts';
import { dropUnusedFaults, shrinkAndMeasure } from './reproduce.ts';
import {
  decideHuntExit,
  HUNT_SCHEMA_VERSION,
  type HuntFinding,
  type HuntResult,
  type LoggedTrial,
  type TrialCounts,
} from './result.ts';
import { saveTrial, writeReplayFile } from './save.ts';
import type { JobLimits } from './space.ts';
import { describeTrialLoad } from './text.ts';
import { runTrial, type Trial, type TrialResult } from './trial.ts';
import { TrialSource, type TrialSourceOptions } from './trial-source.ts';

/** No trial starts with less time than this for its faults. */
const TRIAL_LENGTH_NS_MIN = 3 * SECOND;
/** The time for startup, recovery and checking, until trials have shown it. */
const TRIAL_OVERHEAD_NS = 5 * SECOND;
/** If this many trials fail to start and none has succeeded, further ones would fail too. */
const STARTUP_FAILURES_MAX = 3;
/** Shrinking gets the rest of the budget, but at least this time or one whole budget. */
const SHRINK_BUDGET_NS_MIN = 120 * SECOND;

export interface HuntRequest extends TrialSourceOptions {
  readonly defect: string | undefined;
  readonly budgetNs: number;
  /** The time for shrinking and measuring all findings; 0 to skip both. */
  readonly shrinkBudgetNs: number | undefined;
  readonly jobs: JobLimits;
  readonly keepGoing: boolean;
  readonly resultsDir: string;
  readonly signals: ShutdownSignalHandle;
  readonly observer: HuntObserver;
  /** Replaces `runTrial` in tests. */
  readonly run?: typeof runTrial;
}

export interface EndedTrial {
  readonly number: number;
  readonly trial: Trial;
  readonly result: TrialResult;
  readonly newStates: number;
  readonly elapsedNs: number;
}

export interface HuntObserver {
  trialEnded(ended: EndedTrial, totals: TrialCounts & { readonly states: number }): void;
  /** Reports a step after the search. */
  print(line: string): void;
}

interface SavedFailure extends EndedTrial {
  readonly name: string;
  readonly directory: string;
  /** The trial without the faults that it did not inject. */
  readonly used: Trial;
}

/**
 * Runs short trials until one fails or the budget is spent, and then shrinks each finding.
 *
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function performHunt(request: HuntRequest): Promise<HuntResult> {
  await using scratch = await mkdtempDisposable(path.join(tmpdir(), 'gong-hunt-'));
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
  readonly #admissions = new KeyedSerialQueue();
  readonly #counts = { passed: 0, failed: 0, inconclusive: 0 };
  readonly #workloads: Record<string, number> = {};
  readonly #faults: Record<string, number> = {};
  /** The first trial of each finding. */
  readonly #failures = new Map<string, EndedTrial>();
  #lastProblem: EndedTrial | undefined;
  #abortExit: ExitCode | undefined;
  #warning: string | null = null;
  #overheadNs = TRIAL_OVERHEAD_NS;
  #startupFailures = 0;
  #started = 0;
  #running = 0;
  /** The most trials that have run at once. Shrinking uses as many. */
  #runningMax = 1;

  constructor(request: HuntRequest, scratch: string) {
    this.#request = request;
    this.#scratch = scratch;
    this.#source = new TrialSource(request);
  }

  async perform(): Promise<HuntResult> {
    const { jobs, signals, seed, space, defect } = this.#request;
    const startWorker = (isExtra: boolean): Promise<void> =>
      this.#runTrials(isExtra).catch((error: unknown) => {
        this.#searchEnded.abort();
        throw error;
      });
    await awaitAllSettled(Array.from({ length: jobs.max }, (_, i) => startWorker(i >= jobs.min)));
    const searchNs = this.#elapsedNs();
    const findings = await this.#reportFindings();
    const others = [this.#abortExit, signals.exit].flatMap((exit) => exit ?? []);
    // An interruption after a finding only shortens the shrinking.
    const exit = decideHuntExit(
      this.#counts,
      findings.length > 0 ? findings.map((one) => one.exit) : others,
    );
    return {
      schema: HUNT_SCHEMA_VERSION,
      exit,
      meaning: exitCodeName(exit),
      startedAt: this.#startedAt,
      seed,
      target: space.base.target.name,
      plantedBug: defect ?? null,
      searchNs,
      trials: this.#counts,
      trialLog: this.#trialLog,
      failoverNs: this.#source.failoverNs ?? null,
      states: this.#source.stateCount,
      workloads: this.#workloads,
      faults: this.#faults,
      findings,
      warning: this.#warning,
      lastProblem: await this.#reportLastProblem(findings.length === 0 && exit !== EXIT.pass),
    };
  }

  #elapsedNs(): number {
    return Math.round((performance.now() - this.#startMs) * 1e6);
  }

  /** @param isExtra - whether each trial must wait for idle cores */
  async #runTrials(isExtra: boolean): Promise<void> {
    const { budgetNs, signals } = this.#request;
    const signal = AbortSignal.any([signals.signal, this.#searchEnded.signal]);
    const admitting = AbortSignal.any([signal, this.#budgetSpent.signal]);
    for (;;) {
      // One at a time, so that each measurement includes the trial that the previous one admitted.
      if (isExtra) await this.#admissions.run('', () => waitForIdleCores(admitting));
      const leftNs = budgetNs - this.#elapsedNs() - this.#overheadNs;
      if (leftNs < TRIAL_LENGTH_NS_MIN && this.#started > 0) this.#budgetSpent.abort();
      if (admitting.aborted) return;
      const trial = this.#source.drawTrial(leftNs);
      const number = this.#started + 1;
      const { result, directory } = await this.#run(trial, signal);
      const isCutShort = signal.aborted && classifyRunExit(result.exit) !== 'failed';
      const isNeeded = !isCutShort && this.#record(number, trial, result);
      if (!isNeeded) await rm(directory, { recursive: true, force: true });
    }
  }

  async #run(
    trial: Trial,
    signal: AbortSignal,
  ): Promise<{ result: TrialResult; directory: string }> {
    const { run = runTrial, defect } = this.#request;
    const directory = path.join(this.#scratch, String(++this.#started));
    this.#runningMax = Math.max(this.#runningMax, ++this.#running);
    const result = await run(trial, { directory, defect }, signal);
    this.#running--;
    // A command that has worked is no mistake of the user, for example after a lost race for a port.
    const hasWorked = this.#counts.passed + this.#counts.failed > 0;
    const isTransient = hasWorked && result.hasFailedToStart === true && result.exit === EXIT.usage;
    return { result: isTransient ? { ...result, exit: EXIT.infrastructure } : result, directory };
  }

  /** Records a trial, and returns whether its files are still needed. */
  #record(number: number, trial: Trial, result: TrialResult): boolean {
    const { keepGoing, observer } = this.#request;
    const type = classifyRunExit(result.exit);
    if (type === 'failed' && !keepGoing && this.#failures.size > 0) return false;
    const newStates = this.#source.learn(trial, result);
    const ended = { number, trial, result, newStates, elapsedNs: this.#elapsedNs() };
    const warning = result.record?.findings.find(({ severity }) => severity === 'warning');
    this.#warning ??= warning === undefined ? null : describeClusterFinding(warning);
    this.#counts[type === 'aborted' ? 'inconclusive' : type]++;
    this.#trialLog.push({
      number,
      load: describeTrialLoad(trial),
      exit: result.exit,
      endedNs: ended.elapsedNs,
      faults: countInjectedFaults(result.record?.faults ?? []),
      newStates,
    });
    observer.trialEnded(ended, { ...this.#counts, states: this.#source.stateCount });
    if (type === 'passed') {
      this.#recordPass(ended);
      return false;
    }
    if (type === 'failed') {
      if (!keepGoing) this.#searchEnded.abort();
      const name = result.finding ?? exitCodeName(result.exit);
      if (!this.#failures.has(name)) this.#failures.set(name, ended);
      return this.#failures.get(name) === ended;
    }
    this.#lastProblem = ended;
    if (result.exit === EXIT.infrastructure) this.#startupFailures++;
    const cannotStart =
      this.#startupFailures >= STARTUP_FAILURES_MAX &&
      this.#counts.passed + this.#counts.failed === 0;
    if (type === 'aborted' || cannotStart) {
      this.#abortExit = result.exit;
      this.#searchEnded.abort();
    }
    return true;
  }

  #recordPass({ trial: { options }, result }: EndedTrial): void {
    const count = (counts: Record<string, number>, name = ''): void => {
      counts[name] = (counts[name] ?? 0) + 1;
    };
    count(this.#workloads, options.workload);
    for (const { outcome, kind } of result.record?.faults ?? []) {
      if (outcome === 'injected') count(this.#faults, kind);
    }
    const overheadNs = result.seconds * SECOND - (parseDuration(options.duration ?? '') ?? 0);
    this.#overheadNs = (this.#overheadNs + overheadNs + 2 * SECOND) / 2;
  }

  /** Saves every finding before it shrinks any, so that a kill loses none. */
  async #reportFindings(): Promise<readonly HuntFinding[]> {
    const { resultsDir, defect, budgetNs, shrinkBudgetNs, observer } = this.#request;
    const saved: SavedFailure[] = [];
    for (const [name, ended] of this.#failures) {
      const { record } = ended.result;
      if (record === undefined) continue;
      const directory = await saveTrial(ended.trial, record, resultsDir);
      const used = dropUnusedFaults(ended.trial, record);
      await writeReplayFile(directory, { trial: used, finding: name, reproduction: null }, defect);
      observer.print(`saved trial ${ended.number} in ${directory}`);
      saved.push({ ...ended, name, directory, used });
    }
    const leastNs = Math.min(budgetNs, SHRINK_BUDGET_NS_MIN);
    const nowNs = this.#elapsedNs();
    const endNs = nowNs + (shrinkBudgetNs ?? Math.max(leastNs, budgetNs - nowNs));
    const findings: HuntFinding[] = [];
    for (const [i, failure] of saved.entries()) {
      const shareNs = (endNs - this.#elapsedNs()) / (saved.length - i);
      findings.push(await this.#shrinkFinding(failure, this.#elapsedNs() + shareNs));
    }
    return findings;
  }

  async #shrinkFinding(failure: SavedFailure, endNs: number): Promise<HuntFinding> {
    const { signals, observer, defect, shrinkBudgetNs } = this.#request;
    const { name, directory, used, result } = failure;
    const { trial, reproduction } =
      shrinkBudgetNs === 0
        ? { trial: used, reproduction: null }
        : await shrinkAndMeasure(used, {
            repeat: (one, times) => this.#repeat(one, times),
            jobs: this.#runningMax,
            exit: result.exit,
            trialSeconds: result.seconds,
            secondsLeft: () => (signals.signal.aborted ? 0 : (endNs - this.#elapsedNs()) / SECOND),
            report: (line) => observer.print(`  ${line}`),
          });
    return {
      name,
      exit: result.exit,
      sentence: result.why ?? '',
      trial: failure.number,
      foundNs: failure.elapsedNs,
      directory,
      ...(await writeReplayFile(directory, { trial, finding: name, reproduction }, defect)),
      trialFaults: failure.trial.faults.length,
      faults: trial.faults.length,
      reproduction,
    };
  }

  async #repeat(trial: Trial, times: number): Promise<readonly ExitCode[]> {
    const { signal } = this.#request.signals;
    const exits = await awaitAllSettled(
      Array.from({ length: times }, async () => {
        const { result, directory } = await this.#run(trial, signal);
        await rm(directory, { recursive: true, force: true });
        return result.exit;
      }),
    );
    // Failures end sooner than passes, so the runs of an interrupted round are a biased sample.
    return signal.aborted ? [] : exits;
  }

  /** @param isCause - whether the problem decides the exit code. Its run is then saved */
  async #reportLastProblem(isCause: boolean): Promise<HuntResult['lastProblem']> {
    if (this.#lastProblem === undefined) return null;
    const { trial, result } = this.#lastProblem;
    const { record, why = exitCodeName(result.exit) } = result;
    const isSaved = isCause && record !== undefined && this.#request.signals.exit === undefined;
    const directory = isSaved ? await saveTrial(trial, record, this.#request.resultsDir) : null;
    return { why, directory };
  }
}
