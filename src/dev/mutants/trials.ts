import { appendFileSync, existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MutantSwitch, type MutantCoverage } from './switch.ts';

/** The job of a process that tests mutants. */
export interface MutantWorkerJob {
  /** The instrumented sources, by path. */
  readonly sources: Readonly<Record<string, string>>;
  readonly mutants: readonly number[];
  /** The coverage of each trial. If it is undefined, the job only measures coverage. */
  readonly passed: Readonly<Record<string, MutantCoverage>> | undefined;
}

/** A journal entry. The process writes each at once, because a mutant may crash it at any time. */
export type JournalEvent =
  | { readonly type: 'passed'; readonly trial: string; readonly passed: MutantCoverage }
  | { readonly type: 'begun'; readonly trial: string; readonly mutant: number }
  | { readonly type: 'ended'; readonly isKilled: boolean };

const jobPath = (folder: string): string => join(folder, 'order.json');
const journalPath = (folder: string): string => join(folder, 'journal.jsonl');

/** Replaces the job, and preserves the journal. */
export function writeJob(folder: string, order: MutantWorkerJob): void {
  writeFileSync(jobPath(folder), JSON.stringify(order));
}

export function readJob(folder: string): MutantWorkerJob {
  return JSON.parse(readFileSync(jobPath(folder), 'utf8'));
}

export function appendJournalEvent(folder: string, event: JournalEvent): void {
  appendFileSync(journalPath(folder), `${JSON.stringify(event)}\n`);
}

export function readJournalSizeBytes(folder: string): number {
  return statSync(journalPath(folder), { throwIfNoEntry: false })?.size ?? 0;
}

export function readJournal(folder: string): readonly JournalEvent[] {
  if (!existsSync(journalPath(folder))) return [];
  const lines = readFileSync(journalPath(folder), 'utf8').split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line));
}

export interface MutantTrialResults {
  /** The trial that failed, for each killed mutant. */
  readonly killed: ReadonlyMap<number, string>;
  /** Every combination of mutant and trial that was started. */
  readonly started: ReadonlySet<string>;
}

/** A mutant without an `ended` event crashed its process and counts as killed. */
export function summarizeJournal(journal: readonly JournalEvent[]): MutantTrialResults {
  const killed = new Map<number, string>();
  const started = new Set<string>();
  for (const [i, event] of journal.entries()) {
    if (event.type !== 'begun') continue;
    started.add(mutantTrialKey(event.mutant, event.trial));
    const next = journal[i + 1];
    if (next?.type !== 'ended' || next.isKilled) killed.set(event.mutant, event.trial);
  }
  return { killed, started };
}

function mutantTrialKey(mutant: number, trial: string): string {
  return `${mutant} ${trial}`;
}

/** Tests mutants with tests or simulated runs, and resumes where an earlier process stopped. */
export class MutantTrialRunner {
  readonly #folder: string;
  readonly #job: MutantWorkerJob;
  readonly #alive: Set<number>;
  readonly #started: ReadonlySet<string>;
  readonly #switch = new MutantSwitch();

  constructor(folder: string) {
    this.#folder = folder;
    this.#job = readJob(folder);
    const { killed, started } = summarizeJournal(readJournal(folder));
    this.#alive = new Set(this.#job.mutants.filter((mutant) => !killed.has(mutant)));
    this.#started = started;
  }

  /** This counter stops increasing when a trial is stuck. */
  get turns(): number {
    return this.#switch.mutationPointHits;
  }

  /** Runs a trial once for each mutant that it reaches, or measures which mutants it reaches. */
  async run(trial: string, run: () => Promise<void>): Promise<void> {
    if (this.#job.passed === undefined) {
      const passed = await this.#switch.measureCoverage(run);
      return appendJournalEvent(this.#folder, { type: 'passed', trial, passed });
    }
    const passed = this.#job.passed[trial];
    for (const mutant of passed?.mutants ?? []) {
      if (passed === undefined || !this.#alive.has(mutant)) continue;
      if (this.#started.has(mutantTrialKey(mutant, trial))) continue;
      appendJournalEvent(this.#folder, { type: 'begun', trial, mutant });
      const isKilled = await this.#switch.tryKillMutant(mutant, passed, run);
      appendJournalEvent(this.#folder, { type: 'ended', isKilled });
      if (isKilled) this.#alive.delete(mutant);
    }
  }
}
