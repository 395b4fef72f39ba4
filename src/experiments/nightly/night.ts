import { UserError } from '../../lib/user-error.ts';
import { type Cell, wordsOf } from './cells.ts';
import { chooseRun } from './choose.ts';
import { isControlDue } from './controls.ts';
import { findingsOf } from './findings.ts';
import type { NightLog, PastRun } from './night-log.ts';
import { quoted } from '../../report/index.ts';
import { EXIT, type ExitCode, exitOfProcess } from '../../lib/exit-codes.ts';
import { chooseControl } from './control-runs.ts';
import { FindingRepeats } from './finding-repeats.ts';
import { hasTested } from './has-tested.ts';
import { isStoreCrash, measurePower } from './night-power.ts';
import type { NightContext, NightFinding } from './result.ts';
import { CANNOT_WRITE, type Job, type RunJob } from './run-job.ts';
import { shrinkPassed } from './prune-passed.ts';
import { nextSeeds, simulatedWords } from './simulated-runs.ts';
import { secondsOf } from './suite.ts';

/** The maximum share of the budget for reproducing findings. */
const REPEATS_SHARE = 0.6;
/** The maximum share of the budget for minimizing the faults of a reproduced finding. */
const FEWER_FAULTS_SHARE = 0.3;
/** A nightly run that has detected no planted bug tries this many, even beyond its budget. */
const MISSES_UNTIL_BLIND = 3;
/** The exit codes of a run that a signal ended before the run had a result. */
const CUT_SHORT: ReadonlySet<ExitCode> = new Set([
  EXIT.interrupted,
  EXIT.terminated,
  EXIT.infrastructure,
]);

export interface NightParts {
  /** The directory name of the nightly run. */
  readonly name: string;
  readonly folder: string;
  readonly cells: readonly Cell[];
  readonly versionOf: (cell: Cell) => string;
  /** The digest of the target of a combination; undefined for a simulated one. */
  readonly buildOf?: ((cell: Cell) => string | undefined) | undefined;
  /** The prefix of new seeds: the date and the shard. */
  readonly seeds: string;
  /** The base of the simulated seeds, which is the same for all shards. */
  readonly simulatedSeeds: string;
  readonly budgetS: number;
  readonly log: NightLog;
  readonly runJob: RunJob;
  readonly signal: AbortSignal;
  readonly say: (text: string) => void;
}

/** Schedules runs until the budget is spent. It reads past runs from the log, so it can resume. */
export class Night {
  /** The passed runs and self-tests whose target or settings changed before a resume. */
  readonly superseded: ReadonlySet<PastRun>;
  /** Failures from before a target changed. They count, but not against the budget. */
  readonly #carriedOver: ReadonlySet<PastRun>;
  readonly #options: NightParts;
  readonly #repeats: FindingRepeats;
  /** The abandoned targets. A resumed run tries them again, and the log keeps the failure. */
  readonly #abandoned = new Set<string>();
  /** The reason for stopping early. */
  #ended: string | undefined;

  constructor(parts: NightParts) {
    this.#options = parts;
    const { cells, folder, log, name, versionOf } = parts;
    const versions = new Map(cells.map((cell) => [cell.id, versionOf(cell)]));
    const old = log.runs.filter(
      (run) => run.night === name && run.version !== versions.get(run.cell),
    );
    this.superseded = new Set(old.filter((run) => !isFailure(run)));
    this.#carriedOver = new Set(old.filter(isFailure));
    this.#repeats = new FindingRepeats({ cells, folder, runs: () => this.runs });
  }

  get ended(): string | undefined {
    return this.#ended;
  }

  get runs(): readonly PastRun[] {
    const { log, name } = this.#options;
    return log.runs.filter((run) => run.night === name && !this.superseded.has(run));
  }

  async run(): Promise<void> {
    const { signal, budgetS } = this.#options;
    try {
      while (!signal.aborted && this.#ended === undefined) {
        const confirmation = this.#confirmCrash() ?? this.#confirmBlindness();
        const job = confirmation ?? (await this.#next());
        if (job === undefined) return;
        if (job !== confirmation && this.#spentS() + this.#expectedS(job) > budgetS) return;
        await this.#runWithRetry(job);
      }
    } catch (error) {
      if (!(error instanceof UserError) || error.code !== CANNOT_WRITE) throw error;
      this.#ended = error.message;
    }
  }

  /** Returns the best known command to reproduce each finding whose run directory still exists. */
  async listRepeats(): Promise<NightContext['repeats']> {
    const repeats = new Map<string, NightFinding['again']>();
    for (const { name, runs } of findingsOf(this.runs)) {
      if (runs.some(({ seeds }) => seeds !== undefined)) continue;
      const repeat = await this.#repeats.best(name).catch((error: unknown) => {
        // The schedule cannot be written. The finding is reported without a command.
        if (error instanceof UserError) return undefined;
        throw error;
      });
      if (repeat === undefined) continue;
      const command = ['npx gong run', ...repeat.words.map(quoted)].join(' ');
      repeats.set(name, { command, how: repeat.name, ...repeat.tried });
    }
    return repeats;
  }

