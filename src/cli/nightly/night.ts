import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { UserError } from '../../lib/user-error.ts';
import { type Cell, wordsOf } from '../../nightly/cells.ts';
import { chooseRun } from '../../nightly/choose.ts';
import { isControlDue } from '../../nightly/controls.ts';
import { findingsOf } from '../../nightly/findings.ts';
import type { NightLog, PastRun } from '../../nightly/night-log.ts';
import { EXIT } from '../exit-codes.ts';
import type { HuntJson } from '../sim/text.ts';
import { type ChildRun, describeFirstError, runChild } from './child-run.ts';
import { chooseControl } from './control-runs.ts';
import { FindingRepeats } from './finding-repeats.ts';
import { hasTested } from './has-tested.ts';
import { secondsOf } from './suite.ts';
import { shrinkPassed } from './shrink-passed.ts';
import { findingIn, whyNot } from './said-by-run.ts';
import { nextSeeds, simulatedMarks, simulatedWords } from './simulated-runs.ts';

/** Of the whole night, what finding out how to see violations again may take. */
const REPEATS_SHARE = 0.6;
/** The same, once it is known: then it is about fewer faults. */
const FEWER_FAULTS_SHARE = 0.3;
/** The disk is full, for example: every run would fail from now on. */
const CANNOT_WRITE = 'GONG-E041';

export interface NightParts {
  /** Name of its directory. */
  readonly name: string;
  readonly folder: string;
  readonly suite: string;
  readonly resultsDir: string;
  readonly cells: readonly Cell[];
  readonly versionOf: (cell: Cell) => string;
  /** Begins the seeds of this night's own runs: the date, and the shard. */
  readonly seeds: string;
  /** What simulated seeds are drawn from: the same for all shards. */
  readonly simulatedSeeds: string;
  readonly budgetS: number;
  readonly log: NightLog;
  readonly signal: AbortSignal;
  readonly say: (text: string) => void;
}

/** One run that is to be done. */
interface Job {
  readonly cell: Cell;
  readonly seed: string;
  readonly purpose: PastRun['purpose'];
  /** Of `gong run` or `gong sim`, but for the seed and where its directory goes. */
  readonly words: readonly string[];
  readonly why: string;
  readonly marks?: Pick<PastRun, 'finding' | 'attempt' | 'plantedBug'>;
}

type Ended = Omit<ChildRun, 'result'>;

/** One night: it does run after run until its time is up, and knows what it did from its log alone. */
export class Night {
  readonly #parts: NightParts;
  readonly #repeats: FindingRepeats;
  readonly #broken = new Map<string, string>();
  /** Why it ended early. */
  #ended: string | undefined;

  constructor(parts: NightParts) {
    this.#parts = parts;
    const { cells, folder } = parts;
    this.#repeats = new FindingRepeats({ cells, folder, runs: () => this.runs });
  }

  /** Why nothing more of a target was run, by its name. */
  get broken(): ReadonlyMap<string, string> {
    return this.#broken;
  }

  get ended(): string | undefined {
    return this.#ended;
  }

  get runs(): readonly PastRun[] {
    const { log, name } = this.#parts;
    return log.runs.filter(({ night }) => night === name);
  }

  async run(): Promise<void> {
    const { signal, budgetS } = this.#parts;
    try {
      while (!signal.aborted && this.#ended === undefined) {
        const job = await this.#next();
        if (job === undefined) return;
        if (this.#spentS() + this.#expectedS(job) > budgetS) return;
        await this.#do(job);
      }
    } catch (error) {
      if (!(error instanceof UserError) || error.code !== CANNOT_WRITE) throw error;
      this.#ended = error.message;
    }
  }

  /** How to see a finding again, as far as that is known; undefined when nothing of its run is left. */
  async repeatOf(finding: string): ReturnType<FindingRepeats['best']> {
    return this.#repeats.best(finding);
  }

  #spentS(): number {
    return this.runs.reduce((sum, { seconds }) => sum + seconds, 0);
  }

