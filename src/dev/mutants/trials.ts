import { appendFileSync, existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MutantSwitch, type Passed } from './switch.ts';

/** The job of a process that tests mutants. */
export interface Order {
  /** The instrumented sources, by path. */
  readonly sources: Readonly<Record<string, string>>;
  /** The ids of the mutants to test. */
  readonly mutants: readonly number[];
  /** The coverage of each trial. If it is undefined, the job only measures coverage. */
  readonly passed: Readonly<Record<string, Passed>> | undefined;
}

/** A journal entry. The process writes each at once, because a mutant may crash it at any time. */
export type Event =
  | { readonly type: 'passed'; readonly trial: string; readonly passed: Passed }
  | { readonly type: 'begun'; readonly trial: string; readonly mutant: number }
  | { readonly type: 'ended'; readonly isKilled: boolean };

const orderIn = (folder: string): string => join(folder, 'order.json');
const journalIn = (folder: string): string => join(folder, 'journal.jsonl');

/** Replaces the job, and preserves the journal. */
export function writeOrder(folder: string, order: Order): void {
  writeFileSync(orderIn(folder), JSON.stringify(order));
}

export function readOrder(folder: string): Order {
  return JSON.parse(readFileSync(orderIn(folder), 'utf8'));
}

export function tell(folder: string, event: Event): void {
  appendFileSync(journalIn(folder), `${JSON.stringify(event)}\n`);
}

export function journalBytes(folder: string): number {
  return statSync(journalIn(folder), { throwIfNoEntry: false })?.size ?? 0;
}

export function readJournal(folder: string): readonly Event[] {
  if (!existsSync(journalIn(folder))) return [];
  const lines = readFileSync(journalIn(folder), 'utf8').split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line));
}

/** The results of the trials so far. */
export interface Outcome {
  /** The trial that failed, for each killed mutant. */
  readonly killed: ReadonlyMap<number, string>;
  /** Every combination of mutant and trial that was started. */
  readonly begun: ReadonlySet<string>;
}

/**
 * Reads the journal. A mutant without an `ended` event crashed its process and counts as killed.
 */
export function outcomeOf(journal: readonly Event[]): Outcome {
  const killed = new Map<number, string>();
  const begun = new Set<string>();
  for (const [i, event] of journal.entries()) {
    if (event.type !== 'begun') continue;
    begun.add(pair(event));
    const next = journal[i + 1];
    if (next?.type !== 'ended' || next.isKilled) killed.set(event.mutant, event.trial);
  }
  return { killed, begun };
}

function pair({ trial, mutant }: { readonly trial: string; readonly mutant: number }): string {
  return `${mutant} ${trial}`;
}

/** Tests mutants with tests or simulated runs, and resumes where an earlier process stopped. */
export class Trials {
  readonly #folder: string;
  readonly #order: Order;
  readonly #alive: Set<number>;
  readonly #begun: ReadonlySet<string>;
  readonly #switch = new MutantSwitch();

  constructor(folder: string) {
    this.#folder = folder;
    this.#order = readOrder(folder);
    const { killed, begun } = outcomeOf(readJournal(folder));
    this.#alive = new Set(this.#order.mutants.filter((mutant) => !killed.has(mutant)));
    this.#begun = begun;
  }

  /** This counter stops increasing when a trial is stuck. */
  get turns(): number {
    return this.#switch.turns;
  }

  /** Runs a trial once for each mutant that it reaches, or measures which mutants it reaches. */
  async run(trial: string, run: () => Promise<void>): Promise<void> {
    if (this.#order.passed === undefined) {
      const passed = await this.#switch.watch(run);
      return tell(this.#folder, { type: 'passed', trial, passed });
    }
    const passed = this.#order.passed[trial];
    for (const mutant of passed?.mutants ?? []) {
      if (passed === undefined || !this.#alive.has(mutant)) continue;
      if (this.#begun.has(pair({ trial, mutant }))) continue;
      tell(this.#folder, { type: 'begun', trial, mutant });
      const isKilled = await this.#switch.kills(mutant, passed, run);
      tell(this.#folder, { type: 'ended', isKilled });
      if (isKilled) this.#alive.delete(mutant);
    }
  }
}
