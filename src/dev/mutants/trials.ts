import { appendFileSync, existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MutantSwitch, type Passed } from './switch.ts';

/** What a process that tries mutants is to do. */
export interface Order {
  /** Sources with mutants in them, by path. */
  readonly sources: Readonly<Record<string, string>>;
  /** Numbers of the mutants to try. */
  readonly mutants: readonly number[];
  /** What each trial passes; undefined when that is to be found out, and nothing to be tried. */
  readonly passed: Readonly<Record<string, Passed>> | undefined;
}

/** What such a process writes down as it goes: a mutant may end it at any time. */
export type Event =
  | { readonly type: 'passed'; readonly trial: string; readonly passed: Passed }
  | { readonly type: 'begun'; readonly trial: string; readonly mutant: number }
  | { readonly type: 'ended'; readonly isKilled: boolean };

const orderIn = (folder: string): string => join(folder, 'order.json');
const journalIn = (folder: string): string => join(folder, 'journal.jsonl');

/** The journal goes on. */
export function writeOrder(folder: string, order: Order): void {
  writeFileSync(orderIn(folder), JSON.stringify(order));
}

export function readOrder(folder: string): Order {
  return JSON.parse(readFileSync(orderIn(folder), 'utf8'));
}

export function tell(folder: string, event: Event): void {
  appendFileSync(journalIn(folder), `${JSON.stringify(event)}\n`);
}

/** Grows with every event. */
export function journalBytes(folder: string): number {
  return statSync(journalIn(folder), { throwIfNoEntry: false })?.size ?? 0;
}

export function readJournal(folder: string): readonly Event[] {
  if (!existsSync(journalIn(folder))) return [];
  const lines = readFileSync(journalIn(folder), 'utf8').split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line));
}

/** What became of mutants, by the trials that ended. */
export interface Outcome {
  /** By mutant, the trial that failed with it. */
  readonly killed: ReadonlyMap<number, string>;
  /** Trial and mutant of all that were begun. */
  readonly begun: ReadonlySet<string>;
}

/** A mutant that was begun and never ended has taken its process with it: it is killed, too. */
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

/** Tries mutants by whatever can fail: a simulated run, a test. Goes on where an earlier process ended. */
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

  /** Stands still where nothing happens any more. */
  get turns(): number {
    return this.#switch.turns;
  }

  /**
   * Runs what does not fail as the code is with each mutant that would make a difference in it, or finds
   * out which would.
   */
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