  #spentS(): number {
    return this.runs.reduce((sum, run) => sum + (this.#carriedOver.has(run) ? 0 : run.seconds), 0);
  }

  /** Estimates a job's duration from the longest similar run or its configured duration. */
  #expectedS({ cell, purpose }: Pick<Job, 'cell' | 'purpose'>): number {
    const isSimulated = cell.simulated !== undefined;
    const known = this.runs
      .filter((run) => run.purpose === purpose && (run.seeds !== undefined) === isSimulated)
      .map(({ seconds }) => seconds);
    return Math.max(purpose === 'search' ? secondsOf(cell) : 0, ...known);
  }

  async #next(): Promise<Job | undefined> {
    const { log, name, simulatedSeeds, versionOf } = this.#options;
    const cells = this.#activeCells();
    if (cells.length === 0) return undefined;
    const urgent = this.#pendingRetry(cells) ?? (await this.#nextRepeat(cells));
    if (urgent !== undefined) return urgent;
    const tonight = this.runs;
    const count = (purpose: PastRun['purpose']): number =>
      tonight.filter((run) => run.purpose === purpose).length;
    const fresh = this.#freshSeed();
    const isDue = isControlDue(count('search'), count('control'));
    const control = isDue ? this.#nextControl(cells) : undefined;
    if (control !== undefined) return control;
    const open = cells.filter(
      (cell) =>
        cell.simulated === undefined || nextSeeds(cell, simulatedSeeds, tonight) !== undefined,
    );
    const chosen = chooseRun(open, log.runs, { night: name, versionOf, fresh });
    if (chosen === undefined) return undefined;
    const { cell, seed, why } = chosen;
    const range = cell.simulated && nextSeeds(cell, simulatedSeeds, tonight);
    return searchJob(cell, seed === fresh ? (range ?? seed) : seed, why);
  }

  #activeCells(): readonly Cell[] {
    return this.#options.cells.filter(({ target }) => !this.#abandoned.has(target));
  }

  #freshSeed(): string {
    return `${this.#options.seeds}-${this.runs.length + this.superseded.size + 1}`;
  }

  /** A crash in a self-test counts only if an ordinary run with the same seed crashes too. */
  #confirmCrash(): Job | undefined {
    const last = this.runs.at(-1);
    if (last === undefined || !isStoreCrash(last)) return undefined;
    const cell = this.#activeCells().find(({ id }) => id === last.cell);
    return (
      cell && searchJob(cell, last.seed, 'the store crashed in a self-test run with this seed')
    );
  }

  /** A suite can miss one planted bug by chance, so more are tried before it fails. */
  #confirmBlindness(): Job | undefined {
    const real = this.runs.filter(({ seeds }) => seeds === undefined);
    const { blind } = measurePower(real, []);
    const attempts = real.filter(({ purpose }) => purpose === 'control').length;
    const isInDoubt = blind !== null && attempts < MISSES_UNTIL_BLIND;
    const isNext = isInDoubt && this.runs.at(-1)?.seeds === undefined;
    return isNext ? this.#nextControl(this.#activeCells()) : undefined;
  }

  /** An interruption may have come between an infrastructure error and its retry. */
  #pendingRetry(cells: readonly Cell[]): Job | undefined {
    const last = this.runs.at(-1);
    if (last?.purpose !== 'search' || last.abandoned !== undefined) return undefined;
    const cell = cells.find(({ id }) => id === last.cell);
    if (cell === undefined || exitOfProcess(last.exit) !== EXIT.infrastructure) return undefined;
    return searchJob(cell, last.seeds ?? last.seed, 'retry after an infrastructure error');
  }

  /** Plants a bug in a combination that has already run in this nightly run. */
  #nextControl(cells: readonly Cell[]): Job | undefined {
    const seed = this.#freshSeed();
    const { log, name } = this.#options;
    const searches = this.runs.filter(({ purpose }) => purpose === 'search');
    const byCell = Map.groupBy(searches, ({ cell }) => cell);
    const has = ({ id }: Cell, isSuch: (run: PastRun) => boolean): boolean =>
      byCell.get(id)?.some(isSuch) === true;
    // A target with a finding would fail with any bug.
    const failing = cells.filter((cell) => has(cell, ({ finding }) => finding !== undefined));
    const wasSimulated = searches.at(-1)?.seeds !== undefined;
    const candidates = cells.filter(
      (cell) =>
        (cell.simulated !== undefined) === wasSimulated &&
        has(cell, ({ exit }) => hasTested(exit)) &&
        !failing.some(({ target }) => target === cell.target),
    );
    const control = chooseControl(candidates, log.runs, { night: name, seed });
    if (control === undefined) return undefined;
    const { cell, words, ...marks } = control;
    const why = `self-test with the planted bug ${marks.plantedBug}`;
    return { cell, seed, purpose: 'control', words, why, marks };
  }

  async #nextRepeat(cells: readonly Cell[]): Promise<Job | undefined> {
    const spentS = this.runs
      .filter(({ purpose }) => purpose === 'repeat')
      .reduce((sum, { seconds }) => sum + seconds, 0);
    const { budgetS } = this.#options;
    if (spentS > REPEATS_SHARE * budgetS || this.#isLastChanceToCover(cells)) return undefined;
    for (const { name: finding, runs } of findingsOf(this.runs)) {
      const cell = cells.find(({ id }) => id === runs[0]?.cell);
      // Simulated findings are deterministic and need no attempts.
      if (cell === undefined || cell.simulated !== undefined) continue;
      const next = await this.#repeats.next(finding);
      if (next === undefined) continue;
      const { name: attempt, words, isKnown } = next;
      if (isKnown && spentS > FEWER_FAULTS_SHARE * budgetS) continue;
      const why = `trying to reproduce the finding ${attempt}`;
      const seed = runs[0]?.seed ?? '';
      return { cell, seed, purpose: 'repeat', words, why, marks: { finding, attempt } };
    }
    return undefined;
  }

  /** Returns true if the remaining combinations fit the budget now, but not after one more run. */
  #isLastChanceToCover(cells: readonly Cell[]): boolean {
    const ran = new Set(this.runs.map(({ cell }) => cell));
    const waiting = cells.filter(({ id }) => !ran.has(id));
    const times = waiting.map((cell) => this.#expectedS({ cell, purpose: 'search' }));
    const spareS = this.#options.budgetS - this.#spentS() - times.reduce((sum, s) => sum + s, 0);
    return spareS >= 0 && spareS < Math.max(0, ...times);
  }

  /** Runs a job, and retries it once if it could not test the store. */
  async #runWithRetry(job: Job): Promise<void> {
    const { say, signal } = this.#options;
    say(`${job.cell.id}   ${job.why}\n`);
    const first = await this.#attempt(job, { isLast: false });
    if (first === undefined || hasTested(first.exit)) return;
    if (this.#ended !== undefined || signal.aborted) return;
    say('  the run did not test the store: retrying\n');
    const second = await this.#attempt(job, { isLast: true });
    if (second?.abandoned === undefined) return;
    this.#abandoned.add(second.abandoned);
    say(`  abandoning ${second.abandoned}: ${second.sentence ?? 'the run reported no error'}\n`);
  }

  /** @returns the log entry; undefined if a signal ended the run before it had a result */
  async #attempt(job: Job, { isLast }: { readonly isLast: boolean }): Promise<PastRun | undefined> {
    const { cell, seed, purpose, marks } = job;
    const { log, name, versionOf, buildOf, say, runJob, signal } = this.#options;
    const { facts, seconds, writeError } = await runJob(job, signal);
    const { exit, finding, excused, directory } = facts;
    // An interrupted run that has found a violation or a crash still counts.
    if (signal.aborted && CUT_SHORT.has(exitOfProcess(exit))) return undefined;
    const digest = buildOf?.(cell);
    const run: PastRun = {
      type: 'run',
      night: name,
      cell: cell.id,
      seed,
      purpose,
      at: new Date().toISOString(),
      seconds: Math.round(seconds * 10) / 10,
      version: versionOf(cell),
      ...(digest !== undefined && { build: { target: cell.target, digest } }),
      ...facts,
      ...marks,
      ...(isLast && !hasTested(exit) && { abandoned: cell.target }),
    };
    log.add(run);
    const found = finding === undefined ? '' : `: ${finding}`;
    say(`  exit ${exit ?? 'unknown'} after ${seconds.toFixed(0)} s${found}\n`);
    this.#ended ??= writeError;
    const isClean = exit === EXIT.pass && excused === undefined && cell.simulated === undefined;
    if (isClean && directory !== undefined) await shrinkPassed(directory);
    return run;
  }
}

function isFailure(run: PastRun): boolean {
  if (run.purpose !== 'control') return run.purpose === 'repeat' || run.exit !== EXIT.pass;
  return run.abandoned !== undefined || isStoreCrash(run);
}

function searchJob(cell: Cell, seed: string, why: string): Job {
  const words = cell.simulated === undefined ? wordsOf(cell.options) : simulatedWords(cell, seed);
  return { cell, seed, purpose: 'search', words, why };
}