  /** As long as the longest of its kind tonight, or as the clients' time tells. */
  #expectedS({ cell, purpose }: Job): number {
    const isSimulated = cell.simulated !== undefined;
    const known = this.runs
      .filter((run) => run.purpose === purpose && (run.seeds !== undefined) === isSimulated)
      .map(({ seconds }) => seconds);
    return Math.max(purpose === 'search' ? secondsOf(cell) : 0, ...known);
  }

  async #next(): Promise<Job | undefined> {
    const { cells: all, log, name, seeds, simulatedSeeds, versionOf } = this.#parts;
    const cells = all.filter(({ target }) => !this.#broken.has(target));
    if (cells.length === 0) return undefined;
    const repeat = await this.#nextRepeat(cells);
    if (repeat !== undefined) return repeat;
    const tonight = this.runs;
    const count = (purpose: PastRun['purpose']): number =>
      tonight.filter((run) => run.purpose === purpose).length;
    const fresh = `${seeds}-${tonight.length + 1}`;
    if (isControlDue(count('search'), count('control'))) {
      // What is broken anyway fails with any bug.
      const found = new Set(tonight.filter(({ finding }) => finding).map(({ cell }) => cell));
      const broken = new Set(cells.filter(({ id }) => found.has(id)).map(({ target }) => target));
      const sound = cells.filter(({ target }) => !broken.has(target));
      // It is planted where the last search was: that one is to have been worth something.
      const last = tonight.findLast(({ purpose }) => purpose === 'search');
      const wasSimulated = last?.seeds !== undefined;
      const alike = sound.filter(({ simulated }) => (simulated !== undefined) === wasSimulated);
      const control = chooseControl(alike, log.runs, fresh);
      if (control !== undefined) {
        const { cell, words, plantedBug } = control;
        const why = `a planted bug that it must find: ${plantedBug}`;
        return { cell, seed: fresh, purpose: 'control', words, why, marks: { plantedBug } };
      }
    }
    const open = cells.filter(
      (cell) =>
        cell.simulated === undefined || nextSeeds(cell, simulatedSeeds, tonight) !== undefined,
    );
    const chosen = chooseRun(open, log.runs, { night: name, versionOf, fresh });
    if (chosen === undefined) return undefined;
    const { cell, seed, why } = chosen;
    if (cell.simulated !== undefined) {
      const own = seed === fresh ? (nextSeeds(cell, simulatedSeeds, tonight) ?? seed) : seed;
      return { cell, seed: own, purpose: 'search', words: simulatedWords(cell, own), why };
    }
    return { cell, seed, purpose: 'search', words: wordsOf(cell.options), why };
  }

  /** What was found tonight is worth most when somebody can see it again. */
  async #nextRepeat(cells: readonly Cell[]): Promise<Job | undefined> {
    const spentS = this.runs
      .filter(({ purpose }) => purpose === 'repeat')
      .reduce((sum, { seconds }) => sum + seconds, 0);
    const { budgetS } = this.#parts;
    if (spentS > REPEATS_SHARE * budgetS) return undefined;
    for (const { name: finding, runs } of findingsOf(this.runs)) {
      const cell = cells.find(({ id }) => id === runs[0]?.cell);
      // What was simulated comes again each time.
      if (cell === undefined || cell.simulated !== undefined) continue;
      const next = await this.#repeats.next(finding);
      if (next === undefined) continue;
      const { name: attempt, words, isKnown } = next;
      if (isKnown && spentS > FEWER_FAULTS_SHARE * budgetS) continue;
      const why = `whether it comes again ${attempt}`;
      const seed = runs[0]?.seed ?? '';
      return { cell, seed, purpose: 'repeat', words, why, marks: { finding, attempt } };
    }
    return undefined;
  }

  async #do(job: Job): Promise<void> {
    const { say } = this.#parts;
    say(`${job.cell.id}   ${job.why}\n`);
    const first = await this.#start(job);
    if (first === undefined) return;
    if (!saysNothing(first) || this.#ended !== undefined) return;
    say('  it says nothing of the store: once more\n');
    const second = await this.#start(job);
    if (second === undefined || !saysNothing(second)) return;
    const why = describeFirstError(second) ?? 'it did not say why';
    this.#broken.set(job.cell.target, why);
    say(`  nothing more of ${job.cell.target} tonight: ${why}\n`);
  }

  /** @returns undefined when the night was interrupted meanwhile: the run does not count */
  async #start(job: Job): Promise<Ended | undefined> {
    const { cell, seed, purpose, words } = job;
    const { resultsDir, suite, signal } = this.#parts;
    const isSearch = purpose === 'search';
    // Only what the night is for stays: repeats and controls tell nobody anything new.
    const scratch = isSearch ? undefined : await mkdtemp(path.join(tmpdir(), 'gong-night-'));
    const place = ['--results-dir', scratch ?? resultsDir];
    try {
      if (cell.simulated !== undefined) {
        const run = await runChild<HuntJson>(['sim', ...words, ...place], signal);
        if (!signal.aborted) this.#note(job, run, simulatedMarks(job, run));
        return signal.aborted ? undefined : run;
      }
      const more = isSearch ? ['--suite', suite] : ['--stop-on-violation', '--no-html'];
      const seeded = words.includes('--seed') ? [] : ['--seed', seed];
      const run = await runChild(['run', ...words, ...seeded, ...place, ...more], signal);
      if (signal.aborted) return undefined;
      const { exit, result } = run;
      const found = isSearch ? findingIn(cell, run) : undefined;
      this.#note(job, run, {
        ...found,
        ...(isSearch && found === undefined ? whyNot(run) : undefined),
        ...(isSearch && result !== undefined ? { directory: result.directory } : undefined),
      });
      if (isSearch && exit === EXIT.pass && result !== undefined) {
        await shrinkPassed(result.directory);
      }
      return run;
    } finally {
      if (scratch !== undefined) await rm(scratch, { recursive: true, force: true });
    }
  }

  #note({ cell, seed, purpose, marks }: Job, run: Ended, told: Partial<PastRun>): void {
    const { log, name, versionOf, say } = this.#parts;
    const { exit, seconds, errors } = run;
    log.add({
      type: 'run',
      night: name,
      cell: cell.id,
      seed,
      purpose,
      at: new Date().toISOString(),
      seconds: Math.round(seconds * 10) / 10,
      exit,
      version: versionOf(cell),
      ...told,
      ...marks,
    });
    say(`  exit ${exit ?? 'unknown'} after ${seconds.toFixed(0)} s${saidOf(told)}\n`);
    const problem = errors.find(({ code }) => code === CANNOT_WRITE);
    if (problem !== undefined) this.#ended = problem.what;
  }
}

/** Such a run ends at once, and would be begun again all night. */
function saysNothing({ exit }: Ended): boolean {
  return !hasTested(exit);
}

function saidOf(found: Partial<PastRun>): string {
  return found.finding === undefined ? '' : `: ${found.finding}`;
}
